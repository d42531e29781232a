package io.daybook.bookie.disk;

import io.daybook.base.Internal;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * Every path and file name of a bookie's directories.
 *
 * <pre>
 *   journal/  LOCK                        held while a process uses the directory
 *             current/VERSION, IDENTITY   whose directory this is (R78)
 *             current/NO-PLAINTEXT        made since a bookie serves other machines in clear only if told to
 *             journal.mark                below which position replay is unnecessary (R37)
 *             journal-0000000001.log      numbered from 1, without gaps above the mark
 *             journal-0000000007.new      being made; no record was ever written to it
 *             journal-0000000003.damaged  kept for salvage
 *   data/     LOCK, current/VERSION, current/IDENTITY
 *             current/HEARTBEAT           the last heartbeat, which reveals restored metadata
 *             entries/                    entry logs: entries-000000000001.log
 *             index/                      what can be rebuilt from entry logs and journal
 * </pre>
 *
 * @param journal directory of the journal
 * @param data directory of entry logs and index; may be the same one
 * @param moreData further directories of entry logs
 * @param moreJournals directories of further journals
 * @hidden
 */
@Internal
public record Layout(Path journal, Path data, List<Path> moreData, List<Path> moreJournals) {
    private static final String JOURNAL_PREFIX = "journal-";
    private static final String JOURNAL_SUFFIX = ".log";
    private static final String UNFINISHED = ".new";
    private static final String ENTRIES_PREFIX = "entries-";
    private static final String ENTRIES_SUFFIX = ".log";
    private static final int ENTRIES_DIGITS = 12;

    public Layout {
        moreData = List.copyOf(moreData);
        moreJournals = List.copyOf(moreJournals);
    }

    /** These directories, at least one of each kind. */
    public static Layout of(List<Path> journals, List<Path> data) {
        return new Layout(
                journals.get(0), data.get(0), data.subList(1, data.size()), journals.subList(1, journals.size()));
    }

    /** A bookie with one journal. */
    public Layout(Path journal, Path data, List<Path> moreData) {
        this(journal, data, moreData, List.of());
    }

    /** A bookie with one directory of entry logs. */
    public Layout(Path journal, Path data) {
        this(journal, data, List.of());
    }

    /** The directories of entry logs. */
    public List<Path> allData() {
        List<Path> all = new ArrayList<>(List.of(data));
        all.addAll(moreData);
        return all;
    }

    /** The directories of journals. */
    public List<Path> allJournals() {
        List<Path> all = new ArrayList<>(List.of(journal));
        all.addAll(moreJournals);
        return all;
    }

    /** Every directory of the bookie, once. */
    public List<Path> all() {
        LinkedHashSet<Path> all = new LinkedHashSet<>(allJournals());
        all.addAll(allData());
        return List.copyOf(all);
    }

    /** Where the entry logs are. */
    public Path entries() {
        return data.resolve("entries");
    }

    /** Where the index is. */
    public Path index() {
        return data.resolve("index");
    }

    /** The file that a process locks while it uses {@code directory}. */
    public static Path lock(Path directory) {
        return directory.resolve("LOCK");
    }

    /** The stock cookie of {@code directory}. */
    public static Path cookie(Path directory) {
        return directory.resolve("current").resolve("VERSION");
    }

    /** Incarnation and random id of {@code directory}. */
    public static Path identity(Path directory) {
        return directory.resolve("current").resolve("IDENTITY");
    }

    /** The last heartbeat that the bookie wrote to the metadata store. */
    public static Path heartbeat(Path directory) {
        return directory.resolve("current").resolve("HEARTBEAT");
    }

    /** Exists where the bookie was made since others are served in clear only if the configuration says so. */
    public static Path noPlaintext(Path directory) {
        return directory.resolve("current").resolve("NO-PLAINTEXT");
    }

    /** The mark of the journal in {@code directory}. */
    public static Path journalMark(Path directory) {
        return directory.resolve("journal.mark");
    }

