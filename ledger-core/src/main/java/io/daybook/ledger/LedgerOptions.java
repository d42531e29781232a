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
        boolean stopOnRefusal) {

    /** 3/3/2, CRC32C, empty password. */
    public static final LedgerOptions DEFAULT =
            new LedgerOptions(Replication.DEFAULT, DigestType.CRC32C, Password.EMPTY, Map.of(), false, false, null);

    /** @hidden */
    @Internal
    public LedgerOptions {
        Objects.requireNonNull(replication, "a ledger needs a replication, such as Replication.DEFAULT");
        Objects.requireNonNull(digestType, "a ledger needs a digest type, such as DigestType.CRC32C");
        Objects.requireNonNull(password, "a ledger needs a password, if Password.EMPTY");
        custom = Map.copyOf(custom);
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
        this(replication, digestType, password, custom, explicitIds, deferredSync, loop, false);
    }

    /**
     * Returns these options for a writer that does, or does not, stop at the first append that it refuses with
     * WindowFull or TooLarge. A stopped writer completes the earlier appends and fails all later ones with
     * HandleClosed, so a refusal leaves no hole in the ledger.
     */
    public LedgerOptions withStopOnRefusal(boolean next) {
        return new LedgerOptions(replication, digestType, password, custom, explicitIds, deferredSync, loop, next);
    }

    public LedgerOptions withReplication(Replication next) {
        return new LedgerOptions(next, digestType, password, custom, explicitIds, deferredSync, loop, stopOnRefusal);
    }

    public LedgerOptions withDigestType(DigestType next) {
        return new LedgerOptions(replication, next, password, custom, explicitIds, deferredSync, loop, stopOnRefusal);
    }

    public LedgerOptions withPassword(Password next) {
        return new LedgerOptions(replication, digestType, next, custom, explicitIds, deferredSync, loop, stopOnRefusal);
    }

    public LedgerOptions withCustom(Map<String, byte[]> next) {
        return new LedgerOptions(
                replication, digestType, password, next, explicitIds, deferredSync, loop, stopOnRefusal);
    }

    public LedgerOptions withExplicitIds(boolean next) {
        return new LedgerOptions(replication, digestType, password, custom, next, deferredSync, loop, stopOnRefusal);
    }

    public LedgerOptions withDeferredSync(boolean next) {
        return new LedgerOptions(replication, digestType, password, custom, explicitIds, next, loop, stopOnRefusal);
    }

    public LedgerOptions withLoop(@Nullable Loop next) {
        Loop shared = next == null ? null : IsolatedLoop.unwrap(next);
        return new LedgerOptions(
                replication, digestType, password, custom, explicitIds, deferredSync, shared, stopOnRefusal);
    }
}
