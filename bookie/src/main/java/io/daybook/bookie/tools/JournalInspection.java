package io.daybook.bookie.tools;

import io.daybook.bookie.DurableLog.Kind;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.journal.JournalPosition;
import io.daybook.bookie.journal.JournalSurvey;
import io.daybook.bookie.journal.Replayed;
import io.daybook.bookie.repair.EntryRanges;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The contents of one journal of a stopped bookie.
 *
 * <p>{@code daybook bookie inspect journal} prints the nested records, so their component names are JSON fields.
 *
 * @param ledgerRecords the records of the selected ledger; empty if no ledger was selected
 */
public record JournalInspection(List<FileSummary> files, List<RecordRange> ledgerRecords, JournalEnd end) {

    public enum FileState {
        IN_USE,
        /** The file is before the last checkpoint, so it is not replayed. */
        RELEASED,
        DAMAGED
    }

    public enum EndState {
        CLEAN,
        /** The last write is incomplete. It was never acknowledged, so nothing is lost. */
        TORN,
        /** Acknowledged records may be lost. */
        DAMAGED
    }

    /** One journal file, with the numbers of groups and records that the bookie would replay from it. */
    public record FileSummary(long file, long bytes, FileState state, int groups, long records) {}

    /** Records of one kind in one file, with consecutive entry ids. */
    public record RecordRange(long file, Kind record, long firstEntry, long lastEntry) {}

    /** Where the replay ends. {@code reason} describes the damage, and is empty if there is none. */
    public record JournalEnd(EndState end, long file, long offset, long records, String reason) {}

    /** Accumulates the records of one journal file. */
    private static final class FileScan {
        private final TreeSet<JournalPosition> groups = new TreeSet<>();
        private final TreeMap<Kind, EntryRanges> ledgerEntries = new TreeMap<>();
        private long records;
    }

    /**
     * Reads a journal as the bookie would replay it at startup.
     *
     * @param ledger the ledger whose records to list, or null for none
     */
    public static JournalInspection run(StoppedBookie bookie, JournalConfig journal, @Nullable Long ledger)
            throws IOException {
        TreeMap<Long, FileScan> scans = new TreeMap<>();
        JournalSurvey survey = bookie.await(() ->
                JournalSurvey.run(journal, bookie.disk(), bookie.loop(), (group, kind, ledgerId, entryId, payload) -> {
                    payload.release();
                    FileScan scan = scans.computeIfAbsent(group.file(), number -> new FileScan());
                    scan.groups.add(group);
                    scan.records++;
                    if (Objects.equals(ledger, ledgerId)) {
                        scan.ledgerEntries
                                .computeIfAbsent(kind, absent -> new EntryRanges())
                                .append(entryId);
                    }
                    return null;
                }));
        List<FileSummary> files = new ArrayList<>();
        for (long number : survey.files()) {
            FileScan scan = scans.getOrDefault(number, new FileScan());
            long bytes = Files.size(Layout.journalFile(journal.directory(), number));
            files.add(new FileSummary(number, bytes, fileState(survey, number), scan.groups.size(), scan.records));
        }
        List<RecordRange> ledgerRecords = new ArrayList<>();
        scans.forEach((number, scan) -> scan.ledgerEntries.forEach((kind, ids) -> ids.all()
                .forEach(range -> ledgerRecords.add(new RecordRange(number, kind, range.first(), range.last())))));
        return new JournalInspection(files, ledgerRecords, findEnd(survey));
    }

    private static FileState fileState(JournalSurvey survey, long number) {
        if (survey.replayed().damagedFiles().contains(number)) {
            return FileState.DAMAGED;
        }
        JournalPosition checkpoint = survey.mark();
        return checkpoint != null && number < checkpoint.file() ? FileState.RELEASED : FileState.IN_USE;
    }

    private static JournalEnd findEnd(JournalSurvey survey) {
        Replayed replayed = survey.replayed();
        JournalPosition tail = replayed.tail();
        if (replayed instanceof Replayed.Corrupt corrupt) {
            return new JournalEnd(EndState.DAMAGED, tail.file(), tail.offset(), replayed.records(), corrupt.why());
        }
        EndState state = survey.torn() ? EndState.TORN : EndState.CLEAN;
        return new JournalEnd(state, tail.file(), tail.offset(), replayed.records(), "");
    }

    public boolean healthy() {
        return end.end() != EndState.DAMAGED;
    }
}
