package io.daybook.ledger.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.Clock;
import org.junit.jupiter.api.Test;

class UnauthenticatedLimitTest {
    private long now;
    private final UnauthenticatedLimit limit = new UnauthenticatedLimit(new Clock() {
        @Override
        public long nanos() {
            return now;
        }

        @Override
        public long millis() {
            return now / 1_000_000;
        }
    });

    private int entered(String address, int tries, boolean stay) {
        int entered = 0;
        for (int i = 0; i < tries; i++) {
            if (limit.enter(address)) {
                entered++;
                if (!stay) {
                    limit.leave(address);
                }
            }
        }
        return entered;
    }

    @Test
    void oneAddressCannotExhaustTheTotalLimit() {
        assertThat(entered("10.0.0.1", 100, true)).isEqualTo(64);
        assertThat(entered("2001:db8::1", 40, true)).isEqualTo(40);
        assertThat(entered("2001:db8::2", 40, true)).as("the same machine").isEqualTo(24);
        assertThat(entered("10.0.0.2", 1, true)).isEqualTo(1);
    }

    @Test
    void enforcesTheTotalLimit() {
        int all = 0;
        for (int i = 0; i < 50; i++) {
            all += entered("10.0.0." + i, 30, true);
        }

        assertThat(all).isEqualTo(1_000);
    }

    @Test
    void limitsTheConnectionRatePerAddress() {
        assertThat(entered("10.0.0.1", 1_000, false)).isEqualTo(200);
        assertThat(entered("10.0.0.2", 1, false)).isEqualTo(1);
        now += 1_000_000_000;
        assertThat(entered("10.0.0.1", 1_000, false)).isEqualTo(200);
    }
}
