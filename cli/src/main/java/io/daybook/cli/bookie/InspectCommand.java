package io.daybook.cli.bookie;

import io.daybook.base.config.DataSize;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog.Kind;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.index.StoppedIndex;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.journal.JournalPosition;
import io.daybook.bookie.journal.JournalSurvey;
import io.daybook.bookie.journal.Replayed;
import io.daybook.bookie.tools.EntryIdRanges;
import io.daybook.bookie.tools.EntryLogFiles;
import io.daybook.bookie.tools.EntryLogFiles.EntryFile;
import io.daybook.bookie.tools.StoppedBookie;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Progress;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandGroup;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.FileTrees;
import io.daybook.ledger.LedgerId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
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

        void print(Table table) {
            table.print(System.out, output.json());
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

        /** The records found in one journal file. */
        private static final class FileFindings {
            private final TreeSet<JournalPosition> groups = new TreeSet<>();
            private final TreeMap<Kind, EntryIdRanges> ledgerEntries = new TreeMap<>();
            private long records;
        }

        @Override
        boolean inspect(StoppedBookie bookie) throws IOException {
            boolean healthy = true;
            for (JournalConfig journal : bookie.config().journal().each()) {
                healthy &= inspect(bookie, journal);
            }
            return healthy;
        }

        private boolean inspect(StoppedBookie bookie, JournalConfig journal) throws IOException {
            TreeMap<Long, FileFindings> found = new TreeMap<>();
            JournalSurvey survey = bookie.await(() -> JournalSurvey.run(
                    journal, bookie.disk(), bookie.loop(), (group, kind, ledgerId, entryId, payload) -> {
                        payload.release();
                        FileFindings file = found.computeIfAbsent(group.file(), none -> new FileFindings());
                        file.groups.add(group);
                        file.records++;
                        if (Objects.equals(ledger, ledgerId)) {
                            file.ledgerEntries
                                    .computeIfAbsent(kind, none -> new EntryIdRanges())
                                    .add(entryId);
                        }
                        return null;
                    }));
            if (ledger == null) {
                printFiles(journal.directory(), survey, found);
            } else {
                Table table = new Table("file", "record", "firstEntry", "lastEntry");
                found.forEach((number, file) -> file.ledgerEntries.forEach((kind, entries) ->
                        entries.all().forEach(range -> table.row(number, kind, range.first(), range.last()))));
                print(table);
            }
            Replayed replayed = survey.replayed();
            Table end = new Table("end", "file", "offset", "records", "reason");
            String state = replayed instanceof Replayed.Corrupt ? "DAMAGED" : survey.torn() ? "TORN" : "CLEAN";
            end.row(
                    state,
                    replayed.tail().file(),
                    replayed.tail().offset(),
                    replayed.records(),
                    replayed instanceof Replayed.Corrupt corrupt ? corrupt.why() : "");
            print(end);
            return replayed instanceof Replayed.Clean;
        }

        private void printFiles(Path directory, JournalSurvey survey, TreeMap<Long, FileFindings> found)
                throws IOException {
            JournalPosition mark = survey.mark();
            Table table = new Table("file", "bytes", "state", "groups", "records");
            for (long number : survey.files()) {
                FileFindings file = found.getOrDefault(number, new FileFindings());
                String state = survey.replayed().damagedFiles().contains(number)
                        ? "DAMAGED"
                        : mark != null && number < mark.file() ? "RELEASED" : "IN_USE";
                table.row(
                        number,
                        Files.size(Layout.journalFile(directory, number)),
                        state,
                        file.groups.size(),
                        file.records);
            }
            print(table);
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
        private final TreeSet<LedgerId> damagedLedgers = new TreeSet<>();

        @Override
        boolean inspect(StoppedBookie bookie) throws IOException {
            EntryLogFiles files = EntryLogFiles.of(bookie);
            Table table = ledger == null
                    ? new Table("file", "bytes", "state", "entries", "ledgers", "blocks", "damagedBlocks")
                    : new Table("file", "firstEntry", "lastEntry", "state");
            boolean healthy = true;
            long done = 0;
            try (Progress progress =
                    new Progress("checking", "files", files.all().size(), SystemClock.INSTANCE)) {
                for (EntryFile file : files.all()) {
                    healthy &= check(files, file, table);
                    progress.reach(++done);
                }
            }
            print(table);
            if (!healthy) {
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

        private boolean check(EntryLogFiles files, EntryFile file, Table table) throws IOException {
            FileContents contents = files.contents(file);
            TreeSet<Long> ledgers = new TreeSet<>();
            TreeSet<LedgerId> inDamagedBlocks = new TreeSet<>();
            long[] counts = new long[3]; // entries, blocks, damaged blocks
            EntryIdRanges whole = new EntryIdRanges();
            EntryIdRanges damaged = new EntryIdRanges();
            files.forEachBlock(file, contents, (runs, block) -> {
                counts[1]++;
                counts[2] += block == null ? 1 : 0;
                for (EntryRun run : runs) {
                    ledgers.add(run.ledgerId());
                    if (block == null) {
                        inDamagedBlocks.add(new LedgerId(run.ledgerId()));
                    }
                    counts[0] += run.ids().count();
                    if (Objects.equals(ledger, run.ledgerId())) {
                        run.ids().forEach(block == null ? damaged::add : whole::add);
                    }
                }
            });
            boolean unlisted = file.listing() == null && files.manifest().copies() > 0;
            boolean healthy = unlisted || (contents.complete() && counts[2] == 0);
            if (!healthy) {
                damagedLedgers.addAll(inDamagedBlocks);
            }
            if (ledger != null) {
                whole.all().forEach(range -> table.row(file.number(), range.first(), range.last(), "WHOLE"));
                damaged.all().forEach(range -> table.row(file.number(), range.first(), range.last(), "DAMAGED"));
                return healthy;
            }
            table.row(
                    file.number(),
                    file.path() == null ? 0 : Files.size(file.path()),
                    file.path() == null ? "MISSING" : unlisted ? "UNLISTED" : healthy ? "WHOLE" : "DAMAGED",
                    counts[0],
                    ledgers.size(),
                    counts[1],
                    counts[2]);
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
            EntryLogFiles files = EntryLogFiles.of(bookie);
            Path scratch = Files.createTempDirectory("daybook-index");
            try (StoppedIndex stopped =
                            StoppedIndex.open(bookie.config().layout().index());
                    EntryIndex rebuilt = EntryIndex.rocks(scratch, DataSize.mebibytes(64), 64)) {
                return compare(files, stopped, rebuilt);
            } catch (BookieException.Damaged unreadable) {
                System.err.println("daybook: " + unreadable.getMessage());
                return false;
            } finally {
                FileTrees.delete(scratch);
            }
        }

        private boolean compare(EntryLogFiles files, StoppedIndex stopped, EntryIndex rebuilt) {
            long[] known = stopped.index().files();
            List<EntryFile> listed = files.inUse();
            boolean first = known.length <= listed.size();
            for (int i = 0; i < known.length && first; i++) {
                first = listed.get(i).number() == known[i];
            }
            TreeSet<Long> ledgers = new TreeSet<>(stopped.ledgers());
            for (EntryFile file : listed.subList(0, Math.min(known.length, listed.size()))) {
                FileContents contents = files.contents(file);
                rebuilt.publish(contents);
                contents.runs().forEach(run -> ledgers.add(run.ledgerId()));
            }
            Table different = new Table("ledger", "entriesInIndex", "entriesInFiles");
            long entries = 0;
            boolean same = true;
            for (long each : ledgers) {
                if (ledger != null && ledger != each) {
                    continue;
                }
                long[] indexed = stopped.index().entries(each);
                long[] stored = rebuilt.entries(each);
                entries += indexed.length;
                boolean equal = Arrays.equals(indexed, stored)
                        && Objects.equals(stopped.index().ledger(each), rebuilt.ledger(each));
                if (!equal || ledger != null) {
                    different.row(each, indexed.length, stored.length);
                }
                same &= equal;
            }
            Table table = new Table("state", "files", "listedFiles", "ledgers", "entries");
            boolean healthy = same && first;
            table.row(
                    !healthy ? "DIFFERENT" : known.length < listed.size() ? "BEHIND" : "EQUAL",
                    known.length,
                    listed.size(),
                    ledgers.size(),
                    entries);
            print(table);
            if (!same || ledger != null) {
                print(different);
            }
            return healthy;
        }
    }
}
