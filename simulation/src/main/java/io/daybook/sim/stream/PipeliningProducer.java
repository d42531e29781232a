package io.daybook.sim.stream;

import io.daybook.base.exec.Futures;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.StreamHistory.Append;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.record.EncodedRecords;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An idempotent producer that behaves like Kafka's. It numbers its records, has up to five unacknowledged appends, and
 * sends them again until they are acknowledged. Some responses are lost, so later owners receive duplicates, and must
 * respond with their original offsets.
 */
final class PipeliningProducer {
    private static final int UNACKNOWLEDGED_MAX = 5;

    private final String name;
    private final SimWorld sim;
    private final SimRandom random;
    private final StreamHistory history;
    private final Supplier<List<String>> payloads;
    private final ArrayDeque<Batch> unacknowledged = new ArrayDeque<>();
    private final List<Batch> inFlight = new ArrayList<>();
    // The process that has the appends in flight.
    private String process = "";
    private ProducerSequence next;

    private record Batch(Append append, ProducerSequence number) {}

    PipeliningProducer(String name, SimWorld sim, StreamHistory history, Supplier<List<String>> payloads) {
        this.name = name;
        this.sim = sim;
        this.random = sim.random("producer " + name);
        this.history = history;
        this.payloads = payloads;
        this.next = ProducerSequence.ofRecords(ProducerSequence.idOf(name), 0, 0);
    }

    boolean isIdle() {
        return inFlight.isEmpty();
    }

    /** Sends the unacknowledged appends and some new ones, unless appends are still in flight. */
    void produce(String to, StreamWriter writer) {
        if (!isIdle()) {
            return;
        }
        for (int i = random.below(UNACKNOWLEDGED_MAX); i >= 0 && unacknowledged.size() < UNACKNOWLEDGED_MAX; i--) {
            List<String> records = new ArrayList<>(payloads.get());
            if (random.flip()) {
                records.addAll(payloads.get());
            }
            unacknowledged.add(new Batch(history.append(records, sim.now(), name, next.sequence()), next));
            next = next.next(records.size());
        }
        process = to;
        boolean responsesLost = random.below(3) == 0;
        inFlight.addAll(unacknowledged);
        for (Batch batch : List.copyOf(unacknowledged)) {
            List<LogRecord> records =
                    batch.append().payloads().stream().map(LogRecord::of).toList();
            batch.append().sent();
            writer.append(
                            random.flip() ? records : EncodedRecords.encode(records, Codec.NONE),
                            AppendOptions.DEFAULT.withProducer(batch.number()))
                    .whenComplete(sim.checked((result, failure) -> {
                        onResponse(batch, writer, result, failure, responsesLost);
                    }));
        }
    }

    private void onResponse(
            Batch batch,
            StreamWriter writer,
            @Nullable AppendResult result,
            @Nullable Throwable failure,
            boolean responseLost) {
        inFlight.remove(batch);
        if (result != null) {
            StreamHistory.require(
                    result.firstOffset() >= 0, "SI8", "the stream forgot the offset of the recent %s", batch.number());
            batch.append().acknowledged(sim.now(), result.firstOffset(), writer.epoch());
            if (!responseLost && batch.equals(unacknowledged.peek())) {
                unacknowledged.remove();
            }
        } else if (failure != null && Futures.cause(failure) instanceof StreamException known) {
            batch.append().failed(known.outcome() == Outcome.NOT_APPLIED);
            if (known instanceof StreamException.SequenceGap || known instanceof StreamException.UnknownProducer) {
                // A former owner does not know the later appends. Only the current owner can pass a barrier.
                writer.barrier().thenRun(() -> sim.fail("SI8 is broken: the stream forgot producer " + name, known));
            }
        }
    }

    /** Abandons the appends in flight if they were sent through {@code killed}. */
    void lost(String killed) {
        if (process.equals(killed)) {
            inFlight.forEach(batch -> batch.append().abandoned());
            inFlight.clear();
        }
    }
}
