package io.daybook.bookie.index;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/**
 * Loads RocksDB's native library. The launcher provides the library on {@code java.library.path}. If it is not there,
 * it is extracted from RocksDB's jar to a temporary file.
 *
 * <p>RocksDB's own loader would leave that 15 MB file behind when the process is killed. This class deletes the file
 * right after loading it, which is safe because the operating system keeps the mapping.
 */
final class RocksLibrary {
    // Guarded by the class lock.
    private static boolean loaded;

    private RocksLibrary() {}

    /** Loads the library, unless it is already loaded. */
    static synchronized void load() {
        if (!loaded && !isOnPath()) {
            loadFromJar();
        }
        // This only initializes RocksDB, because the native library is already loaded.
        RocksDB.loadLibrary();
        loaded = true;
    }

    private static boolean isOnPath() {
        try {
            System.loadLibrary(Environment.getJniLibraryName("rocksdb"));
            return true;
        } catch (UnsatisfiedLinkError absent) {
            return false;
        }
    }

    private static void loadFromJar() {
        try {
            // Use a new directory that no other user can write to.
            File directory = Files.createTempDirectory("daybook-rocksdb-").toFile();
            // Clean up even if the JVM shuts down while the library is being loaded.
            directory.deleteOnExit();
            try {
                NativeLibraryLoader.getInstance().loadLibrary(directory.getPath());
            } finally {
                delete(directory.toPath());
            }
        } catch (IOException failure) {
            throw new UncheckedIOException("RocksDB's library cannot be loaded: " + failure.getMessage(), failure);
        }
    }

    private static void delete(Path directory) throws IOException {
        try (var files = Files.newDirectoryStream(directory)) {
            for (Path file : files) {
                Files.delete(file);
            }
        }
        Files.delete(directory);
    }
}
