package io.daybook.ledger;

import io.daybook.base.error.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of a ledger, as stored in ZooKeeper. Instances are immutable; the {@code with…} methods return a
 * modified copy and do not write to the store. The format is described in docs/internals/formats/metadata.md.
 *
 * @param replication the ensemble size and quorums, fixed at creation
 * @param digestType the checksum of the entries, fixed at creation
 * @param password the password, which is stored in plaintext as in Apache BookKeeper
 * @param state whether the ledger is open, in recovery or closed
 * @param fragments the fragments in ascending order; the first starts at entry 0
 * @param lastEntry the id of the last entry, or -1 if the ledger is empty or not closed
 * @param length the total payload bytes, or 0 if the ledger is not closed
 * @param createdMillis the creation time in milliseconds since the epoch
 * @param createdMillisStored whether the creation time is part of the stored metadata
 * @param hasPassword whether the stored metadata includes the digest type and password; very old ledgers lack them
 * @param formatVersion the format, 1 to 3, in which the metadata was read and will be rewritten
 * @param creationToken a value by which the creator recognizes its own ledger after a lost response, or 0 if unknown
 * @param custom the application's key-value pairs, sorted by key; the values must not be modified
 * @param unknown fields written by a newer version, in an internal encoding; every update preserves them, and they must
 *     not be modified
 */
