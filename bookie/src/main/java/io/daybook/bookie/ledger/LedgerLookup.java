package io.daybook.bookie.ledger;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.digest.LedgerKeys;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import org.jspecify.annotations.Nullable;

/**
 * Looks a ledger up in the cluster's metadata before this bookie makes a record of it (R65a), so that neither a late writer of a deleted
 * ledger nor a stranger creates state here (R117).
 */
public interface LedgerLookup {

    /** Believes whoever comes first, as stock bookies do. */
    LedgerLookup OFF = new LedgerLookup() {
        @Override
        public Promise<@Nullable Facts> read(long ledgerId, Loop owner) {
            return owner.completed(new Facts(true, true, null, null));
        }

        @Override
        public boolean asksMetadata() {
            return false;
        }
    };

    /** Asks {@code ledgers} on behalf of the bookie {@code self}. Safe from any loop. */
    static LedgerLookup in(LedgerMetadataStore ledgers, BookieId self) {
        return (ledgerId, owner) -> ledgers.readLinearizable(new LedgerId(ledgerId), owner)
                .thenApply(record -> record == null ? null : Facts.of(record.value(), self));
    }

    /**
     * One linearizable read of the ledger's record. Completes on {@code owner}, with null if there is no such ledger; fails if metadata
     * cannot be asked.
     */
    Promise<@Nullable Facts> read(long ledgerId, Loop owner);

    /** Whether deleted ledgers are told from new ones; if not, the bookie itself must remember every deletion (R65). */
    default boolean asksMetadata() {
        return true;
    }

    /**
     * What the record says.
     *
     * @param open whether the ledger's writer may still write
     * @param here whether the last fragment names this bookie
     * @param masterKey access key made from the record's password; null if unknown
     * @param digest how entries are protected; null if unknown
     * @param creationToken distinguishes the ledger from others with the same id; 0 if unknown
     */
    record Facts(
            boolean open,
            boolean here,
            byte @Nullable [] masterKey,
            @Nullable DigestType digest,
            long creationToken) {

        /** Creates facts without a creation token. */
        public Facts(boolean open, boolean here, byte @Nullable [] masterKey, @Nullable DigestType digest) {
            this(open, here, masterKey, digest, 0);
        }

        private static Facts of(LedgerMetadata record, BookieId self) {
            return new Facts(
                    record.state() == LedgerState.OPEN,
                    record.lastFragment().bookies().contains(self),
                    record.hasPassword() ? LedgerKeys.masterKey(record.password()) : null,
                    record.hasPassword() ? record.digestType() : null,
                    record.creationToken());
        }
    }
}
