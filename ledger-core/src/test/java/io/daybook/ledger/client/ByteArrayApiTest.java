package io.daybook.ledger.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests the calls of writers and readers that use byte arrays and NIO buffers instead of Netty buffers. */
final class ByteArrayApiTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final ClientWorld cluster = new ClientWorld(5, 3);
    private final LedgerClient client = cluster.client("client");

    @Test
    void payloadsAreCopiedSoTheCallerCanReuseThem() {
        LedgerWriter writer = await(client.create(LedgerOptions.DEFAULT));
        byte[] reused = {1, 2, 3};
        ByteBuffer buffer = ByteBuffer.wrap(reused, 1, 2);

        writer.append(reused);
        writer.append(buffer);
        writer.append(new byte[0]);
        Arrays.fill(reused, (byte) 0);
        await(writer.close());

        assertThat(buffer.position()).isEqualTo(1);
        assertThat(await(open(writer).readBytes(0, 2)))
                .containsExactly(new byte[] {1, 2, 3}, new byte[] {2, 3}, new byte[0]);
    }

    @Test
    void explicitIdsAcceptArraysAndBuffers() {
        LedgerWriter writer = await(client.create(LedgerOptions.DEFAULT.withExplicitIds(true)));

        writer.append(1, new byte[] {1});
        await(writer.append(0, ByteBuffer.wrap(new byte[] {0})));
        await(writer.close());

        assertThat(await(open(writer).readBytes(0, 1))).containsExactly(new byte[] {0}, new byte[] {1});
    }

    @Test
    void readBytesReadsAnEmptyLedger() {
        LedgerWriter writer = await(client.create(LedgerOptions.DEFAULT));
        await(writer.close());
        var reader = open(writer);

        assertThat(await(reader.readBytes(0, reader.lastAddConfirmed()))).isEmpty();
        assertThatThrownBy(() -> reader.readBytes(1, -1)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void readBytesFailsBeyondTheLastEntry() {
        LedgerWriter writer = await(client.create(LedgerOptions.DEFAULT));
        await(writer.close());

        assertThatThrownBy(() -> await(open(writer).readBytes(0, 0))).isInstanceOf(LedgerException.NoSuchEntry.class);
    }

    @Test
    void pollBytesWaitsForEntriesAndIsEmptyAfterATimeoutOrAtTheEnd() {
        LedgerWriter writer = await(client.create(LedgerOptions.DEFAULT));
        LedgerReader reader = open(writer);
        assertThat(await(reader.pollBytes(0, 10, Duration.ofMillis(50)))).isEmpty();

        var waiting = reader.pollBytes(0, 10, TIMEOUT);
        writer.append(new byte[] {0});
        assertThat(await(waiting)).containsExactly(new byte[] {0});

        for (byte i = 1; i <= 3; i++) {
            writer.append(new byte[] {i});
        }
        await(writer.close());
        assertThat(await(reader.pollBytes(4, 10, TIMEOUT))).isEmpty();
        assertThat(reader.closed()).isTrue();
        assertThat(await(reader.pollBytes(1, 2, TIMEOUT))).containsExactly(new byte[] {1}, new byte[] {2});
    }

    @Test
    void invalidArgumentsAreRejected() {
        LedgerReader reader = open(await(client.create(LedgerOptions.DEFAULT)));

        assertThatThrownBy(() -> reader.pollBytes(-1, 1, TIMEOUT)).hasMessageContaining("must be 0 or more");
        assertThatThrownBy(() -> reader.pollBytes(0, 0, TIMEOUT)).hasMessageContaining("must be at least 1");
        assertThatThrownBy(() -> LedgerOptions.ORDERED.withExplicitIds(true))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("ordered mode cannot be combined with explicit ids");
    }

    private LedgerReader open(LedgerWriter writer) {
        return await(client.open(writer.ledger(), OpenOptions.DEFAULT));
    }

    private <T> T await(CompletableFuture<T> future) {
        return cluster.world.await(future);
    }
}
