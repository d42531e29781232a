package io.daybook.base.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectoriesTest {
    @TempDir
    Path directory;

    @Test
    void createsMissingDirectoriesAndKeepsExistingOnes() throws IOException {
        Path made = Directories.create(directory.resolve("a/b/c"));

        assertThat(made).isDirectory().isEqualTo(Directories.create(made));
    }

    @Test
    void acceptsALinkToADirectory() throws IOException {
        Path link =
                Files.createSymbolicLink(directory.resolve("link"), Files.createDirectory(directory.resolve("real")));

        Directories.create(link);
        Directories.create(link.resolve("below"));

        assertThat(link).isSymbolicLink();
        assertThat(directory.resolve("real/below")).isDirectory();
    }

    @Test
    void reportsTheTargetOfADanglingLink() throws IOException {
        Path link = Files.createSymbolicLink(directory.resolve("link"), directory.resolve("unmounted"));

        assertThatThrownBy(() -> Directories.create(link.resolve("below")))
                .hasMessageContaining(link.toString())
                .hasMessageContaining("it is a link to " + directory.resolve("unmounted"));
    }

    @Test
    void refusesAFile() throws IOException {
        Path file = Files.createFile(directory.resolve("file"));

        assertThatThrownBy(() -> Directories.create(file)).isInstanceOf(FileAlreadyExistsException.class);
    }
}
