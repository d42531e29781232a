package io.daybook.cli.ledger;

import io.daybook.cli.output.Table;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.RepairAccess;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.stream.Stream;

/** A {@link Table} whose rows are about ledgers. It adds two last columns: the ledger's stream and its owner. */
public final class LedgerTable {
    private final RepairAccess access;
    private final LedgerOwners owners;
    private final Table table;
    private final Set<String> advice = new LinkedHashSet<>();

    public LedgerTable(RepairAccess access, String... headings) {
        this.access = access;
        this.owners = new LedgerOwners(access);
        this.table = new Table(Stream.concat(Arrays.stream(headings), Stream.of("stream", "owner"))
                .toArray(String[]::new));
    }

    /** Adds a row about {@code ledger}, with one cell for each heading that was given. */
    public void row(LedgerId ledger, Object... cells) {
        LedgerOwners.Usage use = owners.find(ledger, access.home().metadata());
        String disposal = use.deletionAdvice(ledger);
        if (disposal != null) {
            advice.add(disposal);
        }
        table.row(Stream.concat(Arrays.stream(cells), Stream.of(use.stream(), use.owner()))
                .toArray());
    }

    /** Prints the rows. Advice on ledgers that their streams no longer need goes to standard error. */
    public void print(PrintStream out, boolean json) {
        table.print(out, json);
        advice.forEach(System.err::println);
    }
}
