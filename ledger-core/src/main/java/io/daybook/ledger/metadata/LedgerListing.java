package io.daybook.ledger.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Lists the ids of all ledgers by reading the tree of ledger nodes level by level. An instance is used once, on its
 * loop.
 *
 * <p>The result is never incomplete (R66). A directory that is deleted during the listing was empty at that moment, and
 * any other failure fails the whole listing.
 */
final class LedgerListing {
    private static final int READ_PARALLELISM = 64;

    private final MetaStore store;
    private final ClusterLayout layout;
    private final Loop loop;
    private final LongStream.Builder ids = LongStream.builder();
    private final List<Directory> nextLevel = new ArrayList<>();

    /**
     * A directory that has not been listed yet.
     *
     * @param levels the number of digits in the node names of each level below this directory
     */
    private record Directory(String path, List<Integer> levels) {}

    LedgerListing(MetaStore store, ClusterLayout layout, Loop loop) {
        this.store = store;
        this.layout = layout;
        this.loop = loop;
    }

    /** Completes with all ids in ascending order. */
    Promise<long[]> ids() {
        // After a linearizable read, the other reads of this session see nothing older.
        return store.getLinearizable(layout.root(), loop)
                .thenCompose(root -> store.children(layout.root(), loop))
                .thenCompose(names -> {
                    if (names == null) {
                        throw new MetaException(Kind.NO_NODE, "there is no cluster at " + layout.root());
                    }
                    names.forEach(this::addChildOfRoot);
                    return listNextLevel();
                });
    }

    private Promise<long[]> listNextLevel() {
        if (nextLevel.isEmpty()) {
            return loop.completed(ids.build().sorted().toArray());
        }
        List<Directory> level = List.copyOf(nextLevel);
        nextLevel.clear();
        return Async.forEach(loop, level, READ_PARALLELISM, this::list).thenCompose(done -> listNextLevel());
    }

    private Promise<Void> list(Directory directory) {
        List<Integer> levels = directory.levels();
        return store.children(directory.path(), loop).thenAccept(names -> {
            for (String name : names == null ? List.<String>of() : names) {
                String path = directory.path() + "/" + name;
                if (levels.size() == 1) {
                    addIfLedger(path);
                } else if (LedgerTree.digits(name, levels.get(0))) {
                    nextLevel.add(new Directory(path, levels.subList(1, levels.size())));
                }
            }
        });
    }

    private void addChildOfRoot(String name) {
        if (layout.tree().isTopDirectory(name)) {
            nextLevel.add(
                    new Directory(layout.root() + "/" + name, layout.tree().levelsBelow(name)));
        } else {
            addIfLedger(layout.root() + "/" + name);
        }
    }

    private void addIfLedger(String path) {
        long id = layout.tree().ledgerAt(path.substring(layout.root().length()));
        if (id >= 0) {
            ids.add(id);
        }
    }
}
