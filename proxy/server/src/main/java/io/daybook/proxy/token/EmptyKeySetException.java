package io.daybook.proxy.token;

/** A JWK set is valid, but has no signature key. Unlike a damaged file, it withdraws the keys that it had before. */
public final class EmptyKeySetException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    EmptyKeySetException(String message) {
        super(message);
    }
}
