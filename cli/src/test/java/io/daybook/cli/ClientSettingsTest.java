package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.cli.config.ConfigOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.ledger.placement.PlacementConfig;
import io.daybook.ledger.placement.SpreadPlacement.Strictness;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.Namespaces;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that client settings take effect, using the placement policy as the example.
 *
 * <p>Four bookies are in one rack and a fifth is in another. A rack-aware ensemble of two therefore always includes the
 * fifth bookie, and a random one does so with probability 2/5.
 */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // JUnit sets them
@Tag("cli")
class ClientSettingsTest {
    private static final int LEDGERS = 12;
    private static final int ALONE = 4;
    private static final String COPIES = "2/2/2";
    private static final String RACKS = "client.placement.policy=rack-aware";

    private static EmbeddedBookies cluster;
    private static LedgerClient plain;
    private static String uri;

    @TempDir
    private Path directory;

    @BeforeAll
    static void start() {
        AtomicInteger number = new AtomicInteger();
        cluster = EmbeddedBookies.start(EmbeddedBookies.Options.of(5)
                .tuned(chosen -> labelled(chosen, number.getAndIncrement() == ALONE ? "rack=r2" : "rack=r1")));
        uri = cluster.uri().toString();
        plain = LedgerClients.connect(uri).join();
    }

    @AfterAll
    static void stop() {
        plain.close();
        cluster.close();
    }

    private static BookieConfig labelled(BookieConfig chosen, String labels) {
        return new ConfigOptions()
                .bookie(Map.of(
                        "bookie.port",
                        Integer.toString(chosen.bind().port()),
                        "bookie.journal.directory",
                        chosen.journal().directory().toString(),
                        "bookie.storage.directories",
                        chosen.storage().directories().get(0).toString(),
                        "metadata.uri",
                        chosen.metadata().toString(),
                        "memory",
                        chosen.memory().toString(),
                        "bookie.labels",
                        labels));
    }

    private static CommandOutcome run(String... words) {
        List<String> all = new ArrayList<>(Arrays.asList(words));
        all.addAll(List.of("--metadata", uri));
        return CommandOutcome.daybook("a\n".getBytes(StandardCharsets.UTF_8), all.toArray(String[]::new));
    }

    private static boolean onBothRacks(long ledger) {
        BookieId alone = cluster.id(ALONE);
        List<Fragment> fragments = plain.metadata(new LedgerId(ledger)).join().fragments();
        return fragments.stream().allMatch(fragment -> fragment.bookies().contains(alone));
    }

    @Test
    void placementIsRandomByDefault() {
        int spread = 0;
        for (int i = 0; i < LEDGERS; i++) {
            String id = run("ledger", "create", "--replication", COPIES)
                    .assertSucceeded(0)
                    .text();
            spread += onBothRacks(Long.parseLong(id.strip())) ? 1 : 0;
        }

        // By chance, this fails once in 59,604 runs.
        assertThat(spread).isLessThan(LEDGERS);
    }

    @Test
    void appliesPlacementPolicyFromCommandLine() {
        for (int i = 0; i < LEDGERS; i++) {
            String id = run("ledger", "create", "--replication", COPIES, "--set", RACKS)
                    .assertSucceeded(0)
                    .text();
            assertThat(onBothRacks(Long.parseLong(id.strip()))).isTrue();
        }
    }

