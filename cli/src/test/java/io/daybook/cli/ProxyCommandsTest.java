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
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the commands that list and drain proxies and move streams between them. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // JUnit sets them
@Tag("cli")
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
    void movesStreamsAndDrainsProxies() {
        String here = first.address().toString();
        String there = second.address().toString();
        CommandOutcome.daybook(new byte[] {'x'}, "stream", "append", "s", "--create", "--proxy", here)
                .assertSucceeded(1);

        assertThat(CommandOutcome.daybook("proxy", "move", "s", there)
                        .assertSucceeded(0)
                        .lines())
                .last()
                .asString()
                .matches(there + " +UP +1 .*");
        assertThat(CommandOutcome.daybook("proxy", "list", "--metadata", uri, "-o", "json")
                        .assertSucceeded(0)
                        .lines())
                .containsExactlyInAnyOrder(line(here, "UP", 0), line(there, "UP", 1));

        assertThat(CommandOutcome.daybook("proxy", "streams", there, "-o", "json")
                        .assertSucceeded(0)
                        .lines())
                .containsExactly("{\"stream\":\"s\"}");
        assertThat(CommandOutcome.daybook("proxy", "streams", here, "-o", "json")
                        .assertSucceeded(0)
                        .lines())
                .isEmpty();

        CommandOutcome.daybook("proxy", "drain", there).assertSucceeded(0);
        assertThat(CommandOutcome.daybook("proxy", "list", "--proxy", there, "-o", "json")
                        .assertSucceeded(0)
                        .lines())
                .containsExactlyInAnyOrder(line(here, "UP", 1), line(there, "DRAINING", 0));
        CommandOutcome.daybook("proxy", "move", "s", there)
                .assertFailed(ExitCode.UNAVAILABLE, "does not accept streams at the moment");
        CommandOutcome.daybook("proxy", "drain", there, "--end").assertSucceeded(0);
        CommandOutcome.daybook("proxy", "move", "s", there).assertSucceeded(0);
    }

    private static String line(String proxy, String state, int streams) {
        return "{\"proxy\":\"%s\",\"state\":\"%s\",\"streams\":%d,\"bytesPerS\":0}".formatted(proxy, state, streams);
    }

    @Test
    void rejectsProxyAddressWithScheme() {
        String url = "http://" + first.address();
        String message = "'%s' is not of the form HOST:PORT".formatted(url);

        CommandOutcome.daybook("stream", "list", "--proxy", url).assertFailed(ExitCode.USAGE, message);
        CommandOutcome.daybook("bench", "commit", "--proxy", url).assertFailed(ExitCode.USAGE, message);
    }

    @Test
    void logsReasonWhileAppendWaitsForBookies() {
        PrintStream log = System.err;
        ByteArrayOutputStream logged = new ByteArrayOutputStream();
        System.setErr(new PrintStream(logged, true, UTF_8));
        try (Daybook daybook = Daybook.connect(uri)) {
            daybook.create("wide", StreamConfig.DEFAULT.withReplication(Replication.parse("5/5/3")));
            StreamWriter writer = daybook.async().openWriter("wide").join();
            writer.append(LogRecord.of("x"));
            Awaiting.until(
                    "the cause is logged",
                    () -> logged.toString(UTF_8)
                            .lines()
                            .anyMatch(line -> line.contains("stream=wide") && line.contains("needs 5 bookies")));
            writer.abort();
        } finally {
            System.setErr(log);
        }
        assertThat(logged.toString(UTF_8)).containsOnlyOnce("stream=wide cannot open a segment");
    }

    @Test
    void rejectsOptionsThatDoNotApplyThroughProxy() {
        String proxy = first.address().toString();
        Map.of("--namespace", "default", "--stream-root", "/other", "--metadata", uri)
                .forEach((option, value) -> {
                    CommandOutcome.daybook("stream", "delete", "none", "--yes", "--proxy", proxy, option, value)
                            .assertFailed(ExitCode.USAGE, option + " cannot be combined with --proxy");
                    CommandOutcome.daybook("proxy", "list", "--proxy", proxy, option, value)
                            .assertFailed(ExitCode.USAGE, option + " cannot be combined with --proxy");
                });
        CommandOutcome.daybook("cluster", "init", "--metadata", uri, "--stream-root", "/other")
                .assertFailed(ExitCode.USAGE, "only with --acl");
    }

    @Test
    void rejectsEnvironmentVariableThatNamesAnotherNamespace() {
        NamespaceOptions options = new NamespaceOptions();
        Map<String, String> environment = Map.of("DAYBOOK_NAMESPACE", "staging");

        assertThatThrownBy(() -> options.checkVariables(environment)).hasMessageContaining("--namespace staging");
        options.name("staging");
        options.checkVariables(environment);
    }

    @Test
    void bindsNamespaceToOneOfTwoClustersSharingZooKeeper() {
        String staging = uri + "-staging";
        CommandOutcome.daybook("cluster", "init", "--metadata", staging).assertSucceeded(0);
        connection.store().ensure("/daybook/earlier/streams", connection.loop()).join();

        CommandOutcome.daybook("stream", "list", "--namespace", "earlier", "--metadata", staging)
                .assertFailed(ExitCode.REFUSED, "daybook cluster bind");
        CommandOutcome.daybook("cluster", "bind", "--namespace", "earlier", "--metadata", uri)
                .assertSucceeded(0);
        CommandOutcome.daybook("cluster", "bind", "--namespace", "earlier", "--metadata", staging)
                .assertFailed(ExitCode.REFUSED, "another cluster");
    }

    @Test
    void connectsAgainAfterAnAttemptHasTimedOut() throws Exception {
        AtomicInteger connections = new AtomicInteger();
        try (ServerSocket server = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            Thread acceptor = new Thread(() -> {
                try (Socket _silent = server.accept()) {
                    while (true) {
                        try (Socket _closed = server.accept()) {
                            connections.incrementAndGet();
                        }
                    }
                } catch (IOException testEnded) {
                    // Closing the server stops this thread.
                }
            });
            acceptor.start();

            CommandOutcome.daybook("proxy", "drain", "127.0.0.1:" + server.getLocalPort())
                    .assertFailed(ExitCode.UNAVAILABLE, "no proxy responds");
        }

        // The first attempt has one further connection, on which it tries an HTTP/1.1 upgrade.
        assertThat(connections).hasValueGreaterThan(1);
    }

    @Test
    void reportsInvalidAddressesAndUnknownStreams() {
        CommandOutcome.daybook("proxy", "drain", "here")
                .assertFailed(ExitCode.USAGE, "'here' is not of the form host:port");
        CommandOutcome.daybook("proxy", "move", "s", "127.0.0.1:1")
                .assertFailed(ExitCode.UNAVAILABLE, "no proxy responds at http://127.0.0.1:1");
        CommandOutcome.daybook("proxy", "move", "none", first.address().toString())
                .assertFailed(ExitCode.NOT_FOUND, "there is no stream 'none'");
    }
}
