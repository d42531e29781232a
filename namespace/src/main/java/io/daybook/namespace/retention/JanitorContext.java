package io.daybook.namespace.retention;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.RestoreGuard;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.archive.Archive;
import java.util.Objects;

/**
 * What the parts of one {@link Janitor} share.
 *
 * @param loop the loop of the parts that get this context; the janitor and its {@link RewriteWorker} each have one
 */
record JanitorContext(
        MetaStore store,
        NamespaceLayout layout,
        StreamNodes streams,
        LedgerClient ledgers,
        JanitorConfig config,
        ClusterClock clock,
        DutyProblems problems,
        Entropy entropy,
        Loop loop) {

    JanitorContext on(Loop other) {
        return new JanitorContext(store, layout, streams, ledgers, config, clock, problems, entropy, other);
    }

    Archive archive() {
        return Objects.requireNonNull(streams.archive());
    }

    CursorNodes cursors() {
        return new CursorNodes(store, layout);
    }

    NamespaceFeatures features() {
        return new NamespaceFeatures(store, layout, loop);
    }

    RestoreGuard restore() {
        return new RestoreGuard(store);
    }
}
