package io.daybook.zookeeper;

import io.daybook.base.config.AdminSection;
import io.daybook.base.config.ConfigSection;
import io.daybook.base.seam.HostPort;
import io.daybook.base.tls.TlsConfig;
import io.netty.util.NetUtil;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The settings of {@code daybook zookeeper}: section {@code zookeeper} of the configuration file.
 *
 * @param data the data directory, or null if it is not set
 * @param bind the address of the client port; the quorum and election ports use the same host
 * @param id this member's id, or 0 if there are no {@code servers}
 * @param servers all members of the ensemble; with fewer than two, the server is standalone
 * @param syncTimeout how long a leader and a follower wait for each other before they assume a failure
 * @param initTimeout how long a follower may take to copy the leader's data
 * @param tls the TLS files, or null for plaintext
 * @param migration whether plaintext is still in use although there are TLS files
 * @param admin the settings of the admin port, or null if it is off
 */
public record ZooKeeperConfig(
        @Nullable Path data,
        HostPort bind,
        int id,
        List<MemberAddress> servers,
        Duration syncTimeout,
        Duration initTimeout,
        @Nullable TlsConfig tls,
        TlsMigration migration,
        @Nullable AdminPort admin) {
    private static final String LOOPBACK = "127.0.0.1";
    private static final int PORT_MAX = 65_535;

    /**
     * The settings of the admin port.
     *
     * @param bind the address to listen on
     * @param names additional host names that the server accepts in the {@code Host} header
     * @param tls whether the port serves HTTPS with the server's certificate
     */
    public record AdminPort(HostPort bind, List<String> names, boolean tls) {}

    public ZooKeeperConfig {
        servers = List.copyOf(servers);
    }

    /**
     * Reads the settings.
     *
     * @param section the section {@code zookeeper}, to which invalid values are reported
     */
    public static ZooKeeperConfig from(ConfigSection section) {
        Path data = data(section);
        int port = section.integer("port", 2181, 0, PORT_MAX);
        HostPort bind = new HostPort(bindHost(section), port);
        int id = section.integer("id", 0, 0, MemberAddress.ID_MAX);
        List<MemberAddress> servers = servers(section, id, port);
        Duration syncTimeout =
                section.duration("sync-timeout", Duration.ofSeconds(2), Duration.ofSeconds(1), Duration.ofMinutes(1));
        Duration initTimeout =
                section.duration("init-timeout", Duration.ofSeconds(10), Duration.ofSeconds(2), Duration.ofMinutes(10));
        TlsMigration migration = migration(section.section("tls"));
        TlsConfig tls = tls(section.section("tls"), migration);
        if (!section.bool("unsafe-plaintext", false) && !bind.isLoopback()) {
            if (tls == null) {
                section.problem(
                        "bind",
                        "is %s, where other machines could read and change all metadata; set zookeeper.tls.certificate and zookeeper.tls.authorities, or zookeeper.unsafe-plaintext: true on a trusted network"
                                .formatted(bind.host()));
            } else if (migration != TlsMigration.OFF) {
                section.problem(
                        "unsafe-plaintext",
                        "must be true until the migration to TLS is complete, because %s accepts plaintext"
                                .formatted(bind));
            }
        }
        if (servers.size() > 1
                && bind.isLoopback()
                && servers.stream()
                        .anyMatch(each -> each.id() == id && !each.quorum().isLoopback())) {
            section.problem(
                    "bind",
                    "is %s, which the other members cannot reach; use an address of this machine, or 0.0.0.0"
                            .formatted(bind.host()));
        }
        AdminPort admin = admin(section.section("admin"), tls != null);
        return new ZooKeeperConfig(data, bind, id, servers, syncTimeout, initTimeout, tls, migration, admin);
    }

    private static @Nullable Path data(ConfigSection section) {
        String text = section.text("data", "");
        try {
            return text.isEmpty() ? null : Path.of(text);
        } catch (InvalidPathException invalid) {
            section.problem("data", "'%s' is not a valid directory name".formatted(text));
            return null;
        }
    }

    private static String bindHost(ConfigSection section) {
        String host = section.text("bind", LOOPBACK);
        if (!host.matches("[A-Za-z0-9._-]+") && !NetUtil.isValidIpV6Address(host)) {
            section.problem("bind", "is '%s', but must be a host name or an address, without a port".formatted(host));
            return LOOPBACK;
        }
        return host.replaceAll("[\\[\\]]", "");
    }

    private static List<MemberAddress> servers(ConfigSection section, int id, int clientPort) {
        List<MemberAddress> servers = new ArrayList<>();
        for (String text : section.texts("servers")) {
            try {
                servers.add(MemberAddress.parse(text));
            } catch (IllegalArgumentException invalid) {
                section.problem("servers", String.valueOf(invalid.getMessage()));
                return List.of();
            }
        }
        Set<Integer> ids = new HashSet<>();
        Set<HostPort> addresses = new HashSet<>();
        for (MemberAddress member : servers) {
            if (!ids.add(member.id())) {
                section.problem("servers", "has the id %d twice; give each member its own id".formatted(member.id()));
            }
            for (HostPort address : List.of(member.quorum(), member.election())) {
                if (!addresses.add(address) || (member.id() == id && address.port() == clientPort)) {
                    section.problem("servers", "%s is used twice; choose another port".formatted(address));
                }
            }
        }
        if (servers.size() == 2) {
            section.problem(
                    "servers", "has two members, which cannot survive the failure of either; use three or five");
        }
        if (servers.isEmpty() && id != 0) {
            section.problem("id", "is set, but zookeeper.servers is empty; list all members there");
        } else if (!servers.isEmpty() && !ids.contains(id)) {
            section.problem("id", "must be this member's id in zookeeper.servers: one of " + new TreeSet<>(ids));
        }
        return servers;
    }

    private static TlsMigration migration(ConfigSection section) {
        String text = section.text("migration", TlsMigration.OFF.toString());
        for (TlsMigration each : TlsMigration.values()) {
            if (each.toString().equals(text)) {
                return each;
            }
        }
        if (!AdminSection.OFF.contains(text)) {
            section.problem("migration", "must be off, accept or connect, not '%s'".formatted(text));
        }
        return TlsMigration.OFF;
    }

    private static @Nullable TlsConfig tls(ConfigSection section, TlsMigration migration) {
        TlsConfig files = TlsConfig.from(section);
        if (files.certificate() == null) {
            if (migration != TlsMigration.OFF
                    || !files.equals(TlsConfig.builder().build())) {
                section.problem(
                        "certificate",
                        "is missing, although other TLS settings are given; name the file with the server's certificate");
            }
            return null;
        }
        if (files.authorities() == null) {
            section.problem(
                    "authorities", "is missing; name the file with the CA certificates that are used to verify peers");
        }
        return files;
    }

    private static @Nullable AdminPort admin(ConfigSection section, boolean hasCertificate) {
        OptionalInt port = AdminSection.optionalPort(section, "off");
        String host = bindHost(section);
        List<String> names = section.texts("names");
        boolean tls = section.bool("tls", false);
        if (tls && !hasCertificate) {
            section.problem("tls", "needs the server's certificate; set zookeeper.tls.certificate");
        }
        return port.isPresent() ? new AdminPort(new HostPort(host, port.getAsInt()), names, tls) : null;
    }

    static boolean isWildcard(String host) {
        return host.equals("0.0.0.0") || host.equals("::");
    }

    /** Returns whether the server is a member of an ensemble, and not standalone. */
    public boolean isEnsemble() {
        return servers.size() > 1;
    }

    /** Returns the host at which clients reach this server. It is loopback if the settings name no other host. */
    public String advertisedHost() {
        return servers.isEmpty() ? isWildcard(bind.host()) ? LOOPBACK : bind.host() : self().host();
    }

    /** Returns this member's entry of {@link #servers}. */
    MemberAddress self() {
        return servers.stream().filter(each -> each.id() == id).findFirst().orElseThrow();
    }
}
