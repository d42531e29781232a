package io.daybook.cli.input;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.io.IOException;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests an import whose input stays open, like a pipe from an idle program. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ImportJobTest {
    private final PipedOutputStream feed = new PipedOutputStream();
    private final ImportJob job = new ImportJob(new PipedInputStream(feed), new InFlightAppends());
    private final LineReader lines = new LineReader(job.input(), 100);

    ImportJobTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        feed.close();
        job.close();
    }

    @Test
    void keepsCompleteLinesAndDropsPartialLineOnInterrupt() throws IOException {
        feed.write("one\ntwo\nthr".getBytes(UTF_8));
        assertThat(lines.next()).asString().isEqualTo("one");

        job.interrupt();

        assertThat(lines.next()).asString().isEqualTo("two");
        assertThatThrownBy(lines::next)
                .isInstanceOfSatisfying(
                        CommandFailure.class, e -> assertThat(e.exitCode()).isEqualTo(ExitCode.INTERRUPTED));
    }

    @Test
    void stopsReadingAndReportsResumeLineAfterFailedAppend() throws InterruptedException {
        StreamException lost = new StreamException.OwnershipLost(Outcome.UNKNOWN, null, "taken over");
        CompletableFuture<Void> second = new CompletableFuture<>();
        job.append(1, 1, () -> CompletableFuture.completedFuture(null));
        job.append(3, 1, () -> second);

        CompletableFuture.runAsync(() -> second.completeExceptionally(lost));

        assertThatThrownBy(lines::next).isSameAs(lost);
        assertThat(job.describeStored("records", "stream s"))
                .isEqualTo("stored 1 records in stream s, and 1 more may have been stored");
        assertThat(job.describeResume()).contains("line 3");
    }

    @Test
    void reportsNoResumeLineIfLaterLinesWereStored() throws InterruptedException {
        CompletableFuture<Void> first = new CompletableFuture<>();
        job.append(1, 1, () -> first);
        job.append(2, 1, () -> CompletableFuture.completedFuture(null));

        first.completeExceptionally(new StreamException.TooLarge("too large"));

        assertThat(job.describeResume()).isEqualTo("line 1 was not stored, but later lines up to line 2 were");
    }

    @Test
    void reportsNoResumeLineAfterDataLoss() throws InterruptedException {
        job.append(1, 1, () -> CompletableFuture.completedFuture(null));

        job.fail(new StreamException.Unavailable(Outcome.UNKNOWN, "gave up", new StreamException.DataLost("lost")));

        assertThat(job.describeStored("records", "stream s")).doesNotContain("stored 1");
        assertThat(job.describeResume()).doesNotContain("line 2").contains("last record");
    }

    @Test
    void advisesRestartAtFirstLineAfterStreamDeletion() throws InterruptedException {
        job.append(1, 1, () -> CompletableFuture.completedFuture(null));

        job.fail(new StreamException.Deleted(Outcome.UNKNOWN, "deleted"));

        assertThat(job.describeResume()).contains("line 1");
    }

    @Test
    void reportsUnconfirmedAppendsAndStartsNoMoreAfterShutdownTimeout() throws InterruptedException {
        job.append(1, 1, () -> CompletableFuture.completedFuture(null));
        job.append(2, 1, CompletableFuture::new);
        job.append(3, 1, CompletableFuture::new);
        List<String> reported = new ArrayList<>();

        job.shutDown(
                Duration.ZERO, () -> job.describeStored("records", "s") + "; " + job.describeResume(), reported::add);

        assertThat(reported)
                .singleElement()
                .asString()
                .contains("stored 1 records", "2 more are unconfirmed and may or may not be stored", "line 2 or later");
        assertThatThrownBy(() -> job.append(4, 1, CompletableFuture::new)).isInstanceOf(CommandFailure.class);
    }

    @Test
    void reportsNoTimeoutIfClosedBeforeShutdown() {
        List<String> reported = new ArrayList<>();
        job.close();

        job.shutDown(Duration.ZERO, () -> "summary", reported::add);

        assertThat(reported).isEmpty();
    }

    @Test
    void printsFailureAfterSignalBeforeTheProcessExits() throws InterruptedException {
        StreamException failure = new StreamException.Unavailable(Outcome.UNKNOWN, "too few bookies", null);
        job.interrupt();
        job.append(1, 1, () -> CompletableFuture.failedFuture(failure));

        assertThat(job.failure(failure, "summary"))
                .isInstanceOfSatisfying(
                        CommandFailure.class, e -> assertThat(e.quiet()).isTrue());
    }
}
