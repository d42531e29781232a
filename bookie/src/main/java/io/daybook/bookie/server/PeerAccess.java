package io.daybook.bookie.server;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Conn;
import io.daybook.bookie.access.AccessRules;
import io.daybook.bookie.access.AuthProvider;
import io.daybook.bookie.access.Role;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.MalformedFrameException;
import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Who the peer of one connection is, and what it may do. Belongs to the connection's loop.
 *
 * <p>Where clients must prove who they are, a connection begins <em>unproven</em>, unless it came with a certificate: it has ten seconds, its frames are small, and all
 * but the exchange of proofs and the change to TLS is refused. It becomes <em>proven</em> once, and stays so; its roles follow the rules as they change.
 */
final class PeerAccess {
    private static final Duration PROOF_WAIT_MAX = Duration.ofSeconds(10);
    private static final int UNPROVEN_FRAME_BYTES_MAX = 16 << 10;

    private final AccessControl control;
    private final @Nullable Supplier<AccessRules> rules;
    private final Session session;
    private final Conn conn;

    private @Nullable String identity; // null: unproven
    private boolean counted; // among the unproven
    private Loop.@Nullable Timer patience;
    private AuthProvider.@Nullable Exchange exchange;
    private @Nullable AccessRules seen; // that roles are from
    private int roles; // for all ledgers
    private boolean differ; // there are more for those of some namespaces
    private boolean looking; // for namespaces
    private boolean unreadable; // one of them, for the next request
    private Map<Long, String> found = Map.of(); // for the next request

    PeerAccess(AccessControl control, Session session, Conn conn) {
        this.control = control;
        this.rules = control.rules();
        this.session = session;
        this.conn = conn;
    }

    /** The connection is there. */
    void begin() {
        identity = conn.identity();
        if (rules == null || identity != null) {
            return;
        }
        if (!control.unproven().enter(conn.peer().host())) {
            session.close("too many clients have not yet proved who they are, in all or from this address");
            return;
        }
        counted = true;
        conn.frameBytesMax(UNPROVEN_FRAME_BYTES_MAX);
        patience = conn.loop()
                .schedule(
                        PROOF_WAIT_MAX.toNanos(),
                        () -> session.close("it did not prove who it is within " + Durations.format(PROOF_WAIT_MAX)));
    }

    /** The connection is encrypted now. */
    void secured() {
        String shown = conn.identity();
        if (identity == null && shown != null) {
            proved(shown);
        }
    }

    private void proved(String who) {
        identity = who;
        conn.frameBytesMax(Integer.MAX_VALUE);
        endProof();
    }

    /** Whether {@code request} is answered here: refused, or part of the proof. Then it is taken over. */
    boolean takes(Request request) {
        if (request instanceof Request.StartTls start) {
            session.startTls(start);
            return true;
        }
        Supplier<AccessRules> current = rules;
        if (current == null) {
            return false;
        }
        String who = identity;
        if (who == null) {
            prove(request);
            return true;
        }
        if (unreadable) {
            unreadable = false;
            session.reply(StatusResponses.refusal(request, Status.IO_ERROR));
            return true;
        }
        if (request instanceof Request.Auth || may(request, who, follow(current, who))) {
            return false;
        }
        denied(request);
        session.reply(StatusResponses.refusal(request, Status.UNAUTHORIZED));
        return true;
    }

    /** The rules that are in force now. */
    private AccessRules follow(Supplier<AccessRules> current, String who) {
        AccessRules now = current.get();
        if (now != seen) {
            seen = now;
            roles = NeededRoles.bits(now.roles(who));
            differ = now.differ(who);
        }
        return now;
    }

    private boolean may(Request request, String who, AccessRules now) {
        Set<Role> needed = NeededRoles.of(request);
        if ((roles & NeededRoles.bits(needed)) != 0) {
            return true;
        }
        if (request instanceof Request.BookieInfo || request instanceof Request.GroupAdd) {
            return differ; // about no ledger, and for everybody who may do anything; or judged by mayAppend
        }
        return differ && may(needed, RequestDispatcher.ledgerOf(request), who, now);
    }

    private boolean may(Set<Role> needed, long ledger, String who, AccessRules now) {
        return !Collections.disjoint(needed, now.roles(who, namespace(ledger)));
    }

    /** Whether entries may be added to {@code ledger}, for a group that was let through. */
    boolean mayAppend(Request.GroupAdd request, long ledger) {
        String who = identity;
        AccessRules now = seen;
        Set<Role> needed = NeededRoles.of(request);
        if (who == null || now == null || (roles & NeededRoles.bits(needed)) != 0 || may(needed, ledger, who, now)) {
            return true;
        }
        denied(request, ledger);
        return false;
    }

