package io.daybook.bookie.server;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.identity.OperatorCommands;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Hears what operators want of this bookie, at start and whenever it changes. Belongs to its loop. */
final class OrderFollower {
    private static final Logger LOG = LoggerFactory.getLogger(OrderFollower.class);

    private final OperatorCommandStore store;
    private final BookieId self;
    private final BiConsumer<OperatorCommands, OperatorCommands> changed;
    private final Loop loop;
    private final Promise<Void> begun;

    private @Nullable OperatorCommands orders; // null until they were read
    private MetaStore.@Nullable Watch watch;

    /** @param changed told of the orders before and the ones now, if they differ */
    OrderFollower(
            OperatorCommandStore store,
            BookieId self,
            BiConsumer<OperatorCommands, OperatorCommands> changed,
            Loop loop) {
        this.store = store;
        this.self = self;
        this.changed = changed;
        this.loop = loop;
        this.begun = loop.promise();
    }

    /** Completes when the orders as they are now were told, or cannot be read. */
    Promise<Void> start() {
        watch = store.watch(self, this::read, loop);
        read();
        return begun;
    }

    void close() {
        if (watch != null) {
            watch.close();
            watch = null;
        }
    }

    private void read() {
        Futures.whenDone(store.read(self, loop), loop, (now, failure) -> {
            if (watch != null && now != null) {
                heard(now);
            } else if (watch != null) {
                LOG.warn("orders to bookie {} cannot be read; it goes on as before: {}", self, String.valueOf(failure));
            }
            begun.complete(null);
        });
    }

    private void heard(OperatorCommands now) {
        // What was to be done once was done before the restart, or is done by its first round.
        OperatorCommands before = orders == null ? new OperatorCommands(false, true, now.collections()) : orders;
        orders = now;
        if (!now.equals(before)) {
            LOG.info("bookie {} was told: {}", self, now);
            changed.accept(before, now);
        }
    }
}
