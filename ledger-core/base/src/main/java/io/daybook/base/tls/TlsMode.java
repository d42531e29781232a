package io.daybook.base.tls;

import java.util.Locale;

/** Whether connections between bookies and clients are encrypted. */
public enum TlsMode {
    /** Never. */
    OFF,
    /** Where both sides can: a connection begins in clear and changes to TLS when the client asks for it, as BookKeeper does it. */
    COMPATIBLE,
    /** Always: a Daybook bookie speaks nothing else, a client sends no request before the connection is encrypted. */
    REQUIRED;

    /** As in a configuration file. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
