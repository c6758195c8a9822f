---
bugfixes:
  - >-
    The plan refuses a trust store or key store that the client cannot load, and names the cause. It passed a PEM key
    with CRLF, a certificate that stood twice in a key store, a byte order mark, certificates joined without a line
    break, a damaged certificate, and a cipher that Java lacks, and the first node then did not start.
  - >-
    A private key in a PEM trust store and a PEM key that is not RSA are refused, where they gave a warning. So is a
    ``keyStorePassword`` for a PEM key store, from AtlasDB 0.905.0 on. The client does not start with any of them.
  - >-
    A PKCS12 store with bytes after its end, such as a line break, is accepted. For a trust store from
    ``openssl pkcs12 -export -nokeys``, the plan says that it lacks Java's trust attribute, and what to type.
  - >-
    The controller accepts the certificates of TimeLock and Cassandra that Java accepts, also on Python 3.13 and later.
    The authority in ``ca_path`` may lack ``keyUsage``, be an intermediate, or have expired; SHA-1 and RSA of 1024 bits
    are accepted under it.
