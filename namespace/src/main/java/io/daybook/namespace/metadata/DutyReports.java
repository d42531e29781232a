package io.daybook.namespace.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.MetaFailures;
import io.daybook.stream.metadata.proto.DutyReport;
import java.util.List;

/**
 * The ephemeral nodes in which janitors report the work that fails or is overdue, so that health checks need not read
 * any stream. A janitor without problems has no node.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the loop.
 */
public record DutyReports(MetaStore store, NamespaceLayout layout, Loop loop) {
    private static final int PARALLELISM = 16;

    /** Reads the reports of all janitors. Fails with Corrupt if one is malformed. */
    public Promise<List<DutyReport>> read() {
        return store.childrenOrEmpty(layout.problems(), loop)
                .thenCompose(ids -> Async.map(loop, ids, PARALLELISM, this::read));
    }

    private Promise<DutyReport> read(String id) {
        return store.get(path(id), loop)
                .thenApply(node -> NodeContent.parse(DutyReport.parser(), node, "the node " + path(id)));
    }

    /** Stores a report, or deletes its node if it has no problems. The {@code id} must be unique to the session. */
    public Promise<Void> write(String id, DutyReport report) {
        String path = path(id);
        if (report.getProblemsCount() == 0) {
            return MetaFailures.recover(
                    store.delete(path, MetaStore.ANY_VERSION, loop), Kind.NO_NODE, () -> loop.completed(null));
        }
        byte[] data = report.toByteArray();
        return MetaFailures.recover(
                store.cas(path, data, MetaStore.ANY_VERSION, loop).thenRun(() -> {}),
                Kind.NO_NODE,
                () -> store.ensure(layout.problems(), loop)
                        .thenCompose(done -> store.create(path, data, MetaStore.Mode.EPHEMERAL, loop))
                        .thenRun(() -> {}));
    }

    private String path(String id) {
        return layout.problems() + "/" + id;
    }
}
