package io.daybook.bookie.membership;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.bookie.BookieException.Refused;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.ledger.metadata.identity.Cookie;
import io.daybook.ledger.metadata.identity.CookieStore;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the two nodes that describe a bookie in the metadata store: its cookie and its identity. Both are
 * always written in one transaction.
 *
 * <p>Thread safety: confined to its loop.
 */
final class IdentityNodes {
    private static final Set<Kind> CONFLICT_KINDS = Set.of(Kind.NODE_EXISTS, Kind.BAD_VERSION, Kind.NO_NODE);

    private final BookieId bookie;
    private final MetaStore store;
    private final ConditionalWrites writes;
    private final CookieStore cookies;
    private final String root;
    private final String path;
    private final Loop loop;

    /** The two nodes with their versions. A component is null if its node does not exist. */
    record Stored(
            @Nullable Versioned<Cookie> cookie, @Nullable Versioned<BookieIdentity> identity) {}

    IdentityNodes(BookieId bookie, Identity.Context context) {
        this.bookie = bookie;
        this.store = context.store();
        this.writes = new ConditionalWrites(store);
        this.cookies = new CookieStore(store, context.cluster());
        this.root = BookieIdentity.root(context.cluster());
        this.path = BookieIdentity.path(context.cluster(), bookie);
        this.loop = context.loop();
    }

    Promise<Stored> read() {
        return cookies.read(bookie, loop)
                .thenCompose(cookie -> store.getLinearizable(path, loop)
                        .thenApply(node -> new Stored(
                                cookie,
                                node == null
                                        ? null
                                        : new Versioned<>(BookieIdentity.decode(node.data()), node.version()))));
    }

    /** Creates both nodes. Completes with the new nodes, or with null if one of them already exists. */
    Promise<@Nullable Stored> create(Cookie cookie, BookieIdentity identity) {
        byte[] data = identity.encode();
        List<Op> nodes = List.of(
                new Op.Create(cookies.path(bookie), cookie.encode(), Mode.PERSISTENT),
                new Op.Create(path, data, Mode.PERSISTENT));
        return cookies.prepare(loop)
                .thenCompose(prepared -> writes.ensure(root, loop))
                .thenCompose(prepared -> write(nodes, data))
                .thenApply(written ->
                        written ? new Stored(new Versioned<>(cookie, 0), new Versioned<>(identity, 0)) : null);
    }

    /**
     * Replaces the identity, and the cookie if it differs, with a compare-and-set against {@code known}. Completes with
     * the new nodes, or fails with {@link Refused} if another process has changed them.
     */
    Promise<Stored> replace(Stored known, Cookie cookie, BookieIdentity identity) {
        Versioned<Cookie> oldCookie = Objects.requireNonNull(known.cookie());
        Versioned<BookieIdentity> oldIdentity = Objects.requireNonNull(known.identity());
        byte[] data = identity.encode();
        boolean cookieChanged = !oldCookie.value().equals(cookie);
        List<Op> nodes = List.of(
                new Op.Set(path, data, oldIdentity.version()),
                cookieChanged
                        ? new Op.Set(cookies.path(bookie), cookie.encode(), oldCookie.version())
                        : new Op.CheckVersion(cookies.path(bookie), oldCookie.version()));
        return write(nodes, data).thenApply(written -> {
            if (!written) {
                throw concurrentChange();
            }
            return new Stored(
                    new Versioned<>(cookie, oldCookie.version() + (cookieChanged ? 1 : 0)),
                    new Versioned<>(identity, oldIdentity.version() + 1));
        });
    }

    /** Returns the failure for nodes that another process has created or changed since they were read. */
    Refused concurrentChange() {
        return new Refused(
                "another process is creating or changing bookie %s at the same time; give each bookie its own id"
                        .formatted(bookie));
    }

    /** Runs a transaction. Completes with false if it conflicts with the current state of a node. */
    private Promise<Boolean> write(List<Op> nodes, byte[] identity) {
        return writes.multi(nodes, path, node -> node != null && Arrays.equals(node.data(), identity), loop)
                .thenApply(written -> true)
                .recoverWith(
                        MetaException.class,
                        failure ->
                                CONFLICT_KINDS.contains(failure.kind()) ? loop.completed(false) : loop.failed(failure));
    }
}
