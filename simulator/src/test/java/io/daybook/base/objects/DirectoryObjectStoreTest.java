package io.daybook.base.objects;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreContract;
import io.daybook.base.seam.ObjectStoreException.Kind;
import io.daybook.base.time.SystemClock;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class DirectoryObjectStoreTest extends ObjectStoreContract {
    private static final int SHARED_MODE = Integer.parseInt("2770", 8);

    @TempDir
    Path root;

    @Override
    protected ObjectStore open() {
        return ObjectStores.INSTALLED.open(root.toUri().toString(), null);
    }

    @Override
    protected ObjectStore openMissing() {
        return ObjectStores.INSTALLED.open(root.resolve("missing").toString(), null);
    }

    @ParameterizedTest
    @CsvSource({
        "2770, rwxrwx---, rw-r-----",
        "2755, rwxr-x---, rw-r-----",
        "2700, rwx------, rw-------",
        "0770, rwx------, rw-------"
    })
    void theGroupOfASetgidRootHasAccessWhateverTheUmask(String rootMode, String directoryMode, String fileMode)
            throws Exception {
        Files.setAttribute(root, "unix:mode", Integer.parseInt(rootMode, 8));
        Process child = new ProcessBuilder(
                        "sh",
                        "-c",
                        "umask 077; exec \"$@\"",
                        "sh",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Writer.class.getName(),
                        root.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(child.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(child.waitFor()).as(output).isZero();

        assertThat(List.of(mode("a"), mode("a/b"), mode("a/b/c")))
                .containsExactly(directoryMode, directoryMode, fileMode);
    }

    @Test
    void concurrentPutsCreateTheSameSharedDirectories() throws IOException {
        Files.setAttribute(root, "unix:mode", SHARED_MODE);
        for (int round = 0; round < 20; round++) {
            String prefix = round + "/a/b/";
            IntStream.range(0, 8)
                    .mapToObj(i -> store.put(prefix + i, List.of(), loop()))
                    .toList()
                    .forEach(this::await);
            assertThat(keys(prefix)).hasSize(8);
        }
        assertThat(root).isDirectoryNotContaining("glob:**/" + DirectoryListings.TEMPORARY_PREFIX + "*");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void removesEmptyDirectoriesWithoutFailingConcurrentPuts(boolean shared) throws IOException {
        if (shared) {
            Files.setAttribute(root, "unix:mode", SHARED_MODE);
        }
        for (int i = 0; i < 20; i++) {
            Promise<Void> put = store.put("a/b/c", List.of(), loop());
            while (!put.isDone()) {
                await(store.delete("a/b/other", loop()));
            }
            await(put);
            await(store.delete("a/b/c", loop()));
        }
        assertThat(root).isEmptyDirectory();
    }

    @Test
    void hidesTemporaryFilesAndDeletesStaleOnes() throws IOException {
        Path fresh = Files.createFile(root.resolve(DirectoryListings.TEMPORARY_PREFIX + "1"));
        Path stale = Files.createFile(root.resolve(DirectoryListings.TEMPORARY_PREFIX + "2"));
        Files.setLastModifiedTime(stale, FileTime.fromMillis(0));
        put("a", "x");
        assertThat(keys("")).containsExactly("a");
        assertThat(fresh).exists();
        assertThat(stale).doesNotExist();
    }

    @Test
    void aPageCanBeRequestedAgain() throws IOException {
        put("a/first", "x");
        put("b/x", "x");
        put("b-last", "x");
        for (int i = 0; i < 1000; i++) {
            Files.createFile(root.resolve("b/" + i));
        }
        String token = await(store.list("", null, loop())).next();
        for (int i = 0; i < 2; i++) {
            assertThat(await(store.list("", token, loop())).items())
                    .extracting(ObjectStore.Item::key)
                    .containsExactly("b/999", "b/x", "b-last");
        }
    }

    @Test
    void requestsThatHangTimeOutOrFailOnClose() throws Exception {
        // Opening a named pipe blocks until it has a writer.
        Path pipe = root.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        try (ObjectStore impatient = new DirectoryObjectStore(root, Duration.ofMillis(20))) {
            Promise<byte[]> pending = store.get("pipe", 0, 1, loop());
            assertThat(assertFails(Kind.UNAVAILABLE, impatient.get("pipe", 0, 1, loop())))
                    .hasMessageContaining("timed out");
            store.close();
            assertThat(assertFails(Kind.UNAVAILABLE, pending)).hasMessageContaining("closed");
        } finally {
            FileChannel.open(pipe, StandardOpenOption.READ, StandardOpenOption.WRITE)
                    .close();
        }
    }

    private String mode(String key) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(root.resolve(key)));
    }

    /** Runs in a child JVM, because a JVM cannot change its umask. */
    static final class Writer {
        private Writer() {}

        public static void main(String[] arguments) {
            try (ThreadLoop loop = ThreadLoop.start("writer", SystemClock.INSTANCE);
                    ObjectStore store = ObjectStores.INSTALLED.open(arguments[0], null)) {
                Awaiting.real(store.put("a/b/c", List.of(), loop));
            }
        }
    }
}
