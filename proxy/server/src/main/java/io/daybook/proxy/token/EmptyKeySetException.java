package io.daybook.proxy.token;

/**
 * Thrown when a JWK set is valid but contains no signature key. Such a set revokes the keys that it contained before,
 * whereas the keys of a damaged file stay in use.
 */
public final class EmptyKeySetException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    EmptyKeySetException(String message) {
        super(message);
    }
}
