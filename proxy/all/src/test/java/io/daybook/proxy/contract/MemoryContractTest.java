package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamReader;
import io.daybook.stream.memory.ClientMemory;
import io.daybook.stream.memory.ReaderAccount;
import io.daybook.stream.memory.WriterAccount;
import java.time.Duration;
import java.util.Collections;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Readers and writers work while others use up the client's memory budget. */
class MemoryContractTest extends ClientContract {
    private final ClientMemory memory = namespace.memory();

    @Test
    void readsEveryRecordWhileFreeMemoryVaries() {
        int count = 20_000;
        daybook.create(name);
        try (LogWriter writer = daybook.openWriter(name)) {
            for (int i = 0; i < count; i += 500) {
                writer.append(Collections.nCopies(500, LogRecord.of(new byte[500])), AppendOptions.DEFAULT);
            }
        }
        Random random = new Random(1);
        ReaderAccount others = memory.newReader();
        try (StreamReader reader = await(namespace.openReader(name))) {
            for (long offset = 0; offset < count; ) {
                if (random.nextInt(5) == 0) {
                    others.set(memory.bytesMax() - (1L << random.nextInt(12, 28)));
                }
                for (ReadRecord record : await(reader.next(1 + random.nextInt(200), 1 << 20, Duration.ofMillis(5)))) {
                    assertThat(record.offset()).isEqualTo(offset++);
                }
            }
        } finally {
            others.set(0);
        }
    }

    @Test
    void acceptsAppendAfterWritableAlthoughOthersHaveTakenTheSpace() {
        daybook.create(name);
        WriterAccount others = memory.newWriter();
        try (LogWriter writer = daybook.openWriter(name)) {
            CompletableFuture<AppendResult> first = writer.appendAsync("a");
            await(writer.async().writable());
            others.add(2 * memory.bytesMax());

            assertThat(await(writer.appendAsync("b")).firstOffset()).isEqualTo(1);
            await(first);
            assertThat(writer.append("a blocking append").firstOffset()).isEqualTo(2);
        } finally {
            others.release(2 * memory.bytesMax());
        }
    }
}
