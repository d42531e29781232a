package io.daybook.ledger.recover;

import java.util.TreeMap;

/**
 * One bookie's state of the ledger in a {@link ModelWorld}. It executes each request atomically and never loses data.
 */
final class ModelBookie {
    final TreeMap<Long, byte[]> entries = new TreeMap<>();
    boolean fenced;
    boolean down;
}
