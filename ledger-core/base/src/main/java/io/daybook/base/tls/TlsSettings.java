package io.daybook.base.tls;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.error.Check;

/**
 * Whether and how the connections of a bookie or a client are encrypted: a section {@code tls} of the configuration file.
 *
 * @param files not used while the mode is {@link TlsMode#OFF}
 */
public record TlsSettings(TlsMode mode, TlsConfig files) {
    /** Everything in clear. */
    public static final TlsSettings OFF = new TlsSettings(TlsMode.OFF, new TlsConfig(null, null, null, null, false));

    public TlsSettings {
        Check.argument(mode == TlsMode.OFF || files.authorities() != null, "TLS needs authorities to know peers by");
    }

    /**
     * Reads the section; problems are recorded there.
     *
     * @param server whether others connect too, which needs a certificate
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
            section.problem("authorities", "is missing; name the file with the certificates that peers' must lead to");
            return OFF;
        }
        if (server && files.certificate() == null) {
            section.problem("certificate", "is missing; name the file with the bookie's certificate and key");
            return OFF;
        }
        return new TlsSettings(mode, files);
    }

    public boolean on() {
        return mode != TlsMode.OFF;
    }
}
