package io.daybook.bookie.index;

import io.daybook.bookie.BookieException;
import java.util.List;
import java.util.function.Function;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** A cursor over a RocksDB iterator, which it owns. Not thread-safe. */
final class RocksCursor implements Rows.Cursor {
    private final RocksIterator iterator;
    // Native objects that the iterator uses. They must be closed after it.
    private final List<AbstractNativeReference> borrowed;
    private final Function<RocksDBException, BookieException> translateFailure;

    RocksCursor(
            RocksIterator iterator,
            List<AbstractNativeReference> borrowed,
            Function<RocksDBException, BookieException> translateFailure) {
        this.iterator = iterator;
        this.borrowed = borrowed;
        this.translateFailure = translateFailure;
    }

    @Override
    public void seek(byte[] key) {
        iterator.seek(key);
    }

    @Override
    public void seekBack(byte[] key) {
        iterator.seekForPrev(key);
    }

    @Override
    public void next() {
        iterator.next();
    }

    @Override
    public void previous() {
        iterator.prev();
    }

    /**
     * Checks the iterator's status too, because an iterator becomes invalid both at the end and on corruption
     * (R27).
     */
    @Override
    public boolean valid() {
        boolean valid = iterator.isValid();
        if (!valid) {
            try {
                iterator.status();
            } catch (RocksDBException failure) {
                throw translateFailure.apply(failure);
            }
        }
        return valid;
    }

    @Override
    public byte[] key() {
        return iterator.key();
    }

    @Override
    public byte[] value() {
        return iterator.value();
    }

    @Override
    public void close() {
        iterator.close();
        borrowed.forEach(AbstractNativeReference::close);
    }
}
