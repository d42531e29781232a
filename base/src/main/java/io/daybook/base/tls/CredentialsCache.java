package io.daybook.base.tls;

import io.daybook.base.Internal;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a value that is expensive to derive from TLS credentials, until they are reloaded. Thread-safe.
 *
 * @hidden
 */
@Internal
public final class CredentialsCache<T> {
    private record Entry<T>(TlsCredentials credentials, T value) {}

    private final Function<TlsCredentials, T> derive;
    private volatile @Nullable Entry<T> last;

    public CredentialsCache(Function<TlsCredentials, T> derive) {
        this.derive = derive;
    }

    /** Returns the value for {@code credentials}. Concurrent callers may each derive it. */
    @SuppressWarnings("ReferenceEquality") // a reload creates a new object, and equals() would encode the key
    public T get(TlsCredentials credentials) {
        Entry<T> entry = last;
        if (entry == null || entry.credentials != credentials) {
            entry = new Entry<>(credentials, derive.apply(credentials));
            last = entry;
        }
        return entry.value;
    }
}