    private @Nullable String namespace(long ledger) {
        String known = control.namespaces().of(ledger);
        return known == null ? found.get(ledger) : known;
    }

    /** Whether it must first be found out in which namespace the request would be; then the session goes on, and asks again. */
    boolean looksUp(Request request) {
        String who = identity;
        Supplier<AccessRules> current = rules;
        if (looking || who == null || current == null) {
            return looking;
        }
        follow(current, who);
        if (!differ || unreadable || (roles & NeededRoles.bits(NeededRoles.of(request))) != 0) {
            return false;
        }
        long[] unknown = ledgers(request)
                .filter(ledger -> ledger >= 0 && namespace(ledger) == null)
                .distinct()
                .toArray();
        if (unknown.length > 0) {
            looking = true;
            control.namespaces().find(unknown, conn.loop(), names -> {
                looking = false;
                unreadable = names == null;
                found = names == null ? Map.of() : names;
                session.resumeSoon();
            });
        }
        return looking;
    }

    /** The request for which something was looked up has begun, or has been answered. */
    void forget() {
        found = Map.of();
    }

    private static LongStream ledgers(Request request) {
        if (!(request instanceof Request.GroupAdd group)) {
            return LongStream.of(RequestDispatcher.ledgerOf(request));
        }
        LongStream.Builder all = LongStream.builder();
        EntryGroup entries = new EntryGroup(group.entries());
        try {
            while (entries.next()) {
                boolean whole = group.entries().readableBytes() >= EntryHeader.IDS_SIZE;
                all.add(whole ? EntryHeader.ledgerId(group.entries()) : -1);
            }
        } catch (MalformedFrameException malformed) {
            return LongStream.of(-1); // in no namespace; who may append anywhere is told so
        } finally {
            entries.rewind();
        }
        return all.build();
    }

    private void denied(Request request) {
        denied(request, RequestDispatcher.ledgerOf(request));
    }

    private void denied(Request request, long ledger) {
        control.audit()
                .denied(
                        identity,
                        conn.peer().toString(),
                        "%s ledger=%d needs=%s".formatted(request.operation(), ledger, NeededRoles.of(request)),
                        conn.loop().clock().nanos());
    }

    // ---- the proof

    private void prove(Request request) {
        if (request instanceof Request.Auth message) {
            exchange(message);
            return;
        }
        denied(request);
        boolean ours = request.operation() == Operation.GROUP_ADD || request.operation() == Operation.STRIDED_READ;
        if (request.tag().v3() && !ours) {
            request.release();
            session.reply(new Response.Plain(request.tag(), request.operation(), Status.UNAUTHORIZED));
        } else if (ours || request.operation() == Operation.ADD || request.operation() == Operation.READ) {
            session.reply(StatusResponses.refusal(request, Status.UNAUTHORIZED));
        } else {
            request.release();
            session.close("it has not proved who it is"); // v2 has no other answer here
        }
    }

    private void exchange(Request.Auth message) {
        AuthProvider provider = control.provider();
        if (provider == null || !provider.name().equals(message.pluginName())) {
            refuse(
                    message,
                    "it wants to prove itself by '%s', which is not known here".formatted(message.pluginName()));
            return;
        }
        AuthProvider.Exchange with = exchange;
        if (with == null) {
            with = provider.begin(conn.peer());
            exchange = with;
        }
        AuthProvider.Step step = with.next(message.payload());
        if (step instanceof AuthProvider.Step.Ask ask) {
            session.reply(new Response.Auth(message.tag(), Status.OK, provider.name(), ask.answer()));
        } else if (step instanceof AuthProvider.Step.Accept accept) {
            session.reply(new Response.Auth(message.tag(), Status.OK, provider.name(), accept.answer()));
            proved(accept.identity());
        } else if (step instanceof AuthProvider.Step.Refuse refused) {
            if (message.tag().v3()) {
                session.reply(new Response.Plain(message.tag(), Operation.AUTH, Status.UNAUTHORIZED));
            }
            session.close("its proof was refused: " + refused.reason());
        }
    }

    /** Over v3 another plug-in may be tried. */
    private void refuse(Request.Auth message, String why) {
        if (message.tag().v3()) {
            session.reply(new Response.Plain(message.tag(), Operation.AUTH, Status.UNAUTHORIZED));
        } else {
            session.close(why);
        }
    }

    private void endProof() {
        if (patience != null) {
            patience.cancel();
            patience = null;
        }
        if (exchange != null) {
            exchange.close();
            exchange = null;
        }
        if (counted) {
            counted = false;
            control.unproven().leave(conn.peer().host());
        }
    }

    /** The connection has ended. */
    void ended() {
        endProof();
    }
}
