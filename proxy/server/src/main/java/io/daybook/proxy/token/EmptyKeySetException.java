package io.daybook.proxy.token;

/**
 * Thrown when a JWK set is valid but contains no signature key. The distinction from other errors matters when a key
 * file is reloaded: an empty set revokes the file's previous keys, but a damaged file leaves them in use.
 */
public final class EmptyKeySetException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    EmptyKeySetException(String message) {
        super(message);
    }
}
