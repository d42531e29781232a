package io.daybook.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.objects.ObjectStores;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.time.SystemClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses child JVMs, because the SDK reads the environment. One stub is the store and every other service. */
@Tag("process")
final class S3DefaultCredentialsTest {
    private static final String SSO_PROFILE = """
            [default]
            sso_session = company
            sso_account_id = 1
            sso_role_name = reader
            [sso-session company]
            sso_start_url = https://store.test/start
            sso_region = eu-west-1
            """;

    private final Map<String, String> environment = new HashMap<>();
    private StubServer server;

    @TempDir
    Path home;

    @BeforeEach
    void start() throws IOException {
        server = StubServer.plaintext();
        Files.createDirectories(home.resolve(".aws/sso/cache"));
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void givesTheReasonOfEachSourceWithoutSecrets() throws Exception {
        environment.put("AWS_ACCESS_KEY_ID", "hunter2");
        environment.put("AWS_ROLE_ARN", "arn:aws:iam::1:role/archive");
        environment.put(
                "AWS_WEB_IDENTITY_TOKEN_FILE",
                Files.writeString(home.resolve("token"), "hunter2").toString());
        Files.writeString(home.resolve(".aws/config"), "[default]\ncredential_process = echo hunter2 >&2 && exit 3");
        server.handler = exchange -> StubServer.respond(
                exchange,
                403,
                "<ErrorResponse><Error><Code>AccessDenied</Code><Message>hunter2</Message></Error></ErrorResponse>");

        assertThat(run())
                .contains(
                        "DENIED",
                        "Secret key must be specified",
                        "the web identity has failed (HTTP 403 AccessDenied)",
                        "the profile default has failed",
                        "exit value (3)",
                        "the instance's role has failed (IMDS credentials have been disabled",
                        "not set: the system property aws.accessKeyId, the container's role");
    }

    @Test
    void usesAProfileWithSingleSignOn() throws Exception {
        Files.writeString(home.resolve(".aws/config"), SSO_PROFILE);
        String name =
                HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest("company".getBytes(UTF_8)));
        Files.writeString(home.resolve(".aws/sso/cache/" + name + ".json"), """
                {"accessToken": "hunter2", "expiresAt": "2999-01-01T00:00:00Z"}""");
        server.handler = exchange ->
                StubServer.respond(exchange, 200, !exchange.getRequestMethod().equals("GET") ? "" : """
                {"roleCredentials": {"accessKeyId": "from-sso", "secretAccessKey": "hunter2",
                  "sessionToken": "hunter2", "expiration": 32000000000000}}""");

        assertThat(run()).contains("deleted").doesNotContain("WARN");
        assertThat(server.requests.getLast().headers().getFirst("Authorization"))
                .contains("from-sso");
    }

    @Test
    void warnsIfAnotherIdentityReplacesOneThatHasFailed() throws Exception {
        Files.writeString(home.resolve(".aws/config"), "[default]\nlogin_session = arn:aws:iam::1:user/alice");
        environment.put("AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:" + server.port() + "/role");
        server.handler = exchange ->
                StubServer.respond(exchange, 200, !exchange.getRequestMethod().equals("GET") ? "" : """
                {"AccessKeyId": "container", "SecretAccessKey": "hunter2"}""");

        assertThat(run())
                .contains("deleted", "uses the credentials of the container's role, because the profile default has")
                .doesNotContain("class path");
    }

    private String run() throws Exception {
        String endpoint = "http://127.0.0.1:" + server.port();
        ProcessBuilder builder = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Duser.home=" + home,
                        "-Djdk.net.hosts.file=" + Path.of("src/test/hosts").toAbsolutePath(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        Child.class.getName(),
                        "s3://bucket?endpoint=" + endpoint)
                .redirectErrorStream(true);
        builder.environment().keySet().retainAll(Set.of("PATH"));
        builder.environment().putAll(environment);
        builder.environment()
                .putAll(Map.of(
                        "HOME",
                        home.toString(),
                        "AWS_EC2_METADATA_DISABLED",
                        "true",
                        "AWS_REGION",
                        "eu-west-1",
                        "AWS_ENDPOINT_URL",
                        endpoint));
        Process child = builder.start();
        try {
            String output = new String(child.getInputStream().readAllBytes(), UTF_8);
            assertThat(child.waitFor()).as(output).isZero();
            assertThat(output).doesNotContain("hunter2");
            return output;
        } finally {
            child.destroyForcibly();
        }
    }

    static final class Child {
        private Child() {}

        public static void main(String[] arguments) {
            try (ThreadLoop loop = ThreadLoop.start("child", SystemClock.INSTANCE);
                    ObjectStore store = ObjectStores.INSTALLED.open(arguments[0], null)) {
                Awaiting.real(store.delete("a", loop));
                System.out.println("deleted");
            } catch (ObjectStoreException failure) {
                System.out.println(failure.kind());
                failure.printStackTrace(System.out);
            }
            System.exit(0);
        }
    }
}
