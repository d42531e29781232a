package io.daybook.proxy.server;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.seam.HostPort;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a proxy's admin port: section {@code proxy.admin}.
 *
 * @param bind the address to listen on; port 0 selects a free port
 * @param folder the directory of the file {@code admin-token}, which is created if needed; null for a read-only port
 * @param names additional host names that requests may use
 */
public record AdminSettings(HostPort bind, @Nullable Path folder, List<String> names) {
    private static final String LOOPBACK = "127.0.0.1";

    /** Listens on a free loopback port, read-only. */
    public static final AdminSettings DEFAULT = new AdminSettings(new HostPort(LOOPBACK, 0), null);

    public AdminSettings {
        names = List.copyOf(names);
    }

    /** Creates settings without additional host names. */
    public AdminSettings(HostPort bind, @Nullable Path folder) {
        this(bind, folder, List.of());
    }

    /** Reads the section; problems are recorded there. */
    static AdminSettings from(ConfigSection section) {
        int port = section.integer("port", DEFAULT.bind.port(), 0, 65_535);
        String host = section.text("bind", LOOPBACK);
        HostPort bind = new HostPort(host.isEmpty() ? LOOPBACK : host, port);
        String folder = section.text("folder", "");
        List<String> names = section.texts("names");
        try {
            return new AdminSettings(bind, folder.isEmpty() ? null : Path.of(folder), names);
        } catch (InvalidPathException noPath) {
            section.problem("folder", "'%s' is no name of a folder".formatted(folder));
            return new AdminSettings(bind, null, names);
        }
    }

    /** Returns these settings with the admin token in the directory {@code next}. */
    public AdminSettings in(Path next) {
        return new AdminSettings(bind, next, names);
    }
}
