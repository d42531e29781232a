package io.daybook.cli.prepare;

import io.daybook.base.tls.PeerName;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.tls.CertificateAuthority;
import io.daybook.proxy.token.TokenKey;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Writes the directories of a prepared cluster. Existing files are kept, so an operator can edit them, or delete one to
 * have it written again.
 *
 * <p>Applications have an authority of their own, which only the proxies trust. ZooKeeper lets every client that it
 * accepts create nodes, so an application could otherwise plant access rules before the cluster is initialized.
 *
 * <p>The authorities, the ZooKeeper password and the token keys are created once. All other files are derived from them
 * and from the plan.
 */
final class ClusterFiles {
    static final String ADMIN = "admin";

    private static final String CLUSTER = "daybook";
    private static final String AUTHORITY = "authority";
    private static final String APPLICATION_AUTHORITY = "authority/applications";
    private static final String PROXY_AUTHORITIES = "tls/proxy-authorities.pem";
    private static final String PASSWORD = "metadata-password";
    private static final String TOKEN_KEY = "tokens.key";
    private static final String PUBLIC_TOKEN_KEY = "tokens.key.pub";
    private static final String ZOOKEEPER_SETTINGS = "zookeeper.yaml";
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{\\{(\\w+)}}");

    private final Path root;
    private final ClusterPlan plan;
    private final Duration validity;
    private final PrivateDirectory admin;
    private final CertificateAuthority authority;
    private final CertificateAuthority applicationAuthority;

    /** Opens the secrets of the cluster in {@code root}, or creates them if no host has been given any yet. */
    ClusterFiles(Path root, ClusterPlan plan, Duration validity) {
        this.root = root;
        this.plan = plan;
        this.validity = validity;
        this.admin = new PrivateDirectory(root.resolve(ADMIN));
        this.authority = CertificateAuthority.openOrCreate(root.resolve(AUTHORITY), CLUSTER);
        this.applicationAuthority =
                CertificateAuthority.openOrCreate(root.resolve(APPLICATION_AUTHORITY), CLUSTER, "Daybook applications");
        admin.add(PASSWORD, () -> "daybook:" + HexFormat.of().formatHex(TokenKey.newSecret()) + "\n");
        if (!admin.has(PUBLIC_TOKEN_KEY)) {
            TokenKey.Pair pair = TokenKey.newPair();
            // The public key marks the pair as complete, so an interrupted run is repeated.
            admin.replace(TOKEN_KEY, pair.privateKey().reveal());
            admin.add(PUBLIC_TOKEN_KEY, pair::publicKey);
        }
    }

    /** Fails if a secret that the hosts share is missing. A new one would not match those of the running hosts. */
    static void checkSecrets(Path root) {
        Path admin = root.resolve(ADMIN);
        if (Stream.of("hosts", "applications", ADMIN + "/init.sh")
                .map(root::resolve)
                .noneMatch(Files::exists)) {
            return;
        }
        for (Path file : List.of(
                CertificateAuthority.keyOf(root.resolve(AUTHORITY)),
                CertificateAuthority.certificateOf(root.resolve(AUTHORITY)),
                CertificateAuthority.keyOf(root.resolve(APPLICATION_AUTHORITY)),
                CertificateAuthority.certificateOf(root.resolve(APPLICATION_AUTHORITY)),
                admin.resolve(PASSWORD),
                admin.resolve(PUBLIC_TOKEN_KEY))) {
            if (!Files.exists(file)) {
                throw new CommandFailure(
                        ExitCode.NOT_FOUND,
                        "%s is missing, and a new one would not match the hosts of this cluster; put it back"
                                .formatted(file));
            }
        }
    }

    static Path hostDirectory(Path root, String host) {
        return root.resolve("hosts").resolve(host);
    }

    static Path applicationDirectory(Path root, String name) {
        return root.resolve("applications").resolve(name);
    }

    /** @param hosts the hosts whose servers {@code init.sh} waits for */
    PrivateDirectory writeAdmin(List<String> hosts) {
        Map<String, String> values = Map.of(
                "ensemble", ensemble(),
                "directory",
                        admin.path().toAbsolutePath().normalize().toString().replace("'", "''"),
                "hosts", String.join(" ", hosts),
                "application", plan.applications().get(0));
        addCertificate(admin, authority, PeerName.CLIENT, ADMIN, List.of());
        admin.add("daybook.yaml", () -> fill("daybook.yaml", values));
        admin.add("init.sh", () -> fill("init.sh", values));
        return admin;
    }

