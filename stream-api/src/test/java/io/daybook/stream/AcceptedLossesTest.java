package io.daybook.stream;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class AcceptedLossesTest {
    private final AcceptedLosses losses = new AcceptedLosses(List.of(lost(2, 5), lost(5, 7), lost(9, 12)));

    private static Gap lost(long from, long to) {
        return new Gap(from, to, Gap.Reason.LOST);
    }

    @Test
    void agreesWithCountingEachOffset() {
        List<Long> records = List.of(0L, 1L, 7L, 8L, 12L, 13L);
        for (long to : LongStream.rangeClosed(0, 14).toArray()) {
            List<Long> before = records.stream().filter(offset -> offset < to).toList();
            for (long from : LongStream.rangeClosed(0, 14).toArray()) {
                assertThat(losses.recordsBetween(from, to))
                        .isEqualTo(
                                before.stream().filter(offset -> offset >= from).count());
            }
            assertThat(losses.offsetBefore(to, 0)).isEqualTo(to);
            for (int count = 1; count <= before.size(); count++) {
                assertThat(losses.offsetBefore(to, count)).isEqualTo(before.get(before.size() - count));
            }
            assertThat(losses.offsetBefore(to, Long.MAX_VALUE)).isNegative();
        }
    }
}
