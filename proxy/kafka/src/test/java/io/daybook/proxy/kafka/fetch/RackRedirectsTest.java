package io.daybook.proxy.kafka.fetch;

import static io.daybook.proxy.kafka.fetch.RackRedirects.BACKOFF_MAX_NANOS;
import static io.daybook.proxy.kafka.fetch.RackRedirects.BACKOFF_MIN_NANOS;
import static io.daybook.proxy.kafka.fetch.RackRedirects.FORGET_AFTER_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.network.ClientInformation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RackRedirectsTest {
    private static final FetchTarget TARGET = new FetchTarget("orders", Uuid.ZERO_UUID, 0);
    private static final long REQUEST_TIMEOUT_NANOS = 30_000_000_000L;

    private static final Node REPLICA = new Node(2, "proxy-2", 9092, "b");
    private static final ClientInformation JAVA = new ClientInformation("apache-kafka-java", "4.3.1");

    private final RackRedirects redirects = new RackRedirects();

    @ParameterizedTest
    @CsvSource({
        "librdkafka, 1.8.0, false, false",
        "librdkafka, 2.0.2, false, false",
        "confluent-kafka-python, 2.0.2-rdkafka-2.0.2, false, false",
        "librdkafka, 2.1.1, true, false",
        "librdkafka, 2.10.1, true, false",
        "confluent-kafka-javascript, 1.4.0, true, false",
        "apache-kafka-java, 4.3.1, true, true"
    })
    void redirectsOnlyClientsThatReturnAndDisconnectsOnlyJava(
            String software, String version, boolean redirected, boolean disconnected) {
        assertThat(redirects.tryRedirect(new ClientInformation(software, version), TARGET, 0, REPLICA, 0))
                .isEqualTo(redirected);
        assertThat(redirects.hasSentToAny(REPLICA::equals)).isEqualTo(disconnected);
    }

    @Test
    void redirectsAgainAfterProgress() {
        assertThat(redirects.tryRedirect(JAVA, TARGET, 0, REPLICA, 0)).isTrue();
        assertThat(redirects.tryRedirect(JAVA, TARGET, 7, REPLICA, 1)).isTrue();
    }

    @Test
    void servesAConsumerThatReturnsWithoutProgressForAWhile() {
        redirects.tryRedirect(JAVA, TARGET, 0, REPLICA, 0);

        assertThat(redirects.tryRedirect(JAVA, TARGET, 0, REPLICA, 1)).isFalse();
        assertThat(redirects.tryRedirect(JAVA, new FetchTarget("orders", Uuid.ZERO_UUID, 1), 0, REPLICA, 1))
                .isTrue();
        assertThat(redirects.tryRedirect(JAVA, TARGET, 7, REPLICA, BACKOFF_MIN_NANOS))
                .isFalse();
        assertThat(redirects.tryRedirect(JAVA, TARGET, 7, REPLICA, BACKOFF_MIN_NANOS + 1))
                .isTrue();
    }

    @Test
    void servesLongerAfterTheConsumerHasTimedOut() {
        redirects.tryRedirect(JAVA, TARGET, 0, REPLICA, 0);

        assertThat(redirects.tryRedirect(JAVA, TARGET, 0, REPLICA, REQUEST_TIMEOUT_NANOS))
                .isFalse();
        assertThat(redirects.tryRedirect(JAVA, TARGET, 7, REPLICA, REQUEST_TIMEOUT_NANOS + BACKOFF_MAX_NANOS - 1))
                .isFalse();
        assertThat(redirects.tryRedirect(JAVA, TARGET, 7, REPLICA, REQUEST_TIMEOUT_NANOS + BACKOFF_MAX_NANOS))
                .isTrue();
    }

    @Test
    void redirectsAnIdlePartitionWhenThePreferenceHasExpired() {
        redirects.tryRedirect(JAVA, TARGET, 0, REPLICA, 0);

        assertThat(redirects.tryRedirect(JAVA, TARGET, 0, REPLICA, FORGET_AFTER_NANOS + 1))
                .isTrue();
    }
}