    /** Journal file {@code number}, 1 or more, of {@code directory}. */
    public static Path journalFile(Path directory, long number) {
        return directory.resolve(journalName(number, JOURNAL_SUFFIX));
    }

    /** The name of a journal file or mark that is not finished yet. */
    public static Path unfinished(Path finished) {
        return finished.resolveSibling(stem(finished.getFileName().toString()) + UNFINISHED);
    }

    /** The name under which a damaged journal file is kept for salvage. */
    public static Path damagedJournalFile(Path directory, long number) {
        return directory.resolve(journalName(number, ".damaged"));
    }

    /** The number of the journal file with this name, or −1 if it is not the name of one. */
    public static long journalNumber(String name) {
        if (!name.startsWith(JOURNAL_PREFIX) || !name.endsWith(JOURNAL_SUFFIX)) {
            return -1;
        }
        String digits = name.substring(JOURNAL_PREFIX.length(), name.length() - JOURNAL_SUFFIX.length());
        boolean number = digits.length() >= 10
                && digits.length() <= 18
                && digits.chars().allMatch(c -> c >= '0' && c <= '9')
                && journalName(Long.parseLong(digits), JOURNAL_SUFFIX).equals(name);
        return number ? Long.parseLong(digits) : -1;
    }

    /** The name of entry-log file {@code number}, 1 or more. */
    public static String entryLogName(long number) {
        return numbered(ENTRIES_PREFIX, number, ENTRIES_DIGITS, ENTRIES_SUFFIX);
    }

    /** True for names that are only given to entry-log files, whether or not their number can be read. */
    public static boolean isEntryLog(String name) {
        return name.startsWith(ENTRIES_PREFIX) && name.endsWith(ENTRIES_SUFFIX);
    }

    /**
     * The number of the entry-log file with this name, or −1 if none can be read. The digits may be those of any language, as in {@code entries-۰۰۰۰۰۰۰۰۰۰۰۱.log};
     * the file's right name is {@link #entryLogName}.
     */
    public static long entryLogNumber(String name) {
        if (!isEntryLog(name)) {
            return -1;
        }
        int[] digits = name.substring(ENTRIES_PREFIX.length(), name.length() - ENTRIES_SUFFIX.length())
                .codePoints()
                .map(c -> Character.digit(c, 10))
                .toArray();
        if (digits.length < ENTRIES_DIGITS || digits.length > 18) {
            return -1;
        }
        long number = 0;
        for (int digit : digits) {
            if (digit < 0) {
                return -1;
            }
            number = 10 * number + digit;
        }
        return number == 0 || digits.length > ENTRIES_DIGITS && digits[0] == 0 ? -1 : number;
    }

    /**
     * The file {@code name} of {@code directory}, also if the character set of this process lacks letters of the name: the file system keeps bytes, which then
     * have to be given as a URI.
     */
    public static Path file(Path directory, String name) {
        try {
            return directory.resolve(name);
        } catch (InvalidPathException notInThisCharset) {
            try {
                String folder = directory.toUri().toString();
                String file = new URI(null, null, "/" + name, null).toASCIIString();
                return Path.of(URI.create(folder.endsWith("/") ? folder + file.substring(1) : folder + file));
            } catch (URISyntaxException never) {
                throw new IllegalArgumentException("'%s' is not the name of a file".formatted(name), never);
            }
        }
    }

    /** True for the name of a file that was being made when its process ended: it holds nothing and may be deleted. */
    public static boolean isUnfinished(String name) {
        return name.endsWith(UNFINISHED);
    }

    private static String journalName(long number, String suffix) {
        return numbered(JOURNAL_PREFIX, number, 10, suffix);
    }

    /** In the digits 0 to 9, whatever the user's language: a format would take that one's. */
    private static String numbered(String prefix, long number, int digitsMin, String suffix) {
        String digits = Long.toString(number);
        return prefix + "0".repeat(Math.max(0, digitsMin - digits.length())) + digits + suffix;
    }

    private static String stem(String name) {
        int dot = name.lastIndexOf('.');
        return dot < 0 ? name : name.substring(0, dot);
    }
}
