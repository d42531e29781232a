package io.daybook.proxy.token;

/** Thrown when a key cannot be used for tokens. The message gives the reason, and never contains key material. */
final class UnusableKeyException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    UnusableKeyException(String reason) {
        super(reason);
    }

    static UnusableKeyException unsupportedType() {
        return new UnusableKeyException("it is not a valid RSA, P-256, P-384, P-521 or Ed25519 key");
    }
}
