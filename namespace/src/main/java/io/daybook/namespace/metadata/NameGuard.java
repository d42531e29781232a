package io.daybook.namespace.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.namespace.StreamName;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Ensures that one change of a stream is applied at most once, even if the request is retried or duplicated.
 *
 * <p>The <i>version of a name</i> is the data version of the bucket node that holds the name. A change is written with
 * compare-and-set on this version, and every operation that could make the change applicable again raises the version.
 * A late duplicate therefore cannot repeat a rename after the stream was renamed back, or a create after a delete.
 * Names share buckets, so the version can also change because of an unrelated stream.
 *
 * <p>Thread safety: confined to one loop.
 */
final class NameGuard {
    private static final byte[] EMPTY = {};

    private final MetaStore store;
    private final StreamName name;
    private final String bucket;
    private final Loop loop;

    private OptionalLong requiredVersion;
    private int version;
    private boolean inDoubt;

    /** Creates the guard of one change. {@code requiredVersion} is the version that the request carries, if any. */
    NameGuard(MetaStore store, NamespaceLayout layout, StreamName name, OptionalLong requiredVersion, Loop loop) {
        this.store = store;
        this.name = name;
        this.bucket = layout.nameBucket(name.bucket());
        this.requiredVersion = requiredVersion;
        this.loop = loop;
    }

    /** Returns the operation that raises the version of a name unconditionally. */
    static Op raise(NamespaceLayout layout, StreamName name) {
        return new Op.Set(layout.nameBucket(name.bucket()), EMPTY, MetaStore.ANY_VERSION);
    }

    /** Reads the version. Each attempt does this before it reads the state that its change depends on. */
    Promise<Void> read() {
        return store.getLinearizable(bucket, loop).thenAccept(node -> version = node == null ? 0 : node.version());
    }

    /** Returns whether the response to an earlier write was lost, so that the write may have been applied. */
    boolean inDoubt() {
        return inDoubt;
    }

    /** Writes {@code operations} and raises the version, in one transaction. */
    Promise<Void> writeAndRaise(List<Op> operations) {
        return write(new Op.Set(bucket, EMPTY, version), operations);
    }

    /**
     * Writes {@code operations} without raising the version. This is safe only if every change that can undo these
     * operations raises the version itself.
     */
    Promise<Void> write(List<Op> operations) {
        return write(new Op.CheckVersion(bucket, version), operations);
    }

    /** Throws what a write would fail with if the request carries another version. */
    void checkVersion() {
        if (hasOtherVersion()) {
            throw conflict();
        }
    }

    private boolean hasOtherVersion() {
        return requiredVersion.isPresent() && requiredVersion.getAsLong() != version;
    }

    private Promise<Void> write(Op condition, List<Op> operations) {
        if (hasOtherVersion()) {
            return loop.failed(conflict());
        }
        List<Op> all = new ArrayList<>(List.of(condition));
        all.addAll(operations);
        return store.multi(all, loop).recoverWith(MetaException.class, failure -> {
            if (failure.kind() == MetaException.Kind.AMBIGUOUS) {
                inDoubt = true;
                requiredVersion = OptionalLong.of(version);
            }
            return loop.failed(failure);
        });
    }

    private StreamException conflict() {
        if (inDoubt) {
            return new StreamException.Unavailable(
                    Outcome.UNKNOWN,
                    "a change of stream '%s' may have been applied and then undone by another request; check the stream before you retry"
                            .formatted(name),
                    null);
        }
        return new StreamException.ConditionFailed(
                version,
                "the name '%s' has version %d, not %d; send the request again with that version"
                        .formatted(name, version, requiredVersion.getAsLong()));
    }
}
