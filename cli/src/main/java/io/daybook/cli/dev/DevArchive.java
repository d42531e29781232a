package io.daybook.cli.dev;

import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Futures;
import io.daybook.base.file.Directories;
import io.daybook.base.objects.ObjectStores;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.archive.ArchiveSetup;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CompletionException;

/**
 * The archive in the data directory of {@code daybook dev}. The metadata has its absolute path, which is wrong once the
 * data directory has been moved or copied. A file lists all paths that it has had, to distinguish them from a location
 * that the user has chosen.
 */
final class DevArchive {
    private final Connection connection;
    private final Path directory;
    private final Path pathsFile;
    private final String location;
    private final NamespaceFeatures features;
    private final NamespaceLayout layout =
            NamespaceLayout.of(NamespaceOptions.DEFAULT_ROOT, NamespaceOptions.DEFAULT_NAME);

    DevArchive(Connection connection, Path data) {
        this.connection = connection;
        this.directory = data.resolve("archive");
        this.pathsFile = data.resolve("archive-paths");
        this.location = ObjectStores.normalize(directory.toString());
        this.features = new NamespaceFeatures(connection.store(), layout, connection.loop());
    }

    /**
     * Points the metadata at this data directory. Must precede any use of the archive, or a copy would change the
     * original's objects.
     */
    void relocate() throws IOException {
        ArchiveLocation stored = features.archiveLocation().join();
        if (!stored.getUri().equals(location) && paths().contains(stored.getUri())) {
            rememberPath();
            features.setArchiveLocation(
                            stored, stored.toBuilder().setUri(location).build())
                    .join();
        }
    }

    void checkAbsent() {
        if (features.archiveLocation().join().getUri().equals(location)) {
            throw new CommandFailure(
                    ExitCode.CONFLICT,
                    "this cluster already has the archive %s; omit --no-archive, or use another data directory"
                            .formatted(location));
        }
    }

    /**
     * Creates the archive if the namespace has none. Never enables the feature, so that an earlier release can still
     * open its data directory.
     */
    void createIfPermitted() throws IOException {
        // A new namespace gets its features when it is bound.
        boolean isDefault = connection
                .binding(NamespaceOptions.DEFAULT_ROOT, NamespaceOptions.DEFAULT_NAME)
                .resolve()
                .join()
                .equals(layout);
        if (!isDefault || features.policy().join().hasArchive()) {
            return;
        }
        if (!features.isEnabled(StreamFeature.ARCHIVE).join()) {
            System.err.println(
                    "this data directory is from an earlier release, and has no archive; to get one, run 'daybook cluster enable archive' and restart");
            return;
        }
        Directories.create(directory);
        rememberPath();
        try (SameClusterStore store = connection.openBoundStore()) {
            new ArchiveSetup(store, layout, connection.archiveConfig(), new SecureEntropy(), connection.loop())
                    .init(location)
                    .join();
        } catch (CompletionException thrown) {
            if (!(Futures.cause(thrown) instanceof DaybookException failure)) {
                throw thrown;
            }
            System.err.println("warning: the cluster starts without an archive: " + failure.getMessage());
        }
    }

    private List<String> paths() throws IOException {
        return Files.exists(pathsFile) ? Files.readAllLines(pathsFile) : List.of();
    }

    private void rememberPath() throws IOException {
        if (!paths().contains(location)) {
            Files.write(
                    pathsFile,
                    List.of(location),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND,
                    StandardOpenOption.SYNC);
        }
    }
}
