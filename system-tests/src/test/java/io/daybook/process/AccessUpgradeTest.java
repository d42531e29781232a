package io.daybook.process;

import static io.daybook.process.SecuredProxies.daybook;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.CommandOutcome;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the proxy, the command and the janitor of an earlier release never permit what an ACL denies. */
@Tag("interop")
@Timeout(900)
final class AccessUpgradeTest {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Map<String, String> tokens = new HashMap<>();
    private String metadata = "";

    @Test
    void anEarlierReleaseFailsClosed() throws Exception {
        Path jars = EarlierRelease.jars("a9b0f047");
        daybook("access", "key", path("key"));
        String keys = "proxy.tokens.keys=" + path("key.pub");
        try (EmbeddedBookies bookies = EmbeddedBookies.start(3)) {
            metadata = "--metadata=" + bookies.uri();
            daybook("stream", "create", "secret", metadata);
            daybook("access", "allow", "*", "--to", "read", metadata);
            daybook("access", "allow", "admin", "--to", "security", metadata);
            SecuredProxies.addUser("admin", bookies.uri().toString());
            try (var earlier = new KafkaProxyProcess(
                    directory.resolve("earlier.log"), bookies.uri().toString(), keys)) {
                earlier.process().close();
                earlier.restartAs(jars);
                assertThat(read(earlier, "alice")).isEqualTo(200);

                try (var current = new KafkaProxyProcess(
                        directory.resolve("current.log"), bookies.uri().toString(), keys)) {
                    assertThat(deny(current, "*")).contains("earlier release", earlier.httpAddress());
                    assertThat(deny(current, "alice")).isEmpty();
                    Awaiting.until(
                            "both proxies deny", () -> read(earlier, "alice") != 200 && read(current, "alice") == 403);
                    assertThat(List.of(read(earlier, "bob"), read(current, "bob")))
                            .containsExactly(403, 200);

                    runEarlier(jars, "access", "revoke", "--principal", "bob", metadata);
                    Awaiting.until("the revocation applies", () -> read(current, "bob") == 401);
                    assertThat(read(current, "alice")).isEqualTo(403);
                }

                // Without a current proxy, nothing hides the rules that the earlier command adds.
                runEarlier(jars, "access", "allow", "*", "--to", "read", metadata);
                Awaiting.until("the rule applies", () -> read(earlier, "carol") == 200);
                assertThat(read(earlier, "alice")).isEqualTo(401);
                assertThat(daybook("access", "list", metadata)).contains("deny Read");

                try (DaybookProcess another = DaybookProcess.startRelease(
                        jars,
                        directory.resolve("another.log"),
                        List.of("proxy", "start", "--port=0", "--set", keys, metadata))) {
                    assertThat(another.exitCode()).isNotZero();
                    assertThat(another.errors()).contains("a secret must have at least 32 bytes");
                }

                checkRestoreAfterTheEarlierJanitor(jars);

                daybook("access", "delete-acls", "User:alice", "--yes", metadata);
                Awaiting.until("the earlier proxy permits again", () -> read(earlier, "alice") == 200);
            }
        }
    }

    /** The earlier proxy runs the only janitor, which archives the rules without the ACLs. */
    private void checkRestoreAfterTheEarlierJanitor(Path jars) throws Exception {
        runEarlier(jars, "archive", "init", path("archive"), metadata);
        Awaitility.await("the janitor has archived the rules")
                .atMost(Duration.ofMinutes(3))
                .until(() -> Files.exists(directory.resolve("archive/namespace")));
        try (EmbeddedBookies next = EmbeddedBookies.start(1)) {
            CommandOutcome restore = CommandOutcome.daybook(
                    "archive", "restore", path("archive"), "--read-only", "--yes", "--metadata=" + next.uri());

            assertThat(restore.err()).contains("no rules or ACLs are restored");
            assertThat(restore.code()).as(restore.err()).isZero();
            assertThat(daybook("access", "list", "--metadata=" + next.uri())).doesNotContain("read");
        }
    }

    /** Creates a denial. Returns why it was refused, or the empty string. */
    private static String deny(KafkaProxyProcess proxy, String principal) {
        try (Admin admin = Admin.create(
                SecuredProxies.login(proxy.kafkaAddress(), "SCRAM-SHA-256", "admin", SecuredProxies.PASSWORD))) {
            AclBinding denial = new AclBinding(
                    new ResourcePattern(ResourceType.TOPIC, "secret", PatternType.LITERAL),
                    new AccessControlEntry("User:" + principal, "*", AclOperation.READ, AclPermissionType.DENY));
            // The earlier proxy refuses SCRAM, so the call is repeated until the client has chosen the current one.
            return Awaitility.await("the current proxy responds")
                    .atMost(Duration.ofMinutes(1))
                    .ignoreExceptionsMatching(failure -> failure.getCause() instanceof AuthenticationException)
                    .until(() -> create(admin, denial), Objects::nonNull);
        }
    }

    private static String create(Admin admin, AclBinding acl) throws ExecutionException, InterruptedException {
        try {
            admin.createAcls(List.of(acl)).all().get();
            return "";
        } catch (ExecutionException failure) {
            if (failure.getCause() instanceof PolicyViolationException refusal) {
                return refusal.toString();
            }
            throw failure;
        }
    }

    private void runEarlier(Path jars, String... arguments) throws Exception {
        try (DaybookProcess command =
                DaybookProcess.startRelease(jars, directory.resolve("commands.log"), List.of(arguments))) {
            assertThat(command.exitCode()).as(command.errors()).isZero();
        }
    }

    private int read(KafkaProxyProcess proxy, String principal) throws Exception {
        String token =
                tokens.computeIfAbsent(principal, name -> daybook("access", "token", name, "--key", path("key")));
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://" + proxy.httpAddress() + "/v1/streams/secret/records"))
                .header("Authorization", "Bearer " + token)
                .build();
        try (HttpClient http = HttpClient.newHttpClient()) {
            return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
        }
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }
}
