package io.daybook.cli.bookie;

import io.daybook.base.file.FileTrees;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.tools.EntryLogFiles;
import io.daybook.bookie.tools.EntryLogFiles.EntryFile;
import io.daybook.bookie.tools.EntryLogInspection;
import io.daybook.bookie.tools.IndexInspection;
import io.daybook.bookie.tools.JournalInspection;
import io.daybook.bookie.tools.StoppedBookie;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Progress;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandGroup;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.LedgerId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code daybook bookie inspect …}: checks the files of a stopped bookie. */
@Command(
        name = "inspect",
        description = "Checks the files of a stopped bookie without changing them. Exits with 7 if it finds a problem.",
        subcommands = {
            InspectCommand.InspectJournal.class,
            InspectCommand.InspectEntryLogs.class,
            InspectCommand.InspectIndex.class,
            InspectIdentity.class
        })
final class InspectCommand extends CommandGroup {

    /** Base class of the commands that inspect one kind of file. */
    abstract static class Base implements Callable<Integer> {
        @Mixin
        private final BookieOptions options = new BookieOptions();

        @Mixin
        private final OutputOptions output = new OutputOptions();

        @Option(names = "--ledger", paramLabel = "ID", description = "show only the data of this ledger")
        @Nullable
        Long ledger;

        @Override
        public Integer call() throws IOException {
            try (StoppedBookie bookie = StoppedBookie.open(options.read(Map.of()))) {
                return inspect(bookie) ? ExitCode.OK : ExitCode.PROBLEMS;
            }
        }

        /** Prints the findings, and returns false if there is a problem. */
        abstract boolean inspect(StoppedBookie bookie) throws IOException;

        <R extends Record> void print(Class<R> rowType, List<R> rows) {
            output.print(new Table<>(rowType, rows));
        }
    }

    @Command(
            name = "journal",
            description =
                    "Lists the journal files, the records that the bookie would replay at startup, and the state of the journal's end.",
            footer = {
                "",
                "The 'end' column is CLEAN, TORN (the last write was incomplete and never acknowledged, so nothing is lost) or DAMAGED (acknowledged records may be lost).",
                "",
                "Example: daybook bookie inspect journal --journal /disk1/journal --data /disk2/data"
            })
    static final class InspectJournal extends Base {

        @Override
        boolean inspect(StoppedBookie bookie) throws IOException {
            boolean healthy = true;
            for (JournalConfig journal : bookie.config().journal().each()) {
                JournalInspection result = JournalInspection.run(bookie, journal, ledger);
                if (ledger == null) {
                    print(JournalInspection.FileSummary.class, result.files());
                } else {
                    print(JournalInspection.RecordRange.class, result.ledgerRecords());
                }
                print(JournalInspection.JournalEnd.class, List.of(result.end()));
                healthy &= result.healthy();
            }
            return healthy;
        }
    }

    @Command(
            name = "entrylog",
            description = "Verifies every block of the entry logs, and checks that no entry log is missing.",
            footer = {
                "",
                "The 'state' column is WHOLE, DAMAGED, MISSING or UNLISTED (left by an incomplete flush; the entries are still in the journal).",
                "Damage is reported to the cluster, so that the bookie requests the repair at its next start.",
                "",
                "Example: daybook bookie inspect entrylog --config bookie.yaml --ledger 7"
            })
    static final class InspectEntryLogs extends Base {

        @Override
        boolean inspect(StoppedBookie bookie) throws IOException {
            EntryLogFiles files = EntryLogFiles.of(bookie);
            List<EntryLogInspection> results = new ArrayList<>();
            try (Progress progress =
                    new Progress("checking", "files", files.all().size(), SystemClock.INSTANCE)) {
                for (EntryFile file : files.all()) {
                    results.add(EntryLogInspection.run(files, file, ledger));
                    progress.reach(results.size());
                }
            }
            if (ledger == null) {
                print(
                        EntryLogInspection.FileSummary.class,
                        results.stream().map(EntryLogInspection::summary).toList());
            } else {
                print(
                        EntryLogInspection.EntryRange.class,
                        results.stream()
                                .flatMap(result -> result.ledgerEntries().stream())
                                .toList());
            }
            boolean healthy = results.stream().allMatch(EntryLogInspection::healthy);
            if (!healthy) {
                Set<LedgerId> damagedLedgers = new TreeSet<>();
                results.forEach(result -> damagedLedgers.addAll(result.damagedLedgers()));
                DamageReport.send(bookie.config(), damagedLedgers);
            }
            if (files.manifest().copies() < 2 && !files.all().isEmpty()) {
                System.err.println(
                        files.manifest().copies() == 0
                                ? "no copy of the manifest can be read, so missing entry logs cannot be detected"
                                : "one copy of the manifest cannot be read; the bookie rewrites it at its next start");
                healthy &= files.manifest().copies() == 1;
            }
            return healthy;
        }
    }

    @Command(
            name = "index",
            description = "Compares the index with the entry logs that it is built from.",
            footer = {
                "",
                "The 'state' column is EQUAL, BEHIND (the bookie indexes the newest files at its next start) or DIFFERENT (delete the 'index' directory, and the bookie rebuilds it at its next start).",
                "",
                "Example: daybook bookie inspect index --config bookie.yaml"
            })
    static final class InspectIndex extends Base {
        @Override
        boolean inspect(StoppedBookie bookie) throws IOException {
            Path scratch = Files.createTempDirectory("daybook-index");
            try {
                IndexInspection result = IndexInspection.run(bookie, scratch, ledger);
                print(IndexInspection.Summary.class, List.of(result.summary()));
                if (ledger != null || !result.ledgers().isEmpty()) {
                    print(IndexInspection.LedgerComparison.class, result.ledgers());
                }
                return result.healthy();
            } catch (BookieException.Damaged unreadable) {
                System.err.println("daybook: " + unreadable.getMessage());
                return false;
            } finally {
                FileTrees.delete(scratch);
            }
        }
    }
}
