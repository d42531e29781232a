package io.daybook.bookie.repair;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperMetaStore;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.transport.NettyLoops;
import io.daybook.ledger.transport.NettyTransport;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** A fixture for repair tests on a real cluster. It writes ledgers, runs auto-recovery, and reads individual copies. */
public final class RepairBench implements AutoCloseable {
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(10);
    private static final RepairConfig IMMEDIATE_REPAIR =
            new RepairConfig(true, Duration.ZERO, DataSize.gibibytes(1), false);

    /**
     * Returns options for bookies without their own auto-recovery, so that only this fixture or BookKeeper repairs
     * ledgers.
     */
    public static EmbeddedBookies.Options idle(int bookies) {
        RepairConfig off = new RepairConfig(false, Duration.ZERO, DataSize.gibibytes(1), false);
        return EmbeddedBookies.Options.of(bookies).tuned(config -> config.withRepair(off));
    }

    private final MetadataUri uri;
    private final NettyLoops loops = NettyLoops.start("repair-test", 1, SystemClock.INSTANCE);
    private final Loop loop = loops.loops().all().get(0);
    private final NettyTransport transport = NettyTransport.open(loops, ClientConfig.DEFAULT.frameSizeMax());
    private final List<ZooKeeperMetaStore> stores = new ArrayList<>();
    private final List<AutoRecovery> recoveries = new ArrayList<>();
    private final LedgerClient client;
    private final RepairAccess access;

    public RepairBench(MetadataUri uri) {
        this.uri = uri;
        this.client = Awaiting.real(LedgerClients.open(
                ClientConfig.DEFAULT, uri, session(), transport, loops.loops(), new SecureEntropy()));
        this.access = Awaiting.real(
                RepairAccess.open(ClientConfig.DEFAULT, uri, session(), transport, loop, new SecureEntropy()));
    }

    private ZooKeeperMetaStore session() {
        ZooKeeperMetaStore store = Awaiting.real(ZooKeeperMetaStore.open(uri, SESSION_TIMEOUT, loop));
        stores.add(store);
        return store;
    }

    LedgerClient client() {
        return client;
    }

    public RepairAccess access() {
        return access;
    }

    public Loop loop() {
        return loop;
    }

    /** Starts an auto-recovery that uses the id of {@code bookie}. */
    public AutoRecovery repair(BookieId bookie) {
        AutoRecovery recovery = AutoRecovery.start(
                IMMEDIATE_REPAIR, bookie, uri, session(), transport, loop, new SecureEntropy(), new Metrics());
        recoveries.add(recovery);
        return recovery;
    }

    /** Returns the writer of a new ledger, after it has stored {@code entries} entries. */
    LedgerWriter writer(Replication replication, int entries) {
        LedgerWriter writer = Awaiting.real(client.create(LedgerOptions.DEFAULT.withReplication(replication)));
        List<CompletableFuture<Long>> stored = new ArrayList<>();
        for (int i = 0; i < entries; i++) {
            stored.add(writer.append(Unpooled.wrappedBuffer(payload(writer.ledger(), i))));
        }
        stored.forEach(Awaiting::real);
        return writer;
    }

    public LedgerId sealed(Replication replication, int entries) {
        LedgerWriter writer = writer(replication, entries);
        // The close waits only for an ack quorum, and a bookie that first looks the ledger up after it refuses its
        // copies.
        List<BookieId> bookies = writer.metadata().lastFragment().bookies();
        int slotsInUse = entries == 0 ? 0 : Math.min(bookies.size(), entries + replication.writeQuorum() - 1);
        bookies.subList(0, slotsInUse).forEach(bookie -> until(() -> storesLedger(bookie, writer.ledger())));
        Awaiting.real(writer.close());
        until(() -> new CopyAudit(access).of(writer.ledger()).thenApply(CopyAudit.Copies::isComplete));
        return writer.ledger();
    }

    private static byte[] payload(LedgerId ledger, long entry) {
        return "entry %d of ledger %s".formatted(entry, ledger).getBytes(StandardCharsets.UTF_8);
    }

    /** Changes the metadata of {@code ledger} so that its first slot lists a bookie that has none of its entries. */
    void assignToEmptyBookie(LedgerId ledger) {
        LedgerMetadataStore metadataStore = access.clientLoop().metadata();
        Versioned<LedgerMetadata> current = Awaiting.real(metadataStore.readLinearizable(ledger, loop));
        List<BookieId> bookies = new ArrayList<>(current.value().lastFragment().bookies());
        BookieId other = access.registry().members().writable().keySet().stream()
                .filter(each -> !bookies.contains(each))
                .findFirst()
                .orElseThrow();
        bookies.set(0, other);
        LedgerMetadata next = current.value().withFragments(List.of(new Fragment(0, bookies)));
        Awaiting.real(metadataStore.compareAndSet(ledger, next, current.version(), loop));
    }

