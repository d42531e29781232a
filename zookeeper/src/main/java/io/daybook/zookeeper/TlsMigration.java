package io.daybook.zookeeper;

import java.util.Locale;

/** The steps by which a running ensemble changes from plaintext to TLS. Neighbouring steps can communicate. */
public enum TlsMigration {
    /** No migration is in progress. A server with a certificate uses only TLS. */
    OFF,
    /** All ports accept both TLS and plaintext. The member connects to the others in plaintext. */
    ACCEPT,
    /** All ports accept both TLS and plaintext. The member connects to the others with TLS. */
    CONNECT;

    /** Returns the lower-case name that is used in configuration files. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
