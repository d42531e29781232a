package io.daybook.benchmarks.load;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Set;

/**
 * Evicts the files of one directory from the operating system's page cache, without root privileges. Java has no
 * {@code posix_fadvise}, so GNU {@code dd} makes that call. Pages that a process has mapped stay in the cache.
 */
public final class PageCache {
    private static final Set<String> MEMORY_FILE_SYSTEMS = Set.of("tmpfs", "ramfs");

    private final Path directory;
    private final String program;

    public PageCache(Path directory) {
        this(directory, "dd");
    }

    PageCache(Path directory, String program) {
        this.directory = directory;
        this.program = program;
    }

    /**
     * Checks that eviction works in the directory, so that a benchmark can fail before it starts any server.
     *
     * @throws IOException if the directory is in memory, or GNU {@code dd} is unavailable
     */
    public void check() throws IOException {
        String type = Files.getFileStore(directory).type();
        if (MEMORY_FILE_SYSTEMS.contains(type)) {
            throw new IOException("cannot read from a disk: %s is in memory (%s); choose another directory with --data"
                    .formatted(directory, type));
        }
        Path probe = Files.createTempFile(directory, "daybook-evict-", null);
        try {
            evict(probe);
        } finally {
            Files.delete(probe);
        }
    }

    /**
     * Syncs and evicts every regular file below the directory. It does not follow symbolic links, and skips files that
     * a server deletes meanwhile.
     *
     * @throws IOException if a file cannot be synced, or GNU {@code dd} is unavailable
     */
    public void evict() throws IOException {
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                try {
                    if (attributes.isRegularFile() && attributes.size() > 0) {
                        evict(file);
                    }
                    return FileVisitResult.CONTINUE;
                } catch (IOException failure) {
                    return visitFileFailed(file, failure);
                }
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
                if (failure instanceof NoSuchFileException || Files.notExists(file)) {
                    return FileVisitResult.CONTINUE;
                }
                throw failure;
            }
        });
    }

    private void evict(Path file) throws IOException {
        // The kernel does not drop dirty pages.
        try (FileChannel channel = FileChannel.open(file)) {
            channel.force(false);
        }
        Process dd;
        try {
            dd = new ProcessBuilder(program, "if=" + file, "iflag=nocache", "count=0", "status=none")
                    .redirectErrorStream(true)
                    .start();
        } catch (IOException missing) {
            throw new IOException(failure(file, String.valueOf(missing.getMessage())), missing);
        }
        try {
            String output = new String(dd.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            if (dd.waitFor() != 0) {
                throw new IOException(failure(file, output.isEmpty() ? "exit status " + dd.exitValue() : output));
            }
        } catch (InterruptedException interrupted) {
            throw new InterruptedIOException("interrupted while evicting %s from the page cache".formatted(file));
        } finally {
            dd.destroy();
        }
    }

    private static String failure(Path file, String reason) {
        return "cannot evict %s from the page cache (%s); a cold read needs the dd of GNU coreutils on the PATH"
                .formatted(file, reason.replace('\n', ' '));
    }
}
