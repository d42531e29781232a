package io.daybook.bookie.disk;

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
    Path folder;

    @Test
    void createsMissingDirectoriesAndKeepsExistingOnes() throws IOException {
        Path made = Directories.create(folder.resolve("a/b/c"));

        assertThat(made).isDirectory().isEqualTo(Directories.create(made));
    }

    @Test
    void acceptsALinkToADirectory() throws IOException {
        Path link = Files.createSymbolicLink(folder.resolve("link"), Files.createDirectory(folder.resolve("real")));

        Directories.create(link);
        Directories.create(link.resolve("below"));

        assertThat(link).isSymbolicLink();
        assertThat(folder.resolve("real/below")).isDirectory();
    }

    @Test
    void reportsTheTargetOfADanglingLink() throws IOException {
        Path link = Files.createSymbolicLink(folder.resolve("link"), folder.resolve("unmounted"));

        assertThatThrownBy(() -> Directories.create(link.resolve("below")))
                .hasMessageContaining(link.toString())
                .hasMessageContaining("it is a link to " + folder.resolve("unmounted"));
    }

    @Test
    void refusesAFile() throws IOException {
        Path file = Files.createFile(folder.resolve("file"));

        assertThatThrownBy(() -> Directories.create(file)).isInstanceOf(FileAlreadyExistsException.class);
    }
}
