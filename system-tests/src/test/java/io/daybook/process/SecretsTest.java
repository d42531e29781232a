package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsCredentials;
import io.daybook.bookie.embedded.EmbeddedZooKeeper;
import io.daybook.cli.CommandOutcome;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Checks that secrets and records are never disclosed in logs, messages, metrics, admin pages or thread names. It
 * plants a marker in valid and invalid inputs of a bookie, a proxy and the commands, which all log at TRACE level.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("cli")
class SecretsTest {
    private static final String MARKER = "canary".repeat(6);
    private static final Map<String, String> TRACE_LOGGING = Map.of("DAYBOOK_LOG_LEVEL", "TRACE");
    private static final Pattern PATH = Pattern.compile("\"(/api/v2/[^\"{]+)\"");
    private static final List<String> STOCK_PATHS = List.of(
            "config/server_config",
            "ledger/list?print_metadata=true",
            "ledger/metadata?ledger_id=0",
            "bookie/list_bookies?print_hostnames=true",
            "bookie/list_bookie_info",
            "bookie/info",
            "bookie/state");

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    private HttpClient http = HttpClient.newHttpClient();
    // All captured output, by its source.
    private final Map<String, String> capturedOutput = new LinkedHashMap<>();
    private Path settings = Path.of("");
    private boolean commandsAreProcesses;
    private int commands;

    /** The servers are processes, and the commands run in this JVM. */
    @Test
    void noSecretOrRecordIsDisclosed() throws Exception {
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        Level level = root.getLevel();
        root.setLevel(Level.TRACE);
        try {
            plantAndSearch();
        } finally {
            root.setLevel(level);
        }
    }

    /** Also covers what a command logs while its JVM starts and stops. */
    @Test
    void noSecretOrRecordIsDisclosedByCommandProcesses() throws Exception {
        commandsAreProcesses = true;
        plantAndSearch();
    }

    private void plantAndSearch() throws Exception {
        List<String> secrets = new ArrayList<>();
        try (EmbeddedZooKeeper zooKeeper = EmbeddedZooKeeper.start(directory.resolve("zk"), 0)) {
            certificates();
            run("", "access", "key", path("tokens.key")).assertSucceeded();
            settings = Files.writeString(directory.resolve("settings.yaml"), """
                    metadata:
                      uri: %1$s?credentials=%2$s/zookeeper
                    bookie:
                      id: b1
                      port: 0
                      journal: {directory: %2$s/journal}
                      storage: {directories: [%2$s/data]}
                      tls: {mode: required, certificate: %2$s/bookie.p12, authorities: %2$s/c/authority.pem, password-file: %2$s/password}
                    client:
                      tls: {mode: required, certificate: %2$s/c/client-admin.pem, authorities: %2$s/c/authority.pem}
                      proxy:
                        token-file: %2$s/token
                        tls: {authorities: %2$s/c/authority.pem}
                    proxy:
                      port: 0
                      admin: {folder: %2$s}
                      tls: {certificate: %2$s/c/proxy-p1.pem, authorities: %2$s/c/authority.pem}
                      tokens: {keys: [%2$s/tokens.key.pub]}
                    """.formatted(zooKeeper.uri(), directory));
            secret("zookeeper", "cluster:" + MARKER);
            secret("ledger", MARKER);
            command("", "cluster", "init", "--acl").assertSucceeded();
            String token = run("", "access", "token", "alice", "--key", path("tokens.key"))
                    .assertSucceeded()
                    .strip();
            secret("token", token);
            secrets.add(token.substring(token.lastIndexOf('.') + 1));
            try (DaybookProcess bookie = server("bookie");
                    DaybookProcess proxy = server("proxy")) {
                String bookieAdmin = bookie.awaitReady().replaceAll(".*admin=", "");
                String address = proxy.awaitReady().replaceAll(".*http=", "");
                proxy.awaitError("the console is at ");
                String proxyAdmin = proxy.errors().replaceAll("(?s).*the console is at http://([^/]+)/.*", "$1");
                for (String folder : List.of("data/admin-token", "admin-token")) {
                    secrets.add(Files.readString(directory.resolve(folder)).strip());
                }
                useValidInputs(address);
                useInvalidInputs(address);
                post("https://" + address + "/v1/streams/", token);
                for (String admin : List.of(bookieAdmin, proxyAdmin)) {
                    requestAdminPages("http://" + admin, secrets);
                }
                for (DaybookProcess server : List.of(bookie, proxy)) {
                    server.signal("QUIT"); // makes the JVM print all its threads
                }
                // Unlike Process.destroy(), this keeps the process's output readable.
                bookie.process().toHandle().destroy();
                proxy.process().toHandle().destroy();
                assertThat(capturedOutput.put("threads of the bookie", bookie.output()))
                        .isNull();
                assertThat(capturedOutput.put("threads of the proxy", proxy.output()))
                        .isNull();
            }
        }
        assertThat(capturedOutput.get("threads of the bookie")).contains("journal");
        try (Stream<Path> logs = Files.list(directory.resolve("logs"))) {
            for (Path log : logs.toList()) {
                capturedOutput.put(log.getFileName().toString(), Files.readString(log));
            }
        }
        assertThat(capturedOutput.get("bookie")).contains("DEBUG");
        assertThat(capturedOutput)
                .as("the commands log at all levels, too")
                .anySatisfy((where, text) ->
                        assertThat(where + text).startsWith("command-").contains("DEBUG"));
        for (String key : List.of("tokens.key", "c/client-admin.pem", "c/proxy-p1.pem", "c/authority-key.pem")) {
            secrets.add(
                    Files.readString(directory.resolve(key)).lines().toList().get(1));
        }
        // Search for the marker as text and in hex dumps.
        secrets.addAll(List.of("canary", "63616e617279", "63 61 6e 61 72 79"));
        for (int i = 0; i < 3; i++) {
            // Also search for it in base64, at each of the three possible alignments.
            String text = Base64.getEncoder().encodeToString(MARKER.substring(i).getBytes(StandardCharsets.US_ASCII));
            secrets.add(text.substring(0, 16));
        }
        capturedOutput.forEach((where, text) -> {
            for (String secret : secrets) {
                int at = text.indexOf(secret);
                assertThat(at < 0 ? "" : text.substring(Math.max(0, at - 300), Math.min(text.length(), at + 100)))
                        .as("%s in %s", secret, where)
                        .isEmpty();
            }
        });
    }

