package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.backup.reconcile.Findings;
import io.daybook.backup.reconcile.LedgerOutcome;
import io.daybook.backup.reconcile.Reconciliation;
import io.daybook.backup.reconcile.RestoreOptions;
import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.LedgerMetadataFormat;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Rollback;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.WriteOutcome;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.Page;
import io.daybook.proxy.service.PageQuery;
import io.daybook.proxy.service.ReadOperations;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.service.TopicOperations;
import io.daybook.sim.SimMetadata;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.OwnerMutations;
import io.daybook.stream.metadata.Replacement;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentEnding;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.metadata.proto.AllowedWriters;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.record.proto.ReplacementUse;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripted losses of the metadata, with complete bookies and the real backup and restore. */
class RestoreTest {
    private static final StreamConfig PLAIN = StreamConfig.DEFAULT.withCodec(Codec.NONE);
    private static final Duration UNTIL_DELETED = Duration.ofMinutes(10);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(2);
    private static final int RECORD_BYTES = 4_000;

    /** What is restored: a backup, or the files of ZooKeeper. */
    enum Source {
        BACKUP,
        /** The files, without a recorded rollback, as with bookies of an earlier release. */
        FILES,
        IN_PLACE
    }

    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world);
    private final RestoreTool tool = new RestoreTool(cluster);
    private final SimNode application = cluster.newNode("application");
    private Namespace namespace = world.await(cluster.connect(application)).namespace();

    @ParameterizedTest
    @EnumSource
    void keepsASegmentThatWasTrimmedAfterTheBackup(Source source) {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 200);
        Runnable loss = backUp(source);
        limit(Retention.of(DataSize.kibibytes(100)));
        world.runFor(UNTIL_DELETED);
        long head = describe().head();
        assertThat(head).isPositive();

        loss.run();
        if (source == Source.FILES) {
            assertThat(tool.neededLedgers()).as("why resume-gc refuses").isNotEmpty();
        }
        reconcile();

        checkRecords(head, 200);
        writeSegment(200, 201);
        resumeCollection();
        checkRecords(head, 201);
    }

    @ParameterizedTest
    @EnumSource
    void restartsABookieThatWasRejoiningWhenTheMetadataWasLost(Source source) {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 20);
        ClusterBookie bookie = cluster.bookies().get(0);
        bookie.wipe();
        Runnable loss = backUp(source);
        bookie.node().disk().latency(Duration.ofMillis(500), Duration.ofMillis(500));
        bookie.node().restart();
        runUntil(() -> incarnation(bookie) == 2);
        // The bookie waits for its disk, and has written no heartbeat whose absence would reveal the restore.
        world.runFor(Duration.ofMillis(400));
        bookie.node().pause(Duration.ofSeconds(20));
        bookie.node().disk().latency(Duration.ofNanos(10_000), Duration.ofMillis(1));

        loss.run();
        reconcile();
        bookie.node().kill();
        bookie.node().restart();
        world.runFor(Duration.ofSeconds(30));

        assertThat(incarnation(bookie)).isEqualTo(2);
        assertThat(world.metadata().children(cluster.layout().root() + "/available"))
                .contains(bookie.id().value());
        checkRecords(0, 20);
    }

    @Test
    void acceptsAppendsToAStreamWhoseRecordsExpiredAfterTheBackup() {
        world.await(namespace.create("s", PLAIN.withRetention(Retention.of(Duration.ofMinutes(1)))));
        writeSegment(0, 20);
        Runnable loss = backUp(Source.BACKUP);
        world.runFor(UNTIL_DELETED);

        loss.run();
        reconcile();

        writeSegment(20, 21);
        checkRecords(20, 21);
    }

    @Test
    void deletesTheLedgerOfAStreamThatWasPurgedDuringTheBackup() {
        StreamId id = world.await(namespace.create("s", PLAIN)).id();
        writeSegment(0, 20);
        Runnable loss = backUp(Source.BACKUP);
        world.await(namespace.delete("s"));
        world.runFor(UNTIL_DELETED);
        loss.run();
        // The backup has read the ledger, but no longer found the stream.
        SimNode editor = cluster.newNode("editor");
        for (String path : List.of(layout().anyName("s"), layout().stream(id))) {
            world.await(editor.metaStore().delete(path, MetaStore.ANY_VERSION, editor.loop("main")));
        }
        assertThat(cluster.ledgers()).isNotEmpty();

        reconcile();
        resumeCollection();

        assertThat(cluster.ledgers()).isEmpty();
    }

    @Test
    void keepsTheNewestRecordsIfAFencedLedgerHasOutlivedItsTruncation() {
        world.await(namespace.create("s", PLAIN));
        append(world.await(namespace.openWriter("s")), 0, 10);
        Runnable loss = backUp(Source.BACKUP);
        writeSegment(10, 20);
        writeSegment(20, 30);
        long fenced = describe().segments().get(0).ledger();
        long deleted = describe().segments().get(1).ledger();
        world.await(world.await(namespace.open("s")).truncate(StartPosition.offset(20)));
        runUntil(() -> !cluster.ledgers().containsKey(deleted) && !isStored(deleted));
        assertThat(isStored(fenced)).isTrue();

        loss.run();
        reconcile();

        checkRecords(20, 30);
    }

    @Test
    void suspendsTheRetentionOfTheBackupUntilCollectionIsResumed() {
        world.await(namespace.create("s", PLAIN.withRetention(Retention.of(DataSize.kibibytes(100)))));
        Runnable loss = backUp(Source.BACKUP);
        limit(Retention.FOREVER);
        writeSegment(0, 100);
        writeSegment(100, 200);

        loss.run();
        reconcile();
        world.runFor(UNTIL_DELETED);
        checkRecords(0, 200);

        resumeCollection();
        assertThat(describe().head()).isPositive();
    }

    @Test
    void keepsAMergeThatWasUnderWayDuringTheBackup() {
        world.await(namespace.create("s", PLAIN));
        for (int i = 0; i < 20; i++) {
            writeSegment(i, i + 1);
        }
        runUntil(() -> stored().hasRewriteLedgerId());
        cluster.proxies().forEach(proxy -> proxy.node().pause(Duration.ofSeconds(2)));
        Runnable loss = backUp(Source.BACKUP);
        runUntil(() -> !stored().hasRewriteLedgerId());
        assertThat(describe().segments()).hasSizeLessThan(5);
        world.runFor(UNTIL_DELETED);

        loss.run();
        startProxies();
        world.runFor(UNTIL_DELETED);
        reconcile();

        checkRecords(0, 20);
    }

    @Test
    void takesTheNewestOfTwoMerges() {
        world.await(namespace.create("s", PLAIN));
        // A merge that starts the stream has no start time, and is therefore not merged again.
        writeSegment(0, 1);
        world.await(world.await(namespace.open("s")).truncate(StartPosition.offset(1)));
        world.runFor(UNTIL_DELETED);
        Runnable loss = backUp(Source.BACKUP);
        for (int from = 1; from < 40; from += 20) {
            for (int i = from; i < from + 20; i++) {
                writeSegment(i, i + 1);
            }
            runUntil(() -> stored().hasRewriteLedgerId());
            runUntil(() -> !stored().hasRewriteLedgerId());
        }
        // The first merge is still on the bookies, but is garbage.
        long newest = describe().segments().get(0).ledger();
        assertThat(describe().segments()).hasSize(1);
        cluster.proxies().forEach(proxy -> proxy.node().kill());

        loss.run();
        reconcile();

        assertThat(describe().segments()).extracting(StreamInfo.Segment::ledger).endsWith(newest);
        checkRecords(1, 41);
    }

    @Test
    void commitsNoMergeThatTheJanitorHasCancelled() {
        world.await(namespace.create("s", PLAIN));
        for (int i = 0; i < 20; i++) {
            writeSegment(i, i + 1);
        }
        StreamMetadata before = metadata();
        UpkeepMutations upkeep = new UpkeepMutations(0, 0);
        Replacement merge = new Replacement(upkeep, before, before.segments(), ReplacementUse.USE_MERGE, "worker");
        LedgerId copy = new LedgerId(1_000);
        StreamMetadata begun = merge.begin(copy, 0).apply(before);
        StreamMetadata collected = UpkeepMutations.collected(Set.of(copy))
                .apply(upkeep.cancelRewrite(copy, 0).apply(begun));

        Mutation commit = merge.commit(
                copy, merge.label(begun), new SegmentEnding(merge.last().seq(), 0, 20, 21, 1, 0, 0, 0, false), 0);

        assertThat(commit.done(collected)).as("the commit changes nothing").isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void recoversTheEntriesThatFollowALostEnsembleChange(Source source) {
        world.await(namespace.create("s", PLAIN.withReplication(new Replication(2, 2, 2))));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        append(writer, 0, 5);
        Runnable loss = backUp(source);
        LedgerMetadata ledger = Objects.requireNonNull(
                cluster.ledgers().get(describe().segments().get(0).ledger()));
        ledger.fragments().get(0).bookies().forEach(bookie -> world.network().cutBoth("application", bookie.value()));
        append(writer, 5, 10);
        assertThat(describe().segments()).hasSize(1);

        loss.run();
        world.network().healAll();
        reconcile();

        writeSegment(10, 11);
        checkRecords(0, 11);
    }

    @Test
    void correctsTheEnsemblesOfAnOpenSegmentWhoseLedgerWasRecoveredTooEarly() {
        world.await(namespace.create("s", PLAIN.withReplication(new Replication(2, 2, 2))));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        append(writer, 0, 5);
        Runnable loss = backUp(Source.FILES);
        LedgerId id = new LedgerId(describe().segments().get(0).ledger());
        LedgerMetadata outdated = Objects.requireNonNull(cluster.ledgers().get(id.value()));
        outdated.lastFragment().bookies().forEach(bookie -> world.network().cutBoth("application", bookie.value()));
        append(writer, 5, 10);
        SimCluster.Client recovering = world.await(cluster.connect(cluster.newNode("recovering")));
        LedgerMetadata closed = world.await(recovering.ledgers().openAndRecover(id, OpenOptions.DEFAULT))
                .metadata();

        loss.run();
        world.network().healAll();
        world.await(recovering
                .store()
                .cas(
                        cluster.layout().root() + cluster.layout().tree().path(id),
                        LedgerMetadataFormat.encode(closed.withFragments(outdated.fragments())),
                        MetaStore.ANY_VERSION,
                        recovering.loop()));
        reconcile();

        writeSegment(10, 11);
        checkRecords(0, 11);
    }

    @Test
    void recoversTheEntriesThatFollowALostEnsembleChangeWithoutALostBookie() {
        world.await(namespace.create("s", PLAIN.withReplication(new Replication(2, 2, 2))));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        append(writer, 0, 5);
        Runnable loss = backUp(Source.FILES);
        List<BookieId> former = Objects.requireNonNull(
                        cluster.ledgers().get(describe().segments().get(0).ledger()))
                .fragments()
                .get(0)
                .bookies();
        former.forEach(bookie -> world.network().cutBoth("application", bookie.value()));
        append(writer, 5, 10);

        loss.run();
        cluster.bookie(former.get(0)).retire();
        world.network().healAll();
        reconcile(new RestoreOptions(Map.of(), List.of(), List.of(), Duration.ZERO, false, false, true));

        writeSegment(10, 11);
        checkRecords(0, 11);
    }

    @ParameterizedTest
    @EnumSource
    void closesAndRepairsALedgerThatIsOpenAlthoughItsSegmentHasEnded(Source source) {
        world.await(namespace.create("s", PLAIN));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        append(writer, 0, 5);
        long ledger = describe().segments().get(0).ledger();
        String path = cluster.layout().root() + cluster.layout().tree().path(new LedgerId(ledger));
        byte[] open = Objects.requireNonNull(world.metadata().node(path)).data();
        world.await(writer.close());
        // A writer that has outlived a restore ends its segment, although the closing of the ledger was lost.
        world.await(application.metaStore().cas(path, open, MetaStore.ANY_VERSION, application.loop("tool")));

        backUp(source).run();
        reconcile();
        resumeCollection();

        LedgerMetadata restored = Objects.requireNonNull(cluster.ledgers().get(ledger));
        assertThat(restored.closed()).isTrue();
        cluster.bookie(restored.fragments().get(0).bookies().get(0)).retire();
        world.runFor(UNTIL_DELETED);
        assertThat(new StorageChecks(cluster).missingCopy(Set.of(ledger))).isNull();
    }

    @Test
    void ignoresChangesThatBeganBeforeTheLoss() {
        world.await(namespace.create("s", PLAIN));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        world.await(writer.append(LogRecord.of("r")));
        StreamId id = describe().id();
        backUp(Source.BACKUP).run();
        SimNode late = cluster.newNode("late");
        StreamMetadataHandle handle =
                new StreamMetadataHandle(new StreamNodes(late.metaStore(), layout()), id, late.loop("main"));
        Deadline deadline = Deadline.after(late.clock(), Duration.ofMinutes(1));
        StreamMetadata held = world.await(handle.read(deadline));
        StreamOwner self = new StreamOwner("late", "", 0);

        assertThatThrownBy(() -> world.await(
                        handle.change(new OwnerMutations(self, held.epoch() + 1, 0, 0).claim(), deadline, () -> true)))
                .isInstanceOf(StreamException.OwnershipLost.class);
        assertThatThrownBy(() -> world.await(handle.change(UpkeepMutations.forceClose(1, 0), deadline, () -> true)))
                .hasMessageContaining("finish 'daybook cluster restore'");
        assertThat(held.unended()).isNotEmpty();
        assertThat(new UpkeepMutations(0, 0)
                        .endAbandoned(held.epoch(), List.of(), held.tail(), -1, 0)
                        .done(held))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keepsTheHoldAgainstAWriteWithAVersionFromBeforeTheLoss(boolean transaction) {
        world.await(namespace.create("s", PLAIN));
        String path = layout().stream(describe().id());
        SimNode late = cluster.newNode("late");
        Loop loop = late.loop("main");
        MetaStore store = world.await(SameClusterStore.open(late.metaStore(), SimCluster.URI, loop));
        MetaStore.Node before = Objects.requireNonNull(world.await(store.get(path, loop)));
        backUp(Source.BACKUP).run();

        ConditionalWrites writes = new ConditionalWrites(store);
        if (transaction) {
            List<MetaStore.Op> set = List.of(new MetaStore.Op.Set(path, before.data(), before.version()));
            assertThatThrownBy(() -> world.await(writes.multi(set, path, node -> false, loop)))
                    .hasMessageContaining("restored during a write");
        } else {
            assertThat(world.await(writes.cas(path, before.data(), before.version(), loop)))
                    .isInstanceOf(WriteOutcome.Conflict.class);
        }

        MetaStore.Node after = Objects.requireNonNull(world.await(store.get(path, loop)));
        assertThat(after.version()).isEqualTo(before.version());
        assertThat(after.data()).isEqualTo(RestoreMutations.hold(before.data()));
        assertThat(world.await(store.cas(path, after.data(), after.version(), loop)))
                .isEqualTo(1);
    }

    @Test
    void keepsTheHoldAgainstAChangeOfMetadataThatWasReadBeforeTheLoss() {
        world.await(namespace.create("s", PLAIN));
        StreamId id = describe().id();
        SimNode late = cluster.newNode("late");
        Loop loop = late.loop("main");
        StreamNodes nodes =
                new StreamNodes(world.await(SameClusterStore.open(late.metaStore(), SimCluster.URI, loop)), layout());
        Versioned<StreamMetadata> before = Objects.requireNonNull(world.await(nodes.read(id, loop)));
        backUp(Source.BACKUP).run();
        Versioned<StreamMetadata> held = Objects.requireNonNull(world.await(nodes.read(id, loop)));

        assertThatThrownBy(() -> world.await(nodes.replace(before.value(), before.version(), loop)))
                .isInstanceOfSatisfying(
                        MetaException.class,
                        failure -> assertThat(failure.kind()).isEqualTo(MetaException.Kind.BAD_VERSION));
        assertThat(RestoreMutations.isHeld(world.await(nodes.replace(held.value(), held.version(), loop))
                        .value()))
                .isTrue();
    }

    @Test
    void refusesToDeleteAnUnlistedLedgerWhoseBookiesAreDown() {
        long unlisted = writeUnlistedSegment();
        backUp(Source.FILES).run();
        reconcile();

        Objects.requireNonNull(cluster.ledgers().get(unlisted))
                .lastFragment()
                .bookies()
                .forEach(bookie -> cluster.bookie(bookie).node().kill());

        assertThat(tool.neededLedgers()).extracting(LedgerOutcome::ledger).containsExactly(Long.toString(unlisted));
    }

    @Test
    void refusesToDeleteANewerLedgerWhoseBookiesAreDown() {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 5);
        Runnable loss = backUp(Source.FILES);
        writeSegment(5, 10);
        long newer = describe().segments().get(1).ledger();
        List<BookieId> holders = Objects.requireNonNull(cluster.ledgers().get(newer))
                .lastFragment()
                .bookies();
        loss.run();
        world.runFor(Duration.ofMinutes(2));
        assertThat(tool.neededLedgers()).isNotEmpty();

        holders.forEach(bookie -> cluster.bookie(bookie).node().kill());

        assertThat(tool.neededLedgers()).extracting(LedgerOutcome::ledger).contains(Long.toString(newer));
    }

    @Test
    void refusesToDeleteANewerLedgerWhoseEntriesCannotBeRead() {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 5);
        Runnable loss = backUp(Source.FILES);
        writeSegment(5, 10);
        long newer = describe().segments().get(1).ledger();
        List<BookieId> holders = Objects.requireNonNull(cluster.ledgers().get(newer))
                .lastFragment()
                .bookies();
        world.runFor(Duration.ofMinutes(2));
        holders.forEach(bookie -> cluster.bookie(bookie).node().kill());
        holders.forEach(bookie -> cluster.bookie(bookie).node().restart());
        world.runFor(Duration.ofMinutes(1));
        loss.run();
        world.runFor(Duration.ofMinutes(2));

        holders.forEach(bookie -> cluster.bookie(bookie).node().disk().failNextRead("bad sector"));

        assertThat(tool.neededLedgers())
                .filteredOn(row -> row.ledger().equals(Long.toString(newer)))
                .singleElement()
                .satisfies(row -> assertThat(row.reason()).startsWith(Reconciliation.UNANSWERED));
    }

    private long writeUnlistedSegment() {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 5);
        String path = layout().stream(describe().id());
        byte[] earlier = Objects.requireNonNull(world.metadata().node(path)).data();
        writeSegment(5, 10);
        long unlisted = describe().segments().get(1).ledger();
        // A writer that has outlived a restore writes to a ledger which its stream then does not list.
        world.await(application.metaStore().cas(path, earlier, MetaStore.ANY_VERSION, application.loop("tool")));
        return unlisted;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletesALedgerThatHasMetadataButNoStreamLists(boolean streamDeleted) {
        long unlisted = writeUnlistedSegment();
        if (streamDeleted) {
            cluster.proxies().forEach(proxy -> proxy.node().kill());
            world.await(world.await(cluster.connect(cluster.newNode("operator")))
                    .namespace()
                    .delete("s"));
        }

        backUp(Source.FILES).run();
        reconcile();
        assertThat(tool.neededLedgers()).as("why resume-gc refuses").hasSize(streamDeleted ? 0 : 1);
        assertThat(isStored(unlisted)).isTrue();
        tool.resumeCollection();
        world.runFor(UNTIL_DELETED);

        assertThat(cluster.ledgers()).doesNotContainKey(unlisted);
        assertThat(isStored(unlisted)).isFalse();
    }

    @Test
    void keepsTheEntriesThatOnlyASuspectBookieHas() {
        world.await(namespace.create("s", PLAIN));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        append(writer, 0, 5);
        long ledger = describe().segments().get(0).ledger();
        List<ClusterBookie> ensemble =
                Objects.requireNonNull(cluster.ledgers().get(ledger)).fragments().get(0).bookies().stream()
                        .map(cluster::bookie)
                        .toList();
        Runnable loss = backUp(Source.BACKUP);
        // The repair refills this bookie, which stays suspect while the ledger is open.
        ensemble.get(0).wipe();
        ensemble.get(0).node().restart();
        runUntil(() -> ensemble.get(0).flushedEntries(ledger).length > 5);

        loss.run();
        ensemble.subList(1, 3).forEach(ClusterBookie::retire);
        assertThat(tool.reconcile(RestoreOptions.immediate(false)).count(LedgerOutcome.HELD))
                .isOne();
        RestoreOptions accepting =
                new RestoreOptions(Map.of(), List.of(), List.of(), Duration.ZERO, false, false, true);
        Map<StreamId, Long> shortened = tool.withNamespaces(
                List.of(layout().root()),
                reconciliation -> world.await(
                        reconciliation.run(accepting).thenCompose(done -> reconciliation.shortenedStreams())));
        reconcile(accepting);

        assertThat(shortened).containsExactly(Map.entry(describe().id(), 5L));

        checkRecords(0, 5);
    }

    @Test
    void copiesAnUnacknowledgedEntryBeforeReadersCanSeeIt() {
        world.await(namespace.create("s", PLAIN));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        append(writer, 0, 5);
        List<BookieId> ensemble = Objects.requireNonNull(
                        cluster.ledgers().get(describe().segments().get(0).ledger()))
                .fragments()
                .get(0)
                .bookies();
        Runnable loss = backUp(Source.BACKUP);
        ensemble.subList(1, 3).forEach(bookie -> world.network().cutBoth("application", bookie.value()));
        CompletableFuture<AppendResult> pending = writer.append(LogRecord.of(text(5)));
        world.runFor(Duration.ofMillis(100));
        assertThat(pending).isNotDone();
        application.kill();
        cluster.proxies().forEach(proxy -> proxy.node().kill());

        loss.run();
        tool.reconcile(RestoreOptions.immediate(false));
        cluster.bookie(ensemble.get(0)).retire();

        world.network().healAll();
        startClients();
        checkRecords(0, 6);
    }

    @Test
    @Tag("soak")
    void restoresMoreSegmentsThanOneWriteHolds() {
        cluster.proxies().forEach(proxy -> proxy.node().kill());
        world.await(namespace.create("s", PLAIN.withReplication(new Replication(1, 1, 1))));
        Runnable loss = backUp(Source.BACKUP);
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (int i = 0; i < 1_100; i++) {
            append(writer, i, i + 1);
            world.await(writer.roll());
        }

        loss.run();
        AtomicBoolean interrupted = new AtomicBoolean();
        interruptAfterFirstWrite(interrupted);
        reconcile();

        assertThat(interrupted).isTrue();
        writeSegment(1_100, 1_101);
        checkRecords(0, 1_101);
    }

    @Test
    void failsIfTheOnlyCopyOfAnOlderSegmentIsLost() {
        world.await(namespace.create("s", PLAIN.withReplication(new Replication(1, 1, 1))));
        writeSegment(0, 5);
        world.await(
                world.await(namespace.open("s")).configure(config -> config.withReplication(new Replication(3, 3, 2))));
        writeSegment(5, 10);
        ClusterBookie only = cluster.bookie(Objects.requireNonNull(
                        cluster.ledgers().get(describe().segments().get(0).ledger()))
                .fragments()
                .get(0)
                .bookies()
                .get(0));
        Runnable loss = backUp(Source.BACKUP);
        only.wipe();
        only.node().restart();

        loss.run();

        assertThat(tool.reconcile(RestoreOptions.immediate(false)).count(LedgerOutcome.HELD))
                .isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void restoresTheSegmentsThatZooKeepersFilesLack(boolean repeated) {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 5);
        Runnable loss = backUp(Source.IN_PLACE);
        writeSegment(5, 10);
        writeSegment(10, 15);

        loss.run();
        reconcile();
        if (repeated) {
            tool.holdInPlace();
            world.runFor(Duration.ofSeconds(30));
            reconcile();
        }

        assertThat(offsetOfNewCursor("c")).isEqualTo(5);
        writeSegment(15, 16);
        resumeCollection();
        checkRecords(0, 16);
    }

    @Test
    void keepsTheRecordsThatWereAppendedBeforeTheStreamsWereHeld() {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 5);
        Runnable loss = backUp(Source.FILES);
        for (int offset = 5; offset < 20; offset += 5) {
            writeSegment(offset, offset + 5);
        }
        loss.run();
        startClients();
        writeSegment(5, 7);

        tool.holdInPlace();
        world.runFor(Duration.ofSeconds(30));
        Findings findings = reconcile();

        assertThat(findings.count(LedgerOutcome.KEPT)).isEqualTo(3);
        assertThat(tool.neededLedgers()).as("why resume-gc refuses").isNotEmpty();
        assertThat(stored().getShortenedEnd()).isEqualTo(5);
        writeSegment(7, 8);
        checkRecords(0, 8);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void restoresTheSegmentsOfAStreamThatAWriterHasOpenedBeforeItWasHeld(boolean withSegment) {
        world.await(namespace.create("s", PLAIN));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        append(writer, 0, 5);
        Runnable loss = backUp(Source.FILES);
        writeSegment(5, 10);
        writeSegment(10, 15);
        loss.run();
        startClients();
        if (withSegment) {
            world.await(world.await(namespace.openWriter("s", WriterOptions.takingOver()))
                    .barrier());
            assertThat(stored().getSegmentsCount()).isEqualTo(2);
        } else {
            writeSegment(5, 5);
        }

        tool.holdInPlace();
        world.runFor(Duration.ofSeconds(30));
        reconcile();

        writeSegment(15, 16);
        resumeCollection();
        checkRecords(0, 16);
    }

    @Test
    void restoresInPlaceFilesThatWereCopiedDuringAnEarlierRestore() {
        world.await(namespace.create("s", PLAIN));
        for (int offset = 0; offset < 10; offset += 5) {
            Runnable loss = backUp(Source.IN_PLACE);
            writeSegment(offset, offset + 5);
            loss.run();
            reconcile();
        }

        checkRecords(0, 10);
    }

    @Test
    void reportsTheLossInPlaceIfNoBookieCanDetectTheRestore() {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 5);
        Runnable loss = backUp(Source.FILES);
        cluster.bookies().forEach(ClusterBookie::wipe);
        loss.run();
        cluster.bookies().forEach(bookie -> bookie.node().restart());
        world.runFor(Duration.ofSeconds(30));

        tool.holdInPlace(true);
        world.runFor(Duration.ofSeconds(30));

        assertThat(tool.reconcile(RestoreOptions.immediate(false)).count(LedgerOutcome.HELD))
                .isOne();
    }

    @Test
    void restoresInPlaceANamespaceOfWhichTheFilesHaveNoLedger() {
        world.await(namespace.create("s", PLAIN));
        Runnable loss = backUp(Source.FILES);
        writeSegment(0, 5);
        loss.run();

        tool.withNamespaces(
                List.of(), first -> world.await(first.holdInPlace(false).thenApply(done -> true)));
        world.runFor(Duration.ofSeconds(30));
        tool.withNamespaces(List.of(), second -> world.await(second.run(RestoreOptions.immediate(false))));

        startClients();
        checkRecords(0, 5);
    }

    @Test
    void findsANamespaceBelowAnotherRootByItsLedgers() {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 5);
        backUp(Source.FILES).run();

        List<String> found = tool.withNamespaces(
                List.of(),
                reconciliation -> world.await(reconciliation
                        .run(RestoreOptions.immediate(false))
                        .thenApply(done -> reconciliation.namespaces())));

        assertThat(found).containsExactly(layout().root());
    }

    @Test
    void movesACursorBackToTheEndOfAStreamThatWasDeletedAfterTheBackup() {
        world.await(namespace.create("s", PLAIN));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        append(writer, 0, 5);
        world.await(writer.flush());
        world.runFor(Duration.ofSeconds(5));
        assertThat(offsetOfNewCursor("c")).isEqualTo(5);
        Runnable loss = backUp(Source.BACKUP);
        world.await(writer.close());
        world.await(namespace.delete("s"));
        world.runFor(UNTIL_DELETED);

        loss.run();
        reconcile();

        writeSegment(0, 6);
        assertThat(offsetOfNewCursor("c")).isZero();
    }

    @Test
    void takesACursorFromAConsumerThatIsAheadOfTheRestoredStream() {
        world.await(namespace.create("s", PLAIN));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        append(writer, 0, 5);
        world.await(writer.flush());
        world.runFor(Duration.ofSeconds(5));
        SimNode late = cluster.newNode("late");
        StreamCursor cursor =
                world.await(world.await(cluster.connect(late)).namespace().openCursor("s", "c", CursorOptions.DEFAULT));
        Runnable loss = backUp(Source.BACKUP);
        world.await(cursor.commit(5));
        late.pause(UNTIL_DELETED.multipliedBy(2));
        world.await(writer.close());
        world.await(namespace.delete("s"));
        world.runFor(UNTIL_DELETED);

        loss.run();
        reconcile();
        world.runFor(UNTIL_DELETED);

        writeSegment(0, 6);
        assertThat(offsetOfNewCursor("c")).isZero();
    }

    @Test
    void rejectsDeletionsThatBeganBeforeTheLoss() {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 5);
        LedgerId ledger = new LedgerId(describe().segments().get(0).ledger());
        Runnable loss = backUp(Source.BACKUP);
        SimNode late = cluster.newNode("late");
        SimCluster.Client client = world.await(cluster.connect(late));
        LogStream stream = world.await(client.namespace().open("s"));
        late.pause(UNTIL_DELETED);
        CompletableFuture<?> deletion = client.ledgers().deleteUnrecoverable(ledger, OpenOptions.DEFAULT);
        CompletableFuture<?> truncation = stream.truncate(StartPosition.offset(5));

        loss.run();
        reconcile();
        world.runFor(UNTIL_DELETED);

        assertThat(deletion).isCompletedExceptionally();
        assertThat(truncation).isCompletedExceptionally();
        checkRecords(0, 5);
    }

    @Test
    void truncatesByTimeAfterARestore() {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 5);
        Runnable loss = backUp(Source.BACKUP);
        writeSegment(5, 10);
        world.runFor(UNTIL_DELETED);
        Instant between = Instant.ofEpochMilli(application.clock().millis());
        world.runFor(UNTIL_DELETED);
        writeSegment(10, 15);

        loss.run();
        reconcile();

        world.await(world.await(namespace.open("s")).truncate(StartPosition.time(between)));
        checkRecords(10, 15);
    }

    @Test
    void startsALostCursorWhereTheBackupEnds() {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 5);
        Runnable loss = backUp(Source.BACKUP);
        writeSegment(5, 10);

        loss.run();
        reconcile();

        assertThat(offsetOfNewCursor("lost")).isEqualTo(5);
        resumeCollection();
        assertThat(offsetOfNewCursor("new")).isEqualTo(10);
    }

    @Test
    void continuesAReaderThatStaysOpen() {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 5);
        byte[] file = tool.backUp();
        writeSegment(5, 10);
        append(world.await(namespace.openWriter("s")), 10, 15);
        StreamReader reader = world.await(world.await(cluster.connect(cluster.newNode("reader")))
                .namespace()
                .openReader("s"));
        for (int offset = 0; offset < 15; offset++) {
            world.await(reader.next(1, 1, UNTIL_DELETED));
        }
        CompletableFuture<Records> next = reader.next(1, 1, Duration.ofHours(1));

        application.kill();
        cluster.loseMetadata();
        tool.load(file);
        world.runFor(UNTIL_DELETED);
        assertThat(next).isNotDone();
        reconcile();
        writeSegment(15, 16);

        assertThat(world.await(next)).extracting(ReadRecord::text).containsExactly(text(15));
    }

    @Test
    void restoresANewerStreamUnderAGeneratedName() {
        Runnable loss = backUp(Source.BACKUP);
        StreamId id =
                world.await(namespace.create("s", PLAIN.withEventTimes(true))).id();
        writeSegment(0, 5);

        loss.run();
        Findings findings = reconcile();

        String name = StreamName.ofRestored(id).value();
        assertThat(findings.outcomes())
                .anySatisfy(row -> assertThat(row.reason()).endsWith("which was called s"));
        assertThat(world.await(namespace.list(""))).containsExactly(name);
        world.await(world.await(namespace.open(name)).rename("s"));
        assertThat(describe().config().eventTimes()).isTrue();
        writeSegment(5, 6);
        checkRecords(0, 6);
    }

    @ParameterizedTest
    @EnumSource(names = {"BACKUP", "IN_PLACE"})
    void createsNoTopicAutomaticallyUntilGarbageCollectionResumes(Source source) {
        Runnable loss = backUp(source);
        StreamId id = world.await(namespace.create("s", PLAIN)).id();
        writeSegment(0, 5);
        loss.run();
        reconcile();
        world.runFor(Duration.ofSeconds(10));
        TopicOperations topics = cluster.proxies().get(0).service().topics();
        Caller producer = Caller.unrestricted("producer");

        assertThatThrownBy(() -> world.await(topics.create(producer, "s")))
                .isInstanceOf(StreamException.NotFound.class)
                .hasMessageContaining("resume-gc");

        world.await(namespace.rename(StreamName.ofRestored(id).value(), "s"));
        resumeCollection();
        assertThat(world.await(topics.create(producer, "t")).partitions()).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"BACKUP", "IN_PLACE"})
    void servesNoClientUnderANameThatHadPassedToAnotherStream(Source source) {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 10);
        Runnable loss = backUp(source);
        world.await(namespace.rename("s", "old"));
        StreamId newer = world.await(namespace.create("s", PLAIN)).id();
        writeSegment(0, 20);
        loss.run();

        assertThat(contested(tool.reconcile(RestoreOptions.immediate(true)))).containsExactly("s");
        assertThat(contested(reconcile())).containsExactly("s");
        assertThat(contested(reconcile())).as("a repeated restore").containsExactly("s");
        world.runFor(Duration.ofSeconds(10));
        for (CompletableFuture<?> refused : List.of(
                namespace.openWriter("s"),
                namespace.openReader("s"),
                namespace.openReader("s", StartPosition.offset(15)),
                world.await(namespace.open("s")).moveCursor("c", 5, false, false),
                namespace.openCursor("s", "c", CursorOptions.DEFAULT),
                readAtProxy(StreamRef.named("s"), 5))) {
            assertThatThrownBy(() -> world.await(refused))
                    .isInstanceOf(StreamException.Unavailable.class)
                    .hasMessageContaining("rename or delete it");
        }

        world.await(namespace.rename("s", "old"));
        world.await(namespace.rename(StreamName.ofRestored(newer).value(), "s"));
        world.await(namespace.openWriter("old"));
        writeSegment(20, 21);
        checkRecords(0, 21);
    }

    @Test
    void readsAHeldStreamOnlyFromAPositionThatNamesTheStream() {
        StreamId id = world.await(namespace.create("s", PLAIN)).id();
        writeSegment(0, 10);
        backUp(Source.BACKUP).run();
        startClients();
        world.runFor(Duration.ofSeconds(10));

        StreamReader fromHead = world.await(namespace.openReader("s", StartPosition.headOf(id)));
        world.await(fromHead.next(1, 1, UNTIL_DELETED));
        assertThat(world.await(namespace.openReader("s", StartPosition.token(fromHead.position())))
                        .offset())
                .isOne();
        for (StartPosition start : List.of(StartPosition.head(), StartPosition.offset(5))) {
            assertThatThrownBy(() -> world.await(namespace.openReader("s", start)))
                    .isInstanceOf(StreamException.Unavailable.class);
            assertThatThrownBy(() -> world.await(readAtProxy(StreamRef.of("s", id), start)))
                    .isInstanceOf(StreamException.Unavailable.class);
            assertThatThrownBy(() -> world.await(readAtProxy(StreamRef.named("s"), start)))
                    .isInstanceOf(StreamException.Unavailable.class);
        }

        assertThat(contested(reconcile())).isEmpty();
        assertThat(world.await(readAtProxy(StreamRef.named("s"), 5)).records()).isNotEmpty();
    }

    @Test
    void rejectsNoTokenPermanentlyThatTheReconciliationRestores() {
        StreamId id = world.await(namespace.create("s", PLAIN)).id();
        writeSegment(0, 10);
        Runnable loss = backUp(Source.BACKUP);
        writeSegment(10, 20);
        loss.run();
        startClients();
        world.runFor(Duration.ofSeconds(10));
        StartPosition newer = StartPosition.offsetIn(id, 15);

        assertThatThrownBy(() -> world.await(namespace.openReader("s", newer)))
                .isInstanceOf(StreamException.Unavailable.class);
        assertThatThrownBy(() -> world.await(readAtProxy(StreamRef.named("s"), newer)))
                .isInstanceOf(StreamException.Unavailable.class);
        assertThatThrownBy(() -> world.await(namespace.openReader("s", StartPosition.exactTxid(Long.MAX_VALUE))))
                .isInstanceOf(StreamException.Unavailable.class);

        reconcile();
        assertThat(world.await(readAtProxy(StreamRef.named("s"), newer)).next()).isEqualTo(16);
    }

    @Test
    void changesNoStreamAndNoCursorUnderAnUnconfirmedName() {
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 10);
        world.await(world.await(namespace.open("s")).moveCursor("c", 2, false, false));
        Runnable loss = backUp(Source.BACKUP);
        world.await(namespace.rename("s", "old"));
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 5);
        loss.run();

        for (Runnable step : List.<Runnable>of(this::startClients, this::reconcile)) {
            step.run();
            world.runFor(Duration.ofSeconds(10));
            LogStream stream = world.await(namespace.open("s"));
            for (CompletableFuture<?> refused : List.of(
                    stream.truncate(StartPosition.offset(4)),
                    stream.configure(config -> config.withRetention(Retention.of(DataSize.kibibytes(100)))),
                    namespace.topics().configure("s", stream.id(), config -> config),
                    stream.openCursor("c", CursorOptions.DEFAULT),
                    stream.deleteCursor("c"),
                    stream.openReader(StartPosition.cursor("c")),
                    readAtProxy(StreamRef.of("s", stream.id()), StartPosition.last(1)),
                    readAtProxy(StreamRef.named("s"), StartPosition.cursor("c")))) {
                assertThatThrownBy(() -> world.await(refused))
                        .isInstanceOf(StreamException.Unavailable.class)
                        .hasMessageContaining("another stream");
            }
        }
        assertThatThrownBy(() -> world.await(world.await(namespace.open("s"))
                        .forceClose(describe().segments().get(0).sequence())))
                .hasMessageContaining("another stream");
        assertThat(describe().head()).isZero();
    }

    @Test
    void reportsAMissingStreamInsteadOfAMissingCursor() {
        LogStream stream = world.await(namespace.create("s", PLAIN));
        world.await(stream.delete());

        assertThatThrownBy(() -> world.await(stream.openReader(StartPosition.cursor("c"))))
                .isInstanceOf(StreamException.Deleted.class);
    }

    @Test
    void failsAReadAtACursorAsUnavailableWhileTheMetadataIsLost() {
        LogStream stream = world.await(namespace.create("s", PLAIN));
        cluster.loseMetadata();
        world.runFor(Duration.ofSeconds(30));

        assertThatThrownBy(() -> world.await(stream.openReader(StartPosition.cursor("c"))))
                .isInstanceOf(StreamException.Unavailable.class);
    }

    @Test
    void contestsANameThatARunningWriterHasTakenUntilGarbageCollectionResumes() {
        world.await(namespace.create("s", PLAIN));
        world.await(namespace.create("next", PLAIN));
        writeSegment(0, 10);
        StreamWriter writer = world.await(namespace.openWriter("next"));
        append(writer, 0, 1);
        Runnable loss = backUp(Source.BACKUP);
        world.await(namespace.rename("s", "old"));
        CompletableFuture<Void> renamed = world.await(cluster.connect(cluster.newNode("operator")))
                .namespace()
                .rename("next", "s");
        int tail = 1;
        while (!renamed.isDone()) {
            append(writer, tail, ++tail);
        }
        world.runFor(Duration.ofSeconds(1));
        append(writer, tail, tail + 1);
        loss.run();

        assertThat(contested(reconcile())).containsExactly("s");

        resumeCollection();
        writeSegment(10, 11);
        checkRecords(0, 11);
    }

    @Test
    void contestsNoNameThatHasReturnedToItsStream() {
        world.await(namespace.create("s", PLAIN));
        Runnable loss = backUp(Source.BACKUP);
        world.await(namespace.rename("s", "old"));
        world.await(namespace.create("s", PLAIN));
        writeSegment(0, 1);
        world.await(namespace.rename("s", "other"));
        world.await(namespace.rename("old", "s"));
        writeSegment(0, 5);
        loss.run();

        assertThat(contested(reconcile())).isEmpty();
        checkRecords(0, 5);
    }

    @Test
    void contestsAllPartitionsOfATopicThatWasCreatedAgain() {
        StreamId id = world.await(namespace.topics().create("s", 3, new TopicConfig(PLAIN, TopicConfig.Cleanup.DELETE)))
                .id();
        Runnable loss = backUp(Source.BACKUP);
        world.await(namespace.topics().delete("s", id));
        world.await(namespace.topics().create("s", 2, new TopicConfig(PLAIN, TopicConfig.Cleanup.DELETE)));
        append(world.await(namespace.openWriter("s/1")), 0, 1);
        loss.run();

        assertThat(contested(reconcile())).containsExactlyInAnyOrder("s", "s/1", "s/2");

        world.runFor(Duration.ofSeconds(10));
        ReadOperations reads = cluster.proxies().get(0).service().reads();
        assertThatThrownBy(() -> world.await(reads.describe(reads.stream(StreamRef.of("s", id)))))
                .isInstanceOf(StreamException.Unavailable.class);
        world.await(namespace.topics().delete("s", id));
        assertThat(world.await(namespace.list("s"))).isEmpty();
    }

    @Test
    void letsATopicKeepItsContestedNameBeforeRetentionResumes() {
        TopicConfig config = new TopicConfig(PLAIN, TopicConfig.Cleanup.DELETE);
        StreamId id = world.await(namespace.topics().create("s", 3, config)).id();
        writeSegment(0, 10);
        Runnable loss = backUp(Source.BACKUP);
        world.await(namespace.topics().delete("s", id));
        world.await(namespace.topics().create("s", 2, config));
        append(world.await(namespace.openWriter("s/1")), 0, 1);
        loss.run();
        reconcile();
        assertThatThrownBy(() -> world.await(namespace.openWriter("s/2")))
                .hasMessageContaining("'daybook stream rename s s'");

        world.await(namespace.rename("s", "s"));

        world.await(namespace.topics().configure("s", id, same -> same));
        append(world.await(namespace.openWriter("s/2")), 0, 1);
        checkRecords(0, 10);
        assertThat(contested(reconcile())).as("a repeated restore").isEmpty();
        assertThat(world.await(namespace.topics().keepsName(id))).isTrue();

        backUp(Source.BACKUP).run();
        reconcile();
        assertThat(world.await(namespace.topics().keepsName(id)))
                .as("after the next restore")
                .isFalse();
    }

    private static List<String> contested(Findings findings) {
        return findings.outcomes().stream()
                .filter(row -> row.outcome().equals(LedgerOutcome.CONTESTED))
                .map(LedgerOutcome::stream)
                .toList();
    }

    private CompletableFuture<Page> readAtProxy(StreamRef stream, long offset) {
        return readAtProxy(stream, StartPosition.offset(offset));
    }

    private CompletableFuture<Page> readAtProxy(StreamRef stream, StartPosition from) {
        StreamService service = cluster.proxies().get(0).service();
        return service.reads()
                .read(
                        Caller.unrestricted("reader"),
                        stream,
                        new PageQuery(from, ReaderOptions.DEFAULT, 1, Duration.ZERO, 0),
                        new ResponseMemory(service.memory().responses().newReservation(), record -> 0));
    }

    /** Saves the metadata. The result stops all clients, loses the metadata, and puts the saved state in its place. */
    private Runnable backUp(Source source) {
        SimMetadata.Backup files = world.metadata().backup();
        byte[] file = source == Source.BACKUP ? tool.backUp() : new byte[0];
        return () -> {
            world.runFor(BackupRestore.FILES_AGE_MIN);
            application.kill();
            cluster.proxies().forEach(proxy -> proxy.node().kill());
            world.metadata().outage(true);
            if (source != Source.BACKUP) {
                world.metadata().restore(files);
            } else {
                cluster.loseMetadata();
            }
            world.metadata().outage(false);
            if (source == Source.BACKUP) {
                tool.load(file);
            } else if (source == Source.IN_PLACE) {
                world.runFor(BackupRestore.FILES_AGE_MIN);
                tool.holdInPlace();
            }
            world.runFor(Duration.ofSeconds(30));
            if (source == Source.FILES) {
                SimNode editor = cluster.newNode("editor");
                world.await(new RestoreReports(editor.metaStore(), cluster.layout())
                        .advanceRollback(Rollback.NONE, editor.loop("main")));
            }
        };
    }

    private Findings reconcile() {
        return reconcile(RestoreOptions.immediate(false));
    }

    private Findings reconcile(RestoreOptions options) {
        Findings findings = tool.reconcile(options);
        assertThat(findings.count(LedgerOutcome.HELD))
                .as("%s", findings.outcomes())
                .isZero();
        startClients();
        return findings;
    }

    private void startClients() {
        startProxies();
        application.kill();
        application.restart();
        namespace = world.await(cluster.connect(application)).namespace();
    }

    private void startProxies() {
        cluster.proxies().stream()
                .filter(proxy -> !proxy.node().alive())
                .forEach(proxy -> proxy.node().restart());
    }

    private void resumeCollection() {
        assertThat(tool.neededLedgers()).isEmpty();
        tool.resumeCollection();
        world.runFor(UNTIL_DELETED);
    }

    private void interruptAfterFirstWrite(AtomicBoolean interrupted) {
        StreamRecord stream = stored();
        if (stream.getPagesCount() == 0) {
            world.later(10_000, () -> interruptAfterFirstWrite(interrupted));
        } else if (stream.getConfig().getWriters() == AllowedWriters.NONE_UNTIL_RECONCILED) {
            interrupted.set(true);
            world.metadata().outage(true);
            world.later(Duration.ofMinutes(2).toNanos(), () -> world.metadata().outage(false));
        }
    }

    private void runUntil(BooleanSupplier condition) {
        long deadline = world.now() + UNTIL_DELETED.toNanos();
        while (!condition.getAsBoolean()) {
            assertThat(world.now()).isLessThan(deadline);
            world.runFor(POLL_INTERVAL);
        }
    }

    private void limit(Retention retention) {
        world.await(world.await(namespace.open("s")).configure(config -> config.withRetention(retention)));
    }

    private void writeSegment(int from, int to) {
        StreamWriter writer = world.await(namespace.openWriter("s", WriterOptions.takingOver()));
        append(writer, from, to);
        world.await(writer.close());
    }

    private void append(StreamWriter writer, int from, int to) {
        for (int offset = from; offset < to; offset++) {
            assertThat(world.await(writer.append(LogRecord.of(text(offset)))).firstOffset())
                    .isEqualTo(offset);
        }
    }

    private static String text(long offset) {
        return offset + " " + "x".repeat(RECORD_BYTES);
    }

    private void checkRecords(long head, long tail) {
        assertThat(describe().head()).isEqualTo(head);
        assertThat(describe().tail()).isEqualTo(tail);
        try (StreamReader reader = world.await(namespace.openReader("s"))) {
            for (long offset = head; offset < tail; offset++) {
                assertThat(world.await(reader.next(1, 1, UNTIL_DELETED)))
                        .extracting(ReadRecord::text)
                        .containsExactly(text(offset));
            }
        }
    }

    private long offsetOfNewCursor(String name) {
        return world.await(world.await(namespace.open("s"))
                        .openCursor(name, CursorOptions.DEFAULT.withStart(StartPosition.tail())))
                .offset();
    }

    private long incarnation(ClusterBookie bookie) {
        MetaStore.Node node = world.metadata().node(BookieIdentity.path(cluster.layout(), bookie.id()));
        return BookieIdentity.decode(Objects.requireNonNull(node).data()).incarnation();
    }

    private boolean isStored(long ledger) {
        return cluster.bookies().stream().anyMatch(bookie -> bookie.flushedEntries(ledger).length > 0);
    }

    private StreamInfo describe() {
        return world.await(namespace.describe("s"));
    }

    private NamespaceLayout layout() {
        return NamespaceLayout.of(
                cluster.namespaceConfig().streamRoot(),
                cluster.namespaceConfig().namespace());
    }

    private StreamMetadata metadata() {
        return Objects.requireNonNull(world.await(new StreamNodes(application.metaStore(), layout())
                        .readLinearizable(describe().id(), application.loop("tool"))))
                .value();
    }

    /** Returns the node of the only stream, without a request. */
    private StreamRecord stored() {
        String bucket = layout().streams() + "/"
                + world.metadata().children(layout().streams()).get(0);
        return StreamMetadataFormat.parse(Objects.requireNonNull(world.metadata()
                        .node(bucket + "/" + world.metadata().children(bucket).get(0)))
                .data());
    }
}
