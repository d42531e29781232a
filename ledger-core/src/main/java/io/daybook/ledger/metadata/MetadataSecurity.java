package io.daybook.ledger.metadata;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsMode;
import io.daybook.base.tls.TlsSettings;
import java.util.Objects;

/**
 * The encryption and authentication of connections to ZooKeeper: the sections {@code metadata.tls} and
 * {@code metadata.sasl} of a configuration.
 *
 * @param tls the TLS settings, in mode {@link TlsMode#OFF} or {@link TlsMode#REQUIRED}
 * @param sasl the SASL login
 */
public record MetadataSecurity(TlsSettings tls, SaslSettings sasl) {
    /** Plaintext connections without a SASL login. */
    public static final MetadataSecurity NONE = new MetadataSecurity(TlsSettings.OFF, SaslSettings.OFF);

    public MetadataSecurity {
        Objects.requireNonNull(sasl, "sasl must not be null; use SaslSettings.OFF");
        if (tls.mode() == TlsMode.COMPATIBLE) {
            throw new IllegalArgumentException("the TLS mode for ZooKeeper must be off or required");
        }
    }

    /**
     * Returns settings that require TLS.
     *
     * @param files the trusted CA certificates, and the certificate of this process if the servers require one
     * @throws IllegalArgumentException if {@code files} names no CA certificates
     */
    public static MetadataSecurity of(TlsConfig files) {
        return new MetadataSecurity(new TlsSettings(TlsMode.REQUIRED, files), SaslSettings.OFF);
    }

    /**
     * Reads the settings.
     *
     * @param metadata the {@code metadata} section, to which invalid values are reported
     */
    public static MetadataSecurity from(ConfigSection metadata) {
        return new MetadataSecurity(tls(metadata.section("tls")), SaslSettings.from(metadata.section("sasl")));
    }

    private static TlsSettings tls(ConfigSection section) {
        String mode = section.text("mode", "off");
        if (!mode.equals("off") && !mode.equals("required")) {
            section.problem("mode", "must be off or required, not '%s'".formatted(mode));
            // Reading the other keys keeps them from being reported as unknown.
            TlsConfig.from(section);
            return TlsSettings.OFF;
        }
        TlsSettings settings = TlsSettings.from(section, false);
        // Files without a mode would silently give plaintext. An empty default tells an explicit "off" from none.
        if (!settings.on() && !settings.equals(TlsSettings.OFF)) {
            if (section.text("mode", "").isEmpty()) {
                section.problem("mode", "is missing, although TLS files are set; set it to required, or to off");
            }
            return TlsSettings.OFF;
        }
        return settings;
    }
}
