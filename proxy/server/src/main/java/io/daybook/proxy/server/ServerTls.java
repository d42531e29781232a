package io.daybook.proxy.server;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.tls.TlsConfig;
import io.netty.handler.ssl.ClientAuth;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * How a proxy speaks TLS: section {@code proxy.tls}. Without a certificate it speaks none.
 *
 * @param files certificate, key, and the authorities by which it knows other proxies and its clients; null: no TLS
 * @param clients whether clients show certificates
 */
public record ServerTls(@Nullable TlsConfig files, ClientAuth clients) {

    /** Everything in clear. */
    public static final ServerTls OFF = new ServerTls(null, ClientAuth.NONE);

    /** Reads the section; problems are recorded there. */
    static ServerTls from(ConfigSection section) {
        TlsConfig files = TlsConfig.from(section);
        String word = section.text("clients", "none");
        ClientAuth clients = switch (word.toLowerCase(Locale.ROOT)) {
            case "none" -> ClientAuth.NONE;
            case "optional" -> ClientAuth.OPTIONAL;
            case "required" -> ClientAuth.REQUIRE;
            default -> {
                section.problem(
                        "clients",
                        "says whether clients show certificates: none, optional or required, not '%s'".formatted(word));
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
                    "is missing; name the file with the certificates that those of other proxies and of clients lead to");
            return OFF;
        }
        return new ServerTls(files, clients);
    }

    /** Whether the proxy speaks TLS. */
    public boolean on() {
        return files != null;
    }
}
