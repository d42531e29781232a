package io.daybook.proxy.server;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.seam.HostPort;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where a proxy answers operators: section {@code proxy.admin}.
 *
 * @param bind where that server listens; port 0 takes any free one
 * @param folder holds the file {@code admin-token}, which is made when it is missing; null: nobody can change anything there
 * @param names further host names under which browsers and monitoring may call it
 */
public record AdminSettings(HostPort bind, @Nullable Path folder, List<String> names) {
    private static final String LOOPBACK = "127.0.0.1";

    /** On any free loopback port, to look at. */
    public static final AdminSettings DEFAULT = new AdminSettings(new HostPort(LOOPBACK, 0), null);

    public AdminSettings {
        names = List.copyOf(names);
    }

    /** Without further names. */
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

    /** With the token in {@code next}. */
    public AdminSettings in(Path next) {
        return new AdminSettings(bind, next, names);
    }
}
