package io.daybook.cli.ledger;

import io.daybook.cli.connection.Connection;
import io.daybook.cli.output.OutputOptions;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.RepairHint;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@code ledger info}, {@code ledger recover} and {@code ledger trace}. It omits the ledger's password.
 *
 * @param close why the ledger was closed, or null if that is not recorded
 * @param stream the ledger's stream, or null for a plain ledger
 * @param segment the ledger's segment number, or null if no stream lists the ledger
 * @param owner the owner of the ledger's stream, or null if there is none
 * @param decisions the recorded decisions of the writer and of recoveries, or null if they were not requested
 */
record LedgerDetails(
        long ledger,
        String state,
        @Nullable String close,
        String replication,
        String digest,
        long lastEntry,
        long length,
        String created,
        List<FragmentDetails> fragments,
        List<HintDetails> repairHints,
        @Nullable String stream,
        @Nullable String namespace,
        @Nullable Long segment,
        @Nullable String owner,
        @Nullable Boolean ownerLive,
        @Nullable List<String> decisions) {

    record FragmentDetails(long firstEntry, List<String> bookies) {
        static FragmentDetails of(Fragment fragment) {
            return new FragmentDetails(
                    fragment.firstEntry(),
                    fragment.bookies().stream().map(BookieId::value).toList());
        }
    }

    /** A range of entries that may be missing on one bookie. */
    record HintDetails(long fragment, int slot, String bookie, long firstEntry, long lastEntry) {
        static HintDetails of(RepairHint hint) {
            return new HintDetails(
                    hint.fragment(), hint.slot(), hint.bookie().value(), hint.firstEntry(), hint.lastEntry());
        }
    }

    /** Reads the ledger's repair hints and its stream, and combines them with {@code metadata}. */
    static LedgerDetails read(
            Connection connection, LedgerId ledger, LedgerMetadata metadata, @Nullable List<String> decisions) {
        List<RepairHint> hints = connection.ledgers().repairHints(ledger).join();
        LedgerOwners.Usage usage = new LedgerOwners(connection).find(ledger, metadata);
        boolean hasStream = !usage.stream().isEmpty();
        boolean hasOwner = !usage.owner().isEmpty();
        return new LedgerDetails(
                ledger.value(),
                metadata.state().name(),
                Objects.toString(metadata.closeReason(), null),
                metadata.replication().toString(),
                metadata.digestType().name(),
                metadata.lastEntry(),
                metadata.length(),
                Instant.ofEpochMilli(metadata.createdMillis()).toString(),
                metadata.fragments().stream().map(FragmentDetails::of).toList(),
                hints.stream().map(HintDetails::of).toList(),
                hasStream ? usage.stream() : null,
                hasStream ? usage.namespace() : null,
                usage.segment() == null ? null : Long.valueOf(usage.segment().seq()),
                hasOwner ? usage.owner() : null,
                hasOwner ? usage.ownerLive() : null,
                decisions);
    }

    void print(OutputOptions output) {
        output.printFields(this);
        if (output.json()) {
            return;
        }
        for (FragmentDetails fragment : fragments) {
            System.out.printf("%-12s from entry %d on %s%n", "fragment", fragment.firstEntry(), fragment.bookies());
        }
        for (HintDetails hint : repairHints) {
            System.out.printf(
                    "%-12s entries %d to %d may lack their copy on %s, slot %d of the fragment from entry %d%n",
                    "to repair", hint.firstEntry(), hint.lastEntry(), hint.bookie(), hint.slot(), hint.fragment());
        }
        if (decisions != null) {
            System.out.println();
            if (decisions.isEmpty()) {
                System.out.println(
                        "no decisions were recorded: the writer had no failures, and the ledger was never recovered");
            }
            decisions.forEach(System.out::println);
        }
    }
}
