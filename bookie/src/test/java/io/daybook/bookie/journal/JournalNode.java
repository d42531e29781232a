package io.daybook.bookie.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.Disk;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog.Kind;
import io.daybook.bookie.journal.JournalRecords.Key;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A journal on a simulated machine. It tracks which records were appended, acknowledged, rejected, and flushed to other
 * storage.
 */
final class JournalNode {
    static final Path DIRECTORY = Path.of("/journal");

    final SimWorld world;
    final SimNode node;
    final JournalConfig config;
    final Set<Key> appended = new LinkedHashSet<>();
    final Set<Key> acknowledged = new LinkedHashSet<>();
    final Map<Key, BookieException> refused = new LinkedHashMap<>();
    // The records that are considered durable outside the journal.
    final Set<Key> flushed = new LinkedHashSet<>();
    final List<BookieException> stops = new ArrayList<>();
    final List<ByteBuf> payloads = new ArrayList<>();

    // Null until the journal is opened.
    Journal journal;
    // The disk that the journal uses: the node's disk, or a wrapper around it.
    Disk disk;
    Replayed replayed;
    JournalRecords records = new JournalRecords();

    JournalNode(long seed, JournalConfig config) {
        this.world = new SimWorld(seed);
        this.node = world.node("b1");
        this.disk = node.disk();
        this.config = config;
    }

    /** Uses the machine of {@code before} with a new configuration. */
    JournalNode(JournalNode before, JournalConfig config) {
        this.world = before.world;
        this.node = before.node;
        this.disk = before.disk;
        this.config = config;
    }

    /** Returns a configuration with small files and groups, so that a short test produces many of both. */
    static JournalConfig small() {
        return new JournalConfig(
                DIRECTORY, DataSize.kibibytes(128), DataSize.kibibytes(8), DataSize.kibibytes(512), true);
    }

    SimLoop loop() {
        return node.loop("journal");
    }

    SimLoop caller() {
        return node.loop("caller");
    }

    /** Starts to replay and open the journal, without running the simulation. */
    void start() {
        records = new JournalRecords();
        JournalReplay.run(config, disk, loop(), records).whenComplete((outcome, failure) -> {
            assertThat(failure).isNull();
            replayed = outcome;
            Journal.open(config, disk, node.entropy(), loop(), node.loop("files"), outcome, stops::add, new Metrics())
                    .whenComplete((opened, failed) -> journal = opened);
        });
    }

    /** Replays and opens the journal, and runs the simulation until that has finished. */
    JournalNode started() {
        start();
        world.runUntilIdle();
        assertThat(journal).isNotNull();
        return this;
    }

    /** Replays the journal without opening it. */
    Replayed replay() {
        records = new JournalRecords();
        return world.await(JournalReplay.run(config, disk, loop(), records));
    }

    void append(long ledger, long entry) {
        append(Kind.ENTRY, ledger, entry, caller());
    }

    void append(Kind kind, long ledger, long entry, SimLoop from) {
        from.execute(() -> {
            var key = new Key(kind, ledger, entry);
            ByteBuf payload = kind == Kind.ENTRY ? JournalRecords.payload(ledger, entry) : null;
            if (payload != null) {
                payloads.add(payload);
            }
            appended.add(key);
            journal.append(kind, ledger, entry, payload, from, failure -> {
                assertThat(from.inLoop()).isTrue();
                if (failure == null) {
                    acknowledged.add(key);
                } else {
                    refused.put(key, failure);
                }
            });
        });
    }

    /**
     * Simulates a flush: marks the records before the written position as durable elsewhere, and releases that
     * position.
     */
    void checkpoint() {
        caller().execute(() -> {
            JournalPosition position = journal.writtenPosition();
            flushed.addAll(appended);
            journal.release(position, caller());
        });
    }

    void powerFailure() {
        node.crash();
        node.restart();
        journal = null;
    }

    /** Asserts that the records replayed after a crash are consistent with the acknowledgements before it. */
    void checkReplay(List<Key> seen) {
        assertThat(appended).as("nothing foreign").containsAll(seen);
        assertThat(new LinkedHashSet<>(seen)).as("nothing twice").hasSameSizeAs(seen);
        var there = new LinkedHashSet<>(seen);
        there.addAll(flushed);
        assertThat(there).as("nothing lost").containsAll(acknowledged);
        var last = new LinkedHashMap<Long, Long>();
        for (Key key : seen) {
            Long before = last.put(key.ledger(), key.entry());
            assertThat(before == null || before < key.entry())
                    .as("in order: %s after %s", key, before)
                    .isTrue();
        }
    }

    void checkNothingIsHeld() {
        assertThat(payloads.stream().filter(payload -> payload.refCnt() != 0).count())
                .as("payloads not released")
                .isZero();
    }
}
