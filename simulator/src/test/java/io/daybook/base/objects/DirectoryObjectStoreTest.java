package io.daybook.base.objects;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Promise;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreContract;
import io.daybook.base.seam.ObjectStoreException.Kind;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectoryObjectStoreTest extends ObjectStoreContract {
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

    @Test
    void removesEmptyDirectoriesWithoutFailingConcurrentPuts() {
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
}