    public LedgerMetadata record(LedgerId ledger) {
        return Awaiting.real(client.metadata(ledger));
    }

    public RepairStatus status() {
        return Awaiting.real(statusNow());
    }

    public CompletableFuture<RepairStatus> statusNow() {
        return RepairStatus.read(access.store(), access.store().cluster(), 10, loop);
    }

    /** Polls {@code condition} until it completes with true. */
    public void until(Supplier<CompletableFuture<Boolean>> condition) {
        Promise<Boolean> satisfied = loop.promise();
        loop.execute(() -> ask(condition, satisfied));
        Awaiting.real(satisfied);
    }

    private void ask(Supplier<CompletableFuture<Boolean>> condition, Promise<Boolean> satisfied) {
        Futures.whenDone(condition.get(), loop, (response, failure) -> {
            if (failure != null) {
                satisfied.completeExceptionally(failure);
            } else if (Boolean.TRUE.equals(response)) {
                satisfied.complete(true);
            } else {
                loop.schedule(TimeUnit.MILLISECONDS.toNanos(20), () -> ask(condition, satisfied));
            }
        });
    }

    /** Waits until no ledger is marked for repair, and none of {@code ledgers} lists the bookie {@code gone}. */
    public void awaitRepaired(List<LedgerId> ledgers, BookieId gone) {
        until(() -> statusNow().thenCompose(status -> {
            CompletableFuture<Boolean> repaired = CompletableFuture.completedFuture(status.marked() == 0);
            for (LedgerId ledger : ledgers) {
                repaired = repaired.thenCombine(
                        client.metadata(ledger),
                        (before, metadata) -> before
                                && metadata.fragments().stream()
                                        .noneMatch(each -> each.bookies().contains(gone)));
            }
            return repaired;
        }));
    }

    /** Reads every copy from the bookie that the metadata assigns it to, and returns the number of copies. */
    public int copies(LedgerId ledger) {
        LedgerMetadata metadata = record(ledger);
        List<CompletableFuture<Void>> copies = new ArrayList<>();
        for (long entry = 0; entry <= metadata.lastEntry(); entry++) {
            for (int i = 0; i < metadata.replication().writeQuorum(); i++) {
                int slot = metadata.replication().slot(entry, i);
                copies.add(read(metadata.fragmentOf(entry).bookies().get(slot), ledger, entry));
            }
        }
        copies.forEach(Awaiting::real);
        return copies.size();
    }

    /** Completes with whether {@code bookie} stores any data of {@code ledger}. */
    CompletableFuture<Boolean> storesLedger(BookieId bookie, LedgerId ledger) {
        return ask(bookie, ledger, 0).thenApply(response -> response.status() != Status.NO_SUCH_LEDGER);
    }

    /** Completes normally if {@code bookie} returns the entry exactly as it was written. */
    private CompletableFuture<Void> read(BookieId bookie, LedgerId ledger, long entryId) {
        return ask(bookie, ledger, entryId).thenAccept(read -> {
            ByteBuf body = read.body();
            if (body == null) {
                throw new AssertionError("%s lacks entry %d of ledger %s".formatted(bookie, entryId, ledger));
            }
            EntryDigest digest = EntryDigest.of(DigestType.CRC32C, Password.EMPTY);
            try (LedgerEntry entry = digest.unpack(ledger.value(), entryId, body)) {
                if (!Arrays.equals(entry.bytes(), payload(ledger, entryId))) {
                    throw new AssertionError("%s has another entry %d of ledger %s".formatted(bookie, entryId, ledger));
                }
            }
        });
    }

    private Promise<Response.Read> ask(BookieId bookie, LedgerId ledger, long entryId) {
        Promise<Response.Read> response = loop.promise();
        loop.execute(() -> response.follow(access.clientLoop()
                .bookies()
                .call(
                        bookie,
                        Request.Read.plain(Tag.V2, ledger.value(), entryId),
                        Response.Read.class,
                        Duration.ofSeconds(10))));
        return response;
    }

    @Override
    public void close() {
        recoveries.forEach(AutoRecovery::close);
        loop.execute(access::close);
        client.close();
        transport.close();
        stores.forEach(ZooKeeperMetaStore::close);
        loops.close();
    }
}
