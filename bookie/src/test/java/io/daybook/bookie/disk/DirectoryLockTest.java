package io.daybook.bookie.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.bookie.BookieException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryLockTest {
    @TempDir
    private Path folder;

    private Layout layout(String journal, String data) {
        return new Layout(folder.resolve(journal), folder.resolve(data));
    }

    @Test
    void createsDirectoriesWithOwnerOnlyPermissions() throws Exception {
        try (var lock = DirectoryLock.acquire(layout("j", "deep/d"))) {
            assertThat(lock).isNotNull();
            for (String directory : new String[] {"j", "deep", "deep/d"}) {
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(folder.resolve(directory))))
                        .isEqualTo("rwx------");
            }
        }
    }

    @Test
    void refusesADirectoryThatIsInUseAndNamesIt() {
        try (var held = DirectoryLock.acquire(layout("j1", "shared"))) {
            assertThatThrownBy(() -> DirectoryLock.acquire(layout("j2", "shared")))
                    .isInstanceOf(BookieException.Refused.class)
                    .hasMessageContaining("shared")
                    .hasMessageContaining("in use by another bookie");
            assertThat(held).isNotNull();
        }
    }

    @Test
    void releasesAllDirectoriesWhenLockingFails() {
        try (var held = DirectoryLock.acquire(layout("j1", "shared"))) {
            assertThatThrownBy(() -> DirectoryLock.acquire(layout("j2", "shared")))
                    .isInstanceOf(BookieException.Refused.class);

            try (var other = DirectoryLock.acquire(layout("j2", "d2"))) {
                assertThat(other).isNotSameAs(held);
            }
        }
    }

    /** Tries to lock a directory from a separate process, and exits with status 0 if it succeeds. */
    public static final class Other {
        public static void main(String[] words) {
            DirectoryLock.acquire(Path.of(words[0]), "bookie").close();
        }
    }

    @Test
    void keepsExistingLockAfterFailedAttempt() throws Exception {
        try (var held = DirectoryLock.acquire(layout("j", "d"))) {
            Files.createSymbolicLink(folder.resolve("linked"), folder.resolve("d"));
            for (String way : List.of("d", "linked")) {
                assertThatThrownBy(() -> DirectoryLock.acquire(folder.resolve(way), "bookie"))
                        .hasMessageContaining("in use by another bookie");
            }

            assertThat(takenByAnotherProcess("d")).isFalse();
            assertThat(held).isNotNull();
        }
        assertThat(takenByAnotherProcess("d")).isTrue();
    }

    private boolean takenByAnotherProcess(String directory) throws Exception {
        return new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java")
                                        .toString(),
                                "-Xmx32m",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                                Other.class.getName(),
                                folder.resolve(directory).toString())
                        .redirectErrorStream(true)
                        .redirectOutput(folder.resolve("log").toFile())
                        .start()
                        .waitFor()
                == 0;
    }

    @Test
    void canBeAcquiredAgainAfterClose() {
        DirectoryLock.acquire(layout("j", "d")).close();

        try (var again = DirectoryLock.acquire(layout("j", "d"))) {
            assertThat(again).isNotNull();
        }
    }

    @Test
    void journalAndDataMayShareADirectory() {
        try (var lock = DirectoryLock.acquire(layout("both", "both"))) {
            assertThat(lock).isNotNull();
        }
    }

    @Test
    void refusesAPathThatIsAFile() throws Exception {
        Files.createFile(folder.resolve("file"));

        assertThatThrownBy(() -> DirectoryLock.acquire(layout("file", "d")))
                .isInstanceOf(BookieException.Refused.class)
                .hasMessageContaining("cannot be used");
    }
}
