package io.daybook.base.tls;

import java.util.Locale;

/** Whether connections between bookies and clients are encrypted. */
public enum TlsMode {
    /** Connections use plaintext. */
    OFF,
    /**
     * Connections use TLS if both sides support it. A connection starts in plaintext and is upgraded when the client
     * requests it (STARTTLS), as in Apache BookKeeper.
     */
    COMPATIBLE,
    /**
     * Connections always use TLS. A Daybook bookie accepts nothing else, and a client sends no request before the
     * connection is encrypted.
     */
    REQUIRED;

    /** Returns the lower-case name that is used in configuration files. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
