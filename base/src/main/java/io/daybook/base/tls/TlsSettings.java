package io.daybook.base.tls;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.error.Check;

/**
 * The TLS settings of a bookie or client, from a {@code tls} section of the configuration.
 *
 * @param mode whether connections are encrypted
 * @param files the certificates and keys, which are ignored if the mode is {@link TlsMode#OFF}
 */
public record TlsSettings(TlsMode mode, TlsConfig files) {
    /** The settings for plaintext connections. */
    public static final TlsSettings OFF = new TlsSettings(TlsMode.OFF, new TlsConfig(null, null, null, null, false));

    public TlsSettings {
        Check.argument(
                mode == TlsMode.OFF || files.authorities() != null,
                "TLS needs authorities (CA certificates) to verify peers");
    }

    /**
     * Reads the settings from {@code section}, to which invalid values are reported.
     *
     * @param server whether this process accepts connections, in which case it needs a certificate
     */
    public static TlsSettings from(ConfigSection section, boolean server) {
        String text = section.text("mode", TlsMode.OFF.toString());
        TlsConfig files = TlsConfig.from(section);
        TlsMode mode = null;
        for (TlsMode each : TlsMode.values()) {
            mode = each.toString().equals(text) ? each : mode;
        }
        if (mode == null) {
            section.problem("mode", "must be off, compatible or required, not '%s'".formatted(text));
            return OFF;
        }
        if (mode == TlsMode.OFF) {
            return new TlsSettings(mode, files);
        }
        if (files.authorities() == null) {
            section.problem(
                    "authorities", "is missing; name the file with the CA certificates that are used to verify peers");
            return OFF;
        }
        if (server && files.certificate() == null) {
            section.problem("certificate", "is missing; name the file with the bookie's certificate and key");
            return OFF;
        }
        return new TlsSettings(mode, files);
    }

    /** Returns whether the mode is not {@link TlsMode#OFF}. */
    public boolean on() {
        return mode != TlsMode.OFF;
    }
}
