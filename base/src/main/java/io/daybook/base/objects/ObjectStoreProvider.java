package io.daybook.base.objects;

import io.daybook.base.seam.ObjectStore;
import java.net.URI;

/**
 * A kind of object store that a module offers through {@link java.util.ServiceLoader}. It opens normalized locations.
 */
public interface ObjectStoreProvider extends ObjectStore.Opener {
    /** Returns the URI scheme, in lower case. */
    String scheme();

    /**
     * Returns the canonical form of a location that has this scheme.
     *
     * @throws IllegalArgumentException if it is malformed; the message repeats no part that could be a secret
     */
    String normalize(URI location);
}
