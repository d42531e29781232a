package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code daybook dev --tls}, and checks that other commands find its certificates. */
@Tag("process")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class SecuredDevTest {
    @TempDir
    private Path directory;

    private List<String> run(int expected, String... arguments) throws Exception {
        Map<String, String> runtime = Map.of("XDG_RUNTIME_DIR", directory.toString(), "DAYBOOK_METADATA", "");
        Path errors = directory.resolve("errors-" + String.join("-", arguments).replace('/', '_'));
        try (DaybookProcess command = DaybookProcess.start(errors, runtime, List.of(arguments))) {
            command.process().getOutputStream().write("one\ntwo\n".getBytes(StandardCharsets.UTF_8));
            command.process().getOutputStream().close();
            List<String> lines = command.output().lines().toList();
            assertThat(command.exitCode())
                    .as("%s: %s", Arrays.toString(arguments), command.errors())
                    .isEqualTo(expected);
            return lines;
        }
    }

    private DaybookProcess dev(String... more) throws Exception {
        Map<String, String> runtime = Map.of("XDG_RUNTIME_DIR", directory.toString());
        List<String> arguments = new ArrayList<>(DaybookProcess.devOnFreePorts(
                "--tls", "--data", directory.resolve("data").toString()));
        arguments.addAll(List.of(more));
        DaybookProcess dev = DaybookProcess.start(directory.resolve("dev.log"), runtime, arguments);
        dev.awaitReady();
        return dev;
    }

    @Test
    void commandsFindTheCertificates() throws Exception {
        try (DaybookProcess running = dev()) {
            run(0, "stream", "append", "orders", "--create");
            assertThat(run(0, "stream", "read", "orders")).containsExactly("one", "two");
            String admin = run(0, "bookie", "list", "-o", "json").get(0).replaceAll(".*\"admin\":\"([^\"]*)\".*", "$1");
            URI sanity = URI.create("http://" + admin + "/api/v1/bookie/sanity");
            assertThat(HttpClient.newHttpClient()
                            .send(HttpRequest.newBuilder(sanity).build(), HttpResponse.BodyHandlers.ofString())
                            .body())
                    .contains("\"passed\" : true");
            assertThat(running.process().isAlive()).isTrue();
        }
    }

    @Test
    void everyCommandWorks() throws Exception {
        try (DaybookProcess running = dev("--bookies", "4")) {
            String ledger = run(0, "ledger", "append").get(0);
            run(0, "ledger", "read", ledger);
            run(0, "ledger", "info", ledger);
            String open = run(0, "ledger", "append", "--no-close").get(0);
            run(0, "ledger", "recover", open);
            run(0, "ledger", "list");
            run(0, "ledger", "delete", ledger, "--yes");
            run(0, "stream", "append", "orders", "--create");
            run(0, "stream", "info", "orders");
            run(0, "stream", "list");
            run(0, "stream", "truncate", "orders", "--before", "1", "--yes");
            run(0, "stream", "seal", "orders");
            run(0, "stream", "delete", "orders", "--yes");
            run(0, "bookie", "list");
            run(0, "bookie", "readonly", "b1");
            run(0, "bookie", "readonly", "b1", "--off");
            run(0, "bookie", "drain", "b1");
            run(0, "cluster", "audit");
            run(0, "cluster", "operations");
            assertThat(running.process().isAlive()).isTrue();
        }
    }
}
