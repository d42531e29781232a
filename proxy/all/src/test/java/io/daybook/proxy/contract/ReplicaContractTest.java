package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.replica.Replica;
import io.daybook.replica.ReplicaOptions;
import io.daybook.replica.StateMachine;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.LogRecord;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.WriterOptions;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A {@link Replica} with either client. The scenario {@code leaders} adds faults. */
class ReplicaContractTest extends ClientContract {

    /** Concatenates its commands, and fails at the command "poison". */
    static final class Text implements StateMachine<String> {
        private String text = "";
        private int applied;

        @Override
        public String apply(LogRecord command) {
            if (command.text().equals("poison")) {
                throw new IllegalStateException("poisoned");
            }
            applied++;
            text += command.text();
            return text;
        }

        @Override
        public void writeSnapshot(DataOutputStream out) throws IOException {
            out.write(text.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public void readSnapshot(DataInputStream in) throws IOException {
            text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private void forceRetention(String stream) {
        daybook.configure(
                stream,
                config -> config.withRetention(Retention.of(Duration.ofDays(7)))
                        .withProperty(StreamConfig.KEEP_PROPERTY, null));
    }

    private Replica<String> leaderWith(ReplicaOptions options, String... commands) {
        Replica<String> leader = Replica.start(daybook, name, new Text(), options);
        await(leader.whenLeader());
        for (String command : commands) {
            await(leader.submit(LogRecord.of(command)));
        }
        return leader;
    }

    private String stateOfNewReplica() {
        Text state = new Text();
        try (Replica<String> replica = Replica.start(daybook, name, state)) {
            return await(replica.read(() -> state.text));
        }
    }

    @Test
    void followsTheLeaderAndTakesOverWhenItCloses() {
        Text state = new Text();
        Replica<String> leader = leaderWith(ReplicaOptions.DEFAULT, "a");
        try (Replica<String> follower = Replica.start(daybook, name, state)) {
            assertThat(await(leader.submit(LogRecord.of("b")))).isEqualTo("ab");
            assertThat(await(follower.read(() -> state.text))).isEqualTo("ab");
            assertThatFailureOf(follower.submit(LogRecord.of("x")))
                    .isInstanceOf(StreamException.Unavailable.class)
                    .hasMessageContaining("not the leader");

            CompletableFuture<String> inFlight = leader.submit(LogRecord.of("c"));
            leader.close();

            assertThat(inFlight).isCompletedWithValue("abc");
            await(follower.whenLeader());
            assertThat(await(follower.submit(LogRecord.of("d")))).isEqualTo("abcd");
            assertThatFailureOf(leader.submit(LogRecord.of("x"))).isInstanceOf(StreamException.Closed.class);
        }
    }

    @Test
    void startsFromTheNewestCompleteSnapshot() {
        String large = "x".repeat(700_000);
        try (Replica<String> leader = leaderWith(ReplicaOptions.DEFAULT, "a")) {
            await(leader.snapshot());
            await(leader.submit(LogRecord.of(large)));
            await(leader.snapshot());
            await(leader.submit(LogRecord.of("b")));
        }
        try (LogWriter interrupted = daybook.openWriter(name + "/snapshots")) {
            interrupted.append(LogRecord.of("incomplete").withKey("part " + interrupted.committedTail()));
        }

        Text state = new Text();
        try (Replica<String> replica = Replica.start(daybook, name, state)) {
            assertThat(await(replica.read(() -> state.text))).isEqualTo("a" + large + "b");
            assertThat(await(replica.read(() -> state.applied))).isEqualTo(1);
        }
        assertThat(daybook.describe(name).head()).isEqualTo(2);
        assertThat(daybook.describe(name + "/snapshots").head()).isEqualTo(2);
    }

    @Test
    void keepsTheNewestSnapshotWhenAFormerLeaderContinuesAfterAPause() {
        CompletableFuture<Void> paused = new CompletableFuture<>();
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        try (Replica<String> former = leaderWith(ReplicaOptions.DEFAULT, "a")) {
            former.read(() -> paused.complete(null) && await(resumed.thenApply(done -> true)));
            await(paused);
            // The request is ahead of the notification of the takeover.
            CompletableFuture<Void> late = former.snapshot();
            daybook.openWriter(name, WriterOptions.takingOver()).close();
            try (Replica<String> next = leaderWith(ReplicaOptions.DEFAULT, "b")) {
                await(next.snapshot());

                resumed.complete(null);

                assertThatFailureOf(late).isInstanceOf(StreamException.class);
                assertThat(stateOfNewReplica()).isEqualTo("ab");
            }
        }
    }

    @Test
    void takesSnapshotsByItself() {
        ReplicaOptions often = ReplicaOptions.DEFAULT.withSnapshotAfter(DataSize.bytes(100));
        try (Replica<String> leader = leaderWith(often, "a", "b", "c")) {
            Awaiting.until("the log is truncated", () -> {
                await(leader.submit(LogRecord.of("")));
                return daybook.describe(name).head() > 0;
            });

            assertThat(stateOfNewReplica()).isEqualTo("abc");
            assertThat(leader.isLeader()).isTrue();
        }
    }

    @Test
    void keepsLeadingAfterAnInvalidCommand() {
        try (Replica<String> leader = leaderWith(ReplicaOptions.DEFAULT)) {
            int tooLarge = (int) StreamConfig.DEFAULT.recordSizeMax().bytes() + 1;

            assertThatFailureOf(leader.submit(LogRecord.of(new byte[tooLarge])))
                    .isInstanceOf(StreamException.TooLarge.class);
            assertThatFailureOf(leader.submit(LogRecord.of("a").withTxid(1)))
                    .isInstanceOf(StreamException.Invalid.class);
            assertThatFailureOf(leader.read(() -> Integer.parseInt("x")))
                    .hasCauseInstanceOf(NumberFormatException.class);

            assertThat(await(leader.submit(LogRecord.of("a")))).isEqualTo("a");
        }
    }

    @Test
    void stopsIfTheStateMachineFails() {
        Replica<String> leader = leaderWith(ReplicaOptions.DEFAULT);

        assertThatFailureOf(leader.submit(LogRecord.of("poison"))).hasRootCauseMessage("poisoned");
        assertThatFailureOf(leader.closed()).hasRootCauseMessage("poisoned");
    }

    @Test
    void stopsInsteadOfSkippingCommandsThatNoSnapshotHas() {
        leaderWith(ReplicaOptions.DEFAULT, "a", "b").close();
        daybook.truncate(name, StartPosition.offset(1));

        assertThatFailureOf(Replica.start(daybook, name, new Text()).closed())
                .hasCauseInstanceOf(StreamException.DataLost.class);
    }

    @Test
    void stopsWhenItsConnectionIsClosed() {
        Replica<String> replica;
        try (Daybook leaving = kind.connect()) {
            replica = Replica.start(leaving, name, new Text());
            await(replica.whenLeader());
        }

        assertThatFailureOf(replica.closed()).hasCauseInstanceOf(StreamException.Closed.class);
    }

    @Test
    void refusesToStartAnEmptyLogBesideTheSnapshotsOfARenamedOne() {
        try (Replica<String> leader = leaderWith(ReplicaOptions.DEFAULT, "a")) {
            await(leader.snapshot());
        }
        daybook.rename(name, name + "-moved");

        assertThatThrownBy(() -> Replica.start(daybook, name, new Text())).hasMessageContaining("renamed or deleted");
        daybook.create(name);
        assertThatFailureOf(Replica.start(daybook, name, new Text()).closed())
                .hasMessageContaining("renamed or deleted");

        daybook.delete(name);
        daybook.rename(name + "-moved", name);
        assertThat(stateOfNewReplica()).isEqualTo("a");
    }

    @Test
    void replacesNoSnapshotOfARenamedLog() {
        try (Replica<String> renamed = leaderWith(ReplicaOptions.DEFAULT, "a")) {
            daybook.rename(name, name + "-moved");
            try (Replica<String> other = leaderWith(ReplicaOptions.DEFAULT, "x")) {
                await(renamed.snapshot());

                assertThatFailureOf(other.snapshot()).hasMessageContaining("renamed or deleted");
            }
        }
        daybook.delete(name);
        daybook.rename(name + "-moved", name);
        assertThat(stateOfNewReplica()).isEqualTo("a");
    }

    @Test
    void keepsTheLogWhenItsSnapshotsHaveBeenGivenARetention() {
        try (Replica<String> leader = leaderWith(ReplicaOptions.DEFAULT, "a")) {
            forceRetention(name + "/snapshots");

            assertThatFailureOf(leader.snapshot()).hasMessageContaining("retention");
        }
        assertThat(daybook.describe(name).head()).isZero();
        assertThat(daybook.describe(name + "/snapshots").tail())
                .as("the snapshot is stored, because an earlier one might expire")
                .isPositive();
    }

    @Test
    void protectsItsStreamsAgainstALaterRetentionOrCompaction() {
        daybook.create(name);
        try (Replica<String> leader = leaderWith(ReplicaOptions.DEFAULT, "a")) {
            await(leader.snapshot());
        }
        Retention week = Retention.of(Duration.ofDays(7));

        for (String stream : List.of(name, name + "/snapshots")) {
            assertThatThrownBy(() -> daybook.configure(stream, config -> config.withRetention(week)))
                    .isInstanceOf(StreamException.Invalid.class)
                    .hasMessageContainingAll(stream, "state of a replica", StreamConfig.KEEP_PROPERTY);
            assertThatThrownBy(() -> daybook.configure(stream, config -> config.withCompaction(CompactionPolicy.ON)))
                    .isInstanceOf(StreamException.Invalid.class)
                    .hasMessageContaining("state of a replica");
            daybook.configure(stream, config -> config.withProperty("owner", "billing"));
        }
        assertThat(stateOfNewReplica()).isEqualTo("a");

        daybook.configure(name, config -> config.withRetention(week).withProperty(StreamConfig.KEEP_PROPERTY, null));
        assertThat(daybook.describe(name).config().retention()).isEqualTo(week);
        assertThatThrownBy(() -> daybook.configure(
                        name,
                        config -> config.withCompaction(CompactionPolicy.ON)
                                .withProperty(StreamConfig.KEEP_PROPERTY, "needed")))
                .hasMessageContaining("needed");
    }

    @Test
    void ignoresASnapshotThatHasLostItsFirstParts() {
        try (Replica<String> leader = leaderWith(ReplicaOptions.DEFAULT, "a")) {
            forceRetention(name + "/snapshots");
            assertThatFailureOf(leader.snapshot()).hasMessageContaining("retention");
        }
        daybook.truncate(name + "/snapshots", StartPosition.offset(1));
        daybook.configure(name + "/snapshots", config -> config.withRetention(Retention.FOREVER));

        assertThat(stateOfNewReplica()).isEqualTo("a");
    }

    @Test
    void leadsALogThatHasNoSpaceForAnotherProperty() {
        daybook.createIfMissing(name, defaults -> defaults.withProperty("schema", "x".repeat(4_080)));
        leaderWith(ReplicaOptions.DEFAULT, "a").close();

        assertThat(stateOfNewReplica()).isEqualTo("a");
    }

    @Test
    void createsItsStreamsFromDefaultsThatHaveNoSpaceForAnotherProperty() {
        daybook.setDefaults(StreamConfig.DEFAULT.withProperty("schema", "x".repeat(4_080)));
        try {
            leaderWith(ReplicaOptions.DEFAULT, "a").close();
        } finally {
            daybook.setDefaults(StreamConfig.DEFAULT);
        }

        assertThat(stateOfNewReplica()).isEqualTo("a");
    }

    @Test
    void refusesLogWithRetention() {
        daybook.createIfMissing(name, defaults -> defaults.withRetention(Retention.of(Duration.ofDays(7))));

        assertThatThrownBy(() -> Replica.start(daybook, name, new Text()))
                .isInstanceOf(StreamException.Invalid.class)
                .hasMessageContaining("retention");
    }
}
