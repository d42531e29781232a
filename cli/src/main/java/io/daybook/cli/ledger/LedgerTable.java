package io.daybook.cli.ledger;

import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.RepairAccess;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BiFunction;

/**
 * A {@link Table} with rows about ledgers. It looks up the stream and the stream's owner for each row.
 *
 * @param <R> the type of the rows
 */
public final class LedgerTable<R extends Record> {
    private final RepairAccess access;
    private final LedgerOwners owners;
    private final Table<R> table;
    private final Set<String> advice = new LinkedHashSet<>();

    public LedgerTable(RepairAccess access, Class<R> rowType) {
        this.access = access;
        this.owners = new LedgerOwners(access);
        this.table = new Table<>(rowType);
    }

    /** Adds the row that {@code row} builds from the ledger's stream and owner, which are empty if there are none. */
    public void add(LedgerId ledger, BiFunction<String, String, R> row) {
        LedgerOwners.Usage usage = owners.find(ledger, access.clientLoop().metadata());
        String deletionAdvice = usage.deletionAdvice(ledger);
        if (deletionAdvice != null) {
            advice.add(deletionAdvice);
        }
        table.add(row.apply(usage.stream(), usage.owner()));
    }

    /** Prints the rows. Advice on ledgers that their streams no longer need goes to standard error. */
    public void print(OutputOptions output) {
        output.print(table);
        advice.forEach(System.err::println);
    }
}
