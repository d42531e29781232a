package io.daybook.ledger.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;

/**
 * Finds the ledgers from an id on, with a depth-first search that ends at the first directory that has any. An instance
 * is used once, on its loop.
 */
final class LedgerPage {
    private final MetaStore store;
    private final ClusterLayout layout;
    private final long first;
    private final Loop loop;

    // The directories that remain to be listed, with the lowest ids first.
    private final ArrayDeque<Directory> pending = new ArrayDeque<>();

    /**
     * A directory below the root.
     *
     * @param prefix the leading digits of the ids in it
     * @param levels the number of digits in the node names of each level below it
     */
    private record Directory(String path, long prefix, List<Integer> levels) {}

    LedgerPage(MetaStore store, ClusterLayout layout, long first, Loop loop) {
        this.store = store;
        this.layout = layout;
        this.first = first;
        this.loop = loop;
    }

    /** Completes with the next ids in ascending order, or with none if there are no more. */
    Promise<long[]> ids() {
        // After a linearizable read, the other reads of this session see nothing older.
        return store.getLinearizable(layout.root(), loop)
                .thenCompose(root -> store.children(layout.root(), loop))
                .thenCompose(names -> {
                    if (names == null) {
                        throw new MetaException(MetaException.Kind.NO_NODE, "there is no cluster at " + layout.root());
                    }
                    LedgerTree tree = layout.tree();
                    // Directories with shorter names hold smaller ids.
                    names.stream()
                            .filter(tree::isTopDirectory)
                            .sorted(Comparator.comparingInt(String::length)
                                    .thenComparing(Comparator.naturalOrder())
                                    .reversed())
                            .forEach(name ->
                                    push(new Directory("/" + name, Long.parseLong(name), tree.levelsBelow(name))));
                    return pending.isEmpty() ? loop.completed(ledgers("", names)) : search();
                });
    }

    private Promise<long[]> search() {
        Directory directory = pending.poll();
        if (directory == null) {
            return loop.completed(new long[0]);
        }
        return store.children(layout.root() + directory.path(), loop).thenCompose(children -> {
            List<String> names = children == null ? List.of() : children;
            List<Integer> levels = directory.levels();
            if (levels.size() == 1) {
                long[] ids = ledgers(directory.path(), names);
                return ids.length > 0 ? loop.completed(ids) : search();
            }
            names.stream()
                    .filter(name -> LedgerTree.digits(name, levels.get(0)))
                    .sorted(Comparator.reverseOrder())
                    .forEach(name -> push(new Directory(
                            directory.path() + "/" + name,
                            Long.parseLong(directory.prefix() + name),
                            levels.subList(1, levels.size()))));
            return search();
        });
    }

    private void push(Directory directory) {
        long firstPrefix = first;
        for (int digits =
                        directory.levels().stream().mapToInt(Integer::intValue).sum();
                digits > 0;
                digits--) {
            firstPrefix /= 10;
        }
        if (directory.prefix() >= firstPrefix) {
            pending.push(directory);
        }
    }

    private long[] ledgers(String directory, List<String> names) {
        return names.stream()
                .mapToLong(name -> layout.tree().ledgerAt(directory + "/" + name))
                .filter(id -> id >= first)
                .sorted()
                .toArray();
    }
}
