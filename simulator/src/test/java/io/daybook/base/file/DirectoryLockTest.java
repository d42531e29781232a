package io.daybook.base.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryLockTest {
    @TempDir
    private Path folder;

    private static final class Refused extends DaybookException {
        private static final long serialVersionUID = 1;

        Refused(String message, @Nullable Throwable cause) {
            super(Advice.GIVE_UP, message, cause);
        }
    }

    private DirectoryLock lock(String... directories) {
        return DirectoryLock.acquire(Stream.of(directories).map(folder::resolve).toList(), "bookie", Refused::new);
    }

    @Test
    void createsDirectoriesWithOwnerOnlyPermissions() throws Exception {
        try (var lock = lock("j", "deep/d")) {
            assertThat(lock).isNotNull();
            for (String directory : new String[] {"j", "deep", "deep/d"}) {
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(folder.resolve(directory))))
                        .isEqualTo("rwx------");
            }
        }
    }

    @Test
    void refusesADirectoryThatIsInUseAndNamesIt() {
        try (var held = lock("j1", "shared")) {
            assertThatThrownBy(() -> lock("j2", "shared"))
                    .isInstanceOf(Refused.class)
                    .hasMessageContaining("shared")
                    .hasMessageContaining("in use by another bookie");
            assertThat(held).isNotNull();
        }
    }

    @Test
    void releasesAllDirectoriesWhenLockingFails() {
        try (var held = lock("j1", "shared")) {
            assertThatThrownBy(() -> lock("j2", "shared")).isInstanceOf(Refused.class);

            try (var other = lock("j2", "d2")) {
                assertThat(other).isNotSameAs(held);
            }
        }
    }

    /** Tries to lock a directory from a separate process, and exits with status 0 if it succeeds. */
    public static final class Other {
        public static void main(String[] words) {
            DirectoryLock.acquire(List.of(Path.of(words[0])), "bookie", Refused::new)
                    .close();
        }
    }

    @Test
    void keepsExistingLockAfterFailedAttempt() throws Exception {
        try (var held = lock("j", "d")) {
            Files.createSymbolicLink(folder.resolve("linked"), folder.resolve("d"));
            for (String way : List.of("d", "linked")) {
                assertThatThrownBy(() -> lock(way)).hasMessageContaining("in use by another bookie");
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
        lock("j", "d").close();

        try (var again = lock("j", "d")) {
            assertThat(again).isNotNull();
        }
    }

    @Test
    void journalAndDataMayShareADirectory() {
        try (var lock = lock("both", "both")) {
            assertThat(lock).isNotNull();
        }
    }

    @Test
    void refusesAPathThatIsAFile() throws Exception {
        Files.createFile(folder.resolve("file"));

        assertThatThrownBy(() -> lock("file", "d")).isInstanceOf(Refused.class).hasMessageContaining("cannot be used");
    }
}
