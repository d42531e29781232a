package io.daybook.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PageCacheTest {
    @TempDir
    private Path directory;

    @Test
    void evictsOnlyTheFilesBelowItsDirectory() throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        Path file = Files.writeString(Files.createDirectory(data.resolve("a b")).resolve("log"), "entries");
        Path outside = Files.createDirectory(directory.resolve("outside"));
        Files.createSymbolicLink(data.resolve("file-link"), Files.writeString(outside.resolve("other"), "other"));
        Files.createSymbolicLink(data.resolve("directory-link"), outside);

        new PageCache(data, program("echo \"$@\" >>\"$0.calls\"")).evict();

        assertThat(Files.readAllLines(directory.resolve("dd.calls")))
                .containsExactly("if=" + file + " iflag=nocache count=0 status=none");
    }

    @Test
    void skipsAFileThatIsDeletedMeanwhile() throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        Files.writeString(data.resolve("log"), "entries");

        new PageCache(data, program("rm \"${1#if=}\"; exit 1")).evict();

        assertThat(data).isEmptyDirectory();
    }

    @Test
    void explainsThatItNeedsGnuDd() throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        Files.writeString(data.resolve("log"), "entries");
        PageCache unsupported = new PageCache(data, program("echo 'unknown iflag' >&2; exit 1"));
        PageCache missing = new PageCache(data, directory.resolve("none").toString());

        assertThatThrownBy(unsupported::evict).hasMessageContainingAll("unknown iflag", "GNU coreutils");
        assertThatThrownBy(missing::evict).hasMessageContaining("GNU coreutils");
    }

    private String program(String script) throws IOException {
        Path program = Files.writeString(directory.resolve("dd"), "#!/bin/sh\n" + script + "\n");
        return Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"))
                .toString();
    }
}