    @Test
    void readsPlacementPolicyAndClusterFromFile() throws IOException {
        // The same file holds bookie and client settings.
        String file = Files.writeString(directory.resolve("daybook.yaml"), """
                        memory: 64MiB
                        metadata:
                          uri: %s
                        bookie:
                          labels: rack=r1
                        client:
                          placement:
                            policy: rack-aware
                        """.formatted(uri))
                .toString();

        for (int i = 0; i < LEDGERS; i++) {
            CommandOutcome.daybook("stream", "create", "file-" + i, "--replication", COPIES, "--config", file)
                    .assertSucceeded(0);
            run("stream", "append", "file-" + i, "--config", file).assertSucceeded(1);
        }

        CommandOutcome.daybook("config", "check", file).assertSucceeded(0);
        try (Namespace namespace = Namespaces.connect(uri).join()) {
            for (int i = 0; i < LEDGERS; i++) {
                assertSpread(namespace.describe("file-" + i).join());
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"r1 r2 r3, 2, true", "r1 r1 r2, 2, false", "r1 r2 r3, 3, false"})
    void requiresTheSpreadOfASegmentWithoutItsThirdBookie(String racks, int minimum, boolean opens) {
        Iterator<String> rack = List.of(racks.split(" ")).iterator();
        ClientConfig config = ClientConfig.DEFAULT.withPlacement(
                new PlacementConfig(PlacementConfig.Policy.RACK_AWARE, Strictness.REQUIRE, minimum));
        try (EmbeddedBookies three = EmbeddedBookies.start(
                EmbeddedBookies.Options.of(3).tuned(chosen -> labelled(chosen, "rack=" + rack.next())))) {
            three.stop(2);
            try (LedgerClient client =
                    LedgerClients.connect(three.uri().toString(), config).join()) {
                CompletableFuture<LedgerWriter> created = client.createWithAckQuorum(LedgerOptions.DEFAULT);

                if (opens) {
                    assertThat(created.join().metadata().lastFragment().bookies())
                            .hasSize(3);
                } else {
                    assertThatThrownBy(created::join).hasCauseInstanceOf(LedgerException.NotEnoughBookies.class);
                }
            }
        }
    }

    @Test
    void appliesPlacementPolicyInJavaClients() {
        Properties settings = new Properties();
        settings.setProperty("client.placement.policy", "rack-aware");

        try (Namespace namespace = Namespaces.connect(uri, settings).join();
                LedgerClient client = LedgerClients.connect(uri, settings).join()) {
            for (int i = 0; i < LEDGERS; i++) {
                namespace
                        .create("java-" + i, StreamConfig.DEFAULT.withReplication(Replication.parse(COPIES)))
                        .join();
                namespace
                        .openWriter("java-" + i)
                        .join()
                        .append(LogRecord.of("a"))
                        .join();
                assertSpread(namespace.describe("java-" + i).join());
                LedgerWriter writer = client.create(LedgerOptions.DEFAULT.withReplication(Replication.parse(COPIES)))
                        .join();
                assertThat(onBothRacks(writer.ledger().value())).isTrue();
            }
        }
    }

    private static void assertSpread(StreamInfo stream) {
        assertThat(stream.segments())
                .isNotEmpty()
                .allSatisfy(segment -> assertThat(onBothRacks(segment.ledger())).isTrue());
    }

    @Test
    void invalidSettingsAreRejectedBeforeConnecting() {
        String nowhere = "zk+hierarchical://127.0.0.1:1/ledgers";
        for (List<String> words : List.of(
                List.of("ledger", "create"),
                List.of("stream", "list"),
                List.of("bookie", "list"),
                List.of("cluster", "init"),
                List.of("bench", "write"))) {
            for (List<String> wrong : List.of(
                    List.of("client.placement.policy=rack", "rack-aware"),
                    List.of("client.placement.polizy=rack-aware", "did you mean 'client.placement.policy'"),
                    List.of("client.window-entries=0", "from 1 to 1000000"),
                    List.of("bookie.port=1", "accepts only client settings"))) {
                List<String> all = new ArrayList<>(words);
                all.addAll(List.of("--metadata", nowhere, "--set", wrong.get(0)));
                CommandOutcome.daybook(all.toArray(String[]::new)).assertFailed(ExitCode.USAGE, wrong.get(1));
            }
        }
        CommandOutcome.daybook("bookie", "start", "--set", RACKS)
                .assertFailed(ExitCode.USAGE, "has no effect on a bookie");
    }
}
