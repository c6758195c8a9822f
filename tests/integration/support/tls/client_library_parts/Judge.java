// Copyright: (c) 2026, the atlasdb.timelock authors
// GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

import com.fasterxml.jackson.databind.ObjectMapper;
import com.palantir.conjure.java.api.config.ssl.SslConfiguration;
import com.palantir.conjure.java.config.ssl.SslSocketFactories;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** Answers each line of JSON, an sslConfiguration, with what the client's library makes of it. */
public final class Judge {
    private static final ObjectMapper JSON = new ObjectMapper();

    /** The argument is an empty file, whose trust store has only the public authorities. */
    public static void main(String[] arguments) throws Exception {
        Set<X509Certificate> shipped = trusted(configuration(Map.of("trustStorePath", arguments[0])));
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            Map<String, String> asked = JSON.readerForMapOf(String.class).readValue(line);
            System.out.println(JSON.writeValueAsString(answer(asked, shipped)));
        }
    }

    private static Map<String, Object> answer(Map<String, String> asked, Set<X509Certificate> shipped) {
        try {
            SslConfiguration configuration = configuration(asked);
            List<byte[]> own = new ArrayList<>();
            for (X509Certificate certificate : trusted(configuration)) {
                if (!shipped.contains(certificate)) {
                    own.add(certificate.getEncoded());
                }
            }
            int keys = keys(SslSocketFactories.createKeyManagers(configuration));
            if (asked.containsKey("port")) {
                greet(configuration, asked.get("host"), Integer.parseInt(asked.get("port")));
            }
            return Map.of("trusted", own, "keys", keys);
        } catch (Exception | OutOfMemoryError error) {
            Throwable cause = error;
            while (cause.getCause() != null) {
                cause = cause.getCause();
            }
            return Map.of("error", cause.toString());
        }
    }

    private static SslConfiguration configuration(Map<String, String> asked) {
        SslConfiguration.Builder builder = SslConfiguration.builder()
                .trustStorePath(Path.of(asked.get("trustStorePath")))
                .keyStorePath(Optional.ofNullable(asked.get("keyStorePath")).map(Path::of))
                .keyStorePassword(Optional.ofNullable(asked.get("keyStorePassword")))
                .keyStoreKeyAlias(Optional.ofNullable(asked.get("keyStoreKeyAlias")));
        if (asked.containsKey("trustStoreType")) {
            builder.trustStoreType(SslConfiguration.StoreType.valueOf(asked.get("trustStoreType")));
        }
        if (asked.containsKey("keyStoreType")) {
            builder.keyStoreType(SslConfiguration.StoreType.valueOf(asked.get("keyStoreType")));
        }
        return builder.build();
    }

    private static Set<X509Certificate> trusted(SslConfiguration configuration) {
        return new HashSet<>(List.of(SslSocketFactories.createX509TrustManager(configuration).getAcceptedIssuers()));
    }

    /** A key manager has no public way to list all its keys. */
    private static int keys(KeyManager[] managers) throws ReflectiveOperationException {
        if (managers == null) {
            return 0;
        }
        Field keys = managers[0].getClass().getDeclaredField("credentialsMap");
        keys.setAccessible(true);
        return ((Map<?, ?>) keys.get(managers[0])).size();
    }

    private static void greet(SslConfiguration configuration, String host, int port) throws Exception {
        try (SSLSocket socket =
                (SSLSocket) SslSocketFactories.createSslSocketFactory(configuration).createSocket(host, port)) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            socket.setSSLParameters(parameters);
            socket.startHandshake();
        }
    }
}