    /** Writes and reads records, both directly and through the proxy. */
    private void useValidInputs(String proxy) throws Exception {
        command(MARKER + "\n", "ledger", "append", "--replication", "1/1/1", "--password-file", path("ledger"))
                .assertSucceeded();
        command("", "stream", "create", "notes", "--replication", "1/1/1").assertSucceeded();
        command(MARKER + "\n", "stream", "append", "notes").assertSucceeded();
        command("", "access", "allow", "alice", "--streams", "notes", "--to", "append,read")
                .assertSucceeded();
        command(MARKER + "\n", "stream", "append", "notes", "--proxy", proxy, "--take-over")
                .assertSucceeded();
        assertThat(command("", "stream", "read", "notes", "--proxy", proxy).assertSucceeded())
                .hasLineCount(2);
    }

    /** Passes wrong secrets, and secrets in the wrong places. */
    private void useInvalidInputs(String proxy) throws Exception {
        secret("wrong", MARKER + "!");
        refused("stream", "append", "others", "--proxy", proxy);
        refused("stream", "read", "notes", "--proxy", proxy, "--set", "client.proxy.token-file=" + path("wrong"));
        refused("ledger", "read", "0", "--password-file", path("wrong"));
        refused("stream", "list", "--set", "client.tls.certificate=" + path("wrong"));
        refused("bookie", "start", "--set", "bookie.tls.password-file=" + path("wrong"));
        refused("bookie", "start", "--set", "bookie.tls.password=" + MARKER);
        refused("proxy", "start", "--set", "proxy.tokens.keys=" + path("wrong"));
        Path stock = Files.writeString(directory.resolve("stock.conf"), "httpServerKeyStorePassword=" + MARKER + "\n");
        run("", "config", "convert", stock.toString()).assertSucceeded();
    }

    /** Posts valid and malformed bodies to the proxy, with valid and invalid credentials. */
    private void post(String streams, String token) throws Exception {
        List<String> bodies = List.of(
                MARKER,
                "{\"records\":" + MARKER,
                "{\"records\":[{\"value\":\"" + MARKER + "!\"}]}",
                "{\"records\":[{\"text\":\"" + MARKER + "\"}],\"expectedOffset\":99}");
        for (String authorization :
                List.of("Bearer " + token, "Bearer " + MARKER, "Basic " + MARKER, "Bearer a." + MARKER + ".c")) {
            for (String path : List.of("notes/records", "notes:truncate", "others/records")) {
                for (String body : bodies) {
                    answer(HttpRequest.newBuilder(URI.create(streams + path))
                            .header("Authorization", authorization)
                            .header("Content-Type", body.equals(MARKER) ? "text/plain" : "application/json")
                            .POST(BodyPublishers.ofString(body))
                            .build());
                }
            }
        }
        assertThat(capturedOutput.values())
                .anyMatch(answer -> answer.startsWith("200"))
                .anyMatch(answer -> answer.startsWith("401"));
    }

