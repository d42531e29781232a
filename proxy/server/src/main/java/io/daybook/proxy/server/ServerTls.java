package io.daybook.proxy.server;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.tls.TlsConfig;
import io.netty.handler.ssl.ClientAuth;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings of a proxy, from the section {@code proxy.tls}.
 *
 * @param files the proxy's certificate and key, and the CA certificates for other proxies and clients; null for
 *     plaintext
 * @param clients whether clients authenticate with certificates
 */
public record ServerTls(@Nullable TlsConfig files, ClientAuth clients) {

    /** The settings for plaintext connections. */
    public static final ServerTls OFF = new ServerTls(null, ClientAuth.NONE);

    /** Parses the settings. Invalid values are reported to {@code section} instead of being thrown. */
    static ServerTls from(ConfigSection section) {
        TlsConfig files = TlsConfig.from(section);
        String mode = section.text("clients", "none");
        ClientAuth clients = switch (mode.toLowerCase(Locale.ROOT)) {
            case "none" -> ClientAuth.NONE;
            case "optional" -> ClientAuth.OPTIONAL;
            case "required" -> ClientAuth.REQUIRE;
            default -> {
                section.problem("clients", "must be none, optional or required, not '%s'".formatted(mode));
                yield ClientAuth.NONE;
            }
        };
        if (files.certificate() == null) {
            if (clients != ClientAuth.NONE) {
                section.problem("certificate", "is missing; name the file with the proxy's certificate and key");
            }
            return OFF;
        }
        if (files.authorities() == null) {
            section.problem(
                    "authorities",
                    "is missing; name the file with the certificates that issue those of other proxies and of clients");
            return OFF;
        }
        return new ServerTls(files, clients);
    }

    /** Returns whether TLS is enabled. */
    public boolean on() {
        return files != null;
    }
}
