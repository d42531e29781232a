package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.ledger.OpenOptions;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.follow.SearchReader;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.Page;
import io.daybook.proxy.service.PageQuery;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamReader;
import io.daybook.stream.reader.ReaderConfig;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What readers get from evicted segments. */
class ArchiveReadTest extends ArchiveFixture {
    /** Evicts a segment of five blocks, with two records each. */
    private void evictBlocks() {
        create(CONFIG);
        segment(10, 400_000);
        segments(1);
        run(1);
    }

    @Test
    void aSeekReadsTheIndexAndOneBlock() {
        evictBlocks();
        long requests = store.requests();
        assertThat(seek(StartPosition.txid(45))).isEqualTo(5);
        assertThat(store.requests() - requests).isLessThanOrEqualTo(3);
        Map<Long, Long> firstByTime = new TreeMap<>();
        for (ReadRecord record : world.readAll(namespace, "s")) {
            firstByTime.putIfAbsent(record.timestamp(), record.offset());
            assertThat(seek(StartPosition.txid(record.txid()))).isEqualTo(record.offset());
            assertThat(seek(StartPosition.eventTime(record.txid() + 1))).isEqualTo(record.offset() + 1);
            assertThat(seek(StartPosition.time(Instant.ofEpochMilli(record.timestamp()))))
                    .isEqualTo(firstByTime.get(record.timestamp()));
        }
        assertThat(offsets(world.await(stream.openReader(StartPosition.offset(7)))))
                .isEqualTo(offsetsFrom(7));
    }

    private long seek(StartPosition position) {
        try (StreamReader reader = world.await(stream.openReader(position))) {
            return reader.offset();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"unavailable", "denied", "wrong", "hung"})
    void anUnusableStoreStallsEvenAReaderThatSkipsLosses(String fault) {
        create(CONFIG);
        segments(2);
        run(1);
        store.unavailable(fault.equals("unavailable"));
        store.denied(fault.equals("denied"));
        store.wrong(fault.equals("wrong"));
        store.delay(fault.equals("hung") ? Duration.ofSeconds(150) : Duration.ZERO);
        StreamReader reader = reader(ReaderOptions.skipping(Gap.Reason.LOST, Gap.Reason.CORRUPT));
        assertThatThrownBy(() -> offsets(reader)).isInstanceOf(StreamException.ReadStalled.class);
        store.heal();
        run(1);
        assertThat(offsets(reader)).isEqualTo(offsetsFrom(0));
    }

    @Test
    void damageCostsOnlyItsBlock() {
        evictBlocks();
        store.damage(key(0, "0"), 2_000_000);
        assertThatThrownBy(() -> offsets(reader(HOLES)))
                .isInstanceOf(StreamException.Corrupt.class)
                .hasMessageContaining("offsets 4 to 5, so continue reading at offset 6");
        assertThat(offsets(world.await(stream.openReader(StartPosition.offset(6)))))
                .isEqualTo(offsetsFrom(6));
        assertThat(offsets(reader(ReaderOptions.skipping(Gap.Reason.CORRUPT))))
                .hasSize(11)
                .doesNotContain(4L, 5L);
    }

    @ParameterizedTest
    @CsvSource({"index, true", "index, false", "0, true", "0, false"})
    void anyDamageNamesTheOffsetAtWhichToContinue(String object, boolean missing) {
        create(CONFIG);
        segments(3);
        run(1);
        if (missing) {
            store.remove(key(1, object));
        } else {
            store.damage(key(1, object), 20);
        }
        for (StartPosition start : List.of(StartPosition.head(), StartPosition.offset(4), StartPosition.txid(45))) {
            assertThatThrownBy(() -> offsets(world.await(stream.openReader(start))))
                    .hasMessageContaining("offsets 3 to 5, so continue reading at offset 6");
        }
    }