public record LedgerMetadata(
        Replication replication,
        DigestType digestType,
        Password password,
        LedgerState state,
        List<Fragment> fragments,
        long lastEntry,
        long length,
        long createdMillis,
        boolean createdMillisStored,
        boolean hasPassword,
        int formatVersion,
        long creationToken,
        Map<String, byte[]> custom,
        byte[] unknown) {

    /** The newest metadata format, which is used for new ledgers. */
    public static final int NEWEST_FORMAT = 3;

    private static final int FIRST_FORMAT_WITH_CUSTOM = 2;

    /**
     * The custom metadata key that holds the ledger's namespace. The ledgers of streams always have it, and other
     * ledgers may. Bookies can use it for authorization.
     */
    public static final String NAMESPACE = "daybook.namespace";

    public LedgerMetadata {
        fragments = List.copyOf(fragments);
        custom = java.util.Collections.unmodifiableMap(new TreeMap<>(custom));
        Check.argument(
                !fragments.isEmpty() && fragments.get(0).firstEntry() == 0,
                "ledger metadata needs a fragment that starts at entry 0");
        for (int i = 0; i < fragments.size(); i++) {
            Fragment f = fragments.get(i);
            Check.argument(
                    i == 0 || f.firstEntry() > fragments.get(i - 1).firstEntry(),
                    "fragments must ascend, but %s follows %s",
                    f.firstEntry(),
                    i == 0 ? -1 : fragments.get(i - 1).firstEntry());
            Check.argument(
                    f.bookies().size() == replication.ensemble(),
                    "the fragment at entry %s lists %s bookies, but the ensemble size is %s",
                    f.firstEntry(),
                    f.bookies().size(),
                    replication.ensemble());
        }
    }

    /** Creates metadata without unknown fields. */
    public LedgerMetadata(
            Replication replication,
            DigestType digestType,
            Password password,
            LedgerState state,
            List<Fragment> fragments,
            long lastEntry,
            long length,
            long createdMillis,
            boolean createdMillisStored,
            boolean hasPassword,
            int formatVersion,
            long creationToken,
            Map<String, byte[]> custom) {
        this(
                replication,
                digestType,
                password,
                state,
                fragments,
                lastEntry,
                length,
                createdMillis,
                createdMillisStored,
                hasPassword,
                formatVersion,
                creationToken,
                custom,
                new byte[0]);
    }

    /**
     * Returns the metadata of a new, open ledger.
     *
     * @param replication the ensemble size and quorums
     * @param digestType the checksum of the entries
     * @param password the ledger's password
     * @param ensemble the bookies of the first fragment
     * @param createdMillis the creation time in milliseconds since the epoch
     * @param creationToken the creator's token, or 0
     * @param custom the application's key-value pairs
     * @throws IllegalArgumentException if the number of bookies differs from the ensemble size
     */
    public static LedgerMetadata open(
            Replication replication,
            DigestType digestType,
            Password password,
            List<BookieId> ensemble,
            long createdMillis,
            long creationToken,
            Map<String, byte[]> custom) {
        return new LedgerMetadata(
                replication,
                digestType,
                password,
                LedgerState.OPEN,
                List.of(new Fragment(0, ensemble)),
                -1,
                0,
                createdMillis,
                true,
                true,
                NEWEST_FORMAT,
                creationToken,
                custom);
    }

    /** Returns whether the ledger is closed, which makes its last entry and length final. */
    public boolean closed() {
        return state == LedgerState.CLOSED;
    }

    /** Returns the last fragment, which receives new entries while the ledger is open. */
    public Fragment lastFragment() {
        return fragments.getLast();
    }

    /** Returns the fragment that contains {@code entryId}. */
    public Fragment fragmentOf(long entryId) {
        int low = 0;
        int high = fragments.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (fragments.get(middle).firstEntry() <= entryId) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return fragments.get(low);
    }

    /**
     * Returns a copy with a different state.
     *
     * @throws IllegalArgumentException if the state is {@code CLOSED}; use {@link #withClosed(long, long)} instead
     */
    public LedgerMetadata withState(LedgerState next) {
        Check.argument(next != LedgerState.CLOSED, "the CLOSED state requires a last entry; use withClosed");
        return copy(next, fragments, -1, 0, creationToken, custom);
    }

    /**
     * Returns a copy with different fragments.
     *
     * @throws IllegalArgumentException if the fragments do not ascend from entry 0 or do not match the ensemble size
     */
    public LedgerMetadata withFragments(List<Fragment> next) {
        return copy(state, next, lastEntry, length, creationToken, custom);
    }

    /**
     * Returns a copy with {@code fragment} added at the end. It replaces the last fragment if both start at the same
     * entry.
     */
    public LedgerMetadata withLastFragment(Fragment fragment) {
        List<Fragment> next = new ArrayList<>(fragments);
        if (lastFragment().firstEntry() == fragment.firstEntry()) {
            next.set(next.size() - 1, fragment);
        } else {
            next.add(fragment);
        }
        return withFragments(next);
    }

    /**
     * Returns a closed copy. Fragments that start after the last entry are dropped, except the first fragment.
     *
     * @param last the id of the last entry, or -1 for an empty ledger
     * @param bytes the total payload bytes
     */
    public LedgerMetadata withClosed(long last, long bytes) {
        List<Fragment> kept = new ArrayList<>(fragments);
        while (kept.size() > 1 && kept.getLast().firstEntry() > last) {
            kept.removeLast();
        }
        return copy(LedgerState.CLOSED, kept, last, bytes, creationToken, custom);
    }

    /**
     * Returns a closed copy that also stores the reason, unless its format has no custom metadata.
     *
     * @param last the id of the last entry, or -1 for an empty ledger
     * @param bytes the total payload bytes
     * @param reason how the ledger was closed
     */
    public LedgerMetadata withClosed(long last, long bytes, CloseReason reason) {
        LedgerMetadata closed = withClosed(last, bytes);
        if (formatVersion < FIRST_FORMAT_WITH_CUSTOM) {
            return closed;
        }
        Map<String, byte[]> pairs = new TreeMap<>(custom);
        reason.putInto(pairs);
        return closed.withCustom(pairs);
    }

    /** Returns how the ledger was closed, or null if it is not closed or no reason was stored. */
    public @Nullable CloseReason closeReason() {
        return closed() ? CloseReason.of(custom) : null;
    }

    /** Returns a copy with different custom metadata. */
    public LedgerMetadata withCustom(Map<String, byte[]> next) {
        return copy(state, fragments, lastEntry, length, creationToken, next);
    }

    /** Returns a copy with a different creation token, which must be 0 or more. */
    public LedgerMetadata withCreationToken(long next) {
        return copy(state, fragments, lastEntry, length, next, custom);
    }

    private LedgerMetadata copy(
            LedgerState nextState,
            List<Fragment> nextFragments,
            long nextLast,
            long nextLength,
            long nextToken,
            Map<String, byte[]> nextCustom) {
        return new LedgerMetadata(
                replication,
                digestType,
                password,
                nextState,
                nextFragments,
                nextLast,
                nextLength,
                createdMillis,
                createdMillisStored,
                hasPassword,
                formatVersion,
                nextToken,
                nextCustom,
                unknown);
    }
}
