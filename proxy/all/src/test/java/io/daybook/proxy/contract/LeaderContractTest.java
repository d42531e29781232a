package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A writer that has taken a stream over excludes all others, whichever client they use. */
class LeaderContractTest extends ClientContract {
    private static final WriterOptions TAKING_OVER = WriterOptions.takingOver();

    private static Daybook direct;
    private static Daybook proxied;

    @BeforeAll
    static void connectRivals() {
        direct = ClientKind.DIRECT.connect();
        proxied = ClientKind.PROXY.connect();
    }

    @AfterAll
    static void disconnectRivals() {
        direct.close();
        proxied.close();
    }

    private static Daybook client(ClientKind kind) {
        return kind == ClientKind.DIRECT ? direct : proxied;
    }

    private LogWriter leaderWith(String... texts) {
        createWith();
        LogWriter leader = daybook.openWriter(name, TAKING_OVER);
        leader.append(records(texts), AppendOptions.DEFAULT);
        return leader;
    }

    private List<String> stored() {
        try (LogReader reader = direct.openReader(name)) {
            return texts(reader.toTail());
        }
    }

    @ParameterizedTest
    @EnumSource(ClientKind.class)
    void fencesFormerLeaderEvenAfterNewLeaderHasClosed(ClientKind rival) {
        LogWriter former = leaderWith("a");

        try (LogWriter next = client(rival).openWriter(name, TAKING_OVER)) {
            assertThat(next.committedTail()).isEqualTo(1);
            assertThat(next.epoch()).isGreaterThan(former.epoch());
            next.append("b");
        }

        assertThatThrownBy(() -> former.append("stale")).isInstanceOf(StreamException.OwnershipLost.class);
        assertThatThrownBy(former::barrier).isInstanceOf(StreamException.OwnershipLost.class);
        assertThatFailureOf(former.async().closed()).isInstanceOf(StreamException.OwnershipLost.class);
        assertThat(stored()).containsExactly("a", "b");
    }

    @ParameterizedTest
    @EnumSource(ClientKind.class)
    void refusesTruncationAndSealOfReplacedLeaders(ClientKind rival) {
        LogWriter first = leaderWith("a");
        LogWriter second = daybook.openWriter(name, TAKING_OVER);
        client(rival).openWriter(name, TAKING_OVER).close();

        assertThatThrownBy(() -> first.truncate(1)).isInstanceOf(StreamException.OwnershipLost.class);
        assertThatThrownBy(second::seal).isInstanceOf(StreamException.OwnershipLost.class);

        assertThat(daybook.describe(name)).extracting("head", "sealed").containsExactly(0L, false);
    }

    @Test
    @Tag("process")
    void failsReplacedLeaderWhileDirectWriterOwnsStream() {
        LogWriter first = leaderWith("a");
        LogWriter second = daybook.openWriter(name, TAKING_OVER);

        try (LogWriter next = direct.openWriter(name, TAKING_OVER)) {
            assertThatThrownBy(() -> first.truncate(1)).isInstanceOf(StreamException.OwnershipLost.class);
            assertThatThrownBy(() -> second.append("stale")).isInstanceOf(StreamException.OwnershipLost.class);
            assertThat(next.append("b").firstOffset()).isEqualTo(1);
        }
    }

    @Test
    void truncatesAndSealsThroughLeader() {
        LogWriter leader = leaderWith("a", "b");
        CompletableFuture<AppendResult> pending = leader.appendAsync("c");

        await(leader.async().truncate(3));
        assertThat(pending).isCompleted();
        assertThatThrownBy(() -> leader.truncate(4)).isInstanceOf(StreamException.OffsetBeyondTail.class);
        assertThatThrownBy(() -> leader.truncate(-1)).isInstanceOf(StreamException.Invalid.class);
        leader.append("d");
        leader.seal();

        assertThat(daybook.describe(name)).extracting("head", "tail", "sealed").containsExactly(3L, 4L, true);
    }

    @Test
    void fencesSharedWriterThatWasOpenedBeforeTakeover() {
        createWith();
        LogWriter shared = proxied.openWriter(name);
        shared.append("a");

        try (LogWriter leader = daybook.openWriter(name, TAKING_OVER)) {
            leader.append("b");
            if (kind == ClientKind.PROXY) {
                assertThatThrownBy(() -> shared.append("stale")).isInstanceOf(StreamException.OwnershipLost.class);
            }
            assertThat(leader.append("c").firstOffset()).isEqualTo(2);
        }
        shared.abort();
    }

