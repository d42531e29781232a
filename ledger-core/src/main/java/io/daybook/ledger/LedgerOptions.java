package io.daybook.ledger;

import io.daybook.base.Internal;
import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Options for creating a ledger.
 *
 * @param replication ensemble, write quorum, ack quorum
 * @param digestType how entries are protected
 * @param password needed again to recover; may be empty
 * @param custom key-value pairs kept in the ledger's metadata
 * @param explicitIds whether each append names its entry id, in any order: {@link LedgerWriter#append(long, io.netty.buffer.ByteBuf)} (R40)
 * @param deferredSync whether an append completes before its entry is on disk, and {@link LedgerWriter#force()} confirms it (R106); a handle's
 *     matter, not kept in metadata
 * @param loop the client's loop that shall own the writer, or null to choose by the id; lets a stream and its ledgers share a loop
 * @param stopOnRefusal see {@link #withStopOnRefusal}
 */
public record LedgerOptions(
        Replication replication,
        DigestType digestType,
        Password password,
        Map<String, byte[]> custom,
        boolean explicitIds,
        boolean deferredSync,
        @Nullable Loop loop,
        boolean stopOnRefusal,
 boolean ordered) {

    /** 3/3/2, CRC32C, empty password. */
    public static final LedgerOptions DEFAULT =
            new LedgerOptions(Replication.DEFAULT, DigestType.CRC32C, Password.EMPTY, Map.of(), false, false, null);

    /** {@link #DEFAULT} in {@linkplain #withOrdered ordered mode}. Recommended for most applications. */
    public static final LedgerOptions ORDERED = DEFAULT.withOrdered(true);

    /** @hidden */
    @Internal
    public LedgerOptions {
        Objects.requireNonNull(replication, "a ledger needs a replication, such as Replication.DEFAULT");
        Objects.requireNonNull(digestType, "a ledger needs a digest type, such as DigestType.CRC32C");
        Objects.requireNonNull(password, "a ledger needs a password, if Password.EMPTY");
        custom = Map.copyOf(custom);
        if (explicitIds && ordered) {
            throw new IllegalArgumentException(
                    "ordered mode cannot be combined with explicit ids, which may be appended in any order");
        }
        if (explicitIds && stopOnRefusal) {
            throw new IllegalArgumentException(
                    "stopOnRefusal cannot be combined with explicit ids, with which a refused append leaves no hole");
        }
    }

    /** Creates options for a writer that continues after it has refused an append. */
    public LedgerOptions(
            Replication replication,
            DigestType digestType,
            Password password,
            Map<String, byte[]> custom,
            boolean explicitIds,
            boolean deferredSync,
            @Nullable Loop loop) {
        this(replication, digestType, password, custom, explicitIds, deferredSync, loop, false, false);
    }

    /**
     * Returns these options for a writer that does, or does not, stop at the first append that it refuses with
     * WindowFull or TooLarge. A stopped writer completes the earlier appends and fails all later ones with
     * HandleClosed, so a refusal leaves no hole in the ledger.
     */
    public LedgerOptions withStopOnRefusal(boolean next) {
        return new LedgerOptions(replication, digestType, password, custom, explicitIds, deferredSync, loop, next, ordered);
    }

    /**
     * Returns a copy with ordered mode turned on or off. Ordered mode adds two guarantees:
     *
     * <ul>
     *   <li>No append succeeds after an earlier one has failed for any reason. If the last append succeeded, all did.
     *   <li>When the writer's window is full, {@code append} blocks until there is space (back-pressure).
     * </ul>
     *
     * <p>An I/O thread, which is where callbacks of futures run, is never blocked. There, an append to a full window
     * fails with {@link LedgerException.WindowFull} and stops the writer, so check {@link LedgerWriter#writable()}
     * first. Interrupting a blocked thread fails its append with {@link LedgerException.Interrupted} and also stops the
     * writer. A stopped writer completes the earlier appends and fails all later ones with {@link
     * LedgerException.HandleClosed}.
     *
     * @param next whether the writer uses ordered mode
     * @throws IllegalArgumentException if ordered mode is combined with explicit ids
     */
    public LedgerOptions withOrdered(boolean next) {
        return new LedgerOptions(replication, digestType, password, custom, explicitIds, deferredSync, loop, stopOnRefusal, next);
    }

    public LedgerOptions withReplication(Replication next) {
        return new LedgerOptions(next, digestType, password, custom, explicitIds, deferredSync, loop, stopOnRefusal, ordered);
    }

    public LedgerOptions withDigestType(DigestType next) {
        return new LedgerOptions(replication, next, password, custom, explicitIds, deferredSync, loop, stopOnRefusal, ordered);
    }

    public LedgerOptions withPassword(Password next) {
        return new LedgerOptions(replication, digestType, next, custom, explicitIds, deferredSync, loop, stopOnRefusal, ordered);
    }

    public LedgerOptions withCustom(Map<String, byte[]> next) {
        return new LedgerOptions(
                replication, digestType, password, next, explicitIds, deferredSync, loop, stopOnRefusal, ordered);
    }

    public LedgerOptions withExplicitIds(boolean next) {
        return new LedgerOptions(replication, digestType, password, custom, next, deferredSync, loop, stopOnRefusal, ordered);
    }

    public LedgerOptions withDeferredSync(boolean next) {
        return new LedgerOptions(replication, digestType, password, custom, explicitIds, next, loop, stopOnRefusal, ordered);
    }

    public LedgerOptions withLoop(@Nullable Loop next) {
        Loop shared = next == null ? null : IsolatedLoop.unwrap(next);
        return new LedgerOptions(
                replication, digestType, password, custom, explicitIds, deferredSync, shared, stopOnRefusal, ordered);
    }
}