    @Test
    void aDenialEndsAReadThatWaitsForLessThanTheStallLimit() {
        create(CONFIG);
        segments(2);
        run(1);
        store.denied(true);
        StreamReader reader = reader(HOLES);
        assertThatThrownBy(() -> world.await(reader.next(1, 1, Duration.ofSeconds(10))))
                .isInstanceOf(StreamException.ReadStalled.class);
        for (CompletableFuture<?> search : List.of(stream.openReader(StartPosition.txid(15)), stream.txids())) {
            world.sim.runFor(Duration.ofSeconds(10));
            assertThat(search).isCompletedExceptionally();
        }
    }

    @Test
    void aMissingObjectIsALossThatCanBeSkippedOrGivenUp() {
        create(CONFIG);
        segments(2);
        run(1);
        assertThatThrownBy(() -> world.await(namespace.forceClose("s", 1))).hasMessageContaining("intact copy");
        store.remove(key(0, "index"));
        assertThatThrownBy(() -> offsets(reader(HOLES)))
                .isInstanceOf(StreamException.DataLost.class)
                .hasMessageContaining("missing from the archive");
        assertThat(offsets(reader(ReaderOptions.skipping(Gap.Reason.LOST)))).isEqualTo(offsetsFrom(3));
        assertThat(world.await(namespace.forceClose("s", 1)).segments().get(0).state())
                .isEqualTo("LOST");
    }

    @Test
    void readersAndTheNextOwnerUseTheCopyOfALostLedger() {
        create(CONFIG.withArchive(ArchivePolicy.ON));
        segments(1);
        run(1);
        long requests = store.requests();
        assertAllReadable();
        assertThat(store.requests()).isEqualTo(requests);
        world.await(world.ledgers
                .client(operator.loops("deleter", 1))
                .delete(metadata().segments().get(0).ledger(), OpenOptions.DEFAULT));
        assertAllReadable();
        segments(1);
        assertAllReadable();
    }

    @Test
    void aSlowReaderContinuesAcrossAnEviction() {
        create(CONFIG.withArchive(ArchivePolicy.OFF));
        segment(20, 10);
        segments(1);
        world.config = world.config.withReader(
                ReaderConfig.DEFAULT.toBuilder().readAheadEntries(2).build());
        StreamReader reader = world.await(world.process("slow").openReader("s"));
        assertThat(world.await(reader.next(1, 1, ROUND))).hasSize(1);
        setPolicy(EVICTING);
        run(12);
        assertThat(ledgers()).isEmpty();
        assertThat(offsets(reader)).isEqualTo(offsetsFrom(1));
    }

    @Test
    void manyReadersProgressWithABudgetOfOneBlock() {
        evictBlocks();
        world.config = world.config.withArchive(world.config.archive().withMemory(DataSize.mebibytes(1)));
        Namespace small = world.process("small");
        List<StreamReader> readers = LongStream.range(0, 10)
                .mapToObj(offset -> world.await(small.openReader("s", StartPosition.offset(offset))))
                .toList();
        for (int i = 0; i < readers.size(); i++) {
            assertThat(offsets(readers.get(i))).isEqualTo(offsetsFrom(i));
        }
    }

    /** Evicts a segment with one record per block, and leaves later processes a cache of two blocks. */
    private void evictForABusyCache(int blocks) {
        create(CONFIG);
        segment(blocks, 600_000);
        segments(1);
        run(1);
        world.config = world.config.withArchive(world.config.archive().withMemory(DataSize.mebibytes(2)));
    }

