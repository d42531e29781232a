package io.daybook.namespace.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.objects.ObjectStores;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.SystemClock;
import io.daybook.stream.archive.ArchiveConfig;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StoreProbeTest {
    @TempDir
    Path root;

    @Test
    void findsAGatewayThatRefusesTheObjectsOfCopies() {
        assertThatThrownBy(() -> probe(true, 31 << 20))
                .isInstanceOf(ObjectStoreException.class)
                .hasMessageContainingAll("not one of 32 MiB", "HTTP 413");
    }

    @Test
    void returnsTheWarningsOfTheStoreAndLeavesNoObject() {
        assertThat(probe(true, Long.MAX_VALUE)).containsExactly("versioning");
        assertThat(root).isEmptyDirectory();
    }

    @Test
    void writesLittleToAStoreWithoutSizeLimits() {
        assertThat(probe(false, 100)).containsExactly("versioning");
    }

    @Test
    void onlyWarnsAboutTheGatewayOfAnArchiveThatIsInUse() {
        assertThat(probe(true, 31 << 20, true)).hasSize(2).first().asString().contains("not one of 32 MiB");
        assertThat(root).isEmptyDirectory();
    }

    private List<String> probe(boolean mayLimitPuts, long bytesMax) {
        return probe(mayLimitPuts, bytesMax, false);
    }

    private List<String> probe(boolean mayLimitPuts, long bytesMax, boolean inUse) {
        ArchiveConfig config = ArchiveConfig.DEFAULT.withStores((location, credentials) ->
                new Gateway(ObjectStores.INSTALLED.open(location, null), mayLimitPuts, bytesMax));
        try (ThreadLoop loop = ThreadLoop.start("probe", SystemClock.INSTANCE)) {
            return Awaiting.real(
                    Async.on(loop, () -> StoreProbe.run(root.toString(), inUse, config, new SecureEntropy(), loop)));
        }
    }

    private record Gateway(ObjectStore store, boolean mayLimitPuts, long bytesMax) implements ObjectStore {
        @Override
        public Promise<Void> put(String key, List<byte[]> parts, Loop loop) {
            return parts.stream().mapToLong(part -> part.length).sum() > bytesMax
                    ? loop.failed(new ObjectStoreException(ObjectStoreException.Kind.UNAVAILABLE, "HTTP 413", null))
                    : store.put(key, parts, loop);
        }

        @Override
        public Promise<byte[]> get(String key, long position, int lengthMax, Loop loop) {
            return store.get(key, position, lengthMax, loop);
        }

        @Override
        public Promise<Page> list(String prefix, @Nullable String token, Loop loop) {
            return store.list(prefix, token, loop);
        }

        @Override
        public Promise<Page> listDirectories(String prefix, @Nullable String token, Loop loop) {
            return store.listDirectories(prefix, token, loop);
        }

        @Override
        public Promise<Void> delete(String key, Loop loop) {
            return store.delete(key, loop);
        }

        @Override
        public List<String> warnings() {
            return List.of("versioning");
        }

        @Override
        public void close() {
            store.close();
        }
    }
}
