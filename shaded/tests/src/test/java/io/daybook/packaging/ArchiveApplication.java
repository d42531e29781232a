package io.daybook.packaging;

import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.objects.ObjectStores;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.time.SystemClock;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;

/** Sends one request to an object store. Its argument is a location, a space, and a credentials file. */
public final class ArchiveApplication implements Function<String, List<String>> {
    @Override
    public List<String> apply(String argument) {
        String[] parts = argument.split(" ", 2);
        try (ThreadLoop loop = ThreadLoop.start("application", SystemClock.INSTANCE);
                ObjectStore store = ObjectStores.INSTALLED.open(parts[0], Path.of(parts[1]))) {
            return store.list("", null, loop).join().items().stream()
                    .map(ObjectStore.Item::key)
                    .toList();
        }
    }
}
