package io.daybook.proxy.server;

import io.daybook.base.config.AdminSection;
import io.daybook.base.config.ConfigSection;
import io.daybook.base.seam.HostPort;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a proxy's admin port, from the section {@code proxy.admin}.
 *
 * @param bind the address to listen on; port 0 selects a free port
 * @param folder the directory of the file {@code admin-token}, which is created if needed; null for a read-only port
 * @param names additional host names that requests may use
 * @param tls whether the port uses HTTPS, with the certificate of {@code proxy.tls}
 */
public record AdminSettings(HostPort bind, @Nullable Path folder, List<String> names, boolean tls) {
    /** The default settings: a free loopback port, read-only. */
    public static final AdminSettings DEFAULT = new AdminSettings(AdminSection.DEFAULT_BIND, null);

    public AdminSettings {
        names = List.copyOf(names);
    }

    /** Creates settings without HTTPS. */
    public AdminSettings(HostPort bind, @Nullable Path folder, List<String> names) {
        this(bind, folder, names, false);
    }

    /** Creates settings without additional host names. */
    public AdminSettings(HostPort bind, @Nullable Path folder) {
        this(bind, folder, List.of());
    }

    /** Parses the settings. Invalid values are reported to {@code section} instead of being thrown. */
    static AdminSettings from(ConfigSection section) {
        AdminSection admin = AdminSection.from(section);
        AdminSettings readOnly = new AdminSettings(admin.bind(), null, admin.names(), admin.tls());
        String folder = section.text("folder", "");
        try {
            return folder.isEmpty() ? readOnly : readOnly.in(Path.of(folder));
        } catch (InvalidPathException invalid) {
            section.problem("folder", "'%s' is not a valid directory name".formatted(folder));
            return readOnly;
        }
    }

    /** Returns these settings with the admin token in the directory {@code next}. */
    public AdminSettings in(Path next) {
        return new AdminSettings(bind, next, names, tls);
    }
}
