package io.daybook.base.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.Clock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

final class ThreadLoopTimersTest {

    @Property(tries = 100)
    void runsTimersByDeadlineAndTiesInSchedulingOrder(
            @ForAll @Size(max = 100) List<@IntRange(max = 30) Integer> delays, @ForAll long zero) {
        // The clock's origin is arbitrary, so its value may overflow.
        AtomicLong nanos = new AtomicLong(zero);
        List<Integer> expected = new ArrayList<>();
        List<Integer> seen = new ArrayList<>();
        CompletableFuture<Void> all = new CompletableFuture<>();
        try (ThreadLoop timed = ThreadLoop.start("db-timed", clock(nanos))) {
            timed.execute(() -> {
                for (int i = 0; i < delays.size(); i++) {
                    int number = i;
                    Loop.Timer timer = timed.schedule(delays.get(i), () -> seen.add(number));
                    if (i % 5 == 4) {
                        timer.cancel();
                        timer.cancel();
                    } else {
                        expected.add(number);
                    }
                }
                timed.schedule(31, () -> all.complete(null));
                nanos.addAndGet(31);
            });
            Awaiting.real(all);
        }
        // The sort is stable, so equal delays keep their order.
        expected.sort(Comparator.comparing(delays::get));

        assertThat(seen).containsExactlyElementsOf(expected);
    }

    private static Clock clock(AtomicLong nanos) {
        return new Clock() {
            @Override
            public long nanos() {
                return nanos.get();
            }

            @Override
            public long millis() {
                return 0;
            }
        };
    }
}
