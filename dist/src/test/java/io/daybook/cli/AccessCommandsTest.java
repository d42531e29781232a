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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows the steps of docs/proxy-access.md. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
class AccessCommandsTest {

    @Test
    void aTokenAndARuleGrantAccessUntilTheyAreRevoked(@TempDir Path directory) throws IOException {
        String key = directory.resolve("tokens.key").toString();
        Ran.daybook("access", "key", key).fine(0);
        Ran.daybook("access", "key", key).refused(ExitCode.CONFLICT, "exists");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(Path.of(key))))
                .isEqualTo("rw-------");
        Path old = Files.writeString(directory.resolve("next.key.pub"), "the one that proxies still have");
        String next = directory.resolve("next.key").toString();
        Ran.daybook("access", "key", next).refused(ExitCode.CONFLICT, old + " already exists");
        assertThat(Path.of(next)).doesNotExist();
        Ran issued = Ran.daybook("access", "token", "alice", "--key", key, "--for", "10min")
                .fine(1);
        String token =
                Files.writeString(directory.resolve("token"), issued.text()).toString();
        Ran.daybook("access", "token", "alice", "--key", key + ".pub").refused(ExitCode.USAGE, "private one");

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
                    Ran.daybook(
                            new byte[] {'x'},
                            "stream",
                            "append",
                            "orders/eu",
                            "--proxy",
                            proxy.address().toString()),
                    "authentication is required");
            denied(Ran.daybook(new byte[] {'x'}, append), "alice may not");
            assertThat(Ran.daybook("access", "allow", "alice", "--streams", "orders", "--metadata", uri)
                            .fine(0)
                            .text())
                    .contains("append,read,truncate,create,delete,own,describe,cursor");
            Awaiting.value(
                            "the proxy applies the rule",
                            () -> Ran.daybook(new byte[] {'x'}, append),
                            ran -> ran.code() == ExitCode.OK)
                    .fine(1);

            Ran.daybook("access", "deny", "alice", "--streams", "orders", "--to", "append", "--metadata", uri)
                    .fine(0);
            assertThat(Ran.daybook("access", "list", "--metadata", uri, "-o", "json")
                            .fine(0)
                            .lines())
                    .containsExactly(
                            "{\"principal\":\"alice\",\"streams\":\"orders\",\"permissions\":\"read,truncate,create,delete,own,describe,cursor\"}");
            Ran.daybook("access", "deny", "alice", "--metadata", uri)
                    .refused(ExitCode.NOT_FOUND, "alice", "all streams");
            Ran.daybook("access", "revoke", "--token", "", "--metadata", uri)
                    .refused(ExitCode.USAGE, "--token is empty");
            Ran.daybook("access", "revoke", "--principal", "alice", "--metadata", uri)
                    .fine(0);
            Ran refused = Awaiting.value(
                    "the proxy applies the revocation",
                    () -> Ran.daybook(new byte[] {'x'}, append),
                    ran -> ran.err().contains("revoked"));
            denied(refused, "was revoked");
        }
    }

    /**
     * Asserts that a command was denied. The proxy runs in this JVM, so standard error also contains its log message.
     */
    private static void denied(Ran ran, String why) {
        assertThat(ran.code()).as(ran.err()).isEqualTo(ExitCode.REFUSED);
        assertThat(ran.err().lines()).anyMatch(line -> line.startsWith("daybook: ") && line.contains(why));
    }
}
