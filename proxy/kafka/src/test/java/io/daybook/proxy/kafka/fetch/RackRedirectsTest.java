package io.daybook.proxy.kafka.fetch;

import static io.daybook.proxy.kafka.fetch.RackRedirects.BACKOFF_MAX_NANOS;
import static io.daybook.proxy.kafka.fetch.RackRedirects.BACKOFF_MIN_NANOS;
import static io.daybook.proxy.kafka.fetch.RackRedirects.FORGET_AFTER_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

final class RackRedirectsTest {
    private static final FetchTarget TARGET = new FetchTarget("orders", Uuid.ZERO_UUID, 0);
    private static final long REQUEST_TIMEOUT_NANOS = 30_000_000_000L;

    private static final Node REPLICA = new Node(2, "proxy-2", 9092, "b");
    private final RackRedirects redirects = new RackRedirects();

    @Test
    void redirectsAgainAfterProgress() {
        assertThat(redirects.tryRedirect(TARGET, 0, REPLICA, 0)).isTrue();
        assertThat(redirects.tryRedirect(TARGET, 7, REPLICA, 1)).isTrue();
    }

    @Test
    void servesAConsumerThatReturnsWithoutProgressForAWhile() {
        redirects.tryRedirect(TARGET, 0, REPLICA, 0);

        assertThat(redirects.tryRedirect(TARGET, 0, REPLICA, 1)).isFalse();
        assertThat(redirects.tryRedirect(new FetchTarget("orders", Uuid.ZERO_UUID, 1), 0, REPLICA, 1))
                .isTrue();
        assertThat(redirects.tryRedirect(TARGET, 7, REPLICA, BACKOFF_MIN_NANOS)).isFalse();
        assertThat(redirects.tryRedirect(TARGET, 7, REPLICA, BACKOFF_MIN_NANOS + 1))
                .isTrue();
    }

    @Test
    void servesLongerAfterTheConsumerHasTimedOut() {
        redirects.tryRedirect(TARGET, 0, REPLICA, 0);

        assertThat(redirects.tryRedirect(TARGET, 0, REPLICA, REQUEST_TIMEOUT_NANOS))
                .isFalse();
        assertThat(redirects.tryRedirect(TARGET, 7, REPLICA, REQUEST_TIMEOUT_NANOS + BACKOFF_MAX_NANOS - 1))
                .isFalse();
        assertThat(redirects.tryRedirect(TARGET, 7, REPLICA, REQUEST_TIMEOUT_NANOS + BACKOFF_MAX_NANOS))
                .isTrue();
    }

    @Test
    void redirectsAnIdlePartitionWhenThePreferenceHasExpired() {
        redirects.tryRedirect(TARGET, 0, REPLICA, 0);

        assertThat(redirects.tryRedirect(TARGET, 0, REPLICA, FORGET_AFTER_NANOS + 1))
                .isTrue();
    }
}
