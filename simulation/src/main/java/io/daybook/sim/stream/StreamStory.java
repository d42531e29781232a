package io.daybook.sim.stream;

import io.daybook.base.config.DataSize;
import io.daybook.base.error.BrokenInvariantException;
import io.daybook.base.exec.Futures;
import io.daybook.namespace.Namespace;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.StreamHistory.Append;
import io.daybook.sim.stream.StreamHistory.Reading;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.writer.WriterConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One run: processes that take a stream from each other and append, numbered or not, others that follow it or truncate it, a janitor that deletes what nobody needs. They are killed,
 * paused and cut off, ledgers break. Then everything heals, and {@link StreamHistory} is asked.
 */
final class StreamStory {
    private static final int STEPS = 70;
    private static final Duration LONG_SLEEP = Duration.ofSeconds(40);
    private static final Duration HEALED = Duration.ofMinutes(5);
    private static final List<String> OWNERS = List.of("a", "b", "c");

    private final SimWorld sim;
    private final StreamWorld world;
    private final SimRandom random;
    private final StreamHistory history = new StreamHistory();
    private final Map<String, Namespace> namespaces = new TreeMap<>();
    private final Map<String, StreamWriter> writers = new TreeMap<>();
    private final Map<String, List<CompletableFuture<?>>> openings = new TreeMap<>(); // and other calls, by process
    private final List<Producer> producers = List.of(new Producer("p"), new Producer("q"));
    private final List<Doubt> doubts = new ArrayList<>();
    private final List<Follower> followers = new ArrayList<>();
    private int counter;
    private long fence;
    private boolean over;

    StreamStory(SimWorld sim) {
        this.sim = sim;
        this.world = new StreamWorld(sim);
        this.random = sim.random("story");
        // short, so that ledgers are deleted while somebody may still hope to write to them
        world.config = world.config.withWriter(WriterConfig.DEFAULT
                .withReadGrace(Duration.ofSeconds(1))
                .withFencedDeleteDelay(Duration.ofSeconds(12)));
        if (random.flip()) { // so that old segments go to pages
            world.config = world.config.withRecordSegmentsMax(4);
        }
    }

    /** An append whose writer could not tell what became of it. */
    private record Doubt(Append append, AppendAttempt attempt) {}

    /** Hands in the next append only when the one before is known to be in, and the same again until then. */
    private static final class Producer {
        private final String name;
        private long sequence;
        private @Nullable Append current;
        private boolean underWay;
        private String through = ""; // process

        Producer(String name) {
            this.name = name;
        }

        /** Nobody will answer what was handed to {@code process}. */
        void lost(String process) {
            if (underWay && current != null && through.equals(process)) {
                underWay = false;
                current.abandoned();
            }
        }
    }

