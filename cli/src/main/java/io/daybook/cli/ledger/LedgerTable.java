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

    /**
     * Adds a row for {@code ledger}. {@code row} builds it from the names of the ledger's stream and of the stream's
     * owner. A name is empty if there is no stream or no owner.
     */
    public void add(LedgerId ledger, BiFunction<String, String, R> row) {
        LedgerOwners.Usage usage = owners.find(ledger, access.clientLoop().metadata());
        String deletionAdvice = usage.deletionAdvice(ledger);
        if (deletionAdvice != null) {
            advice.add(deletionAdvice);
        }
        table.add(row.apply(usage.stream(), usage.owner()));
    }

    /**
     * Prints the rows. For ledgers that their stream no longer needs, also prints advice on deleting them to standard
     * error.
     */
    public void print(OutputOptions output) {
        output.print(table);
        advice.forEach(System.err::println);
    }
}
