package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.objects.ObjectStores;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreContract;
import io.daybook.base.seam.ObjectStoreException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the S3 store against SeaweedFS. */
@Tag("process")
final class SeaweedFsStoreTest extends ObjectStoreContract {
    private static SeaweedFs server;

    @BeforeAll
    static void startServer(@TempDir Path directory) throws Exception {
        server = SeaweedFs.start(directory);
    }

    @AfterAll
    static void stopServer() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    protected ObjectStore open() {
        return server.open(UUID.randomUUID().toString());
    }

    @Override
    protected ObjectStore openMissing() {
        return ObjectStores.INSTALLED.open(
                server.location("a").replace(SeaweedFs.BUCKET, "missing"), server.credentialsFile());
    }

    /** SeaweedFS treats a put into a missing bucket as a request to create the bucket, which it denies. */
    @Test
    @Override
    protected void aMissingStoreIsUnavailable() {
        try (ObjectStore missing = openMissing()) {
            assertFails(Kind.DENIED, missing.put("a", List.of(), loop()));
            assertFails(Kind.UNAVAILABLE, missing.get("a", 0, 1, loop()));
            assertFails(Kind.UNAVAILABLE, missing.list("", null, loop()));
            assertFails(Kind.UNAVAILABLE, missing.delete("a", loop()));
        }
    }

    @Test
    void deniesAWrongSecret(@TempDir Path directory) throws IOException {
        Path wrong = Files.writeString(
                directory.resolve("credentials"),
                Files.readString(server.credentialsFile()).replace(SeaweedFs.SECRET_KEY, "wrong"));
        try (ObjectStore denied = ObjectStores.INSTALLED.open(server.location("a"), wrong)) {
            assertAllFail(Kind.DENIED, denied);
        }
    }

    @Test
    void listsMoreThanOnePage() {
        List<String> keys =
                IntStream.range(0, 1010).mapToObj(i -> "a/" + i % 7 + "/" + i).toList();
        keys.forEach(key -> put(key, ""));
        assertThat(keys("a/")).containsExactlyInAnyOrderElementsOf(keys);
    }

    @Test
    void readsALargeObjectAfterAKill() throws Exception {
        byte[] bytes = new byte[32 << 20];
        new Random(1).nextBytes(bytes);
        await(store.put("large", List.of(bytes), loop()));
        server.kill();
        try {
            assertAllFail(Kind.UNAVAILABLE, store);
        } finally {
            server.restart();
        }
        assertThat(Arrays.mismatch(await(store.get("large", 0, Integer.MAX_VALUE, loop())), bytes))
                .isEqualTo(-1);
    }
}
