package io.daybook.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.client.Namespaces;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogStream;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.memory.ClientMemory;
import io.daybook.stream.memory.WriterAccount;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LogWriterTest {
    @Test
    @SuppressWarnings("deprecation")
    void blockingAppendWaitsForMemory() {
        ClientMemory memory = new ClientMemory(1 << 20);
        WriterAccount account = memory.newWriter();
        try (Namespace namespace =
                Awaiting.real(Namespaces.connect(SharedCluster.uri().toString(), SharedCluster.newNamespace()))) {
            LogStream stream = Awaiting.real(namespace.create("s"));
            LogWriter writer = new LogWriter(new RecoveringWriter(
                    stream, Awaiting.real(stream.openWriter(WriterOptions.DEFAULT)), WriterOptions.DEFAULT, account));
            // This stands for the pending appends of other threads.
            account.add(2 * memory.bytesMax());
            CompletableFuture<AppendResult> result = new CompletableFuture<>();
            // The account reports in units of 4 KiB, so a smaller record would not show.
            String record = "a".repeat(8_192);
            Thread appender = new Thread(() -> result.completeAsync(() -> writer.append(record), Runnable::run));
            appender.start();
            Awaiting.until(
                    "the append waits or has ended",
                    () -> appender.getState() == Thread.State.WAITING || result.isDone());
            assertThat(result).isNotDone();
            assertThat(memory.usedBytes()).as("the append was not admitted").isEqualTo(2 * memory.bytesMax());

            account.release(2 * memory.bytesMax());

            assertThat(Awaiting.real(result).firstOffset()).isZero();
            writer.close();
        }
    }
}
