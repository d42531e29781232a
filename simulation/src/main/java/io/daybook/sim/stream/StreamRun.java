package io.daybook.sim.stream;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Futures;
import io.daybook.namespace.Namespace;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.StreamHistory.Append;
import io.daybook.sim.stream.StreamHistory.ReaderHistory;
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
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One run of the stream scenario. Several processes take the stream over from each other and append, with and without
 * producer sequences. Another process tails and truncates the stream, and a janitor deletes unused ledgers. Meanwhile
 * the owners are killed, paused and partitioned, and ledger writers fail. Then the faults end, and
 * {@link StreamHistory} checks the results.
 */
final class StreamRun {
    private static final int STEPS = 70;
    private static final Duration LONG_PAUSE = Duration.ofSeconds(40);
    private static final Duration SETTLE_TIMEOUT = Duration.ofMinutes(5);
    private static final List<String> OWNERS = List.of("a", "b", "c");

    private final SimWorld sim;
    private final StreamWorld world;
    private final SimRandom random;
    private final StreamHistory history = new StreamHistory();
    private final Map<String, Namespace> namespaces = new TreeMap<>();
    private final Map<String, StreamWriter> writers = new TreeMap<>();
    // The calls that must complete before the final checks, by process.
    private final Map<String, List<CompletableFuture<?>>> pendingCalls = new TreeMap<>();
    private final List<Producer> producers = List.of(new Producer("p"), new Producer("q"));
    private final List<PipeliningProducer> pipelining = new ArrayList<>();
    private final List<UnresolvedAppend> unresolved = new ArrayList<>();
    private final List<Follower> followers = new ArrayList<>();
    private int counter;
    private long fence;
    private boolean finishing;

    StreamRun(SimWorld sim, int pipeliningProducers) {
        this.sim = sim;
        this.world = new StreamWorld(sim);
        world.loopCount = 1 + sim.random("loops").below(3);
        this.random = sim.random("story");
        // Use short delays, so that ledgers are deleted while a former owner may still try to write to them.
        world.config = world.config.withWriter(WriterConfig.DEFAULT
                .withReadGrace(Duration.ofSeconds(1))
                .withFencedDeleteDelay(Duration.ofSeconds(12)));
        if (random.flip()) {
            // A low limit moves old segments to metadata pages.
            world.config = world.config.withRecordSegmentsMax(4);
        }
        for (int i = 0; i < pipeliningProducers; i++) {
            pipelining.add(new PipeliningProducer("k" + i, sim, history, this::payloads));
        }
    }

    /** An append whose outcome is unknown to its writer. */
    private record UnresolvedAppend(Append append, AppendAttempt attempt) {}

    /** An idempotent producer. It retries each append until it is acknowledged, and only then sends the next one. */
    private static final class Producer {
        private final String name;
        private long sequence;
        private @Nullable Append current;
        private boolean inFlight;
        // The process that has the append in flight.
        private String currentProcess = "";

        Producer(String name) {
            this.name = name;
        }

        /** Abandons the append in flight if it was sent through {@code process}, which has been killed. */
        void lost(String process) {
            if (inFlight && current != null && currentProcess.equals(process)) {
                inFlight = false;
                current.abandoned();
            }
        }
    }

    void run() {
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
        enableRandomFaults();
        for (int step = 0; step < STEPS; step++) {
            randomStep(OWNERS.get(random.below(OWNERS.size())));
            boolean quiet = random.below(12) == 0;
            sim.runFor(Duration.ofNanos(random.magnitude(10_000, quiet ? 20_000_000_000L : 400_000_000)));
        }
        world.ledgers.appendFailurePerMille(0);
        world.ledgers.failCreates(0);
        sim.heal();
        try {
            finish();
        } catch (StreamException.DataLost lost) {
            // The simulated ledgers lose data only by being deleted.
            throw new AssertionError("SI28 is broken: " + lost.getMessage(), lost);
        }
    }

