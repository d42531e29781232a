package io.daybook.ledger.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class UnsentFramesTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final UnsentFrames unsent = new UnsentFrames(100);
    private final List<Peer> evicted = new ArrayList<>();

    private final class Peer implements UnsentFrames.Holder {
        @Override
        public void evictUnsent(long heldBytes) {
            evicted.add(this);
        }
    }

    @Test
    void evictsOnlyStalledPeersAboveLimit() {
        Peer still = new Peer();
        Peer taking = new Peer();
        unsent.grew(taking, 60, 0);
        unsent.grew(still, 40, 0);
        unsent.progressed(taking, 50, SECOND);

        unsent.grew(taking, 80, SECOND + 1);

        assertThat(evicted).containsExactly(still);
        assertThat(unsent.bytes()).isEqualTo(80);
        unsent.remove(taking);
        assertThat(unsent.bytes()).isZero();
    }

    @Test
    void evictsActivePeersAboveTwiceTheLimit() {
        Peer first = new Peer();
        Peer second = new Peer();
        unsent.grew(first, 100, 0);

        unsent.grew(second, 100, 1);
        assertThat(evicted).isEmpty();
        unsent.grew(second, 101, 2);

        assertThat(evicted).containsExactly(first);
    }

    @Test
    void allowsSingleConnectionAboveLimit() {
        unsent.grew(new Peer(), 1_000, 0);

        assertThat(evicted).isEmpty();
    }
}
