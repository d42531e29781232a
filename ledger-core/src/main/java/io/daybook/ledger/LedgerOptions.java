package io.daybook.ledger;

import io.daybook.base.Internal;
import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Options for creating a ledger. Start from {@link #ORDERED} or {@link #DEFAULT} and use the {@code with…} methods.
 *
 * @param replication the ensemble size, write quorum and ack quorum
 * @param digestType the checksum of the entries
 * @param password the password that is required to open, recover or delete the ledger; may be empty
 * @param custom key-value pairs to store in the ledger's metadata
 * @param explicitIds whether the caller chooses the entry ids; see {@link #withExplicitIds}
 * @param deferredSync whether appends complete before they are on disk; see {@link #withDeferredSync}
 * @param loop the client's event loop that runs the writer, or null to choose one by ledger id
 * @param stopOnRefusal whether the writer stops at the first refused append; see {@link #withStopOnRefusal}
 * @param ordered whether the writer uses ordered mode; see {@link #withOrdered}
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

    /**
     * Replication 3/3/2, CRC32C and an empty password. The writer refuses appends while its window is full and accepts
     * later ones, so the caller must check every future.
     */
    public static final LedgerOptions DEFAULT =
            new LedgerOptions(Replication.DEFAULT, DigestType.CRC32C, Password.EMPTY, Map.of(), false, false, null);

    /** {@link #DEFAULT} in {@linkplain #withOrdered ordered mode}. Recommended for most applications. */
    public static final LedgerOptions ORDERED = DEFAULT.withOrdered(true);

    /** @hidden */
    @Internal
    public LedgerOptions {
        Objects.requireNonNull(replication, "replication must not be null; use Replication.DEFAULT");
        Objects.requireNonNull(digestType, "digestType must not be null; use DigestType.CRC32C");
        Objects.requireNonNull(password, "password must not be null; use Password.EMPTY");
        custom = Map.copyOf(custom);
        if (explicitIds && ordered) {
            throw new IllegalArgumentException(
                    "ordered mode cannot be combined with explicit ids, which may be appended in any order");
        }
        if (explicitIds && stopOnRefusal) {
            throw new IllegalArgumentException(
                    "stopOnRefusal cannot be combined with explicit ids, where a refused append cannot leave a hole");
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
     * Returns a copy whose writer does or does not stop at the first append that it refuses with
     * {@link LedgerException.WindowFull} or {@link LedgerException.TooLarge}. A stopped writer completes the earlier
     * appends and fails all later ones with {@link LedgerException.HandleClosed}, so a refusal leaves no hole in the
     * ledger. Unlike {@linkplain #withOrdered ordered mode}, which implies this behavior, the option never blocks the
     * caller.
     *
     * @throws IllegalArgumentException if the option is combined with explicit ids
     */
    public LedgerOptions withStopOnRefusal(boolean next) {
        return new LedgerOptions(
                replication, digestType, password, custom, explicitIds, deferredSync, loop, next, ordered);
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
        return new LedgerOptions(
                replication, digestType, password, custom, explicitIds, deferredSync, loop, stopOnRefusal, next);
    }

    /** Returns a copy with a different ensemble size, write quorum and ack quorum. */
    public LedgerOptions withReplication(Replication next) {
        return new LedgerOptions(
                next, digestType, password, custom, explicitIds, deferredSync, loop, stopOnRefusal, ordered);
    }

    /** Returns a copy with a different checksum type. */
    public LedgerOptions withDigestType(DigestType next) {
        return new LedgerOptions(
                replication, next, password, custom, explicitIds, deferredSync, loop, stopOnRefusal, ordered);
    }

    /** Returns a copy with a different password. */
    public LedgerOptions withPassword(Password next) {
        return new LedgerOptions(
                replication, digestType, next, custom, explicitIds, deferredSync, loop, stopOnRefusal, ordered);
    }

    /** Returns a copy with different custom metadata. */
    public LedgerOptions withCustom(Map<String, byte[]> next) {
        return new LedgerOptions(
                replication, digestType, password, next, explicitIds, deferredSync, loop, stopOnRefusal, ordered);
    }

    /**
     * Returns a copy whose writer does or does not take entry ids from the caller, through
     * {@link LedgerWriter#append(long, byte[])}.
     *
     * @throws IllegalArgumentException if explicit ids are combined with ordered mode or {@code stopOnRefusal}
     */
    public LedgerOptions withExplicitIds(boolean next) {
        return new LedgerOptions(
                replication, digestType, password, custom, next, deferredSync, loop, stopOnRefusal, ordered);
    }

    /**
     * Returns a copy with deferred sync turned on or off. With deferred sync, an append completes before the entry is
     * on disk, and {@link LedgerWriter#force()} makes it durable. The option only affects the writer and is not stored
     * in metadata.
     */
    public LedgerOptions withDeferredSync(boolean next) {
        return new LedgerOptions(
                replication, digestType, password, custom, explicitIds, next, loop, stopOnRefusal, ordered);
    }

    /**
     * Returns a copy whose writer runs on the given loop, which lets related ledgers share a thread.
     *
     * @param next one of {@link LedgerClient#loops()}, or null to choose by ledger id
     */
    public LedgerOptions withLoop(@Nullable Loop next) {
        Loop shared = next == null ? null : IsolatedLoop.unwrap(next);
        return new LedgerOptions(
                replication, digestType, password, custom, explicitIds, deferredSync, shared, stopOnRefusal, ordered);
    }
}
