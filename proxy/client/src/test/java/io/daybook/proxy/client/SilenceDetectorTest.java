package io.daybook.proxy.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Loop;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when calls leave a proxy, given how many milliseconds each kind of health check takes. */
class SilenceDetectorTest {
    private static final long NEVER = 1_000_000;

    private final SimWorld world = new SimWorld(1);
    private final Loop loop = world.node("client").loop("io");
    private final SilenceDetector<String> detector = new SilenceDetector<>(loop, new Proxies());
    private long sameConnection = NEVER;
    private long separateConnection = NEVER;
    private long otherProxy = 1;
    private boolean waiting = true;
    private boolean onlyAddress;
    private int checks;
    private int moves;

    @BeforeEach
    void startCall() {
        loop.execute(() -> detector.add(new SilenceDetector.Call() {
            @Override
            public boolean isWaiting() {
                return waiting;
            }

            @Override
            public void onSilence() {
                moves++;
                if (onlyAddress) {
                    detector.add(this);
                }
            }
        }));
    }

    private int movesAfter(long millis) {
        world.runFor(Duration.ofMillis(millis));
        return moves;
    }

    @Test
    void movesCallOnceAfterTwoSeconds() {
        assertThat(movesAfter(2_000)).isZero();
        assertThat(movesAfter(400)).isOne();
        assertThat(movesAfter(10_000)).isOne();
    }

    @Test
    void staysWithProxyThatRepliesSlowly() {
        sameConnection = 1_500;
        assertThat(movesAfter(60_000)).isZero();
    }

    @Test
    void staysOnSaturatedConnection() {
        separateConnection = 100;
        assertThat(movesAfter(60_000)).isZero();
    }

    @Test
    void doublesTimeoutWhileNewConnectionsToOnlyAddressAreSilentToo() {
        onlyAddress = true;
        assertThat(movesAfter(2_400)).isOne();
        assertThat(movesAfter(4_000)).isOne();
        assertThat(movesAfter(200)).isEqualTo(2);
        sameConnection = 6_000;
        assertThat(movesAfter(60_000)).isEqualTo(2);

        sameConnection = 1;
        assertThat(movesAfter(20_000)).isEqualTo(2);
        sameConnection = NEVER;
        assertThat(movesAfter(2_600)).isEqualTo(3);
    }

    @Test
    void staysIfAllProxiesAreSlow() {
        otherProxy = 3_000;
        separateConnection = 5_000;
        assertThat(movesAfter(60_000)).isZero();
    }

    @Test
    void staysWithoutAnotherProxy() {
        otherProxy = NEVER;
        assertThat(movesAfter(60_000)).isZero();
    }

    @Test
    void discountsPauseOfClient() {
        assertThat(movesAfter(1_400)).isZero();
        world.node("client").pause(Duration.ofSeconds(10));
        assertThat(movesAfter(10_400)).isZero();
        assertThat(movesAfter(1_000)).isOne();
    }

    @Test
    void sendsNoChecksForIdleCall() {
        waiting = false;
        assertThat(movesAfter(60_000)).isZero();
        assertThat(checks).isZero();
    }

    private final class Proxies implements SilenceDetector.Target<String> {
        @Override
        public void check() {
            checks++;
            after(sameConnection, detector::onReply);
        }

        @Override
        public void checkAll(Consumer<String> onServing) {
            after(separateConnection, detector::onReply);
            after(otherProxy, () -> onServing.accept("other"));
        }

        @Override
        public void endChecks() {}

        @Override
        public boolean isOnlyAddress() {
            return onlyAddress;
        }

        @Override
        public void leaveFor(String alternative) {
            assertThat(alternative).isEqualTo("other");
        }

        private void after(long millis, Runnable reply) {
            loop.schedule(Duration.ofMillis(millis).toNanos(), reply);
        }
    }
}