    @Test
    void followersOfASlowStoreAdvanceAndLeaveMemoryToOthers() {
        int blocks = 24;
        int readers = 8;
        evictForABusyCache(blocks);
        Namespace proxy = world.process("proxy");
        Loop proxyLoop = world.sim.node("proxy").loop("followers");
        DataSize memory = DataSize.bytes(3 * readers * ProxyMemory.READER_BYTES);
        SharedTails tails = new SharedTails(proxy, proxyLoop, ProxyMemory.of(memory, proxyLoop.clock()));
        LogStream followed = world.await(proxy.open("s"));
        store.delay(Duration.ofSeconds(2));

        List<CompletableFuture<Records>> reads = IntStream.range(0, 3 * blocks)
                .mapToObj(index -> tails.follow(followed, index * 7L % blocks, ReaderOptions.DEFAULT, null))
                .map(follower ->
                        follower.next(1, 1, ROUND.multipliedBy(5)).whenComplete((records, failure) -> follower.close()))
                .toList();

        long requests = store.requests();
        world.sim.runFor(Duration.ofSeconds(4));
        assertThat(tails.memory().readers().waiting()).isZero();
        world.sim.runFor(Duration.ofSeconds(36));
        assertThat(reads).filteredOn(read -> !read.isDone()).hasSizeGreaterThan(16);
        assertThat(tails.memory().readers().waiting()).isZero();
        assertThat(reads).allSatisfy(read -> assertThat(world.await(read)).hasSize(1));
        // Besides its own block, a follower may prefetch or abandon one.
        assertThat(store.requests() - requests).isLessThanOrEqualTo(2L * reads.size());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void aDownloadDoesNotUseUpAFollowersTimeSlice(int firstOfBlock) {
        evictBlocks();
        Namespace proxy = world.process("proxy");
        Loop proxyLoop = world.sim.node("proxy").loop("followers");
        ProxyMemory memory = ProxyMemory.of(DataSize.mebibytes(64), proxyLoop.clock());
        StreamReader follower = new SharedTails(proxy, proxyLoop, memory)
                .follow(world.await(proxy.open("s")), 0, ReaderOptions.DEFAULT, null);
        store.delay(Duration.ofSeconds(5));
        for (int i = 0; i < firstOfBlock; i++) {
            assertThat(world.await(follower.next(1, 1, ROUND))).hasSize(1);
        }

        CompletableFuture<Records> first = follower.next(1, 1, ROUND);
        world.sim.runFor(Duration.ofMillis(500));
        MemoryBudget readers = memory.readers();
        readers.newReservation().resize(readers.capacity() - readers.used());
        CompletableFuture<Boolean> competitor =
                readers.newReservation().reserve(ProxyMemory.READER_BYTES, ROUND, proxyLoop);

        assertThat(world.await(first)).extracting(ReadRecord::offset).containsExactly((long) firstOfBlock);
        assertThat(world.await(follower.next(1, 1, ROUND)))
                .extracting(ReadRecord::offset)
                .containsExactly(firstOfBlock + 1L);
        assertThat(competitor).isNotDone();
        assertThat(world.await(competitor)).isTrue();
    }

    @Test
    void searchesQueueForTurnsAndLeaveMemoryToOthers() {
        int blocks = 4;
        evictForABusyCache(blocks);
        Namespace proxy = world.process("proxy");
        Loop proxyLoop = world.sim.node("proxy").loop("searches");
        DataSize memory = DataSize.bytes(3 * 8 * ProxyMemory.READER_BYTES);
        SharedTails tails = new SharedTails(proxy, proxyLoop, ProxyMemory.of(memory, proxyLoop.clock()));
        LogStream searched = failingToDescribe(world.await(proxy.open("s")), 8);
        store.delay(Duration.ofSeconds(6));

        List<CompletableFuture<Records>> reads = new ArrayList<>();
        for (int i = 0; i < 6 * blocks; i++) {
            SearchReader reader = new SearchReader(searched, ReaderOptions.DEFAULT, tails, proxyLoop);
            reads.add(reader.open(StartPosition.offset(i % blocks))
                    .thenCompose(opened -> reader.next(1, 1))
                    .whenComplete((records, failure) -> reader.close()));
        }
        world.sim.runFor(Duration.ofSeconds(5));
        store.delay(Duration.ZERO);

        assertThat(reads).noneMatch(CompletableFuture::isDone);
        assertThat(tails.memory().readers().waiting()).isZero();
        assertThat(tails.newArchiveTurn().budget().waiting()).isPositive();
        for (int i = 0; i < reads.size(); i++) {
            assertThat(world.await(reads.get(i))).extracting(ReadRecord::offset).containsExactly((long) i % blocks);
        }
        assertThat(tails.memory().readers().used()).isZero();
        assertThat(tails.newArchiveTurn().budget().used()).isZero();
    }

    @Test
    void aScanPassesItsTurnOnBetweenReads() {
        evictForABusyCache(4);
        Namespace proxy = world.process("proxy");
        Loop proxyLoop = world.sim.node("proxy").loop("searches");
        DataSize memory = DataSize.bytes(3 * 8 * ProxyMemory.READER_BYTES);
        SharedTails tails = new SharedTails(proxy, proxyLoop, ProxyMemory.of(memory, proxyLoop.clock()));
        MemoryBudget readers = tails.memory().readers();
        MemoryBudget turns = tails.newArchiveTurn().budget();
        store.delay(Duration.ofSeconds(2));

        try (SearchReader scan =
                new SearchReader(world.await(proxy.open("s")), ReaderOptions.DEFAULT, tails, proxyLoop)) {
            world.await(scan.open(StartPosition.head()));
            turns.newReservation().resize(turns.capacity() - 1);
            readers.newReservation().resize(readers.capacity() - readers.used());
            CompletableFuture<Boolean> competitor =
                    readers.newReservation().reserve(ProxyMemory.READER_BYTES, ROUND, proxyLoop);
            assertThat(world.await(scan.next(1, 1)))
                    .extracting(ReadRecord::offset)
                    .containsExactly(0L);
            CompletableFuture<Boolean> nextTurn = turns.newReservation().reserve(1, ROUND, proxyLoop);
            world.sim.runFor(Duration.ofMillis(100));
            assertThat(List.of(competitor, nextTurn)).noneMatch(CompletableFuture::isDone);

            CompletableFuture<Records> second = scan.next(1, 1);
            world.sim.runFor(Duration.ofMillis(100));

            assertThat(nextTurn).isCompletedWithValue(true);
            assertThat(second).isNotDone();
        }
    }

    private StreamService startProxy() {
        SimProxies proxies = new SimProxies(world, List.of("proxy"));
        proxies.beReliable();
        proxies.restart("proxy");
        run(1);
        return world.await(proxies.callOnce("proxy", (found, caller) -> CompletableFuture.completedFuture(found)));
    }

    @Test
    void aPageThatRestartsForATurnKeepsItsPosition() {
        int blocks = 14;
        evictForABusyCache(blocks);
        StreamService service = startProxy();
        store.delay(Duration.ofSeconds(2));

        // These positions have no offset until a reader is open, so the pages start without a turn.
        List<CompletableFuture<Page>> pages = LongStream.range(0, blocks)
                .mapToObj(offset -> readPage(service, StartPosition.last(tail - offset)))
                .toList();
        world.sim.runFor(Duration.ofMillis(500));
        assertThat(service.memory().readers().waiting()).isPositive();

        for (int offset = 0; offset < blocks; offset++) {
            assertThat(world.await(pages.get(offset)).records())
                    .extracting(ReadRecord::offset)
                    .containsExactly((long) offset);
        }
    }

    @Test
    void aPageThatRestartsForATurnReportsTheLossThatItHasPassed() {
        create(CONFIG);
        janitor.close();
        segment(1, 1);
        world.await(stream.acceptLoss(1));
        janitor = world.janitor();
        segments(2);
        run(2);
        world.config = world.config.withArchive(world.config.archive().withMemory(DataSize.mebibytes(2)));
        StreamService service = startProxy();
        store.delay(Duration.ofSeconds(2));

        List<CompletableFuture<Page>> pages = Stream.generate(() -> readPage(service, StartPosition.head(), HOLES))
                .limit(14)
                .toList();
        world.sim.runFor(Duration.ofMillis(500));
        assertThat(service.memory().readers().waiting()).isPositive();

        assertThat(pages)
                .allSatisfy(page ->
                        assertThat(world.await(page).records().gaps()).containsExactly(new Gap(0, 1, Gap.Reason.LOST)));
    }

    @Test
    void aPageThatGetsItsTurnLateStillGetsItsRecords() {
        int blocks = 24;
        evictForABusyCache(blocks);
        StreamService service = startProxy();
        world.await(readPage(service, StartPosition.offset(0)));
        store.delay(Duration.ofSeconds(7));
        long requests = store.requests();

        List<CompletableFuture<Boolean>> served = LongStream.range(1, blocks)
                .mapToObj(StartPosition::offset)
                .map(from -> readPage(service, from).handle((page, failure) -> {
                    if (failure != null) {
                        assertThat(Futures.cause(failure)).isInstanceOf(StreamException.ReadStalled.class);
                    }
                    return failure == null;
                }))
                .toList();
        run(1);

        long pages = served.stream().filter(world::await).count();
        assertThat(pages).isBetween(4L, served.size() - 1L);
        assertThat(store.requests() - requests).isEqualTo(pages);
    }

    private static CompletableFuture<Page> readPage(StreamService service, StartPosition from) {
        return readPage(service, from, ReaderOptions.DEFAULT);
    }

    private static CompletableFuture<Page> readPage(StreamService service, StartPosition from, ReaderOptions options) {
        Reservation memory = service.memory().responses().newReservation();
        PageQuery query = new PageQuery(from, options, 1, Duration.ZERO, 0);
        return service.reads()
                .read(
                        Caller.unrestricted("reader"),
                        StreamRef.named("s"),
                        query,
                        new ResponseMemory(memory, record -> 0))
                .whenComplete((page, failure) -> memory.close());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aProxysSearchNamesTheArchiveThatItWaitsFor(int failedLookups) {
        evictBlocks();
        Namespace proxy = world.process("proxy");
        SharedTails tails = new SharedTails(proxy, world.sim.node("proxy").loop("followers"));
        LogStream searched = failingToDescribe(world.await(proxy.open("s")), failedLookups);
        store.delay(Duration.ofSeconds(100));

        CompletableFuture<StreamReader> search = tails.open(searched, StartPosition.txid(45), ReaderOptions.DEFAULT);
        world.sim.runFor(Duration.ofSeconds(2));
        assertThat(tails.memory().readers().used()).isZero();
        assertThatThrownBy(() -> world.await(search))
                .isInstanceOf(StreamException.ReadStalled.class)
                .hasMessageContaining("archive status");

        store.delay(Duration.ofSeconds(1));
        run(4);
        assertThat(world.await(tails.open("s", StartPosition.txid(85), ReaderOptions.DEFAULT))
                        .offset())
                .isEqualTo(9);
    }

    private static LogStream failingToDescribe(LogStream stream, int times) {
        AtomicInteger remaining = new AtomicInteger(times);
        return (LogStream) Proxy.newProxyInstance(
                LogStream.class.getClassLoader(),
                new Class<?>[] {LogStream.class},
                (proxy, method, arguments) -> method.getName().equals("describe") && remaining.getAndDecrement() > 0
                        ? CompletableFuture.failedFuture(
                                new StreamException.Unavailable(Outcome.NOT_APPLIED, "no metadata", null))
                        : method.invoke(stream, arguments));
    }

    @Test
    void aSlowReaderDownloadsEachBlockOnce() {
        evictBlocks();
        world.config = world.config.withReader(
                ReaderConfig.DEFAULT.toBuilder().readAheadEntries(1).build());
        long requests = store.requests();
        try (StreamReader reader = world.await(world.process("slow").openReader("s"))) {
            while (reader.offset() < tail) {
                world.await(reader.next(1, 1, ROUND));
                run(1);
            }
        }
        assertThat(store.requests() - requests).isLessThanOrEqualTo(8);
    }
}
