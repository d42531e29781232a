package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.support.ExitCode;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows the steps of docs/operate/proxy-access.md. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
@Tag("cli")
class AccessCommandsTest {

    @Test
    void grantsAccessWithTokenAndRuleUntilRevoked(@TempDir Path directory) throws IOException {
        String key = directory.resolve("tokens.key").toString();
        CommandOutcome.daybook("access", "key", key).assertSucceeded(0);
        CommandOutcome.daybook("access", "key", key).assertFailed(ExitCode.CONFLICT, "exists");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(Path.of(key))))
                .isEqualTo("rw-------");
        Path old = Files.writeString(directory.resolve("next.key.pub"), "the one that proxies still have");
        String next = directory.resolve("next.key").toString();
        CommandOutcome.daybook("access", "key", next).assertFailed(ExitCode.CONFLICT, old + " already exists");
        assertThat(Path.of(next)).doesNotExist();
        CommandOutcome issued = CommandOutcome.daybook("access", "token", "alice", "--key", key, "--for", "10min")
                .assertSucceeded(1);
        String token =
                Files.writeString(directory.resolve("token"), issued.text()).toString();
        CommandOutcome.daybook("access", "token", "alice", "--key", key + ".pub")
                .assertFailed(ExitCode.USAGE, "private one");

        AccessConfig access = new AccessConfig(List.of(Path.of(key + ".pub")), "daybook", Duration.ofHours(1));
        try (EmbeddedBookies cluster = EmbeddedBookies.start(3);
                ProxyProcess proxy = ProxyProcess.start(
                        ProxyProcess.Config.of(cluster.uri(), ProxyConfig.DEFAULT.withAccess(access)))) {
            String uri = cluster.uri().toString();
            String[] append = {
                "stream",
                "append",
                "orders/eu",
                "--create",
                "--proxy",
                proxy.address().toString(),
                "--set",
                "client.proxy.token-file=" + token
            };

            denied(
                    CommandOutcome.daybook(
                            new byte[] {'x'},
                            "stream",
                            "append",
                            "orders/eu",
                            "--proxy",
                            proxy.address().toString()),
                    "set client.proxy.token-file");
            denied(
                    CommandOutcome.daybook(new byte[] {'x'}, append),
                    "'daybook access allow alice --streams orders/eu --to create --metadata URI'");
            assertThat(CommandOutcome.daybook("access", "allow", "alice", "--streams", "orders", "--metadata", uri)
                            .assertSucceeded(0)
                            .text())
                    .contains("append,read,truncate,create,delete,own,describe,cursor");
            Awaiting.value(
                            "the proxy applies the rule",
                            () -> CommandOutcome.daybook(new byte[] {'x'}, append),
                            ran -> ran.code() == ExitCode.OK)
                    .assertSucceeded(1);

            CommandOutcome.daybook(
                            "access", "deny", "alice", "--streams", "orders", "--to", "append", "--metadata", uri)
                    .assertSucceeded(0);
            assertThat(CommandOutcome.daybook("access", "list", "--metadata", uri, "-o", "json")
                            .assertSucceeded(0)
                            .lines())
                    .containsExactly(
                            "{\"principal\":\"alice\",\"streams\":\"orders\",\"permissions\":\"read,truncate,create,delete,own,describe,cursor\"}");
            CommandOutcome.daybook("access", "deny", "alice", "--metadata", uri)
                    .assertFailed(ExitCode.NOT_FOUND, "alice", "all streams");
            CommandOutcome.daybook("access", "revoke", "--token", "", "--metadata", uri)
                    .assertFailed(ExitCode.USAGE, "--token is empty");
            CommandOutcome.daybook("access", "revoke", "--principal", "alice", "--metadata", uri)
                    .assertSucceeded(0);
            CommandOutcome refused = Awaiting.value(
                    "the proxy applies the revocation",
                    () -> CommandOutcome.daybook(new byte[] {'x'}, append),
                    ran -> ran.err().contains("revoked"));
            denied(refused, "was revoked");
        }
    }

    @Test
    void grantsPrefixesAndTheSecurityPermissionOnlyByName() {
        try (EmbeddedBookies cluster = EmbeddedBookies.start(1)) {
            access(cluster, "allow", "root").assertSucceeded(0);
            access(cluster, "allow", "admin", "--to", "security").assertSucceeded(0);
            access(cluster, "allow", "app", "--prefix", "billing-", "--to", "read")
                    .assertSucceeded(0);

            assertThat(access(cluster, "list", "-o", "json").lines())
                    .hasSize(3)
                    .contains(
                            "{\"principal\":\"app\",\"streams\":\"prefix billing-\",\"permissions\":\"read\"}",
                            "{\"principal\":\"admin\",\"streams\":\"none\",\"permissions\":\"security\"}");
            access(cluster, "allow", "app", "--prefix", "").assertFailed(ExitCode.USAGE, "empty");
            access(cluster, "allow", "app", "--prefix", "a", "--streams", "b").assertFailed(ExitCode.USAGE, "--prefix");
            access(cluster, "allow", "app", "--streams", "b", "--to", "security")
                    .assertFailed(ExitCode.USAGE, "whole namespace");
            access(cluster, "deny", "app", "--streams", "billing-").assertFailed(ExitCode.NOT_FOUND, "billing-");
            access(cluster, "delete-acls", "User:app", "--yes").assertFailed(ExitCode.NOT_FOUND, "no ACL");
            access(cluster, "deny", "app", "--prefix", "billing-").assertSucceeded(0);
            assertThat(access(cluster, "deny", "admin").assertSucceeded(0).text())
                    .doesNotContain("security", "billing-");
            assertThat(access(cluster, "allow", "app", "--streams", "team-*").err())
                    .contains("--prefix team-");
        }
    }

    @Test
    void setsAPasswordFromAPrivateFile(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("password"), "\uFEFF pencil \r\n");
        String[] set = {"user", "set", "alice", "--password-file", file.toString()};
        try (EmbeddedBookies cluster = EmbeddedBookies.start(1)) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
            access(cluster, set).assertFailed(ExitCode.USAGE, "chmod 600");
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
            access(cluster, set).assertSucceeded(0);
            assertThat(access(cluster, "user", "list").text())
                    .contains("alice", "SCRAM-SHA-256,SCRAM-SHA-512")
                    .doesNotContain("pencil");

            Files.writeString(file, "one\ntwo\n");
            access(cluster, set).assertFailed(ExitCode.USAGE, "several lines");
            access(cluster, "user", "set", "alice").assertFailed(ExitCode.USAGE, "--password-file");
            access(cluster, "user", "delete", "alice").assertFailed(ExitCode.USAGE, "--yes");
            access(cluster, "user", "delete", "alice", "--yes").assertSucceeded(0);
            access(cluster, "user", "delete", "alice", "--yes").assertFailed(ExitCode.NOT_FOUND, "alice");
        }
    }

    private static CommandOutcome access(EmbeddedBookies cluster, String... words) {
        return CommandOutcome.daybook(
                Stream.of(List.of("access"), List.of(words), List.of("--metadata=" + cluster.uri()))
                        .flatMap(List::stream)
                        .toArray(String[]::new));
    }

    /**
     * Asserts that a command was denied. The proxy runs in this JVM, so standard error also contains its log message.
     */
    private static void denied(CommandOutcome ran, String why) {
        assertThat(ran.code()).as(ran.err()).isEqualTo(ExitCode.REFUSED);
        assertThat(ran.err().lines()).anyMatch(line -> line.startsWith("daybook: ") && line.contains(why));
    }
}
