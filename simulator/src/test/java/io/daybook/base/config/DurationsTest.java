package io.daybook.base.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import org.junit.jupiter.api.Test;

final class DurationsTest {

    @Test
    void readsEveryUnit() {
        assertThat(Durations.parse("7ns")).isEqualTo(Duration.ofNanos(7));
        assertThat(Durations.parse("7us")).isEqualTo(Duration.ofNanos(7_000));
        assertThat(Durations.parse("5ms")).isEqualTo(Duration.ofMillis(5));
        assertThat(Durations.parse("10s")).isEqualTo(Duration.ofSeconds(10));
        assertThat(Durations.parse("10 min")).isEqualTo(Duration.ofMinutes(10));
        assertThat(Durations.parse("1h")).isEqualTo(Duration.ofHours(1));
        assertThat(Durations.parse("7d")).isEqualTo(Duration.ofDays(7));
    }

    @Test
    void readsBothSpellingsOfMinutesAndSeveralUnits() {
        assertThat(Durations.parse("10m")).isEqualTo(Durations.parse("10min"));
        assertThat(Durations.parse("1h30m")).isEqualTo(Duration.ofMinutes(90));
        assertThat(Durations.parse("1 h 30 min")).isEqualTo(Duration.ofMinutes(90));
        assertThat(Durations.parse("1d2h3m4s5ms")).isEqualTo(Duration.parse("P1DT2H3M4.005S"));
    }

    @Test
    void readsZeroWithoutAUnit() {
        assertThat(Durations.parse("0")).isZero();
    }

    @Test
    void errorsDescribeTheExpectedForm() {
        assertRejected("10", "the unit is missing");
        assertRejected("10M", "did you mean min?");
        assertRejected("1h30", "the unit is missing");
        assertRejected("30m1h", "from the largest to the smallest");
        assertRejected("1m1min", "write each unit once");
        assertRejected("1h-30m", "the unit is one of");
        assertRejected("1h1.5m", "there is a '.' in its number");
        assertRejected("106751d24h", "too large");
        assertRejected("", "write a whole number with its unit");
        assertRejected("10sec", "did you mean s?");
        assertRejected("5 minutes", "did you mean min?");
        assertRejected("5msec", "did you mean ms?");
        assertRejected("5\u00b5s", "did you mean us?");
        assertRejected("1,5s", "there is a ',' in its number; write a whole number");
        assertRejected("soon", "write a whole number with its unit");
        assertRejected("10fortnights", "the unit is one of ns, us, ms, s, min, h, d");
        assertRejected("1000000000d", "too large");
    }

    @Test
    void writesTheLargestUnitThatFits() {
        assertThat(Durations.format(Duration.ZERO)).isEqualTo("0s");
        assertThat(Durations.format(Duration.ofSeconds(90))).isEqualTo("90s");
        assertThat(Durations.format(Duration.ofMinutes(120))).isEqualTo("2h");
        assertThat(Durations.format(Duration.ofNanos(1_500))).isEqualTo("1500ns");
    }

    @Property(tries = 500)
    void roundTrips(@ForAll @LongRange(min = 0) long nanos) {
        assertThat(Durations.parse(Durations.format(Duration.ofNanos(nanos)))).isEqualTo(Duration.ofNanos(nanos));
    }

    private static void assertRejected(String text, String expectedMessage) {
        assertThatThrownBy(() -> Durations.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'" + text + "'")
                .hasMessageContaining(expectedMessage);
    }

    @Test
    void formatsADurationBeyondTheRangeOfNanoseconds() {
        assertThat(Durations.format(Duration.ofDays(1_000_000))).isEqualTo("1000000d");
    }
}