    private void enableRandomFaults() {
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

    private void randomStep(String process) {
        StreamWriter writer = writers.get(process);
        int choice = random.below(34);
        if (choice < 4 || writer == null) {
            open(process);
            return;
        }
        for (PipeliningProducer producer : pipelining) {
            if (random.below(3) == 0) {
                producer.produce(process, writer);
            }
        }
        SimNode node = sim.node(process);
        switch (choice) {
            case 4 -> {
                node.kill();
                writers.remove(process);
                namespaces.remove(process);
                producers.forEach(producer -> producer.lost(process));
                pipelining.forEach(producer -> producer.lost(process));
                pendingCalls.remove(process);
            }
            case 5 -> pauseOwner(process, writer);
            case 6 -> sim.metadata().expireSession(process);
            case 7 -> world.ledgers.failCreates(random.below(3));
            case 8 -> world.ledgers.breakHandles(random.flip());
            case 9 -> {
                writers.remove(process);
                writer.close();
            }
            case 10 -> writer.roll();
            case 11 -> writer.abort();
            case 12 -> barrier(writer);
            case 13 -> writer.fence(++fence);
            case 14 -> truncate();
            case 15 -> followers.add(new Follower(readerNamespace(), -1));
            case 16 -> outage();
            case 17, 18, 19, 20, 21 -> produce(producers.get(random.below(producers.size())), process, writer);
            default -> appendSome(writer);
        }
    }

    /**
     * Pauses an owner while the others continue. Sometimes the owner has appends queued, and stays paused until its
     * ledger has been deleted.
     */
    private void pauseOwner(String process, StreamWriter writer) {
        boolean untilItsLedgerIsGone = random.below(8) == 0;
        Duration time =
                untilItsLedgerIsGone ? LONG_PAUSE : Duration.ofNanos(random.magnitude(1_000_000, 10_000_000_000L));
        sim.node(process).pause(time);
        String next = OWNERS.get((OWNERS.indexOf(process) + 1) % OWNERS.size());
        if (untilItsLedgerIsGone) {
            open(next);
            sim.runFor(Duration.ofSeconds(2));
            StreamWriter successor = writers.get(next);
            if (successor != null) {
                appendSome(successor);
                // Truncation keeps the last closed segment. Roll, so that the paused owner's segment is not the last
                // one and can be deleted.
                successor.roll();
                appendSome(successor);
                sim.runFor(Duration.ofSeconds(1));
            }
            truncate();
            appendSome(writer);
            boolean cutOff = random.flip();
            if (cutOff) {
                // The owner then cannot read the metadata when it resumes.
                sim.network().cut(process, SimWorld.METADATA);
            }
            sim.runFor(LONG_PAUSE);
            sim.network().heal(process, SimWorld.METADATA);
        }
    }

    private Namespace readerNamespace() {
        return Objects.requireNonNull(namespaces.get("reader"));
    }

    private void outage() {
        sim.metadata().outage(true);
        sim.later(
                random.magnitude(10_000_000, 5_000_000_000L),
                () -> sim.metadata().outage(false));
    }

    private void trackCall(String process, CompletableFuture<?> call) {
        call.whenComplete((result, failure) -> sim.checkForBug(failure));
        pendingCalls.computeIfAbsent(process, none -> new ArrayList<>()).add(call);
    }

    private void open(String process) {
        Namespace namespace = namespaces.get(process);
        if (namespace == null || !sim.node(process).alive()) {
            if (!sim.node(process).alive()) {
                sim.node(process).restart();
            }
            trackCall(process, world.open(process).thenAccept(opened -> {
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
        trackCall(process, opening.thenAccept(writer -> {
            writer.closed().whenComplete((closed, failure) -> sim.checkForBug(failure));
            StreamWriter before = writers.put(process, writer);
            if (before != null) {
                before.abort();
            }
            resolve(writer);
        }));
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
                .whenComplete(sim.checked((result, failure) -> {
                    if (result != null) {
                        append.acknowledged(sim.now(), result.firstOffset(), writer.epoch());
                    } else if (Futures.cause(failure) instanceof StreamException known) {
                        append.failed(known.outcome() == Outcome.NOT_APPLIED);
                        AppendAttempt attempt = known.attempt();
                        if (attempt != null && options.producer() == null) {
                            unresolved.add(new UnresolvedAppend(append, attempt));
                        }
                    }
                }));
    }

    private void produce(Producer producer, String process, StreamWriter writer) {
        if (producer.inFlight) {
            return;
        }
        Append append = producer.current;
        if (append == null) {
            append = history.append(payloads(), sim.now(), producer.name, producer.sequence);
            producer.current = append;
        }
        producer.inFlight = true;
        producer.currentProcess = process;
        ProducerSequence number = new ProducerSequence(ProducerSequence.idOf(producer.name), 0, producer.sequence);
        send(writer, append, AppendOptions.DEFAULT.withProducer(number)).whenComplete(sim.checked((result, failure) -> {
            producer.inFlight = false;
            if (result != null) {
                producer.sequence++;
                producer.current = null;
            } else if (Futures.cause(failure) instanceof StreamException.SequenceGap
                    || Futures.cause(failure) instanceof StreamException.UnknownProducer) {
                StreamHistory.require(false, "SI8", "the stream forgot producer %s: %s", producer.name, failure);
            }
        }));
    }

    private void resolve(StreamWriter writer) {
        for (UnresolvedAppend unresolvedAppend : List.copyOf(unresolved)) {
            if (unresolvedAppend.attempt().epoch() < writer.epoch()) {
                writer.resolve(unresolvedAppend.attempt()).whenComplete(sim.checked((found, failure) -> {
                    if (failure == null && unresolved.remove(unresolvedAppend)) {
                        unresolvedAppend
                                .append()
                                .resolved(
                                        found.isPresent(),
                                        unresolvedAppend.attempt().firstOffset());
                    }
                }));
            }
        }
    }

    private void barrier(StreamWriter writer) {
        long committed = writer.committedTail();
        writer.barrier().whenComplete(sim.checked((result, failure) -> {
            StreamHistory.require(
                    failure != null || result >= committed,
                    "SI18",
                    "a barrier found the tail at %d, below %d",
                    result,
                    committed);
        }));
    }

    private void truncate() {
        if (finishing) {
            return;
        }
        Namespace namespace = readerNamespace();
        trackCall("reader", namespace.describe("s").thenCompose(info -> {
            long before = random.flip() ? info.tail() : random.between(info.head(), info.tail());
            return namespace.truncate("s", StartPosition.offset(before));
        }));
    }

    // ---- readers

    /** A reader that tails the stream, in a process that is never killed. */
    private final class Follower {
        private @Nullable ReaderHistory reading;
        private @Nullable StreamReader reader;

        /** Starts reading at the oldest record, or at the tail if {@code from} is -1. */
        Follower(Namespace namespace, long from) {
            ReaderOptions options = ReaderOptions.skipping(Gap.Reason.TRUNCATED);
            trackCall(
                    "reader",
                    namespace
                            .openReader("s", from < 0 ? StartPosition.tail() : StartPosition.head(), options)
                            .thenAccept(opened -> {
                                reader = opened;
                                ReaderHistory newHistory = history.reading(opened.offset());
                                reading = newHistory;
                                follow(opened, newHistory);
                            }));
        }

        private void follow(StreamReader from, ReaderHistory into) {
            from.next().whenComplete(sim.checked((records, failure) -> {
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
            }));
        }
    }

    // ---- final checks

    private void finish() {
        finishing = true;
        sim.runUntil(
                () -> pendingCalls.values().stream().flatMap(List::stream).allMatch(CompletableFuture::isDone),
                SETTLE_TIMEOUT);
        Namespace verifier = world.process("judge");
        StreamWriter writer = world.await(verifier.openWriter("s", WriterOptions.takingOver()));
        resolve(writer);
        for (Producer producer : producers) {
            if (!sim.runUntil(() -> !producer.inFlight, SETTLE_TIMEOUT)) {
                StreamHistory.require(false, "SI41", "an append of %s never got a response", producer.name);
            }
            if (producer.current != null) {
                produce(producer, "judge", writer);
            }
        }
        for (PipeliningProducer producer : pipelining) {
            StreamHistory.require(
                    sim.runUntil(producer::isIdle, SETTLE_TIMEOUT), "SI41", "a pipelined append never got a response");
            producer.produce("judge", writer);
        }
        Append last = history.append(List.of("end"), sim.now(), null, 0);
        long end = world.await(send(writer, last, AppendOptions.DEFAULT)).firstOffset() + 1;
        world.await(writer.close());
        for (Follower follower : followers) {
            StreamReader reader = follower.reader;
            boolean caughtUp = reader == null || sim.runUntil(() -> reader.offset() >= end, SETTLE_TIMEOUT);
            StreamHistory.require(
                    caughtUp,
                    "SI35",
                    "a reader is at %s and the stream ends at %d",
                    reader == null ? "" : reader.offset(),
                    end);
        }
        history.head(world.await(verifier.describe("s")).head());
        List<ReadRecord> finalRecords = world.readAll(verifier, "s");
        history.check(finalRecords);
    }
}
