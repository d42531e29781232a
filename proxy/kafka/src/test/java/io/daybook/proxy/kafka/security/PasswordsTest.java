package io.daybook.proxy.kafka.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.Secret;
import io.daybook.base.time.Clock;
import io.daybook.namespace.access.ScramKeys;
import io.daybook.namespace.access.ScramKeys.Hash;
import io.daybook.namespace.access.User;
import io.daybook.proxy.kafka.security.ScramExchange.Step;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.junit.jupiter.api.Test;

final class PasswordsTest implements Clock {
    private static final Secret PASSWORD = Secret.of("pencil");
    private static final Secret SEED = Secret.of("seed");
    private static final String GATEWAY = "10.0.0.1";
    private static final Map<String, User> USERS = Map.of("alice", user("alice"), "bob", user("bob"));

    private final Passwords passwords = new Passwords(() -> USERS, () -> SEED, Runnable::run, this);
    private long nanos;

    private static User user(String name) {
        byte[] salt = "k3v9q0w7x1m5c8z2b6n4t0r7y".getBytes(UTF_8);
        ScramKeys derived = Scram.derive(Hash.SHA_256, PASSWORD, 1);
        return new User(name, 1, List.of(derived, Scram.derive(Hash.SHA_512, salt, new byte[64], 5000, 0)));
    }

    @Override
    public long nanos() {
        return nanos;
    }

    @Override
    public long millis() {
        return 0;
    }

    private static String challenge(ScramExchange exchange, String user) {
        Step step = exchange.evaluate("n,,n=%s,r=nonce".formatted(user).getBytes(UTF_8));
        return new String(((Step.Challenge) step).message(), UTF_8);
    }

    private Step guess(String user, String address) {
        ScramExchange exchange = passwords.startScram(Hash.SHA_256, address);
        String nonce = challenge(exchange, user).split(",", -1)[0];
        String proof = Base64.getEncoder().encodeToString(new byte[32]);
        return exchange.evaluate("c=biws,%s,p=%s".formatted(nonce, proof).getBytes(UTF_8));
    }

    @Test
    void challengesAnUnknownUserLikeAKnownOneOnEveryProxy() {
        Passwords other = new Passwords(() -> USERS, () -> SEED, Runnable::run, this);
        String[] first = challenge(passwords.startScram(Hash.SHA_512, GATEWAY), "stranger")
                .split(",", -1);

        assertThat(new String(Base64.getDecoder().decode(first[1].substring(2)), UTF_8))
                .matches("[1-9a-z][0-9a-z]{23,25}");
        assertThat(first[2]).isEqualTo("i=5000");
        assertThat(challenge(other.startScram(Hash.SHA_512, GATEWAY), "stranger"))
                .contains(first[1]);
        assertThat(challenge(other.startScram(Hash.SHA_512, GATEWAY), "stranger2"))
                .doesNotContain(first[1]);
    }

    @Test
    void checksNoPasswordOfAUserAfterTooManyFailures() {
        assertThat(passwords.verify("alice", PASSWORD, GATEWAY).join()).isPresent();
        nanos += Duration.ofSeconds(1).toNanos();
        for (int i = 0; i <= LoginLimits.USER_FAILURES_PER_SECOND * LoginLimits.BURST_SECONDS; i++) {
            assertThat(guess("alice", GATEWAY)).isInstanceOf(Step.Rejected.class);
        }

        assertThatThrownBy(() -> guess("alice", GATEWAY)).isInstanceOf(StreamException.Unavailable.class);
        assertThatThrownBy(() -> passwords.verify("alice", PASSWORD, GATEWAY).join())
                .isInstanceOf(StreamException.Unavailable.class);
        assertThat(passwords.verify("alice", PASSWORD, "10.0.0.2").join()).isPresent();
        assertThat(passwords.verify("bob", PASSWORD, GATEWAY).join()).isPresent();

        nanos += Duration.ofSeconds(1).toNanos();
        assertThat(passwords.verify("alice", PASSWORD, GATEWAY).join()).isPresent();
    }

    @Test
    void limitsAnAddressButNotTheUsersWhoHaveLoggedInFromIt() {
        assertThat(passwords.verify("alice", PASSWORD, GATEWAY).join()).isPresent();
        nanos += Duration.ofSeconds(1).toNanos();

        IntStream.rangeClosed(0, LoginLimits.ADDRESS_FAILURES_PER_SECOND * LoginLimits.BURST_SECONDS)
                .forEach(i -> guess("stranger" + i, GATEWAY));

        assertThatThrownBy(() -> guess("bob", GATEWAY)).isInstanceOf(StreamException.Unavailable.class);
        assertThat(passwords.verify("alice", PASSWORD, GATEWAY).join()).isPresent();
    }

    @Test
    void acceptsTheRepeatedNonceOfOlderLibrdkafkaOnlyWithTheRightPassword() throws Exception {
        assertThat(logInWithRepeatedNonce(PASSWORD.reveal())).isInstanceOf(Step.Accepted.class);
        assertThat(logInWithRepeatedNonce("wrong")).isInstanceOf(Step.Rejected.class);
    }

    private Step logInWithRepeatedNonce(String password) throws Exception {
        ScramExchange exchange = passwords.startScram(Hash.SHA_256, GATEWAY);
        var challenge = new ServerFirstMessage(challenge(exchange, "alice").getBytes(UTF_8));
        var last = new ClientFinalMessage("n,,".getBytes(UTF_8), "nonce" + challenge.nonce());
        ScramFormatter formatter = new ScramFormatter(Scram.mechanism(Hash.SHA_256));
        byte[] salted = formatter.saltedPassword(password, challenge.salt(), challenge.iterations());
        last.proof(formatter.clientProof(salted, new ClientFirstMessage("alice", "nonce", Map.of()), challenge, last));
        return exchange.evaluate(last.toBytes());
    }

    @Test
    void acceptsOnlyTheNewestPasswordWithPlain() {
        Secret next = Secret.of("n\u00e4chstes \ud83d\udd11");
        Map<String, User> rotated = Map.of("alice", user("alice").with(Scram.derive(Hash.SHA_512, next, 2)));
        Passwords current = new Passwords(() -> rotated, () -> SEED, Runnable::run, this);

        assertThat(current.verify("alice", next, GATEWAY).join()).isPresent();
        assertThat(current.verify("alice", PASSWORD, GATEWAY).join()).isEmpty();
    }

    @Test
    void refusesALongMessageAndADelegationToken() {
        assertThat(List.of("n,,n=%s,r=nonce".formatted("a".repeat(16_000)), "n,,n=alice,r=nonce,tokenauth=true"))
                .allSatisfy(message -> assertThat(
                                passwords.startScram(Hash.SHA_256, GATEWAY).evaluate(message.getBytes(UTF_8)))
                        .isInstanceOf(Step.Malformed.class));
    }
}
