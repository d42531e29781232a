package io.daybook.ledger.metadata.zookeeper;

import static io.daybook.base.exec.Awaiting.real;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.metadata.MetadataUri;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.server.auth.DigestAuthenticationProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PasswordRotationTest {
    private static final List<String> STREAMS = List.of("/daybook");
    private static final LongConsumer SILENT = nodes -> {};

    @TempDir
    Path directory;

    private final ThreadLoop loop = ThreadLoop.start("db-test", SystemClock.INSTANCE);
    private final List<ZooKeeperMetaStore> stores = new ArrayList<>();
    private LoopbackServer server;
    private Path old;
    private Path next;

    @BeforeEach
    void protect() throws IOException {
        server = LoopbackServer.start(directory.resolve("zookeeper"), 0);
        old = credentials("old", "daybook:old");
        next = credentials("next", "daybook:next");
        ZooKeeperMetaStore store = open(old);
        real(store.ensure("/ledgers/a", loop));
        real(store.ensure("/daybook/b", loop));
        real(store.protect("/ledgers", loop));
        real(store.protect("/daybook", loop));
        store.close();
    }

    @AfterEach
    void stop() {
        stores.forEach(ZooKeeperMetaStore::close);
        server.close();
        loop.close();
    }

    @Test
    void acceptsBothPasswordsAndThenOnlyTheNewOne() {
        assertThat(adding().apply(Duration.ZERO, SILENT).passwords()).isEqualTo(2);
        try (ZooKeeperMetaStore before = open(old)) {
            real(before.ensure("/daybook/by-old", loop));
            real(open(next).ensure("/daybook/by-next", loop));

            assertThat(real(before.getLinearizable("/daybook/by-next", loop))).isNotNull();
            assertThat(real(open(next).get("/daybook/by-old", loop))).isNotNull();
        }

        assertThat(removing().apply(Duration.ZERO, SILENT).passwords()).isEqualTo(1);

        assertOnlyTheNewPasswordReads(List.of("/ledgers", "/ledgers/a", "/daybook/by-old", "/daybook/by-next"));
    }

    @Test
    void changesNothingInADryRun() {
        assertThat(adding().preview(SILENT)).isEqualTo(new PasswordRotation.Result(4, 4, 2));

        assertThatThrownBy(() -> real(open(next).get("/ledgers", loop))).hasMessageContaining("ACL");
    }

    @Test
    void resumesInterruptedSteps() {
        LongConsumer crash = nodes -> {
            throw new IllegalStateException("interrupted");
        };
        assertThatThrownBy(() -> adding().apply(Duration.ZERO, crash)).hasMessageContaining("interrupted");
        assertThat(adding().apply(Duration.ZERO, SILENT).changed()).isPositive();
        assertThatThrownBy(() -> removing().apply(Duration.ZERO, crash)).hasMessageContaining("interrupted");
        assertThat(removing().apply(Duration.ZERO, SILENT).changed()).isPositive();

        assertThat(removing().apply(Duration.ZERO, SILENT).changed()).isZero();
        assertOnlyTheNewPasswordReads(List.of("/ledgers/a", "/daybook/b"));
    }

    @Test
    void coversANodeThatAcceptsOnlyItsCreatorsPassword() throws Exception {
        adding().apply(Duration.ZERO, SILENT);
        open(old).connection().create("/daybook/late", new byte[0], Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);

        removing().apply(Duration.ZERO, SILENT);

        assertOnlyTheNewPasswordReads(List.of("/daybook/late"));
    }

    @Test
    void keepsBothPasswordsWhenTheClusterIsProtectedAgain() {
        adding().apply(Duration.ZERO, SILENT);

        real(open(old).protect("/ledgers", loop));

        assertThat(real(open(next).get("/ledgers/a", loop))).isNotNull();
    }

    @Test
    void opensAndRotatesAnAclWhoseUserNameHasAByteOrderMark() throws Exception {
        String marked = "\uFEFFdaybook:old";
        List<ACL> acl = new ArrayList<>();
        acl.add(new ACL(Perms.ALL, new Id("digest", DigestAuthenticationProvider.generateDigest(marked))));
        try (ZooKeeperMetaStore store = open(old)) {
            store.connection().setACL("/ledgers", acl, -1);
            store.connection().setACL("/ledgers/a", acl, -1);
        }
        old = credentials("marked", marked);

        assertThat(real(open(old).get("/ledgers/a", loop))).isNotNull();
        adding().apply(Duration.ZERO, SILENT);
        assertThat(removing().apply(Duration.ZERO, SILENT).passwords()).isEqualTo(1);

        assertOnlyTheNewPasswordReads(List.of("/ledgers", "/ledgers/a"));
    }

    @Test
    void rejectsStepsInTheWrongOrderOrWithTheWrongFile() throws IOException {
        assertThatThrownBy(this::removing).hasMessageContaining("add it first");
        assertThatThrownBy(() -> PasswordRotation.removing(open(old), old, STREAMS, loop))
                .hasMessageContaining("the same password");
        adding().apply(Duration.ZERO, SILENT);
        Path typo = credentials("typo", "daybook:canary");
        assertThatThrownBy(() -> PasswordRotation.removing(open(next), typo, STREAMS, loop))
                .hasMessageContaining("none of the passwords")
                .hasMessageNotContaining("canary");
    }

    @Test
    void reportsStreamRootsThatWereNotNamed() {
        real(open(old).ensure("/other-streams", loop));
        PasswordRotation step = adding();

        step.apply(Duration.ZERO, SILENT);

        assertThat(step.leftOut()).containsExactly("/other-streams");
    }

    @Test
    void namesTheProcessesThatStillUseTheOldPassword() {
        adding().apply(Duration.ZERO, SILENT);
        open(next);
        assertThat(removing().lockedOut()).isEmpty();

        open(old);

        assertThat(removing().lockedOut())
                .containsExactly("process %d at 127.0.0.1"
                        .formatted(ProcessHandle.current().pid()));
    }

    @Test
    @Tag("process")
    void failsNoRequestOfARunningClientThatReloadsItsFile() throws IOException {
        Path file = credentials("running", "daybook:old");
        ZooKeeperMetaStore running = open(file);
        AtomicBoolean stop = new AtomicBoolean();
        CompletableFuture<List<String>> load = CompletableFuture.supplyAsync(() -> {
            List<String> created = new ArrayList<>();
            while (!stop.get()) {
                created.add(real(running.create("/daybook/n" + created.size(), new byte[0], Mode.PERSISTENT, loop)));
                real(running.cas(created.get(created.size() / 2), new byte[1], MetaStore.ANY_VERSION, loop));
            }
            return created;
        });
        try {
            try (ZooKeeperMetaStore command = open(old)) {
                PasswordRotation addition = PasswordRotation.adding(command, next, STREAMS, loop);
                addition.apply(MetaStore.PROTECTION_HEARD, SILENT);
                assertThat(addition.preview(SILENT).changed()).isZero();
            }
            PasswordRotation removal = removing();
            assertThat(removal.lockedOut()).hasSize(1);
            Files.move(credentials("renewed", "daybook:next"), file, StandardCopyOption.ATOMIC_MOVE);
            Awaiting.until(
                    "the client has reloaded its file",
                    () -> removal.lockedOut().isEmpty());
            removal.apply(MetaStore.PROTECTION_HEARD, SILENT);
        } finally {
            stop.set(true);
        }

        List<String> created = real(load);
        assertThat(removing().preview(SILENT).changed()).isZero();
        assertOnlyTheNewPasswordReads(List.of(created.get(0), created.get(created.size() / 2), created.getLast()));
    }

    private void assertOnlyTheNewPasswordReads(List<String> paths) {
        ZooKeeperMetaStore accepted = open(next);
        ZooKeeperMetaStore rejected = open(old);
        assertThat(paths).isNotEmpty().allSatisfy(path -> {
            assertThat(real(accepted.get(path, loop))).isNotNull();
            assertThatThrownBy(() -> real(rejected.get(path, loop))).hasMessageContaining("ACL");
        });
    }

    private PasswordRotation adding() {
        return PasswordRotation.adding(open(old), next, STREAMS, loop);
    }

    private PasswordRotation removing() {
        return PasswordRotation.removing(open(next), old, STREAMS, loop);
    }

    private ZooKeeperMetaStore open(Path credentials) {
        MetadataUri uri = MetadataUri.parse(server.uri() + "?credentials=" + credentials);
        ZooKeeperMetaStore store = real(ZooKeeperMetaStore.open(uri, Duration.ofSeconds(30), loop));
        stores.add(store);
        return store;
    }

    private Path credentials(String name, String login) throws IOException {
        // A temporary file is readable only by its owner.
        return Files.writeString(Files.createTempFile(directory, name, ""), login + "\n");
    }
}
