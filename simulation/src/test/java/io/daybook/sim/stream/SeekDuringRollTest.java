package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Namespace;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SeekDuringRollTest {
    @Test
    void skipsNoRecordThatArrivesInASegmentAfterItWasSearched() {
        StreamWorld world = new StreamWorld(5);
        Namespace owner = world.process("a");
        world.await(owner.create("s", StreamConfig.DEFAULT.withTxidMode(TxidMode.APPLICATION)));
        StreamWriter writer = world.await(owner.openWriter("s"));
        LogStream stream = world.await(world.process("b").open("s"));
        // Each record has its offset plus 1 as its txid.
        for (int txid = 1; txid <= 30; txid++) {
            world.await(writer.append(LogRecord.of("x").withTxid(txid)));
        }
        // The next segment is listed, but the writer does not know that yet.
        world.sim.node("a").metaStore().stall(Duration.ofSeconds(2));
        CompletableFuture<?> rolled = writer.roll();
        world.sim.runFor(Duration.ofSeconds(1));
        List<CompletableFuture<StreamReader>> seeks = new ArrayList<>();
        while (seeks.isEmpty() || !seeks.get(0).isDone()) {
            seeks.add(stream.openReader(StartPosition.txid(32)));
            world.sim.runFor(Duration.ofNanos(200_000));
        }

        world.sim.node("b").pause(Duration.ofSeconds(3));
        world.await(writer.append(LogRecord.of("x").withTxid(31)));
        world.await(writer.append(LogRecord.of("x").withTxid(32)));
        world.await(rolled);
        world.await(writer.append(LogRecord.of("x").withTxid(33)));

        // A search that has ended before the appends returns the earlier tail.
        assertThat(seeks).extracting(seek -> world.await(seek).offset()).containsOnly(30L, 31L);
    }
}
