package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.ConsumerOptions;
import io.daybook.namespace.LogReader;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The contract of cursors and of readers that use a cursor, for both clients. */
class CursorContractTest extends ClientContract {
    private static final CursorOptions TAKE_OVER = CursorOptions.DEFAULT.withTakeOver(true);

    private StreamCursor open(CursorOptions options) {
        return await(namespace.openCursor(name, "c", options));
    }

    private CursorInfo stored() {
        return await(namespace.cursors(name)).get(0);
    }

    @Test
    void resumesAfterLastCommit() {
        createWith("a", "b", "c");
        try (LogReader reader = daybook.openReader(name, "c")) {
            reader.next();
            reader.commit();
            reader.next();
        }
        try (LogReader reader = daybook.openReader(name, "c", ReaderOptions.DEFAULT)) {
            assertThat(reader.next().text()).isEqualTo("b");
            await(reader.commitAsync());
        }

        assertThat(stored().offset()).isEqualTo(2);
        assertThat(stored().holder()).isEmpty();
        assertThat(await(namespace.openReader(name, StartPosition.cursor("c"))).offset())
                .isEqualTo(2);
    }

    @Test
    void autoCommitsOffsetOnClose() {
        createWith("a", "b");
        try (LogReader reader = daybook.openReader(name, "c", ConsumerOptions.DEFAULT.withAutoCommit(true))) {
            assertThat(texts(reader.toTail())).containsExactly("a", "b");
        }

        assertThat(stored().offset()).isEqualTo(2);
    }

    @Test
    void appliesOptionsToNewCursorAndKeepsOffsetOfExistingCursor() {
        createWith("a", "b", "c");
        StreamCursor created = open(CursorOptions.DEFAULT.withKept(false).withStart(StartPosition.last(1)));

        assertThat(created.name()).isEqualTo("c");
        assertThat(created.offset()).isEqualTo(2);
        assertThat(stored().kept()).isFalse();
        assertThat(stored().holder()).isNotEmpty();
        created.close();
        assertThat(open(CursorOptions.DEFAULT.withStart(StartPosition.tail())).offset())
                .isEqualTo(2);
    }

    @Test
    void rejectsBackwardCommitAndKeepsHoldingCursor() {
        createWith("a", "b", "c");
        StreamCursor cursor = open(CursorOptions.DEFAULT);
        await(cursor.commit(2));

        assertThatFailureOf(cursor.commit(1)).isInstanceOf(StreamException.Invalid.class);
        assertThatFailureOf(cursor.reset(-1)).isInstanceOf(StreamException.Invalid.class);
        cursor.reset(0);
        await(cursor.commit(1));
        assertThat(cursor.offset()).isEqualTo(stored().offset()).isEqualTo(1);
    }

    @Test
    void storesCommitsBeforeReleaseAndRejectsLaterCommits() {
        createWith("a", "b", "c");
        StreamCursor cursor = open(CursorOptions.DEFAULT);
        List<CompletableFuture<Void>> commits = new ArrayList<>();
        for (int i = 0; i < 3_000; i++) {
            commits.add(cursor.commit((i + 1) / 1_000));
        }
        await(cursor.release());

        assertThat(commits).allSatisfy(commit -> assertThat(commit).isCompleted());
        assertThat(stored().offset()).isEqualTo(3);
        await(cursor.closed());
        await(cursor.release());
        assertThatFailureOf(cursor.commit(3)).isInstanceOf(StreamException.Closed.class);
    }

    @Test
    void notifiesIdleHolderOfCursorTakeover() {
        createWith("a");
        StreamCursor first = open(CursorOptions.DEFAULT);
        open(TAKE_OVER);

        assertThatFailureOf(first.closed()).isInstanceOf(StreamException.CursorFenced.class);
        assertThatFailureOf(first.commit(1)).isInstanceOf(StreamException.CursorFenced.class);
        assertThatFailureOf(first.release()).isInstanceOf(StreamException.CursorFenced.class);
        assertThat(stored().offset()).isZero();
    }

    @Test
    void notifiesWaitingReaderOfCursorTakeover() {
        createWith();
        try (LogReader reader = daybook.openReader(name, "c")) {
            namespace.openCursor(name, "c", TAKE_OVER);

            assertThatThrownBy(reader::next).isInstanceOf(StreamException.CursorFenced.class);
        }
    }

    @Test
    void notifiesHolderOfCursorDeletion() {
        createWith();
        LogStream stream = await(namespace.open(name));
        StreamCursor cursor = await(stream.openCursor("c", CursorOptions.DEFAULT));

        assertThat(await(stream.deleteCursor("c"))).isTrue();
        assertThatFailureOf(cursor.closed()).isInstanceOf(StreamException.Deleted.class);
        assertThat(await(namespace.deleteCursor(name, "c"))).isFalse();
        assertThat(await(stream.cursors())).isEmpty();
        assertThatFailureOf(stream.openCursor("", CursorOptions.DEFAULT)).isInstanceOf(StreamException.Invalid.class);
    }

    @Test
    void doesNotHoldCursorAfterOpenIsCancelled() {
        createWith();
        StreamCursor held = open(CursorOptions.DEFAULT);
        CompletableFuture<StreamCursor> waiting = namespace.openCursor(name, "c", CursorOptions.DEFAULT);
        stored();
        assertThat(waiting.cancel(true)).isTrue();
        await(held.release());

        Awaiting.until("the cursor is free", () -> stored().holder().isEmpty());
        await(open(CursorOptions.DEFAULT).commit(0));
    }

    @Test
    void refusesCommitBeyondTailAndKeepsHoldingCursor() {
        createWith("a", "b");
        StreamCursor cursor = await(namespace.openCursor(name, "c", CursorOptions.DEFAULT));

        CompletableFuture<Void> before = cursor.commit(1);
        CompletableFuture<Void> beyond = cursor.commit(3);

        assertThatFailureOf(beyond)
                .isInstanceOfSatisfying(
                        StreamException.OffsetBeyondTail.class,
                        refused -> assertThat(refused.actual()).isEqualTo(2));
        await(before);
        assertThat(daybook.cursors(name).get(0).offset()).isEqualTo(1);
        await(cursor.commit(2));
    }
}