    /** Requests every page of an admin port with and without its token, and attempts unauthorized changes. */
    private void requestAdminPages(String admin, List<String> tokens) throws Exception {
        String description = get(admin + "/api/v2/openapi.json", "");
        List<String> paths = new ArrayList<>(List.of("/metrics", "/readyz", "/console/"));
        STOCK_PATHS.forEach(path -> paths.add("/api/v1/" + path));
        Matcher path = PATH.matcher(description);
        while (path.find()) {
            paths.add(path.group(1));
        }
        assertThat(paths).hasSizeGreaterThan(12);
        for (String each : paths) {
            for (String token : List.of("", MARKER, tokens.get(1), tokens.get(2))) {
                get(admin + each, token);
            }
        }
        for (String each : List.of("/api/v1/bookie/gc", "/api/v1/bookie/state/readonly", "/v1/streams/notes")) {
            answer(HttpRequest.newBuilder(URI.create(admin + each))
                    .header("Authorization", "Bearer " + MARKER)
                    .PUT(BodyPublishers.ofString(MARKER))
                    .build());
        }
    }

    private String get(String url, String token) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url));
        if (!token.isEmpty()) {
            request.header("Authorization", "Bearer " + token);
        }
        return answer(request.build());
    }

    private String answer(HttpRequest request) throws Exception {
        var answer = http.send(request, BodyHandlers.ofLines());
        String body;
        try (Stream<String> lines = answer.body()) {
            // An event stream never ends, so read only its first lines.
            body = lines.limit(request.uri().getPath().endsWith("/events") ? 2 : Long.MAX_VALUE)
                    .collect(Collectors.joining("\n"));
        }
        String where = "%s %s (%d)".formatted(request.method(), request.uri(), capturedOutput.size());
        capturedOutput.put(where, answer.statusCode() + " " + answer.headers().map() + " " + body);
        return body;
    }

    private void certificates() throws Exception {
        run("", "tls", "init", path("c"), "bookie/b1@127.0.0.1", "proxy/p1@127.0.0.1", "client/admin")
                .assertSucceeded();
        TlsCredentials bookie = TlsCredentials.load(
                TlsConfig.of(directory.resolve("c/bookie-b1.pem"), directory.resolve("c/authority.pem")));
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setCertificateEntry("authority", bookie.authorities().get(0));
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        http = HttpClient.newBuilder().sslContext(context).build();
        store.setKeyEntry(
                "bookie", bookie.key(), MARKER.toCharArray(), bookie.chain().toArray(Certificate[]::new));
        secret("password", MARKER);
        secret("bookie.p12", "");
        try (OutputStream out = Files.newOutputStream(directory.resolve("bookie.p12"))) {
            store.store(out, MARKER.toCharArray());
        }
    }

    private void secret(String name, String text) throws IOException {
        Path file = Files.writeString(directory.resolve(name), text);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }

    private DaybookProcess server(String kind) throws IOException {
        return start(kind, "", List.of(kind, "start", "--config", settings.toString()));
    }

    private DaybookProcess start(String name, String input, List<String> arguments) throws IOException {
        Path log = Files.createDirectories(directory.resolve("logs")).resolve(name);
        DaybookProcess process = DaybookProcess.start(log, TRACE_LOGGING, arguments);
        try (OutputStream in = process.process().getOutputStream()) {
            in.write(input.getBytes(StandardCharsets.US_ASCII));
        }
        return process;
    }

    private void refused(String... arguments) throws Exception {
        CommandResult ended = command(MARKER + "\n", arguments);
        assertThat(ended.code).as(String.join(" ", arguments)).isNotZero();
    }

    /** Runs a command with the settings. */
    private CommandResult command(String input, String... arguments) throws Exception {
        return run(
                input,
                Stream.concat(Stream.of(arguments), Stream.of("--config", settings.toString()))
                        .toArray(String[]::new));
    }

    private CommandResult run(String input, String... arguments) throws Exception {
        if (!commandsAreProcesses) {
            CommandOutcome ran = CommandOutcome.daybook(input.getBytes(StandardCharsets.US_ASCII), arguments);
            capturedOutput.put("command-" + commands++, ran.err());
            return new CommandResult(String.join(" ", arguments), ran.text(), ran.code());
        }
        try (DaybookProcess process = start("command-" + commands++, input, List.of(arguments))) {
            return new CommandResult(String.join(" ", arguments), process.output(), process.exitCode());
        }
    }

    /** The arguments, output and exit code of a command. */
    private record CommandResult(String arguments, String output, int code) {
        /** Asserts that the command succeeded, and returns its output. */
        String assertSucceeded() {
            assertThat(code).as(arguments).isZero();
            return output;
        }
    }
}
