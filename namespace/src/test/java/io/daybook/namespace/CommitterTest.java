package io.daybook.namespace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.time.Clock;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how failed background commits are reported. Uses a fake cursor, because a real one needs 30 s to fail. */
class CommitterTest {
    private static final StreamException OUTAGE =
            new StreamException.Unavailable(StreamException.Outcome.UNKNOWN, "outage", null);

    private final FailingCursor cursor = new FailingCursor();
    private Duration now = Duration.ZERO;
    private final Clock clock = new Clock() {
        @Override
        public long nanos() {
            return now.toNanos();
        }

        @Override
        public long millis() {
            return now.toMillis();
        }
    };
    private final Committer committer = new Committer(cursor, ConsumerOptions.DEFAULT, clock);

    @Test
    void throwsCommitFailureOnceAtNextCall() {
        cursor.failure = OUTAGE;
        committer.commitInBackground(1).cancel(false);

        assertThatThrownBy(committer::check).isSameAs(OUTAGE);
        assertThatCode(committer::check).doesNotThrowAnyException();
    }

    @Test
    void clearsFailureAfterLaterSuccessfulCommit() {
        cursor.failure = OUTAGE;
        committer.commitInBackground(1);
        cursor.failure = null;
        committer.commitInBackground(2);

        assertThatCode(committer::check).doesNotThrowAnyException();
    }

    @Test
    void doesNotRethrowCommitFailureOnClose() {
        cursor.failure = OUTAGE;
        committer.commitInBackground(1);

        assertThatThrownBy(() -> committer.commit(2)).isSameAs(OUTAGE);
        assertThatCode(committer::close).doesNotThrowAnyException();
    }

    @Test
    void repeatsFailedAutoCommitWithoutFailingReads() {
        Committer automatic = failAutoCommit();
        assertThatCode(automatic::check).doesNotThrowAnyException();

        cursor.failure = null;
        automatic.flush();
        assertThat(cursor.offset()).isOne();
        assertThatCode(automatic::close).doesNotThrowAnyException();
    }

    @Test
    void reportsFailedAutoCommitOnClose() {
        assertThatThrownBy(failAutoCommit()::close).isSameAs(OUTAGE);
    }

    @Test
    void reportsCommitThatIsRefusedAfterReleaseOfLostCursor() {
        CompletableFuture<Void> commit = new CompletableFuture<>();
        cursor.nextCommit = commit;
        committer.commitInBackground(1);
        cursor.failure = new StreamException.CursorFenced("taken over");

        CompletableFuture<Void> release = committer.release();
        commit.completeExceptionally(cursor.failure);

        assertThatThrownBy(release::join).hasCause(cursor.failure);
    }

    @Test
    void failsOneReadPerFailedCommitAfterTwoMinutes() {
        Committer automatic = failAutoCommit();
        now = Duration.ofSeconds(119);
        automatic.flush();
        assertThatCode(automatic::check).doesNotThrowAnyException();

        now = Duration.ofSeconds(120);
        automatic.flush();
        assertThatThrownBy(automatic::check).hasCause(OUTAGE);
        assertThatCode(automatic::check).as("the reader remains usable").doesNotThrowAnyException();
        now = Duration.ofSeconds(150);
        automatic.flush();
        assertThatThrownBy(automatic::check).isInstanceOf(StreamException.Unavailable.class);

        cursor.failure = null;
        automatic.flush();
        assertThatCode(automatic::check).doesNotThrowAnyException();

        cursor.failure = OUTAGE;
        automatic.markProcessed(2);
        automatic.flush();
        assertThatCode(automatic::check).as("in the next outage").doesNotThrowAnyException();
    }

    @Test
    void startsNewOutageAfterCursorHasRetriedWriteItself() {
        Committer automatic = failAutoCommit();
        cursor.offset = 1;
        now = Duration.ofHours(1);
        automatic.markProcessed(2);
        automatic.flush();

        assertThatCode(automatic::check).doesNotThrowAnyException();
    }

    private Committer failAutoCommit() {
        Committer automatic = new Committer(cursor, ConsumerOptions.DEFAULT.withAutoCommit(Duration.ofHours(1)), clock);
        cursor.failure = OUTAGE;
        automatic.markProcessed(1);
        automatic.flush();
        return automatic;
    }

    private static final class FailingCursor implements StreamCursor {
        private @Nullable StreamException failure;
        private @Nullable CompletableFuture<Void> nextCommit;
        private long offset;

        @Override
        public String name() {
            return "c";
        }

        @Override
        public long offset() {
            return offset;
        }

        @Override
        public CompletableFuture<Void> commit(long next) {
            CompletableFuture<Void> prepared = nextCommit;
            if (prepared != null) {
                nextCommit = null;
                return prepared;
            }
            if (failure != null) {
                return CompletableFuture.failedFuture(failure);
            }
            offset = next;
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletableFuture<Void> reset(long next) {
            return commit(next);
        }

        @Override
        public CompletableFuture<Void> release() {
            return commit(offset);
        }
    }
}
