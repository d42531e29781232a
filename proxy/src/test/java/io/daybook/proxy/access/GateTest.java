package io.daybook.proxy.access;

import static io.daybook.proxy.token.TestSigner.jwkSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.time.Clock;
import io.daybook.namespace.access.Identity;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules;
import io.daybook.namespace.access.StreamRules.Revoked;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.proxy.token.TestIssuer;
import io.daybook.proxy.token.TestSigner;
import io.daybook.proxy.token.TokenKey;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Denied;
import io.daybook.stream.StreamException.Unauthenticated;
import io.daybook.stream.StreamException.Unavailable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GateTest {
    private static final long START_MILLIS = 1_800_000_000_000L;
    private static final TestSigner OLD = TestSigner.generate("secp256r1");
    private static final TestSigner NEW = TestSigner.generate("secp256r1");
    private static final String OLD_KEY = OLD.jwk(",'kid':'old'");
    private static final String NEW_KEY = NEW.jwk(",'kid':'new'");
    private static final String ALICE = "alice@example.org";
    private static final List<Rule> RULES = List.of(new Rule(ALICE, "orders", EnumSet.allOf(Permission.class)));

    private static final class ManualClock implements Clock {
        private volatile long elapsedMillis;

        void advance(Duration by) {
            elapsedMillis = elapsedMillis + by.toMillis();
        }

        @Override
        public long nanos() {
            return elapsedMillis * 1_000_000;
        }

        @Override
        public long millis() {
            return START_MILLIS + elapsedMillis;
        }
    }

    private final ManualClock clock = new ManualClock();
    private final byte[] namespaceKey = TokenKey.newSecret();
    private final List<StreamException> ended = new ArrayList<>();
    private String issuerUrl = "";

    @TempDir
    private Path directory;

    private Gate gate(AccessConfig config) {
        Gate gate = new Gate(config, false, clock);
        gate.useRules(new StreamRules(RULES, List.of()));
        gate.useProxyKey(namespaceKey);
        return gate;
    }

    private Gate gate(Path... files) {
        return gate(new AccessConfig(List.of(files), "daybook", Duration.ofDays(1)));
    }

    private Gate gate(TestIssuer issuer) {
        issuerUrl = issuer.url();
        Duration hour = Duration.ofHours(1);
        return gate(new AccessConfig(List.of(), "daybook", Duration.ofDays(1), issuerUrl, null, null, hour, hour));
    }

    private Path file(String... keys) throws IOException {
        return TestSigner.write(directory, jwkSet(keys));
    }

    /** Returns a token that was issued at the start, and is valid for 90 minutes. */
    private String bearer(TestSigner signer, String keyId) {
        String claims = "{'jti':'t1','iss':'%s','sub':'%s','aud':'daybook','iat':1800000000,'exp':1800005400}";
        return "Bearer " + signer.sign("ES256", ",'kid':'" + keyId + "'", claims.formatted(issuerUrl, ALICE));
    }

    private Admission admit(Gate gate, String authorization) {
        gate.awaitKeys(authorization).join();
        return gate.admit(authorization, null, "127.0.0.1", ended::add);
    }

    private String ticket(Gate gate) {
        try (Admission caller = admit(gate, bearer(OLD, "old"))) {
            return Ticket.SCHEME + " " + caller.issueTicket("orders").text().reveal();
        }
    }

    @Test
    void aVerifiedTokenIsCachedAcrossReloadsUntilItExpires() throws IOException {
        Path file = file(OLD_KEY);
        Gate gate = gate(file);
        String token = bearer(OLD, "old");
        Identity first = admit(gate, token).who();

        Files.writeString(file, jwkSet(OLD_KEY, NEW_KEY));
        gate.keys().reloadFiles();
        assertThat(admit(gate, token.replace("Bearer ", "bEARER  ")).who()).isSameAs(first);

        clock.advance(Duration.ofMinutes(90));
        assertThatThrownBy(() -> admit(gate, token)).hasMessageContaining("has expired");
        gate.recheck();
        assertThat(ended).hasSize(2).hasOnlyElementsOfType(Unavailable.class);
    }

    @Test
    void aBrokenFileKeepsItsKeysAndDoesNotHoldUpTheOthers() throws IOException {
        Path broken = file(NEW_KEY);
        Path rotated = file(OLD_KEY);
        Gate gate = gate(broken, rotated);

        Files.writeString(broken, "{\"keys\":[");
        Files.writeString(rotated, jwkSet(OLD.jwk(",'use':'enc'")));
        gate.keys().reloadFiles();

        admit(gate, bearer(NEW, "new"));
        assertThatThrownBy(() -> admit(gate, bearer(OLD, "old"))).isInstanceOf(Unauthenticated.class);
    }

    @Test
    void anUnknownKeyIdCausesOneDownloadPerBackoff() throws IOException {
        try (TestIssuer issuer = new TestIssuer()) {
            issuer.publish(OLD_KEY);
            Gate gate = gate(issuer);
            gate.keys().download().join();
            admit(gate, bearer(OLD, "old"));
            assertThat(issuer.downloads()).isEqualTo(1);

            issuer.publish(OLD_KEY, NEW_KEY);
            admit(gate, bearer(NEW, "new"));
            for (int i = 0; i < 5; i++) {
                String unknown = bearer(NEW, "unknown-" + i);
                assertThatThrownBy(() -> admit(gate, unknown)).hasMessageContaining("key id (kid) is unknown");
            }
            assertThat(issuer.downloads()).isEqualTo(2);

            clock.advance(TrustedKeys.DOWNLOAD_BACKOFF);
            issuer.publish(NEW.jwk(",'kid':'third'"));
            admit(gate, bearer(NEW, "third"));
            assertThat(issuer.downloads()).isEqualTo(3);
        }
    }

    @Test
    void removingAKeyEndsItsCachedTokensTicketsAndSessions() throws IOException {
        try (TestIssuer issuer = new TestIssuer()) {
            issuer.publish(OLD_KEY, NEW_KEY);
            Gate gate = gate(issuer);
            String token = bearer(OLD, "old");
            String ticket = ticket(gate);
            admit(gate, token);
            admit(gate, ticket);
            admit(gate, bearer(NEW, "new"));

            issuer.publish(NEW_KEY);
            gate.keys().download().join();
            gate.recheck();

            assertThat(ended).hasSize(2).allMatch(why -> why.getMessage().contains("no longer trusted"));
            assertThatThrownBy(() -> admit(gate, token)).isInstanceOf(Unauthenticated.class);
            assertThatThrownBy(() -> admit(gate, ticket)).isInstanceOf(Unauthenticated.class);
        }
    }

    @Test
    void duringAnOutageKnownKeysWorkAndUnknownOnesAreRetryable() throws IOException {
        try (TestIssuer issuer = new TestIssuer()) {
            issuer.publish(OLD_KEY);
            issuer.respondWith(503);
            Gate gate = gate(issuer);
            assertThatThrownBy(() -> admit(gate, bearer(OLD, "old"))).isInstanceOf(Unavailable.class);

            issuer.respondWith(200);
            gate.keys().download().join();
            issuer.respondWith(503);
            gate.keys().download().join();

            admit(gate, bearer(OLD, "old"));
            assertThatThrownBy(() -> admit(gate, bearer(NEW, "new"))).isInstanceOf(Unavailable.class);
        }
    }

    @Test
    void aTicketReadsOneStreamOnAnyProxyAndDoesNothingElse() throws IOException {
        String ticket = ticket(gate(file(OLD_KEY)));
        Gate other = gate(TestSigner.write(directory, TestSigner.pem("PUBLIC KEY", OLD.der())));
        Admission reader = admit(other, ticket);

        reader.demand(List.of(Demand.of(Permission.READ, "orders")));
        for (Demand more : List.of(
                Demand.of(Permission.APPEND, "orders"),
                Demand.of(Permission.CURSOR, "orders"),
                Demand.of(Permission.READ, "orders/eu"),
                Demand.ofAll(Permission.READ, "orders"))) {
            assertThatThrownBy(() -> reader.demand(List.of(more))).isInstanceOf(Denied.class);
        }
        assertThatThrownBy(() -> reader.demand(List.of())).isInstanceOf(Denied.class);
        assertThatThrownBy(() -> reader.issueTicket("orders")).isInstanceOf(Denied.class);
        assertThatThrownBy(() -> admit(other, bearer(OLD, "old")).issueTicket("payroll"))
                .isInstanceOf(Denied.class);
        for (String confused : List.of(
                ticket.replace("Ticket ", "Bearer "),
                bearer(OLD, "old").replace("Bearer ", "Ticket "),
                "Ticket " + other.proxyToken().reveal())) {
            assertThatThrownBy(() -> admit(other, confused)).isInstanceOf(Unauthenticated.class);
        }
    }

    @Test
    void aTicketExpiresAfterItsLifetimeOrWithItsToken() throws IOException {
        Gate gate = gate(file(OLD_KEY));
        String first = ticket(gate);
        clock.advance(Duration.ofMinutes(59));
        String second = ticket(gate);
        admit(gate, first);

        clock.advance(Duration.ofMinutes(1));
        gate.recheck();
        assertThat(ended).hasSize(1);
        assertThatThrownBy(() -> admit(gate, first)).hasMessageContaining("ticket has expired");
        admit(gate, second);

        clock.advance(Duration.ofMinutes(30));
        assertThatThrownBy(() -> admit(gate, second)).hasMessageContaining("ticket has expired");
    }

    @Test
    void aTicketIsRevokedWithItsTokenPrincipalOrRule() throws IOException {
        Gate gate = gate(file(OLD_KEY));
        clock.advance(Duration.ofMinutes(1));
        String ticket = ticket(gate);
        List<Demand> read = List.of(Demand.of(Permission.READ, "orders"));

        for (StreamRules next : List.of(
                new StreamRules(RULES, List.of(new Revoked("t1", "", START_MILLIS))),
                new StreamRules(RULES, List.of(new Revoked("", ALICE, START_MILLIS + 1))),
                StreamRules.NONE)) {
            gate.useRules(new StreamRules(RULES, List.of()));
            ended.clear();
            admit(gate, ticket).demand(read);

            gate.useRules(next);
            assertThat(ended).hasSize(1);
            assertThatThrownBy(() -> admit(gate, ticket).demand(read))
                    .isInstanceOfAny(Unauthenticated.class, Denied.class);
        }
    }
}
