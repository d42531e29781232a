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

/**
 * Checks for timing side channels: rejecting a wrong secret must take the same time whether its first or its last
 * character is wrong.
 */
@Tag("benchmark")
class SecretTimingTest {
    private static final int SAMPLES = 1_000_000;
    // A difference of this many standard errors is significant. Random noise stays below 5.
    private static final double T_THRESHOLD = 10;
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
    void takesTheSameTimeForAnyWrongSecret(Check check) {
        assertThat(check.accepts.test(bytes(RIGHT))).isTrue();

        assertThat(Math.abs(tStatistic(check.accepts))).isLessThan(T_THRESHOLD);
    }

    @Test
    void detectsAComparisonThatStopsAtTheFirstDifference() {
        byte[] right = bytes(RIGHT);

        assertThat(tStatistic(wrong -> {
                    for (int i = 0; i < right.length; i++) {
                        if (wrong[i] != right[i]) {
                            return false;
                        }
                    }
                    return true;
                }))
                .isGreaterThan(T_THRESHOLD);
    }

    /**
     * Returns Welch's t statistic: the difference between the mean times for the two wrong secrets, in standard errors.
     * The slowest 10% of the samples are discarded as machine noise.
     */
    private static double tStatistic(Predicate<byte[]> accepts) {
        Random random = new Random(42);
        double[][] times = new double[2][SAMPLES];
        int[] count = new int[2];
        int accepted = 0;
        while (count[0] < SAMPLES && count[1] < SAMPLES) {
            int kind = random.nextInt(2);
            // Uses a fresh copy, so that the memory address of the secret cannot affect the time.
            byte[] wrong = (kind == 0 ? FIRST_WRONG : LAST_WRONG).clone();
            long began = System.nanoTime();
            accepted += accepts.test(wrong) ? 1 : 0;
            times[kind][count[kind]++] = System.nanoTime() - began;
        }
        assertThat(accepted).isZero();
        double[] all = DoubleStream.concat(measured(times[0], count[0]), measured(times[1], count[1]))
                .sorted()
                .toArray();
        // The cutoff is computed over both kinds of secret, so that the slower kind keeps most of its samples.
        double slow = all[all.length * 9 / 10];
        double[] first =
                measured(times[0], count[0]).filter(time -> time <= slow).toArray();
        double[] last =
                measured(times[1], count[1]).filter(time -> time <= slow).toArray();
        return (mean(last) - mean(first)) / Math.sqrt(variance(last) / last.length + variance(first) / first.length);
    }

    /** Returns the samples without the first 10%, which cover the JIT warm-up. */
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
