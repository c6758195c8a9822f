// Copyright: (c) 2026, the atlasdb.timelock authors
// GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

package lab.node;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.palantir.atlasdb.config.AtlasDbConfig;
import com.palantir.atlasdb.config.AtlasDbRuntimeConfig;
import com.palantir.atlasdb.factory.TransactionManagers;
import com.palantir.atlasdb.transaction.api.TransactionManager;
import com.palantir.conjure.java.api.config.service.UserAgent;
import com.palantir.conjure.java.serialization.ObjectMappers;
import com.palantir.conjure.java.server.jersey.ConjureJerseyFeature;
import com.palantir.refreshable.Refreshable;
import com.palantir.timestamp.TimestampRange;
import com.palantir.tritium.metrics.registry.DefaultTaggedMetricRegistry;
import io.dropwizard.Application;
import io.dropwizard.Configuration;
import io.dropwizard.jackson.DiscoverableSubtypeResolver;
import io.dropwizard.lifecycle.Managed;
import io.dropwizard.setup.Bootstrap;
import io.dropwizard.setup.Environment;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import javax.ws.rs.GET;
import javax.ws.rs.Path;
import javax.ws.rs.Produces;
import javax.ws.rs.core.Response;
import org.slf4j.LoggerFactory;

/**
 * A Dropwizard service on the real AtlasDB client. It takes timestamps at the rate in the lab's load.json, and writes
 * each request to a journal as journal.py describes it. On Linux, nanoTime is the clock of that journal. Under load it
 * also runs the transactions of its Ledger.
 */
public final class RealNode extends Application<RealNode.Settings> {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String SERVICE = System.getProperty("lab.service");
    private static final String NODE = System.getProperty("lab.node");
    private static final long PAUSE_MILLIS = 500;
    private static final int REQUESTS_PER_TRANSACTION = 10;

    private TransactionManager manager;
    private OutputStream journal;
    private Ledger ledger;
    private static volatile String mode;
    private static volatile String trouble = "it has taken no timestamp yet";

    public static final class Settings extends Configuration {
        @JsonProperty("atlasdb")
        public AtlasDbConfig install;

        @JsonProperty("atlasdb-runtime")
        public AtlasDbRuntimeConfig runtime;
    }

    /** For the tests alone: no inventory names it. It says how the last request for timestamps has ended. */
    @Path("/health")
    @Produces("application/json")
    public static final class Health {
        @GET
        public Response get() {
            String now = trouble;
            return Response.status(now.isEmpty() ? 200 : 503).entity(Map.of("mode", mode, "trouble", now)).build();
        }
    }

    public static void main(String[] arguments) throws Exception {
        new RealNode().run(arguments);
    }

    @Override
    public void initialize(Bootstrap<Settings> bootstrap) {
        // Dropwizard's own mapper uses Afterburner, which cannot make AtlasDB's configuration on Java 17.
        bootstrap.setObjectMapper(
                ObjectMappers.newServerObjectMapper().setSubtypeResolver(new DiscoverableSubtypeResolver()));
    }

    @Override
    public void run(Settings settings, Environment environment) throws IOException, InterruptedException {
        sleepFor("var/start-seconds");
        environment.lifecycle().manage(new Managed() {
            @Override
            public void start() throws IOException, InterruptedException {
                sleepFor("var/load-seconds");
            }

            @Override
            public void stop() {}
        });
        environment.jersey().register(ConjureJerseyFeature.INSTANCE);
        environment.jersey().register(new Health());
        manager = TransactionManagers.builder()
                .config(settings.install)
                .userAgent(UserAgent.of(UserAgent.Agent.of(SERVICE, "1.0.0")))
                .globalMetricsRegistry(environment.metrics())
                .globalTaggedMetricRegistry(new DefaultTaggedMetricRegistry())
                .registrar(environment.jersey()::register)
                .addSchemas(Ledger.schema())
                .runtimeConfig(Refreshable.only(Optional.of(settings.runtime)))
                .build()
                .serializable();
        openFiles(settings);
        environment.lifecycle().addServerLifecycleListener(server -> {
            Executors.newSingleThreadExecutor().submit(this::work);
            Executors.newSingleThreadExecutor().submit(this::transact);
        });
    }

    private static void sleepFor(String path) throws IOException, InterruptedException {
        File seconds = new File(path);
        Thread.sleep(seconds.exists() ? 1000 * JSON.readTree(seconds).asLong() : 0);
    }

    private void openFiles(Settings settings) throws IOException {
        AtlasDbConfig install = settings.install;
        boolean isOnTimeLock = install.timelock().isPresent() || settings.runtime.timelockRuntime().isPresent();
        mode = isOnTimeLock ? "timelock" : install.leader().isPresent() ? "leader" : "embedded";
        String namespace = install.timelock().flatMap(block -> block.client()).or(install::namespace).orElse(SERVICE);
        long pid = ProcessHandle.current().pid();
        File folder = new File(System.getProperty("lab.journal"), SERVICE);
        folder.mkdirs();
        String process = NODE + "-" + pid + "-" + System.nanoTime();
        journal = new FileOutputStream(new File(folder, process + ".journal"), true);
        ledger = new Ledger(manager, new FileOutputStream(new File(folder, process + ".ledger"), true));
        write(JSON.writeValueAsString(
                Map.of("service", SERVICE, "namespace", namespace, "node", NODE, "pid", pid, "mode", mode)));
    }

    /** Every other request is for a range. Without load it takes only the timestamp that shows that it serves. */
    private Void work() throws IOException, InterruptedException {
        for (long turn = 0; ; turn++) {
            JsonNode load = readLoad();
            double rate = load.path("rate").asDouble();
            if (rate > 0 || !trouble.isEmpty()) {
                take(turn % 2 == 0 ? 1 : load.path("span").asInt(1));
            }
            Thread.sleep(rate > 0 && trouble.isEmpty() ? (long) (1000 / rate) : PAUSE_MILLIS);
        }
    }

    private Void transact() throws IOException, InterruptedException {
        String failure = "";
        while (true) {
            double rate = readLoad().path("rate").asDouble() / REQUESTS_PER_TRANSACTION;
            if (rate > 0 && trouble.isEmpty()) {
                try {
                    ledger.append();
                    failure = "";
                } catch (RuntimeException error) {
                    if (!failure.equals(error.getClass().getName())) {
                        LoggerFactory.getLogger("lab.load").error("Error running a transaction", error);
                    }
                    failure = error.getClass().getName();
                }
            }
            Thread.sleep(rate > 0 ? (long) (1000 / rate) : PAUSE_MILLIS);
        }
    }

    private static JsonNode readLoad() throws IOException {
        File control = new File(System.getProperty("lab.shared"), "load.json");
        return control.exists() ? JSON.readTree(control) : JSON.createObjectNode();
    }

    private void take(int count) throws IOException {
        long start = System.nanoTime();
        try {
            TimestampRange range = manager.getTimelockService().getFreshTimestamps(count);
            write(start + " " + System.nanoTime() + " " + range.getLowerBound() + " " + range.getUpperBound());
            trouble = "";
        } catch (RuntimeException error) {
            if (!trouble.equals(error.getClass().getName())) {
                LoggerFactory.getLogger("lab.load").error("Error handling a request", error);
            }
            trouble = error.getClass().getName();
        }
    }

    private void write(String line) throws IOException {
        journal.write((line + "\n").getBytes(StandardCharsets.UTF_8));
    }
}
