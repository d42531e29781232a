package io.daybook.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.Daybook;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamWriter;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the commands that list and drain proxies and move streams between them. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // JUnit sets them
class ProxyCommandsTest {
    private static EmbeddedBookies cluster;
    private static String uri;
    private static Connection connection;
    private static ProxyProcess first;
    private static ProxyProcess second;

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(3);
        uri = cluster.uri().toString();
        connection = Connection.open(uri, ClientConfig.DEFAULT);
        first = serve();
        second = serve();
    }

    private static ProxyProcess serve() {
        return ProxyProcess.start(ProxyProcess.Config.of(cluster.uri(), ProxyConfig.DEFAULT));
    }

    @AfterAll
    static void stop() {
        first.close();
        second.close();
        connection.close();
        cluster.close();
    }

    @Test
    void streamsAreMovedAndProxiesDrained() {
        String here = first.address().toString();
        String there = second.address().toString();
        Ran.daybook(new byte[] {'x'}, "stream", "append", "s", "--create", "--proxy", here)
                .fine(1);

        assertThat(Ran.daybook("proxy", "move", "s", there).fine(0).lines())
                .last()
                .asString()
                .matches(there + " +UP +1 .*");
        assertThat(Ran.daybook("proxy", "list", "--metadata", uri, "-o", "json")
                        .fine(0)
                        .lines())
                .containsExactlyInAnyOrder(line(here, "UP", 0), line(there, "UP", 1));

        assertThat(Ran.daybook("proxy", "streams", there, "-o", "json").fine(0).lines())
                .containsExactly("{\"stream\":\"s\"}");
        assertThat(Ran.daybook("proxy", "streams", here, "-o", "json").fine(0).lines())
                .isEmpty();

        Ran.daybook("proxy", "drain", there).fine(0);
        assertThat(Ran.daybook("proxy", "list", "--proxy", there, "-o", "json")
                        .fine(0)
                        .lines())
                .containsExactlyInAnyOrder(line(here, "UP", 1), line(there, "DRAINING", 0));
        Ran.daybook("proxy", "move", "s", there).refused(ExitCode.UNAVAILABLE, "does not accept streams at the moment");
        Ran.daybook("proxy", "drain", there, "--end").fine(0);
        Ran.daybook("proxy", "move", "s", there).fine(0);
    }

    private static String line(String proxy, String state, int streams) {
        return "{\"proxy\":\"%s\",\"state\":\"%s\",\"streams\":%d,\"bytesPerS\":0}".formatted(proxy, state, streams);
    }

    @Test
    void aProxyAddressWithASchemeIsRefusedInTheTermsOfTheOption() {
        String url = "http://" + first.address();
        String message = "'%s' is not of the form HOST:PORT".formatted(url);

        Ran.daybook("stream", "list", "--proxy", url).refused(ExitCode.USAGE, message);
        Ran.daybook("bench", "commit", "--proxy", url).refused(ExitCode.USAGE, message);
    }

    @Test
    void anAppendThatWaitsForMoreBookiesLogsWhy() {
        PrintStream log = System.err;
        ByteArrayOutputStream logged = new ByteArrayOutputStream();
        System.setErr(new PrintStream(logged, true, UTF_8));
        try (Daybook daybook = Daybook.connect(uri)) {
            daybook.create("wide", StreamConfig.DEFAULT.withReplication(Replication.parse("5/5/3")));
            StreamWriter writer = daybook.async().openWriter("wide").join();
            writer.append(LogRecord.of("x"));
            Awaiting.until("the cause is logged", () -> logged.toString(UTF_8).contains("needs 5 bookies"));
            writer.abort();
        } finally {
            System.setErr(log);
        }
        assertThat(logged.toString(UTF_8)).containsOnlyOnce("stream=wide cannot open a segment");
    }

    @Test
    void optionsThatAProxyCannotHonourAreRefused() {
        String proxy = first.address().toString();
        Map.of("--namespace", "default", "--stream-root", "/other", "--metadata", uri)
                .forEach((option, value) -> {
                    Ran.daybook("stream", "delete", "none", "--yes", "--proxy", proxy, option, value)
                            .refused(ExitCode.USAGE, option + " cannot be combined with --proxy");
                    Ran.daybook("proxy", "list", "--proxy", proxy, option, value)
                            .refused(ExitCode.USAGE, option + " cannot be combined with --proxy");
                });
        Ran.daybook("cluster", "init", "--metadata", uri, "--stream-root", "/other")
                .refused(ExitCode.USAGE, "only with --acl");
    }

    @Test
    void aNamespaceInTheEnvironmentIsRefusedUnlessItIsTheOneInUse() {
        NamespaceOptions options = new NamespaceOptions();
        Map<String, String> environment = Map.of("DAYBOOK_NAMESPACE", "staging");

        assertThatThrownBy(() -> options.checkVariables(environment)).hasMessageContaining("--namespace staging");
        options.name("staging");
        options.checkVariables(environment);
    }

    @Test
    void aNamespaceIsBoundToOneOfTwoClustersOnAZooKeeper() {
        String staging = uri + "-staging";
        Ran.daybook("cluster", "init", "--metadata", staging).fine(0);
        connection.store().ensure("/daybook/earlier/streams", connection.loop()).join();

        Ran.daybook("stream", "list", "--namespace", "earlier", "--metadata", staging)
                .refused(ExitCode.REFUSED, "daybook cluster bind");
        Ran.daybook("cluster", "bind", "--namespace", "earlier", "--metadata", uri)
                .fine(0);
        Ran.daybook("cluster", "bind", "--namespace", "earlier", "--metadata", staging)
                .refused(ExitCode.REFUSED, "another cluster");
    }

    @Test
    void reportsInvalidAddressesAndUnknownStreams() {
        Ran.daybook("proxy", "drain", "here").refused(ExitCode.USAGE, "'here' is not of the form host:port");
        Ran.daybook("proxy", "move", "s", "127.0.0.1:1")
                .refused(ExitCode.UNAVAILABLE, "no proxy responds at http://127.0.0.1:1");
        Ran.daybook("proxy", "move", "none", first.address().toString())
                .refused(ExitCode.NOT_FOUND, "there is no stream 'none'");
    }
}
