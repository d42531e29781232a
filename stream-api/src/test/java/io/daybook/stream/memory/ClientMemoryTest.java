package io.daybook.stream.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.stream.LogRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ClientMemoryTest {
    private static final long BUDGET = 64 << 20;
    private static final long APPEND_BYTES = WriterAccount.bytesOf(List.of(LogRecord.of("short")));

    private final ClientMemory memory = new ClientMemory(BUDGET);

    private static long fill(WriterAccount writer) {
        long held = 0;
        for (; writer.hasSpace(); held += APPEND_BYTES) {
            writer.add(APPEND_BYTES);
        }
        return held;
    }

    @Test
    void countsObjectsOfShortRecord() {
        assertThat(APPEND_BYTES).isGreaterThan(500);
    }

    @Test
    void limitsOneWriterToHalfOfBudgetAndWakesItAfterRelease() {
        WriterAccount writer = memory.newWriter();
        long held = fill(writer);
        CompletableFuture<Void> space = writer.whenSpace();
        assertThat(held).isBetween(BUDGET / 2 - 8_192, BUDGET / 2 + 8_192);
        assertThat(space).isNotDone();

        writer.release(held);

        assertThat(space).isCompleted();
        assertThat(memory.usedBytes()).isZero();
    }

    @Test
    void wakesWriterWithoutAppendsWhenAnotherFreesMemory() {
        WriterAccount greedy = memory.newWriter();
        greedy.add(BUDGET);
        CompletableFuture<Void> space = memory.newWriter().whenSpace();
        assertThat(space).isNotDone();

        greedy.release(BUDGET / 2);

        assertThat(space).isCompleted();
    }

    @Test
    void refusesAppendsThatIgnoreBackpressure() {
        WriterAccount writer = memory.newWriter();
        for (boolean mayWait : new boolean[] {false, true}) {
            while (writer.admits(mayWait)) {
                writer.add(APPEND_BYTES);
            }
            assertThat(memory.usedBytes()).isLessThanOrEqualTo(mayWait ? BUDGET * 3 / 2 : BUDGET);
        }
    }

    @Test
    void leavesHalfOfBudgetToWritersWhenReadersHoldAll() {
        for (int i = 0; i < 1_000; i++) {
            ReaderAccount reader = memory.newReader();
            reader.set(reader.allowance());
        }

        assertThat(memory.usedBytes()).isLessThan(BUDGET + 1_000 * (16 << 10));
        assertThat(fill(memory.newWriter())).isGreaterThan(BUDGET / 5);
    }
}
