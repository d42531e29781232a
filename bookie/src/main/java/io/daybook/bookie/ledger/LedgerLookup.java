package io.daybook.bookie.ledger;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Clock;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.StreamEpochs;
import io.daybook.ledger.digest.LedgerKeys;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.Membership;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Looks up a ledger's metadata before this bookie stores anything for it (R65a). This prevents a late writer of a
 * deleted ledger, or an unauthorized client, from creating state on the bookie (R117).
 */
public interface LedgerLookup {

    /** Performs no lookups and accepts the key of the first request, as Apache BookKeeper's bookies do. */
    LedgerLookup OFF = new LedgerLookup() {
        @Override
        public Promise<@Nullable Facts> read(long ledgerId, Loop owner) {
            return owner.completed(new Facts(true, true, null, null));
        }

        @Override
        public boolean readsMetadata() {
            return false;
        }
    };

    /** Returns a lookup that reads from {@code ledgers} for the bookie {@code self}. It may be used from any loop. */
    static LedgerLookup in(LedgerMetadataStore ledgers, BookieId self, Clock clock) {
        RecentEpochs recent = new RecentEpochs(clock);
        return new LedgerLookup() {
            @Override
            public Promise<@Nullable Facts> read(long ledgerId, Loop owner) {
                return ledgers.readLinearizable(new LedgerId(ledgerId), owner).<@Nullable Facts>thenApply(metadata -> {
                    if (metadata == null) {
                        return null;
                    }
                    recent.note(metadata.value().custom());
                    return Facts.of(metadata.value(), self);
                });
            }

            @Override
            public StreamEpochs epochs(List<Long> streams, Duration joinedWithin) {
                return recent.report(streams, joinedWithin);
            }

            @Override
            public void onFirstEntry() {
                recent.changeVersion();
            }

            @Override
            public void onMembership(Membership members) {
                recent.onMembership(members);
            }

            @Override
            public void onSession(MetaStore.Session state) {
                recent.setConnected(state == MetaStore.Session.CONNECTED || state == MetaStore.Session.RENEWED);
            }

            @Override
            public void onSessionTimeout(Duration granted) {
                recent.setSessionTimeout(granted);
            }
        };
    }

    /** Notes that a ledger has got its first entry. That of a prepared segment comes long after the lookup. */
    default void onFirstEntry() {}

    /** Notes the registered bookies, for {@link #epochs}. */
    default void onMembership(Membership members) {}

    /** Notes the state of the session with the metadata store, for {@link #epochs}. */
    default void onSession(MetaStore.Session state) {}

    /** Notes the timeout of that session, for {@link #epochs}. */
    default void onSessionTimeout(Duration granted) {}

    /** Returns what recent lookups have shown about some streams, or null if that is not recorded. */
    default @Nullable StreamEpochs epochs(List<Long> streams) {
        return epochs(streams, StreamEpochs.ALL_JOINS);
    }

    /** Like {@link #epochs(List)}, but omits the bookies that have registered before {@code joinedWithin}. */
    default @Nullable StreamEpochs epochs(List<Long> streams, Duration joinedWithin) {
        return null;
    }

    /**
     * Reads the ledger's metadata linearizably. The promise completes on {@code owner}, with null if the ledger does
     * not exist. It fails if the metadata store is unavailable.
     */
    Promise<@Nullable Facts> read(long ledgerId, Loop owner);

    /**
     * Returns whether lookups really read the metadata. If not, the bookie must remember every deletion itself (R65).
     */
    default boolean readsMetadata() {
        return true;
    }

    /**
     * The parts of a ledger's metadata that a bookie needs.
     *
     * @param open whether the ledger is open, so that its writer may still add entries
     * @param inEnsemble whether this bookie is in the ensemble of the last fragment
     * @param masterKey the key derived from the ledger's password, or null if it is unknown
     * @param digest the digest type, or null if it is unknown
     * @param creationToken distinguishes the ledger from others with the same id; 0 if unknown
     */
    record Facts(
            boolean open,
            boolean inEnsemble,
            byte @Nullable [] masterKey,
            @Nullable DigestType digest,
            long creationToken) {

        /** Creates facts without a creation token. */
        public Facts(boolean open, boolean inEnsemble, byte @Nullable [] masterKey, @Nullable DigestType digest) {
            this(open, inEnsemble, masterKey, digest, 0);
        }

        private static Facts of(LedgerMetadata metadata, BookieId self) {
            return new Facts(
                    metadata.state() == LedgerState.OPEN,
                    metadata.lastFragment().bookies().contains(self),
                    metadata.hasPassword() ? LedgerKeys.masterKey(metadata.password()) : null,
                    metadata.hasPassword() ? metadata.digestType() : null,
                    metadata.creationToken());
        }
    }
}