    void tell() {
        Namespace reading = world.process("reader");
        namespaces.put("reader", reading);
        world.await(reading.create(
                "s",
                StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)).withCodec(Codec.NONE)));
        followers.add(new Follower(reading, 0));
        if (random.flip()) {
            world.ledgers.forgetFences();
        }
        if (random.below(3) != 0) {
            world.janitor();
        }
        SimRandom window = sim.random("window");
        if (window.below(4) == 0) {
            world.ledgers.windowBytes(window.magnitude(100, 100_000));
        }
        faults();
        for (int step = 0; step < STEPS; step++) {
            act(OWNERS.get(random.below(OWNERS.size())));
            boolean quiet = random.below(12) == 0;
            sim.runFor(Duration.ofNanos(random.magnitude(10_000, quiet ? 20_000_000_000L : 400_000_000)));
        }
        world.ledgers.appendFailurePerMille(0);
        world.ledgers.failCreates(0);
        sim.heal();
        finish();
    }

    private void faults() {
        SimFaults faults = sim.faults();
        if (random.flip()) {
            faults.metaLostReply = (int) random.magnitude(1_000, 200_000);
            faults.metaUnavailable = (int) random.magnitude(1_000, 100_000);
            faults.metaStaleRead = (int) random.magnitude(1_000, 500_000);
            faults.metaLateWatch = (int) random.magnitude(1_000, 200_000);
        }
        if (random.flip()) {
            world.ledgers.appendFailurePerMille(random.below(40));
        }
    }

    private void act(String process) {
        StreamWriter writer = writers.get(process);
        int what = random.below(34);
        if (what < 4 || writer == null) {
            open(process);
            return;
        }
        SimNode node = sim.node(process);
        switch (what) {
            case 4 -> {
                node.kill();
                writers.remove(process);
                namespaces.remove(process);
                producers.forEach(producer -> producer.lost(process));
                openings.remove(process);
            }
            case 5 -> sleep(process, writer);
            case 6 -> sim.metadata().expireSession(process);
            case 7 -> world.ledgers.failCreates(random.below(3));
            case 8 -> world.ledgers.breakHandles(random.flip());
            case 9 -> writers.remove(process).close();
            case 10 -> writer.roll();
            case 11 -> writer.abort();
            case 12 -> barrier(writer);
            case 13 -> writer.fence(++fence);
            case 14 -> truncate();
            case 15 -> followers.add(new Follower(namespaces.get("reader"), -1));
            case 16 -> outage();
            case 17, 18, 19, 20, 21 -> produce(producers.get(random.below(producers.size())), process, writer);
            default -> appendSome(writer);
        }
    }

    /** An owner sleeps while others go on; sometimes with something to say, and until its ledger is gone. */
    private void sleep(String process, StreamWriter writer) {
        boolean untilItsLedgerIsGone = random.below(8) == 0;
        Duration time =
                untilItsLedgerIsGone ? LONG_SLEEP : Duration.ofNanos(random.magnitude(1_000_000, 10_000_000_000L));
        sim.node(process).pause(time);
        String next = OWNERS.get((OWNERS.indexOf(process) + 1) % OWNERS.size());
        if (untilItsLedgerIsGone) {
            open(next);
            sim.runFor(Duration.ofSeconds(2));
            StreamWriter successor = writers.get(next);
            if (successor != null) {
                appendSome(successor);
                successor.roll(); // so that the sleeper's segment is not the last that ended
                appendSome(successor);
                sim.runFor(Duration.ofSeconds(1));
            }
            truncate();
            appendSome(writer);
            boolean cutOff = random.flip();
            if (cutOff) {
                sim.network().cut(process, SimWorld.METADATA); // so that it cannot ask when it wakes up
            }
            sim.runFor(LONG_SLEEP);
            sim.network().heal(process, SimWorld.METADATA);
        }
    }

    private void outage() {
        sim.metadata().outage(true);
        sim.later(
                random.magnitude(10_000_000, 5_000_000_000L),
                () -> sim.metadata().outage(false));
    }

    private void called(String process, CompletableFuture<?> call) {
        openings.computeIfAbsent(process, none -> new ArrayList<>()).add(call);
    }

    private void open(String process) {
        Namespace namespace = namespaces.get(process);
        if (namespace == null || !sim.node(process).alive()) {
            if (!sim.node(process).alive()) {
                sim.node(process).restart();
            }
            called(process, world.open(process).thenAccept(opened -> {
                namespaces.put(process, opened);
                open(process, opened);
            }));
        } else {
            open(process, namespace);
        }
    }

    private void open(String process, Namespace namespace) {
        WriterOptions options =
                random.below(4) == 0 ? WriterOptions.waiting(Duration.ofSeconds(20)) : WriterOptions.takingOver();
        CompletableFuture<StreamWriter> opening = namespace.openWriter("s", options);
        opening.whenComplete((writer, failure) -> failOnBug(failure));
        called(process, opening.thenAccept(writer -> {
            writer.closed().whenComplete((closed, failure) -> failOnBug(failure));
            StreamWriter before = writers.put(process, writer);
            if (before != null) {
                before.abort();
            }
            resolve(writer);
        }));
    }

    /** A bug ends only its writer and never reaches the loop, where the simulator would see it. */
    private void failOnBug(@Nullable Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (String.valueOf(cause.getMessage()).contains("internal error")
                    || cause instanceof BrokenInvariantException) {
                sim.fail("a writer met an internal error", cause);
                return;
            }
        }
    }

    // ---- appends

    private List<String> payloads() {
        List<String> payloads = new ArrayList<>();
        for (int i = random.below(4) == 0 ? 3 : 1; i > 0; i--) {
            payloads.add(counter++ + "-" + "x".repeat(random.below(6_000)));
        }
        return payloads;
    }

    private void appendSome(StreamWriter writer) {
        for (int i = random.below(8); i >= 0; i--) {
            List<String> payloads = payloads();
            Append append = history.append(payloads, sim.now(), null, 0);
            AppendOptions options = AppendOptions.DEFAULT;
            options = random.below(6) == 0 ? options.withExpectedOffset(writer.assignedTail()) : options;
            options = random.below(6) == 0 ? options.withFence(random.below((int) fence + 2)) : options;
            send(writer, append, options);
        }
    }

    private CompletableFuture<AppendResult> send(StreamWriter writer, Append append, AppendOptions options) {
        append.sent();
        return writer.append(append.payloads().stream().map(LogRecord::of).toList(), options)
                .whenComplete((result, failure) -> {
                    if (result != null) {
                        append.acknowledged(sim.now(), result.firstOffset(), writer.epoch());
                    } else if (Futures.cause(failure) instanceof StreamException known) {
                        append.failed(known.outcome() == Outcome.NOT_APPLIED);
                        AppendAttempt attempt = known.attempt();
                        if (attempt != null && options.producer() == null) {
                            doubts.add(new Doubt(append, attempt));
                        }
                    }
                });
    }

    private void produce(Producer producer, String process, StreamWriter writer) {
        if (producer.underWay) {
            return;
        }
        Append append = producer.current;
        if (append == null) {
            append = history.append(payloads(), sim.now(), producer.name, producer.sequence);
            producer.current = append;
        }
        producer.underWay = true;
        producer.through = process;
        ProducerSequence number = new ProducerSequence(ProducerSequence.idOf(producer.name), 0, producer.sequence);
        send(writer, append, AppendOptions.DEFAULT.withProducer(number)).whenComplete((result, failure) -> {
            producer.underWay = false;
            if (result != null) {
                producer.sequence++;
                producer.current = null;
            } else if (Futures.cause(failure) instanceof StreamException.SequenceGap
                    || Futures.cause(failure) instanceof StreamException.UnknownProducer) {
                StreamHistory.require(false, "SI8", "the stream forgot producer %s: %s", producer.name, failure);
            }
        });
    }

    private void resolve(StreamWriter writer) {
        for (Doubt doubt : List.copyOf(doubts)) {
            if (doubt.attempt().epoch() < writer.epoch()) {
                writer.resolve(doubt.attempt()).whenComplete((found, failure) -> {
                    if (failure == null && doubts.remove(doubt)) {
                        doubt.append()
                                .resolved(found.isPresent(), doubt.attempt().firstOffset());
                    }
                });
            }
        }
    }

    private void barrier(StreamWriter writer) {
        long committed = writer.committedTail();
        writer.barrier()
                .thenAccept(tail -> StreamHistory.require(
                        tail >= committed, "SI18", "a barrier found the tail at %d, below %d", tail, committed));
    }

    private void truncate() {
        if (over) {
            return;
        }
        Namespace namespace = namespaces.get("reader");
        called("reader", namespace.describe("s").thenCompose(info -> {
            long before = random.flip() ? info.tail() : random.between(info.head(), info.tail());
            return namespace.truncate("s", StartPosition.offset(before));
        }));
    }

    // ---- readers

    /** Reads on and on, in a process that is not killed. */
    private final class Follower {
        private @Nullable Reading reading;
        private @Nullable StreamReader reader;

        /** From the oldest record, or from the tail if {@code from} is −1. */
        Follower(Namespace namespace, long from) {
            ReaderOptions options = ReaderOptions.skipping(Gap.Reason.TRUNCATED);
            called(
                    "reader",
                    namespace
                            .openReader("s", from < 0 ? StartPosition.tail() : StartPosition.head(), options)
                            .thenAccept(opened -> {
                                reader = opened;
                                Reading begun = history.reading(opened.offset());
                                reading = begun;
                                follow(opened, begun);
                            }));
        }

        private void follow(StreamReader from, Reading into) {
            from.next().whenComplete((records, failure) -> {
                if (failure == null) {
                    into.gaps(records.gaps());
                    records.forEach(into::record);
                    follow(from, into);
                } else if (Futures.cause(failure) instanceof StreamException.ReadStalled
                        || Futures.cause(failure) instanceof StreamException.Unavailable) {
                    follow(from, into);
                } else if (!(Futures.cause(failure) instanceof StreamException.Closed)) {
                    sim.fail("SI35 is broken: a reader stopped at offset " + from.offset(), failure);
                }
            });
        }
    }

    // ---- the end

    private void finish() {
        over = true;
        sim.runUntil(
                () -> openings.values().stream().flatMap(List::stream).allMatch(CompletableFuture::isDone), HEALED);
        Namespace judge = world.process("judge");
        StreamWriter writer = world.await(judge.openWriter("s", WriterOptions.takingOver()));
        resolve(writer);
        for (Producer producer : producers) {
            if (!sim.runUntil(() -> !producer.underWay, HEALED)) {
                StreamHistory.require(false, "SI41", "an append of %s was never answered", producer.name);
            }
            if (producer.current != null) {
                produce(producer, "judge", writer);
            }
        }
        Append last = history.append(List.of("end"), sim.now(), null, 0);
        long end = world.await(send(writer, last, AppendOptions.DEFAULT)).firstOffset() + 1;
        world.await(writer.close());
        for (Follower follower : followers) {
            StreamReader reader = follower.reader;
            boolean there = reader == null || sim.runUntil(() -> reader.offset() >= end, HEALED);
            StreamHistory.require(
                    there,
                    "SI35",
                    "a reader is at %s and the stream ends at %d",
                    reader == null ? "" : reader.offset(),
                    end);
        }
        history.head(world.await(judge.describe("s")).head());
        List<ReadRecord> truth = world.readAll(judge, "s");
        history.check(truth);
    }
}
