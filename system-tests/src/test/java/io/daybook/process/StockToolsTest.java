package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.manual.Manual;
import io.daybook.suite.Programs;
import io.daybook.suite.TestPorts;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.support.ui.WebDriverWait;

/** Checks that third-party tools work with a proxy in their default configuration. */
@Tag("interop")
@Timeout(value = 6, unit = TimeUnit.MINUTES)
class StockToolsTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static final String GENERATED_CLIENT_PROGRAM = """
            import org.openapitools.client.*;
            import org.openapitools.client.api.*;
            import org.openapitools.client.model.*;

            public class Program {
                public static void main(String[] args) throws Exception {
                    ApiClient client = new ApiClient();
                    client.updateBaseUri(args[0]);
                    StreamsApi streams = new StreamsApi(client);
                    RecordsApi records = new RecordsApi(client);
                    CursorsApi cursors = new CursorsApi(client);
                    String name = "generated/a";

                    var created = streams.createStream(name, new StreamSettings().retentionAge("7d"));
                    System.out.println(created.getName() + " keeps " + created.getSettings().getRetentionAge());

                    var request = new AppendRequest()
                            .addRecordsItem(new NewRecord().text("one").key("k"))
                            .addRecordsItem(new NewRecord().value(new byte[] {0, -1}));
                    var appended = records.appendRecords(name, request, null, null, null, null, null, null, null, null);
                    System.out.println("appended to " + appended.getLastOffset());

                    var page = records.readRecords(
                            name, created.getId(), "head", null, null, null, null, null, 10, null, 2L, null, null, null, null);
                    System.out.println("read " + page.getRecords().get(0).getText() + " and "
                            + java.util.Arrays.toString(page.getRecords().get(1).getValue()));

                    cursors.commitCursor(name, "c", new CommitRequest().offset(1L), null);
                    var cursor = cursors.listCursors(name, null).getCursors().get(0);
                    System.out.println("cursor at " + cursor.getOffset() + " lags " + cursor.getLag());
                }
            }
            """;

    @TempDir
    static Path directory;

    private static DaybookProcess dev;
    private static String address;
    private static String metadata;

    @BeforeAll
    static void start() throws Exception {
        dev = DaybookProcess.start(
                directory.resolve("dev.log"),
                Map.of("XDG_RUNTIME_DIR", directory.toString()),
                DaybookProcess.devOnFreePorts(
                        "--data", directory.resolve("data").toString()));
        String ready = dev.awaitReady();
        address = find("http=(\\S+)", ready);
        metadata = find("(zk\\S*://\\S+)", ready);
    }

    @AfterAll
    static void stop() throws Exception {
        dev.close();
    }

    @Test
    void generatedOpenApiClientCreatesAppendsReadsAndCommits() throws Exception {
        Path generator = Programs.jar("org.openapitools", "openapi-generator-cli", "7.16.0");
        Path annotations = Programs.jar("jakarta.annotation", "jakarta.annotation-api", "2.1.1");
        Path project = directory.resolve("generated");
        Path bin = Path.of(System.getProperty("java.home"), "bin");
        // The generator also validates the description.
        run(
                bin.resolve("java").toString(),
                "-jar",
                generator.toString(),
                "generate",
                "--input-spec=http://" + address + "/v1/openapi.json",
                "--generator-name=java",
                "--library=native",
                "--additional-properties=useJakartaEe=true,openApiNullable=false",
                "--output=" + project);
        Files.writeString(project.resolve("src/main/java/Program.java"), GENERATED_CLIENT_PROGRAM);

        // Jackson, which the generated code uses, is on the class path of the tests.
        String classPath = String.join(
                File.pathSeparator,
                project.resolve("classes").toString(),
                annotations.toString(),
                System.getProperty("java.class.path"));
        List<String> javac = new ArrayList<>(
                List.of(bin.resolve("javac").toString(), "-proc:none", "-cp", classPath, "-d", project + "/classes"));
        try (Stream<Path> files = Files.walk(project.resolve("src/main/java"))) {
            files.map(Path::toString).filter(file -> file.endsWith(".java")).forEach(javac::add);
        }
        run(javac.toArray(String[]::new));

        assertThat(run(bin.resolve("java").toString(), "-cp", classPath, "Program", "http://" + address))
                .isEqualTo("""
                        generated/a keeps 7d
                        appended to 1
                        read one and [0, -1]
                        cursor at 1 lags 1
                        """);
    }

    @Test
    void grpcurlWorksByReflection() throws Exception {
        useGrpcurl("reflected", List.of());
    }

    @Test
    void grpcurlWorksFromTheProtoFile() throws Exception {
        Path protos = ROOT.resolve("proxy/protocol/src/main/protobuf");
        useGrpcurl("from-proto", List.of("-import-path", protos.toString(), "-proto", "daybook.proto"));
    }

    private static void useGrpcurl(String stream, List<String> options) throws Exception {
        List<String> grpcurl = new ArrayList<>(List.of(Programs.fetched("grpcurl", "grpcurl"), "-plaintext"));
        grpcurl.addAll(options);
        String api = find("(\\S+)\\.Data\\b", run(grpcurl, address, "list"));
        String named = "{\"stream\":\"" + stream + "\"";

        run(grpcurl, "-d", named + "}", address, api + ".Admin/Create");
        String records = ",\"records\":[{\"value\":\"b25l\"},{\"value\":\"dHdv\"}]}";
        assertThat(run(grpcurl, "-d", named + records, address, api + ".Data/Append"))
                .containsPattern("\"last(O|_o)ffset\": \"1\"");
        assertThat(run(grpcurl, "-d", named + ",\"min_offset\":2}", address, api + ".Data/Read"))
                .contains("b25l", "dHdv");
        assertThat(run(grpcurl, "-d", named + ",\"until\":2}", address, api + ".Data/ReadSession"))
                .contains("b25l", "dHdv");
    }

    /** Uses the nginx configuration and the function {@code follow} from the manual. */
    @Test
    void eventSourceFollowsThroughNginxWithTlsAcrossAProxyRestart() throws Exception {
        String nginx = Programs.fetched("nginx", "nginx");
        Path home = Files.createDirectories(directory.resolve("web"));
        List<Integer> ports = TestPorts.reserve(3);
        String origin = "http://localhost:" + ports.get(0);
        String withRecipe = "https://localhost:" + ports.get(1) + "/v1/streams/followed";
        String withoutRecipe = "https://localhost:" + ports.get(2) + "/v1/streams/followed";

        String key = home.resolve("tokens.key").toString();
        daybook("access", "key", key);
        daybook("access", "allow", "page", "--streams", "followed", "--to", "read", "--metadata", metadata);
        String token =
                daybook("access", "token", "page", "--key", key, "--for", "1h").strip();
        daybook("tls", "init", home.resolve("tls").toString(), "proxy/web@localhost");
        send("PUT", "followed", "");

        DaybookProcess proxy = startProxy("0", key, origin);
        Process web = null;
        ChromeDriver browser = null;
        try {
            String upstream = find("http=(\\S+)", proxy.awaitReady());
            Files.writeString(home.resolve("nginx.conf"), nginxConfig(home, ports, upstream, origin));
            web = new ProcessBuilder(nginx, "-e", home + "/error.log", "-c", home + "/nginx.conf")
                    .redirectErrorStream(true)
                    .redirectOutput(home.resolve("nginx.log").toFile())
                    .start();
            Awaiting.until("nginx listens", () -> accepts(ports.get(0)));
            browser = Browsers.chromium(home.resolve("browser"));
            WebDriverWait wait = new WebDriverWait(browser, Duration.ofMinutes(1));
            browser.get(origin);
            browser.executeScript(
                    Manual.exampleRunBy(StockToolsTest.class, "function follow") + """
                    const [withRecipe, withoutRecipe, token] = arguments;
                    const ticket = (url) => fetch(url + ":ticket", { method: "POST", headers: { Authorization: "Bearer " + token } })
                      .then((response) => response.json()).then((body) => body.ticket);
                    Object.assign(window, { plain: [], followed: [] });
                    window.anonymous = new EventSource(withRecipe + "/records");
                    ticket(withRecipe).then((issued) => {
                      window.source = new EventSource(withRecipe + "/records?from=tail&ticket=" + issued);
                      source.onmessage = (event) => plain.push(JSON.parse(event.data).text);
                      follow(withoutRecipe, () => ticket(withoutRecipe), (record) => followed.push(record.text));
                    });
                    const addListener = EventSource.prototype.addEventListener;
                    EventSource.prototype.addEventListener = function (name, listener) {
                      if (name === "position") addListener.call(this, name, () => (window.positioned = true));
                      addListener.call(this, name, listener);
                    };
                    """,
                    withRecipe,
                    withoutRecipe,
                    token);
            await(wait, "window.positioned && source.readyState === source.OPEN");
            await(wait, "anonymous.readyState === anonymous.CLOSED");
            send("POST", "followed/records", "before");
            await(wait, "plain.length === 1 && followed.length === 1");

            proxy.interrupt();
            proxy.exitCode();
            send("POST", "followed/records", "during");
            Awaiting.until("both clients have reached nginx without a proxy", () -> {
                String log = Files.readString(home.resolve("access.log"));
                return log.contains(ports.get(1) + " GET 502 200") && log.contains(ports.get(2) + " GET 502 502");
            });
            proxy = startProxy(upstream.substring(upstream.lastIndexOf(':') + 1), key, origin);
            proxy.awaitReady();
            send("POST", "followed/records", "after");
            await(wait, "plain.includes('after') && followed.includes('after')");

            assertThat(browser.executeScript("return plain")).isEqualTo(List.of("before", "during", "after"));
            assertThat(browser.executeScript("return followed")).isEqualTo(List.of("before", "during", "after"));
            send("POST", "followed:seal", "");
            await(wait, "source.readyState === source.CLOSED");
        } finally {
            if (browser != null) {
                browser.quit();
            }
            if (web != null) {
                web.destroyForcibly().waitFor();
            }
            proxy.close();
        }
    }

    private static DaybookProcess startProxy(String port, String key, String origin) throws IOException {
        return DaybookProcess.startInterruptible(
                directory.resolve("proxy.log"),
                Map.of(),
                List.of(
                        "proxy",
                        "start",
                        "--port=" + port,
                        "--metadata=" + metadata,
                        "--set=proxy.tokens.keys=" + key + ".pub",
                        "--set=proxy.cors.origins=" + origin));
    }

    private static String nginxConfig(Path home, List<Integer> ports, String upstream, String origin) {
        String recipe = Manual.exampleRunBy(StockToolsTest.class, "proxy_pass")
                .replace("127.0.0.1:3180", upstream)
                .replace("https://app.example", origin);
        return """
                daemon off; master_process off; pid HOME/nginx.pid; events {}
                http {
                  log_format statuses '$server_port $request_method $upstream_status $status';
                  access_log HOME/access.log statuses;
                  client_body_temp_path HOME/b; proxy_temp_path HOME/p; fastcgi_temp_path HOME/f;
                  uwsgi_temp_path HOME/u; scgi_temp_path HOME/s;
                  ssl_certificate HOME/tls/proxy-web.pem; ssl_certificate_key HOME/tls/proxy-web.pem;
                  server { listen 127.0.0.1:%d; default_type text/html; return 200 '<title>page</title>'; }
                  server { listen 127.0.0.1:%d ssl; %s }
                  server { listen 127.0.0.1:%d ssl; location / { proxy_pass http://%s; } }
                }
                """.replace("HOME", home.toString())
                .formatted(ports.get(0), ports.get(1), recipe, ports.get(2), upstream);
    }

    private static void await(WebDriverWait wait, String condition) {
        wait.withMessage(condition)
                .until(browser -> ((ChromeDriver) browser).executeScript("return Boolean(" + condition + ")"));
    }

    private static boolean accepts(int port) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException notYet) {
            return false;
        }
    }

    private static void send(String method, String path, String text) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://" + address + "/v1/streams/" + path))
                .method(method, BodyPublishers.ofString(text));
        if (!text.isEmpty()) {
            request.header("Content-Type", "text/plain");
        }
        assertThat(HTTP.send(request.build(), BodyHandlers.discarding()).statusCode())
                .isIn(200, 201);
    }

    private static String daybook(String... words) throws Exception {
        try (DaybookProcess command = DaybookProcess.start(directory.resolve("commands.log"), List.of(words))) {
            String output = command.output();
            assertThat(command.exitCode()).as(command.errors()).isZero();
            return output;
        }
    }

    private static String run(List<String> program, String... arguments) throws Exception {
        return run(Stream.concat(program.stream(), Stream.of(arguments)).toArray(String[]::new));
    }

    private static String run(String... command) throws Exception {
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    private static String find(String regex, String text) {
        Matcher matcher = Pattern.compile(regex).matcher(text);
        assertThat(matcher.find()).as("%s in %s", regex, text).isTrue();
        return matcher.group(1);
    }
}
