package io.daybook.base.objects;

import io.daybook.base.seam.ObjectStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists the files below a directory in pages, depth first and by name.
 *
 * <p>Recent listings keep their unvisited names between pages, so that a large directory is read once. A token also
 * contains the last key, from which any other listing can continue.
 *
 * <p>Thread safety: a request removes its listing from the shared map, and then owns it.
 */
final class DirectoryListings {
    static final String TEMPORARY_PREFIX = ".daybook-tmp-";

    private static final int PAGE_ITEMS = 1000;
    private static final int SUSPENDED_MAX = 16;

    private final Path root;
    private final Map<String, Deque<String>> suspended = new LinkedHashMap<>();

    DirectoryListings(Path root) {
        this.root = root;
    }

    ObjectStore.Page page(String prefix, @Nullable String token, Runnable progress) throws IOException {
        String after = token == null ? "" : token.substring(token.indexOf(':') + 1);
        Deque<String> unvisited = token == null ? null : resume(token);
        if (unvisited == null) {
            unvisited = new ArrayDeque<>();
            pushChildren(prefix, after, unvisited);
        }
        List<ObjectStore.Item> items = new ArrayList<>();
        while (!unvisited.isEmpty() && items.size() < PAGE_ITEMS) {
            String key = unvisited.pop();
            BasicFileAttributes attributes = attributesIfPresent(root.resolve(key));
            progress.run();
            if (attributes == null) {
                continue;
            }
            if (attributes.isDirectory()) {
                pushChildren(key + "/", after, unvisited);
            } else if (!key.equals(after)) {
                items.add(new ObjectStore.Item(
                        key, attributes.size(), attributes.lastModifiedTime().toMillis()));
            }
        }
        return new ObjectStore.Page(
                items, unvisited.isEmpty() ? null : suspend(items.getLast().key(), unvisited));
    }

    /** Returns all directories directly below {@code prefix} in one page. */
    ObjectStore.Page directories(String prefix, Runnable progress) throws IOException {
        List<ObjectStore.Item> items = new ArrayList<>();
        for (String name : names(root.resolve(prefix))) {
            BasicFileAttributes attributes = isHidden(name) ? null : attributesIfPresent(root.resolve(prefix + name));
            progress.run();
            if (attributes != null && attributes.isDirectory()) {
                items.add(new ObjectStore.Item(prefix + name + "/", 0, 0));
            }
        }
        return new ObjectStore.Page(items, null);
    }

    static @Nullable BasicFileAttributes attributesIfPresent(Path file) throws IOException {
        try {
            return Files.readAttributes(file, BasicFileAttributes.class);
        } catch (NoSuchFileException deleted) {
            return null;
        }
    }

    private void pushChildren(String prefix, String after, Deque<String> unvisited) throws IOException {
        String first =
                after.startsWith(prefix) ? after.substring(prefix.length()).split("/", 2)[0] : "";
        names(root.resolve(prefix)).stream()
                .filter(name -> name.compareTo(first) >= 0 && !isHidden(name))
                .sorted(Comparator.reverseOrder())
                .forEach(name -> unvisited.push(prefix + name));
    }

    /**
     * Hides incomplete objects, and what file systems add: recovered files, snapshots, and deleted files that are still
     * open.
     */
    private static boolean isHidden(String name) {
        return name.startsWith(TEMPORARY_PREFIX)
                || name.equals("lost+found")
                || name.equals(".snapshot")
                || name.startsWith(".nfs");
    }

    private static List<String> names(Path directory) throws IOException {
        try (Stream<Path> children = Files.list(directory)) {
            return children.map(child -> child.getFileName().toString()).toList();
        } catch (NoSuchFileException | NotDirectoryException absent) {
            return List.of();
        } catch (UncheckedIOException failure) {
            throw Objects.requireNonNull(failure.getCause());
        }
    }

    private synchronized @Nullable Deque<String> resume(String token) {
        return suspended.remove(token);
    }

    private synchronized String suspend(String lastKey, Deque<String> unvisited) {
        if (suspended.size() == SUSPENDED_MAX) {
            suspended.remove(suspended.keySet().iterator().next());
        }
        String token = UUID.randomUUID() + ":" + lastKey;
        suspended.put(token, unvisited);
        return token;
    }
}
