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

/** The two nodes that a bookie has in the metadata store, its cookie and its identity; they change together. Belongs to its loop. */
final class IdentityNodes {
    private static final Set<Kind> OTHERS = Set.of(Kind.NODE_EXISTS, Kind.BAD_VERSION, Kind.NO_NODE);

    private final BookieId bookie;
    private final MetaStore store;
    private final ConditionalWrites writes;
    private final CookieStore cookies;
    private final String root;
    private final String path;
    private final Loop loop;

    /** What is there; null where nothing is. */
    record Known(
            @Nullable Versioned<Cookie> cookie, @Nullable Versioned<BookieIdentity> identity) {}

    IdentityNodes(BookieId bookie, Identity.Places places) {
        this.bookie = bookie;
        this.store = places.store();
        this.writes = new ConditionalWrites(store);
        this.cookies = new CookieStore(store, places.cluster());
        this.root = BookieIdentity.root(places.cluster());
        this.path = BookieIdentity.path(places.cluster(), bookie);
        this.loop = places.loop();
    }

    Promise<Known> read() {
        return cookies.read(bookie, loop)
                .thenCompose(cookie -> store.getLinearizable(path, loop)
                        .thenApply(node -> new Known(
                                cookie,
                                node == null
                                        ? null
                                        : new Versioned<>(BookieIdentity.decode(node.data()), node.version()))));
    }

    /** Makes both. Completes with what is there now; null if another bookie has one of them. */
    Promise<@Nullable Known> create(Cookie cookie, BookieIdentity identity) {
        byte[] data = identity.encode();
        List<Op> nodes = List.of(
                new Op.Create(cookies.path(bookie), cookie.encode(), Mode.PERSISTENT),
                new Op.Create(path, data, Mode.PERSISTENT));
        return cookies.prepare(loop)
                .thenCompose(made -> writes.ensure(root, loop))
                .thenCompose(made -> write(nodes, data))
                .thenApply(written ->
                        written ? new Known(new Versioned<>(cookie, 0), new Versioned<>(identity, 0)) : null);
    }

    /** Replaces what is known, the cookie only if it changes; fails with {@link Refused} if something else is there. Completes with what is there now. */
    Promise<Known> replace(Known known, Cookie cookie, BookieIdentity identity) {
        Versioned<Cookie> oldCookie = Objects.requireNonNull(known.cookie());
        Versioned<BookieIdentity> oldIdentity = Objects.requireNonNull(known.identity());
        byte[] data = identity.encode();
        boolean moved = !oldCookie.value().equals(cookie);
        List<Op> nodes = List.of(
                new Op.Set(path, data, oldIdentity.version()),
                moved
                        ? new Op.Set(cookies.path(bookie), cookie.encode(), oldCookie.version())
                        : new Op.CheckVersion(cookies.path(bookie), oldCookie.version()));
        return write(nodes, data).thenApply(written -> {
            if (!written) {
                throw taken();
            }
            return new Known(
                    new Versioned<>(cookie, oldCookie.version() + (moved ? 1 : 0)),
                    new Versioned<>(identity, oldIdentity.version() + 1));
        });
    }

    /** For whom the nodes are not what they were a moment ago. */
    Refused taken() {
        return new Refused(
                "another process makes or changes a bookie %s at this moment; give each bookie an id of its own"
                        .formatted(bookie));
    }

    /** Completes with false if one of the nodes is not as the operations want it. */
    private Promise<Boolean> write(List<Op> nodes, byte[] identity) {
        return writes.multi(nodes, path, node -> node != null && Arrays.equals(node.data(), identity), loop)
                .thenApply(written -> true)
                .recoverWith(
                        MetaException.class,
                        failure -> OTHERS.contains(failure.kind()) ? loop.completed(false) : loop.failed(failure));
    }
}
