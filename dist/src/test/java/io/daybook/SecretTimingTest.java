package io.daybook;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.admin.AdminToken;
import io.daybook.base.config.Secret;
import io.daybook.bookie.ledger.KeyRecord;
import io.daybook.ledger.Password;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A wrong secret is refused in the same time, whether its first or its last character is the wrong one: time must not help to guess it. */
@Tag("benchmark")
class SecretTimingTest {
    private static final int SAMPLES = 1_000_000;
    private static final double CERTAIN = 10; // standard errors apart; chance alone stays below 5
    private static final String RIGHT = "0123456789abcdefghijklmnopqrstuvwxyzABCD";
    private static final byte[] FIRST_WRONG = bytes("#" + RIGHT.substring(1));
    private static final byte[] LAST_WRONG = bytes(RIGHT.substring(0, RIGHT.length() - 1) + "#");

    private static final KeyRecord RECORD = KeyRecord.of(1, bytes(RIGHT), null);
    private static final AdminToken TOKEN = AdminToken.of(RIGHT);

    private enum Check {
        SECRET(wrong -> Secret.of(RIGHT).equals(Secret.of(text(wrong)))),
        LEDGER_PASSWORD(wrong -> Password.of(bytes(RIGHT)).equals(Password.of(wrong))),
        LEDGER_KEY(wrong -> RECORD.matches(1, wrong)),
        ADMIN_TOKEN(wrong -> TOKEN.isIn("Bearer " + text(wrong)));

        private final Predicate<byte[]> accepts;

        Check(Predicate<byte[]> accepts) {
            this.accepts = accepts;
        }
    }

    @ParameterizedTest
    @EnumSource
    void takesAsLongForAnyWrongSecret(Check check) {
        assertThat(check.accepts.test(bytes(RIGHT))).isTrue();

        assertThat(Math.abs(apart(check.accepts))).isLessThan(CERTAIN);
    }

    @Test
    void wouldSeeAComparisonThatStopsAtTheFirstDifference() {
        byte[] right = bytes(RIGHT);

        assertThat(apart(wrong -> {
                    for (int i = 0; i < right.length; i++) {
                        if (wrong[i] != right[i]) {
                            return false;
                        }
                    }
                    return true;
                }))
                .isGreaterThan(CERTAIN);
    }

    /** By how many standard errors the mean times of both kinds of wrong secrets differ (Welch's t), without the slowest tenth, which is the machine's. */
    private static double apart(Predicate<byte[]> accepts) {
        Random random = new Random(42);
        double[][] times = new double[2][SAMPLES];
        int[] count = new int[2];
        int accepted = 0;
        while (count[0] < SAMPLES && count[1] < SAMPLES) {
            int kind = random.nextInt(2);
            byte[] wrong = (kind == 0 ? FIRST_WRONG : LAST_WRONG).clone(); // where it lies in memory must not matter
            long began = System.nanoTime();
            accepted += accepts.test(wrong) ? 1 : 0;
            times[kind][count[kind]++] = System.nanoTime() - began;
        }
        assertThat(accepted).isZero();
        double[] all = DoubleStream.concat(measured(times[0], count[0]), measured(times[1], count[1]))
                .sorted()
                .toArray();
        double slow = all[all.length * 9 / 10]; // of both kinds, so that the slower one keeps most of its times
        double[] first =
                measured(times[0], count[0]).filter(time -> time <= slow).toArray();
        double[] last =
                measured(times[1], count[1]).filter(time -> time <= slow).toArray();
        return (mean(last) - mean(first)) / Math.sqrt(variance(last) / last.length + variance(first) / first.length);
    }

    /** Without the first ones, which ran before Java had compiled them. */
    private static DoubleStream measured(double[] times, int count) {
        return Arrays.stream(times, SAMPLES / 10, count);
    }

    private static double mean(double[] times) {
        return Arrays.stream(times).average().orElseThrow();
    }

    private static double variance(double[] times) {
        double mean = mean(times);
        return Arrays.stream(times).map(time -> (time - mean) * (time - mean)).sum() / (times.length - 1);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.US_ASCII);
    }
}
