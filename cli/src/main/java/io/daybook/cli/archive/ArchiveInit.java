package io.daybook.cli.archive;

import io.daybook.base.error.FileReason;
import io.daybook.base.file.Directories;
import io.daybook.base.objects.ObjectStores;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.archive.ArchiveSetup;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.archive.ArchiveFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook archive init}: gives a namespace its archive, or changes its location or owner. */
@Command(
        name = "init",
        description = {
            "Gives the namespace an archive in an empty directory or bucket prefix, after testing the store. It turns archiving on for no stream.",
            "If the archive's objects have been copied elsewhere, or its endpoint has changed, the command records the new location. It also writes a lost object below generations/ again. Repeat it if it is interrupted. Exits with 7 if the archive lacks evicted segments."
        },
        footer = {"", "Example: daybook archive init 's3://history/daybook?region=eu-west-1'"})
final class ArchiveInit extends ConnectedCommand {
    @Mixin
    private final NamespaceOptions namespace = new NamespaceOptions();

    @Parameters(
            paramLabel = "LOCATION",
            description =
                    "s3://BUCKET/PREFIX, or a directory that all proxies, janitors and direct readers have at this path")
    private String location = "";

    @Option(
            names = "--take-over",
            description =
                    "let this cluster change the archive after a restore onto other bookies; any other cluster can then only read it")
    private boolean takeOver;

    @Option(
            names = "--replace",
            description =
                    "give up what only the current location has, for example because it is destroyed, and copy the segments on the bookies again; to go back, repeat this with the former location")
    private boolean replace;

    @Option(names = "--yes", description = "confirm --replace")
    private boolean yes;

    @Option(names = "--dry-run", description = "check the location and print what would be done, but write nothing")
    private boolean dryRun;

    record Initialized(String namespace, String location, long generation, boolean writable, int missingSegments) {}

    @Override
    protected void check() {
        namespace.check();
        CommandFailure.checkUsage(() -> ObjectStores.normalize(location));
        if (takeOver && replace) {
            throw new CommandFailure(ExitCode.USAGE, "specify either --take-over or --replace");
        }
        if (yes && !replace) {
            throw new CommandFailure(ExitCode.USAGE, "--yes applies only to --replace");
        }
        if (replace && !yes && !dryRun) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "this would make the segments unreadable that only the current archive has; add --yes to confirm, or --dry-run to preview");
        }
    }

    @Override
    protected int run(Connection connection) {
        String uri = ObjectStores.normalize(location);
        try (Namespace opened = connection.namespace(namespace.root, namespace.name);
                SameClusterStore store = connection.openBoundStore()) {
            NamespaceLayout layout =
                    connection.binding(namespace.root, namespace.name).resolve().join();
            ArchiveSetup setup = new ArchiveSetup(
                    store,
                    layout,
                    connection.archiveConfig(),
                    new SecureEntropy(),
                    connection.loop(),
                    warning -> System.err.println("warning: " + warning));
            ArchiveSetup.Mode mode = replace
                    ? ArchiveSetup.Mode.REPLACE
                    : takeOver ? ArchiveSetup.Mode.TAKE_OVER : ArchiveSetup.Mode.KEEP;
            boolean missing = !uri.contains("://") && Files.notExists(Path.of(uri));
            ArchiveSetup.Change change = (missing ? setup.planEmpty(uri, mode) : setup.plan(uri, mode)).join();
            if (dryRun) {
                System.err.printf(
                        "would %s the archive at %s%n",
                        change.generationLost()
                                ? "repair"
                                : change.next()
                                                .getArchiveId()
                                                .equals(change.current().getArchiveId())
                                        ? "use"
                                        : "set up",
                        uri);
                return report(layout, change, change.unreadable());
            }
            if (missing) {
                createDirectory(Path.of(uri));
            }
            return report(layout, change, setup.apply(change, opened).join());
        }
    }

    private static void createDirectory(Path directory) {
        try {
            Directories.create(directory);
        } catch (IOException failure) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "cannot create the directory %s: %s".formatted(directory, FileReason.of(failure)),
                    failure);
        }
    }

    private int report(NamespaceLayout layout, ArchiveSetup.Change change, SortedSet<String> unreadable) {
        output.printFields(new Initialized(
                layout.root(),
                change.next().getUri(),
                ArchiveFormat.generationNumber(change.next().getGeneration()),
                change.writable(),
                unreadable.size()));
        if (!change.writable()) {
            System.err.println(
                    "this cluster only reads the archive; if no other cluster uses it any more, add --take-over");
        }
        if (unreadable.isEmpty()) {
            return ExitCode.OK;
        }
        System.err.printf(
                "the archive %s, but lacks %d evicted segments, such as %s; copy their objects into it, or see 'daybook archive check'%n",
                dryRun ? "can be used" : "is in use now", unreadable.size(), unreadable.first());
        return ExitCode.PROBLEMS;
    }
}
