package io.daybook.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.CommandOutcome;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** Proxy processes with TLS, tokens and passwords, and the user {@code admin}, who may do everything. */
final class SecuredProxies implements AutoCloseable {
    static final String PASSWORD = "correct-horse";

    final List<KafkaProxyProcess> proxies = new ArrayList<>();

    private final Path directory;
    private final EmbeddedBookies bookies = EmbeddedBookies.start(3);

    SecuredProxies(Path directory) {
        this.directory = directory;
    }

    void start() throws IOException {
        start(3);
    }

    void start(int count) throws IOException {
        daybook("access", "key", path("tokens.key"));
        access("allow", "admin");
        access("allow", "admin", "--to", "security");
        addUser("admin");
        addProxies(count);
    }

    void addProxies(int count) throws IOException {
        for (int added = 0; added < count; added++) {
            String name = "p" + (proxies.size() + 1);
            daybook("tls", "init", path("tls"), "proxy/" + name + "@127.0.0.1");
            proxies.add(new KafkaProxyProcess(
                    directory.resolve(name + ".log"),
                    metadata(),
                    "proxy.tls.certificate=" + path("tls/proxy-" + name + ".pem"),
                    "proxy.tls.authorities=" + authority(),
                    "proxy.tokens.keys=" + path("tokens.key.pub")));
        }
    }

    static String daybook(String... arguments) {
        CommandOutcome outcome = CommandOutcome.daybook(arguments);
        assertThat(outcome.code()).as(outcome.err()).isZero();
        return outcome.text().strip();
    }

    /** Runs a subcommand of {@code daybook access}. */
    String access(String... arguments) {
        return daybook(Tool.of("access")
                .with(arguments)
                .with("--metadata", metadata())
                .command()
                .toArray(String[]::new));
    }

    void addUser(String name) {
        addUser(name, metadata());
    }

    /** Creates a user with {@link #PASSWORD}. */
    static void addUser(String name, String metadata) {
        CommandOutcome outcome = CommandOutcome.daybook(
                PASSWORD.getBytes(UTF_8),
                "access",
                "user",
                "set",
                name,
                "--password-file",
                "-",
                "--metadata",
                metadata);
        assertThat(outcome.code()).as(outcome.err()).isZero();
    }

    String token(String principal) {
        return daybook("access", "token", principal, "--key", path("tokens.key"), "--for", "1h");
    }

    String metadata() {
        return bookies.uri().toString();
    }

    String authority() {
        return path("tls/authority.pem");
    }

    String brokers() {
        return proxies.stream().map(KafkaProxyProcess::kafkaAddress).collect(Collectors.joining(","));
    }

    /** Returns the settings of a Java client that logs in as a user. */
    Map<String, Object> settings(String user) {
        Map<String, Object> settings = login(brokers(), "SCRAM-SHA-512", user, PASSWORD);
        settings.put("security.protocol", "SASL_SSL");
        settings.put("ssl.truststore.type", "PEM");
        settings.put("ssl.truststore.location", authority());
        return settings;
    }

    /** Returns the settings of a Java client that logs in to any broker, without TLS. */
    static Map<String, Object> login(String brokers, String mechanism, String user, String password) {
        String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        return new HashMap<>(Map.of(
                "bootstrap.servers",
                brokers,
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                mechanism,
                "sasl.jaas.config",
                "org.apache.kafka.common.security.%s required username='%s' password='%s';"
                        .formatted(module, user, password)));
    }

    /** Writes settings to a properties file, and returns its path. */
    String save(String name, Map<String, ?> settings) throws IOException {
        Properties properties = new Properties();
        properties.putAll(settings);
        try (OutputStream file = Files.newOutputStream(directory.resolve(name))) {
            properties.store(file, null);
        }
        return path(name);
    }

    static AclBinding allow(String user, AclOperation operation, ResourceType type, PatternType pattern, String name) {
        return new AclBinding(
                new ResourcePattern(type, name, pattern),
                new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
    }

    /** Creates ACLs, and waits until they apply. */
    void createAcls(Collection<AclBinding> acls) throws Exception {
        try (Admin admin = Admin.create(settings("admin"))) {
            admin.createAcls(acls).all().get();
        }
        awaitChanges();
    }

    /** Waits until every proxy applies the changes that have been stored. */
    void awaitChanges() {
        String marker = UUID.randomUUID().toString();
        access("allow", marker, "--to", "describe");
        String token = token(marker);
        for (KafkaProxyProcess proxy : proxies) {
            Awaiting.until(
                    "the changes apply", () -> throughGrpc(proxy, token, "list").code() == 0);
        }
        access("deny", marker);
    }

    /** Runs a subcommand of {@code daybook stream} through a proxy. */
    CommandOutcome throughGrpc(KafkaProxyProcess proxy, String token, String... arguments) throws IOException {
        Path file = Files.writeString(Files.createTempFile(directory, "token", ""), token);
        return CommandOutcome.daybook(Tool.of("stream")
                .with(arguments)
                .with("--proxy", proxy.httpAddress(), "--set", "client.proxy.token-file=" + file)
                .with("--set", "client.proxy.tls.authorities=" + authority())
                .command()
                .toArray(String[]::new));
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }

    @Override
    public void close() throws InterruptedException {
        // Waiting fails at once after a test's timeout, so all are killed first.
        proxies.forEach(proxy -> proxy.process().process().destroyForcibly());
        try (bookies) {
            for (KafkaProxyProcess proxy : proxies) {
                proxy.close();
            }
        }
    }
}
