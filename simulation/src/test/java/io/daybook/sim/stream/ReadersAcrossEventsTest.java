package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.namespace.Namespace;
import io.daybook.sim.SimRandom;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Plays every pair of events on a stream, with readers that stay open across both. Each reader must reach the tail with
 * the same records that a new reader finds.
 */
class ReadersAcrossEventsTest {
    private static final StreamConfig SMALL_SEGMENTS = StreamConfig.DEFAULT
            .withSegmentSizeMax(DataSize.kibibytes(64))
            .withSegmentAgeMax(Duration.ofMinutes(1))
            .withCodec(Codec.NONE);

    /** An event that affects a stream or one of its readers. */
    private enum Event {
        APPEND,
        /** Fills half of a segment, so that its successor is prepared. */
        FILL,
        ROLL,
        CLOSE,
        ABORT,
        CRASH,
        TAKE_OVER,
        /** The writer of the newest ledger fails, and the entries in flight were stored. */
        LEDGER_FAILS,
        /** The writers of all ledgers fail, and the entries in flight were not stored. */
        LEDGERS_FAIL,
        METADATA_AWAY,
        /**
         * Enough time passes for a segment to reach its age limit, and for an idle reader to run its periodic checks.
         */
        TIME,
        TAIL_QUERY,
        READER_AT_HEAD,
        READER_AT_TAIL,
        READER_SEEKS,
        READER_CLOSES
    }

    @Test
    @Tag("extended")
    void reachesTailAfterEveryPairOfEvents() {
        playPairs(1);
    }

    @Test
    @Tag("process")
    void reachesTailAfterEveryPairOfEventsInManySchedules() {
        for (long seed = 2; seed < 20; seed++) {
            playPairs(seed);
        }
    }

    @Test
    void reportsDeletionAfterEveryEvent() {
        for (Event event : Event.values()) {
            for (boolean overlapping : new boolean[] {false, true}) {
                new EventRun(1, overlapping).runAndDelete(List.of(Event.FILL, event));
            }
        }
    }

    private static void playPairs(long seed) {
        for (Event first : Event.values()) {
            for (Event second : Event.values()) {
                for (boolean overlapping : new boolean[] {false, true}) {
                    try {
                        new EventRun(seed, overlapping).run(List.of(Event.FILL, first, second));
                    } catch (RuntimeException | AssertionError wrong) {
                        throw new AssertionError(
                                "seed %d: %s, then %s%s".formatted(seed, first, second, overlapping ? " at once" : ""),
                                wrong);
                    }
                }
            }
        }
    }

    /** One stream with its readers. Its writers alternate between two processes. */
    private static final class EventRun {
        private final StreamWorld world;
        private final SimRandom random;
        // Whether the next event starts without waiting for the previous one to finish.
        private final boolean overlapping;
        private final Namespace reading;
        private final List<Follower> followers = new ArrayList<>();
        private final List<CompletableFuture<AppendResult>> appends = new ArrayList<>();
        private @Nullable StreamWriter writer;
        private String owner = "a";

        EventRun(long seed, boolean overlapping) {
            this.world = new StreamWorld(seed);
            this.random = world.sim.random("play");
            this.overlapping = overlapping;
            this.reading = world.process("reader");
            world.await(reading.create("s", SMALL_SEGMENTS));
            follow(StartPosition.head());
            follow(StartPosition.head());
        }

        private void playAll(List<Event> events) {
            for (Event event : events) {
                play(event);
                world.sim.runFor(Duration.ofNanos(random.magnitude(10_000, overlapping ? 10_000_000 : 500_000_000)));
            }
        }

        void runAndDelete(List<Event> events) {
            playAll(events);

            world.await(reading.delete("s"));

            world.sim.runFor(Duration.ofSeconds(30));
            assertThat(followers)
                    .as("after %s", events)
                    .allSatisfy(f -> assertThat(f.failure).isInstanceOf(StreamException.Deleted.class));
        }

