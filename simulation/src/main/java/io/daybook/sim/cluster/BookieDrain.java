package io.daybook.sim.cluster;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.repair.Drain;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.sim.SimNode;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Drains one bookie in the background, with the steps of {@code bookie drain}. */
final class BookieDrain {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /**
     * The number of consecutive polls that must find no ledger on the bookie. One poll is not enough, because a client
     * that has not yet seen the bookie become read-only can still create a ledger on it. In production,
     * {@code bookie decommission} finds such a ledger.
     */
    private static final int EMPTY_POLLS = 10;

    private final SimCluster cluster;
    private final ClusterBookie bookie;
    private final SimNode node;
    private final Loop loop;
    private final Runnable whenEmpty;
    private final PeriodicTask polls;
    private @Nullable RepairAccess access;
    private Drain.@Nullable Remaining remaining;
    private int emptyPolls;
    private boolean suspended;

    /** Starts the drain. {@code whenEmpty} runs once no ledger's metadata lists the bookie. */
    BookieDrain(SimCluster cluster, ClusterBookie bookie, Runnable whenEmpty) {
        this.cluster = cluster;
        this.bookie = bookie;
        this.node = cluster.newNode("drain");
        this.loop = node.loop("main");
        this.whenEmpty = whenEmpty;
        this.polls = new PeriodicTask(loop, "drain", POLL_INTERVAL, this::poll);
        polls.start(Duration.ZERO);
    }

    boolean isDone() {
        return polls.isClosed();
    }

    BookieId bookie() {
        return bookie.id();
    }

    /** An operator does not remove a bookie during a restore. */
    void suspend(boolean on) {
        suspended = on;
        emptyPolls = 0;
    }

    private Promise<Void> poll() {
        if (suspended) {
            return loop.completed(null);
        }
        return connect()
                .thenCompose(opened -> new OperatorCommandStore(opened.store(), cluster.layout())
                        .update(bookie.id(), commands -> commands.withReadOnly(true), loop)
                        .thenCompose(updated -> new Drain(opened, bookie.id()).step(false)))
                .thenAccept(found -> {
                    remaining = found;
                    emptyPolls = found.ledgers() == 0 && found.certain() && !suspended ? emptyPolls + 1 : 0;
                    if (emptyPolls == EMPTY_POLLS) {
                        polls.close();
                        Objects.requireNonNull(access).close();
                        whenEmpty.run();
                    }
                });
    }

    private Promise<RepairAccess> connect() {
        return access != null
                ? loop.completed(access)
                : RepairAccess.open(
                                ClientConfig.DEFAULT,
                                SimCluster.URI,
                                node.metaStore(),
                                node.transport(),
                                loop,
                                node.entropy())
                        .thenApply(opened -> access = opened);
    }

    @Override
    public String toString() {
        return "the drain of %s has not ended: %s".formatted(bookie.id(), remaining);
    }
}
