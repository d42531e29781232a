package io.daybook.cli.dev;

import io.daybook.cli.input.LineReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The lines of text that the demo appends. They come from the first available source: the text files of Daybook's
 * source tree, standard input, or a generated text.
 *
 * @param lines at least one line, each of at most {@link #LINE_BYTES_MAX} bytes
 * @param source a description of where the lines come from
 */
record DemoRecords(List<byte[]> lines, String source) {
    static final int LINE_BYTES_MAX = 64 << 10;
    // The total is limited because all lines are kept in memory.
    private static final long TEXT_BYTES_MAX = 64 << 20;
    private static final Set<String> TEXT_EXTENSIONS =
            Set.of("java", "md", "xml", "proto", "yaml", "json", "properties", "config");

    /** Finds the lines, using the source tree that the launcher script passes in {@code daybook.home}. */
    static DemoRecords find() throws IOException {
        return find(System.getProperty("daybook.home"), System.in);
    }

    /**
     * Finds the lines. {@code input} is read only if data is available, because reading a terminal or an idle pipe
     * would block forever.
     */
    static DemoRecords find(@Nullable String home, InputStream input) throws IOException {
        if (home != null) {
            List<byte[]> lines = ofTree(Path.of(home));
            if (!lines.isEmpty()) {
                return new DemoRecords(lines, "the lines of Daybook's own source tree");
            }
        }
        if (input.available() > 0) {
            List<byte[]> lines = ofStream(input);
            if (!lines.isEmpty()) {
                return new DemoRecords(lines, "the lines of standard input");
            }
        }
        return new DemoRecords(generated(), "a generated text");
    }

    private static List<byte[]> ofTree(Path root) throws IOException {
        List<Path> files = new ArrayList<>();
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                String name = directory.getFileName() == null
                        ? ""
                        : directory.getFileName().toString();
                boolean skip = !directory.equals(root) && (name.startsWith(".") || name.equals("target"));
                return skip ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                String name = file.getFileName().toString();
                if (TEXT_EXTENSIONS.contains(name.substring(name.lastIndexOf('.') + 1))) {
                    files.add(file);
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException unreadable) {
                // Skip files that are unreadable or were just deleted. The demo needs no particular file.
                return FileVisitResult.CONTINUE;
            }
        });
        files.sort(null);
        List<byte[]> lines = new ArrayList<>();
        long bytes = 0;
        for (Path file : files) {
            if (bytes + Files.size(file) > TEXT_BYTES_MAX) {
                break;
            }
            try (InputStream in = Files.newInputStream(file)) {
                bytes += addLines(in, lines);
            }
        }
        return lines;
    }

    private static List<byte[]> ofStream(InputStream in) throws IOException {
        List<byte[]> lines = new ArrayList<>();
        addLines(in, lines);
        return lines;
    }

    private static long addLines(InputStream in, List<byte[]> lines) throws IOException {
        LineReader reader = new LineReader(in, LINE_BYTES_MAX);
        long bytes = 0;
        for (byte[] line = reader.next(); line != null && bytes <= TEXT_BYTES_MAX; line = reader.next()) {
            lines.add(line);
            bytes += line.length + 1;
        }
        return bytes;
    }

    private static List<byte[]> generated() {
        List<byte[]> lines = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            String line = "line %s of a generated text: %x".formatted(i, i * 0x9E3779B97F4A7C15L);
            lines.add(line.getBytes(StandardCharsets.UTF_8));
        }
        return lines;
    }
}
