package io.daybook.cli.bookie;

import io.daybook.base.time.SystemClock;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.repair.EntryRanges;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.tools.Salvage;
import io.daybook.bookie.tools.StoppedBookie;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Progress;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code daybook bookie salvage}: copies the readable data of a damaged bookie into new directories. */
@Command(
        name = "salvage",
        description =
                "Copies all intact entries of a stopped, damaged bookie into a new directory from which it can start. It lists the lost entries, and exits with 7 if any are or may be lost.",
        footer = {"", "Example: daybook bookie salvage --config bookie.yaml --into /disk3/salvaged"})
final class SalvageCommand implements Callable<Integer> {
    @Mixin
    private final BookieOptions options = new BookieOptions();

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Option(
            names = "--into",
            required = true,
            paramLabel = "DIR",
            description = "target directory, which must be new or empty")
    private Path into = Path.of("");

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli injects this field
    private CommandSpec spec;

    /** A range of lost entries. {@code certain} is false if the bookie may never have had them. */
    record LostRange(long ledger, long firstLost, long lastLost, boolean certain) {}

    record Summary(long ledgers, long entries, long lostEntries, boolean moreMayBeLost) {}

    @Override
    public Integer call() throws IOException {
        BookieConfig config = options.read(Map.of());
        checkTarget(config);
        Salvage.Result result;
        try (StoppedBookie bookie = StoppedBookie.open(config);
                SalvageProgress progress = new SalvageProgress()) {
            result = Salvage.run(bookie, into.toAbsolutePath(), progress);
        }
        Table<LostRange> lost = new Table<>(LostRange.class);
        add(result.lost(), true, lost);
        add(result.gaps(), false, lost);
        if (!result.lost().isEmpty() || !result.gaps().isEmpty()) {
            output.print(lost);
        }

        long count =
                result.lost().values().stream().mapToLong(EntryRanges::count).sum();
        Summary summary = new Summary(
                result.ledgers(), result.entries(), count, !result.doubts().isEmpty());
        output.print(new Table<>(Summary.class, List.of(summary)));
        result.doubts().forEach(System.err::println);
        System.err.println("to replace the damaged bookie, run: " + startCommand(result.directories()));
        return count == 0 && result.doubts().isEmpty() ? ExitCode.OK : ExitCode.PROBLEMS;
    }

    /** Shows the progress and the warnings of a salvage run on standard error. */
    private static final class SalvageProgress implements Salvage.Listener, AutoCloseable {
        private @Nullable Progress progress;

        @Override
        public void onProgress(int filesDone, int filesTotal) {
            if (progress == null) {
                progress = new Progress("salvaging", "files", filesTotal, SystemClock.INSTANCE);
            }
            progress.reach(filesDone);
        }

        @Override
        public void onWarning(String message) {
            System.err.println("daybook: " + message);
        }

        @Override
        public void close() {
            if (progress != null) {
                progress.close();
            }
        }
    }

    private static void addDirectoryOption(List<Path> directories, String option, String key, List<String> arguments) {
        String all = String.join(",", directories.stream().map(Path::toString).toList());
        arguments.addAll(directories.size() == 1 ? List.of(option, all) : List.of("--set", key + "=" + all));
    }

    private static void add(Map<Long, EntryRanges> entries, boolean certain, Table<LostRange> table) {
        entries.forEach((ledger, ranges) ->
                ranges.all().forEach(range -> table.add(new LostRange(ledger, range.first(), range.last(), certain))));
    }

    private String startCommand(Layout directories) {
        List<String> command = new ArrayList<>(List.of("start"));
        addDirectoryOption(directories.allJournals(), "--journal", "bookie.journal.directory", command);
        addDirectoryOption(directories.allData(), "--data", "bookie.storage.directories", command);
        return SuggestedCommand.of(spec, command, Set.of("--journal", "--data"));
    }

    private void checkTarget(BookieConfig config) throws IOException {
        Path target = into.toAbsolutePath().normalize();
        for (Path directory : config.layout().all()) {
            if (target.startsWith(directory.toAbsolutePath().normalize())) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "--into %s is inside the damaged directory %s, which must stay unchanged; choose another directory, preferably on another disk"
                                .formatted(into, directory));
            }
        }
        if (!Files.exists(target)) {
            return;
        }
        if (Files.isDirectory(target)) {
            try (Stream<Path> children = Files.list(target)) {
                if (children.findFirst().isEmpty()) {
                    return;
                }
            }
        }
        throw new CommandFailure(
                ExitCode.USAGE, "--into %s is not an empty directory; choose a new one".formatted(into));
    }
}
