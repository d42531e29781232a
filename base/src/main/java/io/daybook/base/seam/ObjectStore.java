package io.daybook.base.seam;

import io.daybook.base.Internal;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A flat set of objects, such as a bucket or a directory. Keys consist of names that are separated by {@code /}.
 *
 * <p>Every request has a timeout, and fails with {@link ObjectStoreException}. A put or delete that has failed may
 * still be applied, even after later requests.
 *
 * <p>Thread safety: all methods may be called from any thread, and none blocks. Promises complete on the loop that the
 * caller passes.
 *
 * @hidden
 */
@Internal
public interface ObjectStore extends AutoCloseable {
    /**
     * Atomically and durably creates or replaces an object with the concatenation of {@code parts}, which must not be
     * modified.
     */
    Promise<Void> put(String key, List<byte[]> parts, Loop loop);

    /**
     * Reads up to {@code lengthMax} bytes. The result is shorter, or empty, only where the object ends. Fails with
     * ABSENT for an unknown key.
     */
    Promise<byte[]> get(String key, long position, int lengthMax, Loop loop);

    /**
     * Lists objects at any depth, in an unspecified order.
     *
     * @param prefix empty, or ends with {@code /}
     * @param token null for the first page, and then the {@link Page#next} of the previous one
     */
    Promise<Page> list(String prefix, @Nullable String token, Loop loop);

    /**
     * Like {@link #list}, but returns one item for each directory directly below {@code prefix}, however many objects
     * it has. The key of an item ends with {@code /}, and its size and time are 0. A store may also list empty
     * directories.
     */
    Promise<Page> listDirectories(String prefix, @Nullable String token, Loop loop);

    /** Deletes an object. Succeeds if the key is absent. */
    Promise<Void> delete(String key, Loop loop);

    /** Returns whether large puts may fail although small ones succeed, as they do behind some HTTP gateways. */
    default boolean mayLimitPuts() {
        return false;
    }

    /**
     * Returns what the responses so far have shown to be wrong with the store's configuration, each with its remedy.
     * Sends no request.
     */
    default List<String> warnings() {
        return List.of();
    }

    /** Releases threads and connections. Pending and later requests fail with UNAVAILABLE. */
    @Override
    void close();

    /**
     * A listed object. Its time is from the clock of the store.
     *
     * @hidden
     */
    record Item(String key, long bytes, long modifiedMillis) {}

    /**
     * A part of a listing.
     *
     * @param next the token of the next page, or null if this is the last one
     * @hidden
     */
    record Page(List<Item> items, @Nullable String next) {}

    /**
     * Opens stores by their location.
     *
     * @hidden
     */
    interface Opener {
        /**
         * Returns a store without sending a request.
         *
         * @param credentials a file that is read again when it changes, or null for the store's default sources
         * @throws IllegalArgumentException if the location is malformed
         * @throws ObjectStoreException with UNSUPPORTED if the module for this kind of store is missing
         */
        ObjectStore open(String location, @Nullable Path credentials);
    }
}
