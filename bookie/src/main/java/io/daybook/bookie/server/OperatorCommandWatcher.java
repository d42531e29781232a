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

/**
 * Watches the commands that operators have stored for this bookie in the metadata store, such as read-only mode.
 * Reports them at startup and after each change. Confined to its loop.
 */
final class OperatorCommandWatcher {
    private static final Logger LOG = LoggerFactory.getLogger(OperatorCommandWatcher.class);

    private final OperatorCommandStore store;
    private final BookieId self;
    private final BiConsumer<OperatorCommands, OperatorCommands> onChange;
    private final Loop loop;
    private final Promise<Void> firstRead;

    // Null until the first read.
    private @Nullable OperatorCommands commands;
    private MetaStore.@Nullable Watch watch;

    /**
     * @param onChange receives the previous and the new commands whenever they differ
     */
    OperatorCommandWatcher(
            OperatorCommandStore store,
            BookieId self,
            BiConsumer<OperatorCommands, OperatorCommands> onChange,
            Loop loop) {
        this.store = store;
        this.self = self;
        this.onChange = onChange;
        this.loop = loop;
        this.firstRead = loop.promise();
    }

    /** Starts watching. Completes when the current commands have been reported, or reading them has failed. */
    Promise<Void> start() {
        watch = store.watch(self, this::read, loop);
        read();
        return firstRead;
    }

    void close() {
        if (watch != null) {
            watch.close();
            watch = null;
        }
    }

    private void read() {
        Futures.whenDone(store.read(self, loop), loop, (latest, failure) -> {
            if (watch != null && latest != null) {
                apply(latest);
            } else if (watch != null) {
                LOG.warn(
                        "bookie {} cannot read its operator commands, and keeps the previous ones: {}",
                        self,
                        String.valueOf(failure));
            }
            firstRead.complete(null);
        });
    }

    private void apply(OperatorCommands latest) {
        // Do not repeat a one-time request for garbage collection after a restart. The request was either handled
        // before the restart, or is covered by the first regular round of garbage collection.
        OperatorCommands previous =
                commands == null ? new OperatorCommands(false, true, latest.collections()) : commands;
        commands = latest;
        if (!latest.equals(previous)) {
            LOG.info("bookie {} received new operator commands: {}", self, latest);
            onChange.accept(previous, latest);
        }
    }
}
