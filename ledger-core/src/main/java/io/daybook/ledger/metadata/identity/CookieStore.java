package io.daybook.ledger.metadata.identity;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.MetaFailures;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.WriteOutcome;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Stores the {@link Cookie} of each bookie in a metadata node.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop, and fail with
 * {@link io.daybook.base.seam.MetaException} or {@link MalformedMetadataException}.
 */
public final class CookieStore {
    private final MetaStore store;
    private final ConditionalWrites writes;
    private final String root;

    public CookieStore(MetaStore store, ClusterLayout layout) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.root = layout.root() + "/cookies";
    }

    /** Returns the path of a bookie's cookie, for transactions and messages. */
    public String path(BookieId bookie) {
        return root + "/" + bookie;
    }

    /** Creates the parent of all cookies if it is missing. */
    public Promise<Void> prepare(Loop loop) {
        return writes.ensure(root, loop);
    }

    /** Reads a cookie linearizably. Completes with null if the bookie has none. */
    public Promise<@Nullable Versioned<Cookie>> read(BookieId bookie, Loop loop) {
        return store.getLinearizable(path(bookie), loop).thenApply(node -> node == null ? null : decoded(bookie, node));
    }

    /** Creates the cookie of a new bookie. Completes with a conflict if the bookie already has one. */
    public Promise<WriteOutcome> create(Cookie cookie, Loop loop) {
        Supplier<Promise<WriteOutcome>> create = () -> writes.create(path(cookie.bookie()), cookie.encode(), loop);
        return MetaFailures.recover(
                create.get(), Kind.NO_NODE, () -> prepare(loop).thenCompose(done -> create.get()));
    }

    /** Replaces a cookie if its node still has {@code expectedVersion}. */
    public Promise<WriteOutcome> update(Cookie cookie, int expectedVersion, Loop loop) {
        return writes.cas(path(cookie.bookie()), cookie.encode(), expectedVersion, loop);
    }

    /** Deletes a cookie if its node still has {@code expectedVersion}. */
    public Promise<WriteOutcome> delete(BookieId bookie, int expectedVersion, Loop loop) {
        return writes.delete(path(bookie), expectedVersion, loop);
    }

    private Versioned<Cookie> decoded(BookieId bookie, Node node) {
        try {
            return new Versioned<>(Cookie.decode(node.data()), node.version());
        } catch (MalformedMetadataException unreadable) {
            throw new MalformedMetadataException(
                    "the cookie of bookie %s at %s cannot be read: %s"
                            .formatted(bookie, path(bookie), unreadable.getMessage()),
                    unreadable);
        }
    }
}