        void run(List<Event> events) {
            playAll(events);
            follow(StartPosition.tail());
            StreamWriter last = world.await(world.process("last").openWriter("s", WriterOptions.takingOver()));
            long end = world.await(last.append(LogRecord.of("end"))).firstOffset();

            assertThat(world.sim.runUntil(
                            () -> followers.stream().allMatch(f -> f.reached(end)), Duration.ofSeconds(30)))
                    .as("readers reach offset %d within 30 s; they are at %s", end, followers)
                    .isTrue();
            List<ReadRecord> all = world.readAll(reading, "s");
            assertThat(all).hasSize((int) end + 1);
            for (Follower follower : followers) {
                int from = (int) (end + 1 - follower.records.size());
                assertThat(follower.records).isEqualTo(all.subList(from, all.size()));
            }
            for (CompletableFuture<AppendResult> append : appends) {
                if (append.isDone() && !append.isCompletedExceptionally()) {
                    assertThat(append.join().firstOffset()).isLessThan(end);
                }
            }
        }

        private void play(Event event) {
            switch (event) {
                case APPEND -> append(1);
                case FILL -> append(9);
                case ROLL -> awaitUnlessOverlapping(writer().roll());
                case CLOSE -> {
                    awaitUnlessOverlapping(writer().close());
                    writer = null;
                }
                case ABORT -> {
                    writer().abort();
                    writer = null;
                }
                case CRASH -> {
                    writer();
                    world.sim.node(owner).kill();
                    writer = null;
                }
                case TAKE_OVER -> {
                    writer();
                    writer = null;
                    append(1);
                }
                case LEDGER_FAILS, LEDGERS_FAIL -> {
                    for (int i = 0; i < 3; i++) {
                        appends.add(writer().append(LogRecord.of(new byte[100])));
                    }
                    world.sim.runFor(Duration.ofMillis(1));
                    if (event == Event.LEDGER_FAILS) {
                        world.ledgers.breakNewestHandle(true);
                    } else {
                        world.ledgers.breakHandles(false);
                    }
                }
                case METADATA_AWAY -> {
                    StreamWriter present = writer();
                    world.sim.metadata().outage(true);
                    appends.add(present.append(LogRecord.of(new byte[100])));
                    world.sim.runFor(Duration.ofSeconds(3));
                    world.sim.metadata().outage(false);
                }
                case TIME -> world.sim.runFor(Duration.ofSeconds(100));
                case TAIL_QUERY -> {
                    world.await(writer().flush());
                    // Waits until the bookies have learned the LAC.
                    world.sim.runFor(Duration.ofMillis(20));
                    assertThat(world.await(reading.describe("s")).tail()).isEqualTo(writer().committedTail());
                }
                case READER_AT_HEAD -> follow(StartPosition.head());
                case READER_AT_TAIL -> follow(StartPosition.tail());
                case READER_SEEKS -> follow(StartPosition.last(3));
                case READER_CLOSES -> followers.remove(0).reader.close();
            }
        }

        private void append(int many) {
            for (int i = 0; i < many; i++) {
                CompletableFuture<AppendResult> result = writer().append(LogRecord.of(new byte[4_000]));
                appends.add(result);
                awaitUnlessOverlapping(result);
            }
        }

        private <T> void awaitUnlessOverlapping(CompletableFuture<T> stage) {
            if (!overlapping) {
                world.await(stage);
            }
        }

        /** Returns the current writer, or opens a new one in the other process. */
        private StreamWriter writer() {
            StreamWriter present = writer;
            if (present == null) {
                owner = owner.equals("a") ? "b" : "a";
                present = world.await(world.process(owner).openWriter("s", WriterOptions.takingOver()));
                writer = present;
            }
            return present;
        }

        private void follow(StartPosition from) {
            followers.add(new Follower(world.await(reading.openReader("s", from))));
        }
    }

    private static final class Follower {
        final StreamReader reader;
        final List<ReadRecord> records = new ArrayList<>();

        @Nullable
        Throwable failure;

        Follower(StreamReader reader) {
            this.reader = reader;
            next();
        }

        private void next() {
            reader.next().whenComplete((found, failed) -> {
                if (failed == null) {
                    found.forEach(records::add);
                    next();
                } else {
                    failure = failed;
                }
            });
        }

        boolean reached(long offset) {
            return reader.offset() > offset;
        }

        @Override
        public String toString() {
            return "offset " + reader.offset() + (failure == null ? "" : ", stopped by " + failure);
        }
    }
}
