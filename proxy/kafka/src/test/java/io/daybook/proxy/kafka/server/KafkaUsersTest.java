package io.daybook.proxy.kafka.server;

import static io.daybook.proxy.kafka.server.SecuredPort.rule;
import static org.apache.kafka.clients.admin.ScramMechanism.SCRAM_SHA_256;
import static org.apache.kafka.clients.admin.ScramMechanism.SCRAM_SHA_512;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules.Revoked;
import io.daybook.namespace.access.User;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.UnacceptableCredentialException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Manages users with Kafka's admin client, and logs in with their passwords. */
@Timeout(60)
final class KafkaUsersTest {
    private static final String PASSWORD = "correct horse.battery.staple";

    @TempDir
    static Path directory;

    private static SecuredPort port;
    private static Admin root;

    @BeforeAll
    static void start() throws IOException {
        port = new SecuredPort(directory, rule("*", "missing", Permission.READ));
        root = port.administrator();
    }

    @AfterAll
    static void stop() {
        root.close();
        port.close();
    }

    private static UserScramCredentialAlteration set(String user, ScramMechanism mechanism, int iterations) {
        return new UserScramCredentialUpsertion(user, new ScramCredentialInfo(mechanism, iterations), PASSWORD);
    }

    private static void alter(UserScramCredentialAlteration... changes)
            throws ExecutionException, InterruptedException {
        root.alterUserScramCredentials(List.of(changes)).all().get();
        port.awaitChanges();
    }

    /** Returns the failure of a request, which is an unknown topic if the login has succeeded. */
    private static Throwable failureOf(String mechanism, String user, String password) {
        try (Admin admin = Admin.create(port.login(mechanism, user, password))) {
            return catchThrowable(admin.describeTopics(List.of("missing")).allTopicNames()::get)
                    .getCause();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"})
    void acceptsThePasswordAndTreatsAWrongOneLikeAnUnknownUser(String mechanism) throws Exception {
        String user = "a=b," + mechanism;
        alter(set(user, SCRAM_SHA_256, 4096), set(user, SCRAM_SHA_512, 4096));

        assertThat(failureOf(mechanism, user, PASSWORD)).isInstanceOf(UnknownTopicOrPartitionException.class);
        assertThat(failureOf(mechanism, user, "wrong"))
                .isInstanceOf(SaslAuthenticationException.class)
                .hasMessage(failureOf(mechanism, "stranger", PASSWORD).getMessage());
    }

    @Test
    void describesAndDeletesEachMechanism() throws Exception {
        alter(set("both", SCRAM_SHA_256, 4096), set("both", SCRAM_SHA_512, 5000));
        assertThat(root.describeUserScramCredentials().all().get().get("both").credentialInfos())
                .containsExactly(
                        new ScramCredentialInfo(SCRAM_SHA_256, 4096), new ScramCredentialInfo(SCRAM_SHA_512, 5000));

        alter(new UserScramCredentialDeletion("both", SCRAM_SHA_256));

        assertThat(failureOf("SCRAM-SHA-256", "both", PASSWORD)).isInstanceOf(SaslAuthenticationException.class);
        assertThat(failureOf("PLAIN", "both", PASSWORD)).isInstanceOf(UnknownTopicOrPartitionException.class);
        assertThatThrownBy(() -> alter(new UserScramCredentialDeletion("both", SCRAM_SHA_256)))
                .hasCauseInstanceOf(ResourceNotFoundException.class);

        alter(new UserScramCredentialDeletion("both", SCRAM_SHA_512));

        assertThat(root.describeUserScramCredentials().users().get()).doesNotContain("both");
        assertThat(failureOf("PLAIN", "both", PASSWORD)).isInstanceOf(SaslAuthenticationException.class);
    }

    @Test
    void refusesWeakKeysAndReservedNames() {
        assertThat(List.of(
                        set("weak", SCRAM_SHA_256, 4095),
                        set("slow", SCRAM_SHA_256, 16385),
                        set("*", SCRAM_SHA_256, 4096),
                        set("CN=alice", SCRAM_SHA_256, 4096)))
                .allSatisfy(change -> assertThatThrownBy(() -> alter(change))
                        .hasCauseInstanceOf(UnacceptableCredentialException.class));
    }

    @Test
    void endsTheConnectionsOfADeletedUser() throws Exception {
        alter(set("leaver", SCRAM_SHA_512, 4096));
        try (Admin admin = Admin.create(port.login("SCRAM-SHA-512", "leaver", PASSWORD))) {
            admin.listTopics().names().get();

            alter(new UserScramCredentialDeletion("leaver", SCRAM_SHA_512));

            // The client fails only when it has lost its connection, and logs in again.
            Awaiting.until(
                    "the connection has ended",
                    () -> catchThrowable(admin.listTopics().names()::get) instanceof ExecutionException failure
                            && failure.getCause() instanceof SaslAuthenticationException);
        }
    }

    @Test
    void aRevocationBlocksThePasswordUntilItIsSetAgain() throws Exception {
        alter(set("revoked", SCRAM_SHA_256, 4096));
        User user = Awaiting.real(port.proxy.access().read()).users().get("revoked");
        Awaiting.real(port.proxy
                .access()
                .revoke(new Revoked("", "revoked", user.keys().getFirst().changedMillis())));
        port.awaitChanges();
        assertThat(failureOf("SCRAM-SHA-256", "revoked", PASSWORD)).hasMessageContaining("revoked");

        alter(set("revoked", SCRAM_SHA_256, 4096));

        assertThat(failureOf("SCRAM-SHA-256", "revoked", PASSWORD))
                .isInstanceOf(UnknownTopicOrPartitionException.class);
    }
}
