package io.daybook.cli.config;

import io.daybook.base.config.AdminSection;
import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.DataSize;
import io.daybook.base.seam.HostPort;
import io.daybook.base.tls.TlsConfig;
import io.daybook.namespace.retention.RewriteLimits;
import io.daybook.namespace.summary.ScanConfig;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the section {@code janitor}. The janitor of a proxy uses only {@code scan} and {@code rewrite}.
 *
 * @param bind the address of the admin port of {@code cluster janitor}; port 0 selects a free port
 * @param names additional host names that requests to the admin port may use
 * @param tls the certificate of the admin port, or null for plaintext
 * @param scan the settings of the metrics of streams and cursors
 * @param rewrite the resources for merging and compaction
 */
public record JanitorSettings(
        HostPort bind, List<String> names, @Nullable TlsConfig tls, ScanConfig scan, RewriteLimits rewrite) {
    /**
     * Parses the settings.
     *
     * @param section the section {@code janitor}, to which invalid values are reported
     */
    public static JanitorSettings from(ConfigSection section) {
        ConfigSection admin = section.section("admin");
        AdminSection server = AdminSection.from(admin);
        HostPort bind = server.bind();
        boolean https = server.tls();
        TlsConfig files = TlsConfig.from(section.section("tls"));
        boolean plaintextAllowed = section.bool("unsafe-plaintext", false);
        if (https && files.certificate() == null) {
            admin.problem("tls", "is true, but the janitor has no certificate; set janitor.tls.certificate");
        } else if (!https && files.certificate() != null) {
            section.problem("tls.certificate", "is used only for HTTPS on the admin port; set janitor.admin.tls");
        } else if (!https && !plaintextAllowed && !bind.isLoopback()) {
            admin.problem(
                    "bind",
                    "is %s, but the admin port is plaintext; leave it at 127.0.0.1, set janitor.admin.tls, or allow it with janitor.unsafe-plaintext"
                            .formatted(bind.host()));
        }
        return new JanitorSettings(
                bind,
                server.names(),
                https ? files : null,
                ScanConfig.from(section),
                new RewriteLimits(
                        section.section("rewrite")
                                .size(
                                        "rate",
                                        RewriteLimits.DEFAULT.rate(),
                                        DataSize.kibibytes(64),
                                        DataSize.gibibytes(10)),
                        section.section("compaction")
                                .size(
                                        "memory",
                                        RewriteLimits.DEFAULT.compactionMemory(),
                                        DataSize.mebibytes(1),
                                        DataSize.gibibytes(8))));
    }
}
