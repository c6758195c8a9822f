// Copyright: (c) 2026, the atlasdb.timelock authors
// GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

import ch.qos.logback.classic.BasicConfigurator;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.dropwizard.configuration.EnvironmentVariableSubstitutor;
import io.dropwizard.configuration.SubstitutingSourceProvider;
import io.dropwizard.core.Application;
import io.dropwizard.core.Configuration;
import io.dropwizard.core.setup.Bootstrap;
import io.dropwizard.core.setup.Environment;
import io.dropwizard.lifecycle.Managed;
import jakarta.validation.Valid;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.NotNull;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.PathParam;
import java.io.*;
import java.net.*;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.*;
import javax.net.ssl.*;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.slf4j.LoggerFactory;

/**
 * A Dropwizard service that starts as a client of TimeLock does, and fails where its configuration makes it.
 *
 * <p>Each argument is a folder with a config.yml. One JVM starts the service once for each, and writes all that it
 * prints to the folder's file "console", each line after the name of its stream.
 */
public final class Orders extends Application<Orders.Settings> {
    private static final LoggerContext LOGBACK = (LoggerContext) LoggerFactory.getILoggerFactory();
    private volatile Server server;

    public static final class Settings extends Configuration {
        @Valid @NotNull public Atlas atlasdb;
        public boolean plainLogback;
    }

    public static final class Atlas {
        @NotNull public String namespace;
        @Min(1) public int poolSize = 8;
        public TimeLock timelock;
        public String driver, scratchFile, leader, lock, timestamp, keyValueService;
        public int cacheSize;
        public boolean initializeAsync, connectInLifecycle;

        @JsonCreator
        public Atlas(@JsonProperty("leader") String leader, @JsonProperty("timelock") TimeLock timelock) {
            if (leader != null && timelock != null) {
                throw new IllegalStateException("A leader block and a timelock block exclude each other");
            }
            this.timelock = timelock;
        }
    }

    public static final class TimeLock {
        public String server, trustStorePath, trustStorePassword;
    }

    @Path("/orders/{id}")
    public static final class Resource {
        @GET
        public String get(@PathParam("id") String id) {
            return "order " + Integer.parseInt(id);
        }
    }

    @Override
    public void initialize(Bootstrap<Settings> bootstrap) {
        bootstrap.setConfigurationSourceProvider(new SubstitutingSourceProvider(
                bootstrap.getConfigurationSourceProvider(), new EnvironmentVariableSubstitutor(true)));
    }

    @Override
    public void run(Settings settings, Environment environment) throws Exception {
        if (settings.plainLogback) {
            LOGBACK.reset();
            BasicConfigurator configurator = new BasicConfigurator();
            configurator.setContext(LOGBACK);
            configurator.configure(LOGBACK);
            LOGBACK.getLogger("ROOT").setLevel(Level.INFO);
        }
        Atlas atlas = settings.atlasdb;
        environment.jersey().register(new Resource());
        environment.lifecycle().addServerLifecycleListener(started -> server = started);
        if (atlas.connectInLifecycle) {
            environment.lifecycle().manage(new Managed() {
                public void start() { connect(atlas.timelock); }
                public void stop() {}
            });
            return;
        }
        try {
            if (atlas.driver != null) {
                Class.forName(atlas.driver);
            }
            if (atlas.scratchFile != null) {
                try (OutputStream file = new FileOutputStream(atlas.scratchFile)) {
                    file.write(1);
                }
            }
            Arrays.fill(new long[atlas.cacheSize], 1);
            if (atlas.timelock != null) {
                connect(atlas.timelock);
            }
        } catch (Exception failure) {
            LoggerFactory.getLogger("orders.Transactions").warn("Closing what was opened for the store", failure);
            throw failure;
        }
    }

    private static void connect(TimeLock timelock) {
        try {
            HttpsURLConnection connection = (HttpsURLConnection) new URL(timelock.server).openConnection();
            connection.setSSLSocketFactory(trusting(timelock).getSocketFactory());
            connection.setReadTimeout(timelock.server.endsWith("/silent") ? 200 : 60_000);
            try {
                connection.getResponseCode();
            } catch (IOException failure) {
                throw new UncheckedIOException("Network transport failure", failure);
            }
        } catch (IOException | UncheckedIOException failure) {
            throw new IllegalStateException("TimeLock could not be contacted", failure);
        }
    }

    private static SSLContext trusting(TimeLock timelock) {
        try {
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(load(timelock.trustStorePath, timelock.trustStorePassword));
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (Exception failure) {
            throw new RuntimeException("Failed to load the trust store " + timelock.trustStorePath, failure);
        }
    }

    private static KeyStore load(String path, String password) throws Exception {
        KeyStore store = KeyStore.getInstance("JKS");
        try (InputStream file = new FileInputStream(path)) {
            store.load(file, password.toCharArray());
        }
        return store;
    }

    /** Dropwizard would end the JVM here. */
    @Override
    protected void onFatalError(Throwable failure) {}

    public static void main(String[] folders) throws Exception {
        try {
            writeTrustStore("authority");
            writeTrustStore("other-authority");
            for (String folder : folders) {
                record(folder);
            }
        } catch (Throwable failure) {
            failure.printStackTrace(new PrintStream(new FileOutputStream(FileDescriptor.err)));
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0);
    }

    private static void writeTrustStore(String name) throws Exception {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        try (InputStream pem = new FileInputStream(name + ".pem");
                OutputStream file = new FileOutputStream(name + ".jks")) {
            store.setCertificateEntry(name, CertificateFactory.getInstance("X.509").generateCertificate(pem));
            store.store(file, "changeit".toCharArray());
        }
    }

    /** A service that comes up gets the folder's "requests". Its console then ends, as when it is killed. */
    private static void record(String folder) throws Exception {
        Orders service = new Orders();
        try (PrintStream console = new PrintStream(folder + "/console")) {
            System.setOut(stream("out", console));
            System.setErr(stream("err", console));
            Thread main = new Thread(() -> {
                try {
                    service.run("server", folder + "/config.yml");
                } catch (Exception failure) {
                    Thread.currentThread().getThreadGroup().uncaughtException(Thread.currentThread(), failure);
                }
            }, "main");
            main.start();
            main.join();
            if (service.server == null) {
                LOGBACK.reset(); // waits for the appenders, which are asynchronous
            } else {
                for (String path : Files.readAllLines(Paths.get(folder, "requests"))) {
                    int connector = path.equals("/healthcheck") ? 1 : 0;
                    int port = ((ServerConnector) service.server.getConnectors()[connector]).getLocalPort();
                    ((HttpURLConnection) new URL("http", "127.0.0.1", port, path).openConnection()).getResponseCode();
                    Thread.sleep(200);
                }
                Thread.sleep(1000);
            }
        }
        if (service.server != null) {
            service.server.stop();
        }
        LOGBACK.reset();
        LOGBACK.getStatusManager().clear();
    }

    private static PrintStream stream(String name, PrintStream console) {
        return new PrintStream(new OutputStream() {
            private final ByteArrayOutputStream line = new ByteArrayOutputStream();

            @Override
            public void write(int next) {
                if (next == '\n') {
                    console.println(name + "|" + line);
                    line.reset();
                } else {
                    line.write(next);
                }
            }
        });
    }
}