    /** @param hosts the hosts through which Kafka clients discover the cluster */
    PrivateDirectory writeApplication(String name, List<String> hosts) {
        PrivateDirectory directory = new PrivateDirectory(applicationDirectory(root, name));
        Map<String, String> values = Map.of("brokers", join(hosts, ",", host -> host + ":9092"));
        // The Java client warns if this file lacks the issuer of its own certificate.
        directory.add("tls/authority.pem", this::bothAuthorities);
        addCertificate(directory, applicationAuthority, PeerName.CLIENT, name, List.of());
        for (String file : List.of("kafka.properties", "librdkafka.conf")) {
            directory.add(file, () -> fill(file, values));
        }
        return directory;
    }

    PrivateDirectory writeHost(String host) {
        PrivateDirectory directory = new PrivateDirectory(hostDirectory(root, host));
        Map<String, String> servers = new LinkedHashMap<>();
        servers.put(PeerName.BOOKIE, plan.bookie(host));
        servers.put(PeerName.PROXY, "p" + plan.number(host));

        List<String> templates = new ArrayList<>(List.of("bookie.rules", "systemd/daybook-janitor.service"));
        List<String> files =
                new ArrayList<>(List.of(PASSWORD, PUBLIC_TOKEN_KEY, PROXY_AUTHORITIES, "tls/authority.pem"));
        servers.forEach((kind, name) -> {
            files.add(addCertificate(directory, authority, kind, name, List.of(host)));
            templates.add(kind + ".yaml");
            templates.add("systemd/daybook-" + kind + ".service");
        });
        if (plan.takesBackups(host)) {
            templates.addAll(List.of("backup.sh", "systemd/daybook-backup.service", "systemd/daybook-backup.timer"));
        }

        files.addAll(templates);

        // A host can give up its ZooKeeper server later, so its install.sh does not list these files.
        if (plan.members().contains(host)) {
            addCertificate(directory, authority, PeerName.ZOOKEEPER, "z" + plan.member(host), List.of(host));
            templates.addAll(List.of(ZOOKEEPER_SETTINGS, "systemd/daybook-zookeeper.service"));
        } else if (directory.has(ZOOKEEPER_SETTINGS)) {
            System.err.printf(
                    "warning: %s has no ZooKeeper server in %s; disable that service on it, and delete %s%n",
                    host, ClusterPlan.FILE, directory.path().resolve(ZOOKEEPER_SETTINGS));
        }

        Map<String, String> values = Map.of(
                "cluster", plan.id(),
                "host", host,
                // A machine often resolves its own name to a loopback address, at which no other machine reaches it.
                "bind", ClusterPlan.isAddress(host) ? host : "0.0.0.0",
                "number", Integer.toString(plan.member(host)),
                "members", join(plan.members(), ", ", member -> plan.member(member) + "=" + member),
                "ensemble", ensemble(),
                "files", String.join(" ", files));
        directory.add(PROXY_AUTHORITIES, this::bothAuthorities);
        directory.add(PASSWORD, () -> admin.read(PASSWORD));
        directory.add(PUBLIC_TOKEN_KEY, () -> admin.read(PUBLIC_TOKEN_KEY));
        templates.forEach(file -> directory.add(file, () -> fill(file.replace("systemd/", ""), values)));
        directory.add("install.sh", () -> fill("install.sh", values));
        for (String shared : List.of(PASSWORD, PUBLIC_TOKEN_KEY)) {
            if (!directory.read(shared).strip().equals(admin.read(shared).strip())) {
                System.err.printf(
                        "warning: %s differs from %s, which new hosts get; after a rotation, replace the outdated file%n",
                        directory.path().resolve(shared), admin.path().resolve(shared));
            }
        }
        return directory;
    }

    /** Adds a peer's certificate and that of the authority, and returns the name of the peer's file. */
    private String addCertificate(
            PrivateDirectory directory, CertificateAuthority issuer, String kind, String name, List<String> hosts) {
        String file = "tls/" + kind + ".pem";
        directory.add("tls/authority.pem", () -> certificateOf(AUTHORITY));
        directory.add(file, () -> issuer.issuePem(kind, name, hosts, validity));
        return file;
    }

    private String bothAuthorities() {
        return certificateOf(AUTHORITY) + certificateOf(APPLICATION_AUTHORITY);
    }

    private String certificateOf(String directory) {
        return new PrivateDirectory(root.resolve(directory)).read("authority.pem");
    }

    private String ensemble() {
        return "zk+hierarchical://" + join(plan.members(), ",", member -> member + ":2181") + "/ledgers";
    }

    private static String join(List<String> hosts, String separator, UnaryOperator<String> format) {
        return hosts.stream().map(format).collect(Collectors.joining(separator));
    }

    private static String fill(String template, Map<String, String> values) {
        try (InputStream in = Objects.requireNonNull(ClusterFiles.class.getResourceAsStream(template), template)) {
            return PLACEHOLDER
                    .matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                    .replaceAll(found -> Matcher.quoteReplacement(
                            Objects.requireNonNull(values.get(found.group(1)), found.group())));
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }
}
