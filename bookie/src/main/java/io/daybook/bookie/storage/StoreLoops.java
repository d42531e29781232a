package io.daybook.bookie.storage;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;

/**
 * The loops on which an entry store runs.
 *
 * @param owners the event loops among which the ledgers are divided; each has its own caches, and the store never
 *     blocks them
 * @param flush the loop that writes the entry logs and the index; may block
 * @param readers the loops that query the index and read entry logs; may block
 */
public record StoreLoops(Loops owners, Loop flush, Loops readers) {}