    @Test
    void acknowledgesNoAppendOfLeaderAfterRecordOfAnotherWriter() {
        LogWriter leader = leaderWith("a");
        if (kind == ClientKind.DIRECT) {
            assertThatThrownBy(() -> direct.openWriter(name, WriterOptions.DEFAULT))
                    .isInstanceOf(StreamException.Owned.class);
            leader.close();
            return;
        }

        try (LogWriter later = proxied.openWriter(name)) {
            later.append("b");
        }

        assertThatThrownBy(() -> leader.append("stale")).isInstanceOf(StreamException.OwnershipLost.class);
    }

    @Test
    void guardsTruncationAndSealWithLargestFenceOfWriter() {
        createWith();
        LogWriter former = daybook.openWriter(name);
        former.append(records("a"), AppendOptions.DEFAULT.withFence(1));
        former.truncate(0);
        if (kind == ClientKind.DIRECT) {
            former.close();
        }
        try (LogWriter next = daybook.openWriter(name)) {
            next.append(records("b"), AppendOptions.DEFAULT.withFence(2));
        }

        LogWriter stale = kind == ClientKind.DIRECT ? daybook.openWriter(name) : former;
        assertThatThrownBy(() -> stale.fence(1)).isInstanceOf(StreamException.FenceRejected.class);
        assertThatThrownBy(() -> stale.truncate(2)).isInstanceOf(StreamException.FenceRejected.class);
        assertThatThrownBy(stale::seal).isInstanceOf(StreamException.FenceRejected.class);

        assertThat(daybook.describe(name)).extracting("head", "sealed").containsExactly(0L, false);
    }

    @Test
    void sealsStreamOfAnotherLeaderOnlyWithTakeover() {
        createWith();
        LogWriter owner = direct.openWriter(name);
        owner.append("a");

        assertThat(daybook.seal(name, TAKING_OVER).sealed()).isTrue();

        assertThatThrownBy(() -> owner.append("stale"))
                .isInstanceOfAny(StreamException.OwnershipLost.class, StreamException.SealedStream.class);
    }

    @Test
    void letsWaitingWriterAppendAfterLeaderHasClosed() {
        leaderWith("a").close();

        for (Daybook client : List.of(proxied, direct)) {
            try (LogWriter writer = client.openWriter(name, WriterOptions.ORDERED)) {
                writer.append("b");
            }
        }

        assertThat(stored()).containsExactly("a", "b", "b");
    }

    @Test
    void reportsNoDuplicateToLeaderWhoseSuccessorHasUsedItsSequence() {
        LogWriter former = leaderWith("a");
        AppendOptions numbered = AppendOptions.DEFAULT.withProducer(new ProducerSequence(7, 0, 0));
        daybook.openWriter(name, TAKING_OVER).append(records("b"), numbered);

        assertThatThrownBy(() -> former.append(records("stale"), numbered))
                .isInstanceOf(StreamException.OwnershipLost.class);
    }

    @Test
    void finishesTruncationBeforeClose() {
        StreamWriter leader = leaderWith("a").async();

        CompletableFuture<Void> truncated = leader.truncate(1);
        await(leader.close());

        await(truncated);
        assertThat(daybook.describe(name).head()).isEqualTo(1);
    }

    @Test
    void repeatsSealOfWriterWithFence() {
        LogWriter leader = leaderWith("a");
        leader.fence(1);

        leader.seal();
        leader.seal();

        assertThat(daybook.describe(name).sealed()).isTrue();
    }

    @Test
    void grantsConcurrentTakeoversOfBusyStream() {
        createWith();
        List<CompletableFuture<StreamWriter>> leaders = Stream.generate(() -> namespace.openWriter(name, TAKING_OVER))
                .limit(3)
                .toList();
        leaders.forEach(opened -> opened.thenAccept(LeaderContractTest::appendUntilFailure));

        List<Long> epochs = new ArrayList<>();
        for (CompletableFuture<StreamWriter> opened : leaders) {
            try {
                epochs.add(await(opened).epoch());
            } catch (StreamException.OwnershipLost overtaken) {
                // A later takeover can claim the stream while a direct writer still recovers it. A proxy grants them in
                // turn.
                assertThat(kind).isEqualTo(ClientKind.DIRECT);
            }
        }
        assertThat(epochs).isNotEmpty().doesNotHaveDuplicates();
        daybook.seal(name, TAKING_OVER);
    }

    private static void appendUntilFailure(StreamWriter writer) {
        writer.append(LogRecord.of("busy")).thenRunAsync(() -> appendUntilFailure(writer));
    }
}
