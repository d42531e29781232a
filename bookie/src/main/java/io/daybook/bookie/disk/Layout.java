package io.daybook.bookie.disk;

import io.daybook.base.Internal;
import io.daybook.base.file.DirectoryLock;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * Defines the paths and file names in a bookie's directories.
 *
 * <pre>
 * journal/  LOCK                        locked while a process uses the directory
 *           current/VERSION, IDENTITY   cookie and identity, which bind the directory to a bookie (R78)
 *           current/NO-PLAINTEXT        if present, remote plaintext clients must be enabled explicitly
 *           journal.mark                the position at which replay starts (R37)
 *           journal-0000000001.log      journal files, numbered from 1, with no gaps after the mark
 *           journal-0000000007.new      a journal file being preallocated, which contains no records
 *           journal-standby.new         a preallocated file in reserve, which contains no needed records
 *           journal-0000000003.damaged  a corrupt journal file, kept for salvage
 * data/     LOCK, current/VERSION, current/IDENTITY
 *           current/HEARTBEAT           the last heartbeat, used to detect metadata restored from a backup
 *           entries/                    entry logs, such as entries-000000000001.log
 *           index/                      the index, which can be rebuilt from the entry logs
 * </pre>
 *
 * @param journal the first journal directory
 * @param data the directory of the entry logs and the index; may be the same as {@code journal}
 * @param moreData additional directories for entry logs
 * @param moreJournals additional journal directories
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

    /** Creates a layout from at least one journal directory and at least one data directory. */
    public static Layout of(List<Path> journals, List<Path> data) {
        return new Layout(
                journals.get(0), data.get(0), data.subList(1, data.size()), journals.subList(1, journals.size()));
    }

    /** Creates a layout with one journal directory. */
    public Layout(Path journal, Path data, List<Path> moreData) {
        this(journal, data, moreData, List.of());
    }

    /** Creates a layout with one journal directory and one data directory. */
    public Layout(Path journal, Path data) {
        this(journal, data, List.of());
    }

    /** Returns all data directories. */
    public List<Path> allData() {
        List<Path> all = new ArrayList<>(List.of(data));
        all.addAll(moreData);
        return all;
    }

    /** Returns all journal directories. */
    public List<Path> allJournals() {
        List<Path> all = new ArrayList<>(List.of(journal));
        all.addAll(moreJournals);
        return all;
    }

    /** Returns all journal and data directories, without duplicates. */
    public List<Path> all() {
        LinkedHashSet<Path> all = new LinkedHashSet<>(allJournals());
        all.addAll(allData());
        return List.copyOf(all);
    }

    /** Returns the directory of the entry logs within the first data directory. */
    public Path entries() {
        return data.resolve("entries");
    }

    /** Returns the directory of the index. */
    public Path index() {
        return data.resolve("index");
    }

    /** Returns the file that a process locks while it uses {@code directory}. */
    public static Path lock(Path directory) {
        return DirectoryLock.fileOf(directory);
    }

    /** Returns the cookie file of {@code directory}, which has Apache BookKeeper's format. */
    public static Path cookie(Path directory) {
        return directory.resolve("current").resolve("VERSION");
    }

    /** Returns the file that holds the bookie's incarnation and the random id of {@code directory}. */
    public static Path identity(Path directory) {
        return directory.resolve("current").resolve("IDENTITY");
    }

    /** Returns the file that holds the last heartbeat that the bookie wrote to the metadata store. */
    public static Path heartbeat(Path directory) {
        return directory.resolve("current").resolve("HEARTBEAT");
    }

    /**
     * Returns the marker file that makes the bookie serve remote plaintext clients only if the configuration allows it
     * explicitly. Directories created by older versions do not have this file.
     */
    public static Path noPlaintext(Path directory) {
        return directory.resolve("current").resolve("NO-PLAINTEXT");
    }

    /** Returns the mark file of the journal in {@code directory}, which stores where replay starts. */
    public static Path journalMark(Path directory) {
        return directory.resolve("journal.mark");
    }

    /** Returns the path of the journal file with the given number, which starts at 1. */
    public static Path journalFile(Path directory, long number) {
        return directory.resolve(journalName(number, JOURNAL_SUFFIX));
    }

    /** Returns the temporary path under which a journal file or the mark file is created. */
    public static Path unfinished(Path finished) {
        return finished.resolveSibling(stem(finished.getFileName().toString()) + UNFINISHED);
    }

    /** Returns the path of the zero-filled file that a journal keeps in reserve while it writes bulk files. */
    public static Path standbyJournalFile(Path directory) {
        return directory.resolve(JOURNAL_PREFIX + "standby" + UNFINISHED);
    }

    /**
     * Returns the temporary name with which a journal tests whether its files can be linked into the directory of the
     * entry logs. A leftover is deleted at the next start.
     *
     * @param salt distinguishes the journals of a bookie
     */
    public static Path linkProbe(Path entries, int salt) {
        return entries.resolve("link-" + Integer.toHexString(salt) + ".partial");
    }

    /** Returns the name under which an obsolete entry log is kept for reuse. A leftover is deleted at the next start. */
    public static Path spareEntryLog(Path entries, long number) {
        return entries.resolve("spare-" + number + ".partial");
    }

    /** Returns the path under which a damaged journal file is kept for salvage. */
    public static Path damagedJournalFile(Path directory, long number) {
        return directory.resolve(journalName(number, ".damaged"));
    }

    /** Parses the number from the name of a journal file. Returns -1 for any other name. */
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

    /** Returns the name of the entry log with the given number, which starts at 1. */
    public static String entryLogName(long number) {
        return numbered(ENTRIES_PREFIX, number, ENTRIES_DIGITS, ENTRIES_SUFFIX);
    }

    /** Returns whether the name has the prefix and suffix of an entry log, even if its number cannot be parsed. */
    public static boolean isEntryLog(String name) {
        return name.startsWith(ENTRIES_PREFIX) && name.endsWith(ENTRIES_SUFFIX);
    }

    /**
     * Parses the number from the name of an entry log, or returns -1 if that is not possible. Non-ASCII digits are
     * accepted, as in {@code entries-۰۰۰۰۰۰۰۰۰۰۰۱.log}. {@link #entryLogName} returns the canonical name.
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
     * Resolves {@code name} in {@code directory}, even if the default charset of the process cannot encode the name. In
     * that case the bytes of the name are passed to the file system as a URI.
     */
    public static Path file(Path directory, String name) {
        try {
            return directory.resolve(name);
        } catch (InvalidPathException notInThisCharset) {
            try {
                String directoryUri = directory.toUri().toString();
                String file = new URI(null, null, "/" + name, null).toASCIIString();
                return Path.of(URI.create(
                        directoryUri.endsWith("/") ? directoryUri + file.substring(1) : directoryUri + file));
            } catch (URISyntaxException invalid) {
                throw new IllegalArgumentException("'%s' is not a valid file name".formatted(name), invalid);
            }
        }
    }

    /**
     * Returns whether this is the name of a temporary file. Such a file holds no data, so it can be deleted at startup.
     */
    public static boolean isUnfinished(String name) {
        return name.endsWith(UNFINISHED);
    }

    private static String journalName(long number, String suffix) {
        return numbered(JOURNAL_PREFIX, number, 10, suffix);
    }

    /** Builds a name with ASCII digits. {@code String.format} would use the digits of the default locale. */
    private static String numbered(String prefix, long number, int digitsMin, String suffix) {
        String digits = Long.toString(number);
        return prefix + "0".repeat(Math.max(0, digitsMin - digits.length())) + digits + suffix;
    }

    private static String stem(String name) {
        int dot = name.lastIndexOf('.');
        return dot < 0 ? name : name.substring(0, dot);
    }
}
