package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.seam.JvmHost;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.bookie.embedded.EmbeddedZooKeeper;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.BookieProcess;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.metadata.MetadataUri;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests metadata that is protected by ZooKeeper ACLs. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
@Tag("cli")
class MetadataAccessTest {

    @Test
    void rejectsClientsWithoutCredentials(@TempDir Path directory) throws Exception {
        try (EmbeddedZooKeeper zooKeeper = EmbeddedZooKeeper.start(directory.resolve("zk"), 0)) {
            String open = zooKeeper.uri().toString();
            String ours = open + "?credentials=" + credentials(directory, "ours", "cluster:canary-1");
            String wrong = open + "?credentials=" + credentials(directory, "wrong", "cluster:canary-2");
            CommandOutcome.daybook("cluster", "init", "--metadata", open).assertSucceeded(0);
            CommandOutcome.daybook("cluster", "init", "--acl", "--metadata", open)
                    .assertFailed(ExitCode.FAILED, "credentials=FILE");
            BookieConfig config = BookieConfig.in(directory.resolve("bookie"), MetadataUri.parse(ours), 0);
            BookieProcess bookie = BookieProcess.start(config, JvmHost.calling(new SecureEntropy(), status -> {}), "db")
                    .join();
            try (AutoCloseable _end = () -> bookie.stop().join()) {
                append("before", ours);
                assertThat(read("before", open).text())
                        .as("until it is protected")
                        .isEqualTo("one\n");

                CommandOutcome.daybook("cluster", "init", "--acl", "--metadata", ours)
                        .assertSucceeded(1);

                append("after", ours);
                assertThat(read("before", ours).text()).isEqualTo("one\n");
                for (String stranger : new String[] {open, wrong}) {
                    read("before", stranger).assertFailed(ExitCode.FAILED, "access list", "credentials");
                    read("after", stranger).assertFailed(ExitCode.FAILED, "access list", "credentials");
                }
                read("after", open).assertFailed(ExitCode.FAILED, "credentials=FILE");
                read("after", wrong)
                        .assertFailed(
                                ExitCode.FAILED, "the password in " + directory.resolve("wrong") + " was not accepted");
            }
        }
    }

    @Test
    void previewsAPasswordRotationAndRefusesToSkipAStep(@TempDir Path directory) throws IOException {
        try (EmbeddedZooKeeper zooKeeper = EmbeddedZooKeeper.start(directory.resolve("zk"), 0)) {
            String uri = zooKeeper.uri() + "?credentials=";
            String old = credentials(directory, "old", "cluster:canary-1").toString();
            String next = credentials(directory, "next", "cluster:canary-2").toString();
            CommandOutcome.daybook("cluster", "init", "--acl", "--metadata", uri + old)
                    .assertSucceeded(0);

            CommandOutcome preview = CommandOutcome.daybook(
                    "cluster", "password", "add", next, "--dry-run", "-o", "json", "--metadata", uri + old);

            assertThat(preview.assertSucceeded(1).text()).contains("\"passwords\":2", "\"dryRun\":true");
            CommandOutcome.daybook("cluster", "password", "remove", old, "--yes", "--metadata", uri + next)
                    .assertFailed(ExitCode.FAILED, "cluster password add");
        }
    }

    private static void append(String stream, String uri) {
        CommandOutcome.daybook("stream", "create", stream, "--replication", "1/1/1", "--metadata", uri)
                .assertSucceeded(1);
        CommandOutcome.daybook("one\n".getBytes(StandardCharsets.UTF_8), "stream", "append", stream, "--metadata", uri)
                .assertSucceeded(1);
    }

    private static CommandOutcome read(String stream, String uri) {
        return CommandOutcome.daybook("stream", "read", stream, "--metadata", uri);
    }

    @Test
    void refusesCredentialsThatOthersCanRead(@TempDir Path directory) throws IOException {
        Path file = credentials(directory, "shared", "cluster:canary");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        String uri = "zk://127.0.0.1:1/ledgers?credentials=";

        CommandOutcome.daybook("bookie", "list", "--metadata", uri + file)
                .assertFailed(ExitCode.FAILED, "chmod 600 " + file);
        CommandOutcome.daybook("bookie", "list", "--metadata", uri + credentials(directory, "short", "canary"))
                .assertFailed(ExitCode.FAILED, "a user, a colon and a password");
        CommandOutcome.daybook("bookie", "list", "--metadata", uri + directory.resolve("none"))
                .assertFailed(ExitCode.FAILED, "no such file");
    }

    private static Path credentials(Path directory, String name, String text) throws IOException {
        Path file = directory.resolve(name);
        Files.writeString(file, text + "\n");
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    }
}
