package io.daybook.ledger.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Promise;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A connection pool does not blame a bookie for a pause of its own process. */
final class ClientPauseTest extends PoolFixture {
    @ParameterizedTest
    @ValueSource(ints = {2990, 3050, 3500, 4990, 5050, 20_000})
    void completesARequestWhereverThePauseBegins(int pauseMillis) {
        world.network().latency("client", "b1", Duration.ofMillis(20));
        for (int beforeMillis = 0; beforeMillis < 60; beforeMillis += 5) {
            pool = pool(PoolConfig.DEFAULT);
            Promise<Response.Read> response = call(read(0), Response.Read.class, TIMEOUT);
            world.runFor(Duration.ofMillis(beforeMillis));

            node.pause(Duration.ofMillis(pauseMillis));
            world.runFor(Duration.ofMillis(pauseMillis));

            assertThat(world.await(response).status()).isEqualTo(Status.OK);
            pool.close();
        }
    }

    @Test
    void timesOutARequestAlthoughThePausesContinue() {
        bookie.script(null);
        Promise<Response.Read> response = call(read(0), Response.Read.class, TIMEOUT);
        for (int i = 0; i < 10; i++) {
            world.runFor(Duration.ofMillis(10));
            node.pause(Duration.ofSeconds(2));
            world.runFor(Duration.ofSeconds(2));
        }

        assertThat(response).isCompletedExceptionally();
    }
}
