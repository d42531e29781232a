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

class AuthenticatorTest {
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

    private Authenticator authenticator(AccessConfig config) {
        Authenticator authenticator = new Authenticator(config, false, clock);
        authenticator.useRules(new StreamRules(RULES, List.of()));
        authenticator.useProxyKey(namespaceKey);
        return authenticator;
    }

    private Authenticator authenticator(Path... files) {
        return authenticator(new AccessConfig(List.of(files), "daybook", Duration.ofDays(1)));
    }

    private Authenticator authenticator(TestIssuer issuer) {
        issuerUrl = issuer.url();
        Duration hour = Duration.ofHours(1);
        return authenticator(
                new AccessConfig(List.of(), "daybook", Duration.ofDays(1), issuerUrl, null, null, hour, hour));
    }

    private Path file(String... keys) throws IOException {
        return TestSigner.write(directory, jwkSet(keys));
    }

    /** Returns a token that was issued at the start, and is valid for 90 minutes. */
    private String bearer(TestSigner signer, String keyId) {
        String claims = "{'jti':'t1','iss':'%s','sub':'%s','aud':'daybook','iat':1800000000,'exp':1800005400}";
        return "Bearer " + signer.sign("ES256", ",'kid':'" + keyId + "'", claims.formatted(issuerUrl, ALICE));
    }

    private AuthenticatedRequest authenticate(Authenticator authenticator, String authorization) {
        authenticator.awaitKeys(authorization).join();
        return authenticator.authenticate(authorization, null, "127.0.0.1", ended::add);
    }

    private String ticket(Authenticator authenticator) {
        try (AuthenticatedRequest caller = authenticate(authenticator, bearer(OLD, "old"))) {
            return Ticket.SCHEME + " " + caller.issueTicket("orders").text().reveal();
        }
    }

    @Test
    void cachesVerifiedTokenAcrossKeyReloadsUntilExpiry() throws IOException {
        Path file = file(OLD_KEY);
        Authenticator authenticator = authenticator(file);
        String token = bearer(OLD, "old");
        Identity first = authenticate(authenticator, token).identity();

        Files.writeString(file, jwkSet(OLD_KEY, NEW_KEY));
        authenticator.keys().reloadFiles();
        assertThat(authenticate(authenticator, token.replace("Bearer ", "bEARER  "))
                        .identity())
                .isSameAs(first);

        clock.advance(Duration.ofMinutes(90));
        assertThatThrownBy(() -> authenticate(authenticator, token)).hasMessageContaining("has expired");
        authenticator.recheck();
        assertThat(ended).hasSize(2).hasOnlyElementsOfType(Unavailable.class);
    }

    @Test
    void keepsKeysOfBrokenFileAndReloadsOtherFiles() throws IOException {
        Path broken = file(NEW_KEY);
        Path rotated = file(OLD_KEY);
        Authenticator authenticator = authenticator(broken, rotated);

        Files.writeString(broken, "{\"keys\":[");
        Files.writeString(rotated, jwkSet(OLD.jwk(",'use':'enc'")));
        authenticator.keys().reloadFiles();

        authenticate(authenticator, bearer(NEW, "new"));
        assertThatThrownBy(() -> authenticate(authenticator, bearer(OLD, "old")))
                .isInstanceOf(Unauthenticated.class);
    }

    @Test
    void rateLimitsKeyDownloadsForUnknownKeyIds() throws IOException {
        try (TestIssuer issuer = new TestIssuer()) {
            issuer.publish(OLD_KEY);
            Authenticator authenticator = authenticator(issuer);
            authenticator.keys().download().join();
            authenticate(authenticator, bearer(OLD, "old"));
            assertThat(issuer.downloads()).isEqualTo(1);

            issuer.publish(OLD_KEY, NEW_KEY);
            authenticate(authenticator, bearer(NEW, "new"));
            for (int i = 0; i < 5; i++) {
                String unknown = bearer(NEW, "unknown-" + i);
                assertThatThrownBy(() -> authenticate(authenticator, unknown))
                        .hasMessageContaining("key id (kid) is unknown");
            }
            assertThat(issuer.downloads()).isEqualTo(2);

            clock.advance(TrustedKeys.DOWNLOAD_BACKOFF);
            issuer.publish(NEW.jwk(",'kid':'third'"));
            authenticate(authenticator, bearer(NEW, "third"));
            assertThat(issuer.downloads()).isEqualTo(3);
        }
    }

    @Test
    void rateLimitsKeyDownloadsForSignatureMismatches() throws IOException {
        try (TestIssuer issuer = new TestIssuer()) {
            issuer.publish(OLD_KEY);
            Authenticator authenticator = authenticator(issuer);
            authenticator.keys().download().join();

            issuer.publish(NEW.jwk(",'kid':'old'"));
            authenticate(authenticator, bearer(NEW, "old"));
            assertThatThrownBy(() -> authenticate(authenticator, bearer(OLD, "old")))
                    .hasMessageContaining("signature does not match");
            assertThat(issuer.downloads()).isEqualTo(2);
        }
    }

    @Test
    void suggestsAllowedPrefixesWhenListIsDenied() throws IOException {
        AuthenticatedRequest caller = authenticate(authenticator(file(OLD_KEY)), bearer(OLD, "old"));

        for (String prefix : List.of("", "ord", "orders")) {
            assertThatThrownBy(() -> caller.authorize(List.of(RequiredPermission.ofAll(Permission.DESCRIBE, prefix))))
                    .isInstanceOf(Denied.class)
                    .hasMessageContaining("to list streams, use the prefix 'orders/'");
        }
        assertThatThrownBy(() -> caller.authorize(List.of(RequiredPermission.ofAll(Permission.DESCRIBE, "pay"))))
                .hasMessageNotContaining("orders");
        caller.authorize(List.of(RequiredPermission.ofAll(Permission.DESCRIBE, "orders/")));
    }

    @Test
    void invalidatesTokensTicketsAndSessionsWhenKeyIsRemoved() throws IOException {
        try (TestIssuer issuer = new TestIssuer()) {
            issuer.publish(OLD_KEY, NEW_KEY);
            Authenticator authenticator = authenticator(issuer);
            String token = bearer(OLD, "old");
            String ticket = ticket(authenticator);
            authenticate(authenticator, token);
            authenticate(authenticator, ticket);
            authenticate(authenticator, bearer(NEW, "new"));

            issuer.publish(NEW_KEY);
            authenticator.keys().download().join();
            authenticator.recheck();

            assertThat(ended).hasSize(2).allMatch(why -> why.getMessage().contains("no longer trusted"));
            assertThatThrownBy(() -> authenticate(authenticator, token)).isInstanceOf(Unauthenticated.class);
            assertThatThrownBy(() -> authenticate(authenticator, ticket)).isInstanceOf(Unauthenticated.class);
        }
    }

    @Test
    void acceptsKnownKeysAndFailsUnknownKeysAsRetriableDuringOutage() throws IOException {
        try (TestIssuer issuer = new TestIssuer()) {
            issuer.publish(OLD_KEY);
            issuer.respondWith(503);
            Authenticator authenticator = authenticator(issuer);
            assertThatThrownBy(() -> authenticate(authenticator, bearer(OLD, "old")))
                    .isInstanceOf(Unavailable.class);

            issuer.respondWith(200);
            authenticator.keys().download().join();
            issuer.respondWith(503);
            authenticator.keys().download().join();

            authenticate(authenticator, bearer(OLD, "old"));
            assertThatThrownBy(() -> authenticate(authenticator, bearer(NEW, "new")))
                    .isInstanceOf(Unavailable.class);
        }
    }

    @Test
    void limitsTicketToReadingOneStreamOnAnyProxy() throws IOException {
        String ticket = ticket(authenticator(file(OLD_KEY)));
        Authenticator other = authenticator(TestSigner.write(directory, TestSigner.pem("PUBLIC KEY", OLD.der())));
        AuthenticatedRequest reader = authenticate(other, ticket);

        reader.authorize(List.of(RequiredPermission.of(Permission.READ, "orders")));
        for (RequiredPermission more : List.of(
                RequiredPermission.of(Permission.APPEND, "orders"),
                RequiredPermission.of(Permission.CURSOR, "orders"),
                RequiredPermission.of(Permission.READ, "orders/eu"),
                RequiredPermission.ofAll(Permission.READ, "orders"))) {
            assertThatThrownBy(() -> reader.authorize(List.of(more))).isInstanceOf(Denied.class);
        }
        assertThatThrownBy(() -> reader.authorize(List.of())).isInstanceOf(Denied.class);
        assertThatThrownBy(() -> reader.issueTicket("orders")).isInstanceOf(Denied.class);
        assertThatThrownBy(() -> authenticate(other, bearer(OLD, "old")).issueTicket("payroll"))
                .isInstanceOf(Denied.class);
        for (String confused : List.of(
                ticket.replace("Ticket ", "Bearer "),
                bearer(OLD, "old").replace("Bearer ", "Ticket "),
                "Ticket " + other.proxyToken().reveal())) {
            assertThatThrownBy(() -> authenticate(other, confused)).isInstanceOf(Unauthenticated.class);
        }
    }

    @Test
    void expiresTicketAfterItsLifetimeOrWithItsToken() throws IOException {
        Authenticator authenticator = authenticator(file(OLD_KEY));
        String first = ticket(authenticator);
        clock.advance(Duration.ofMinutes(59));
        String second = ticket(authenticator);
        authenticate(authenticator, first);

        clock.advance(Duration.ofMinutes(1));
        authenticator.recheck();
        assertThat(ended).hasSize(1);
        assertThatThrownBy(() -> authenticate(authenticator, first)).hasMessageContaining("ticket has expired");
        authenticate(authenticator, second);

        clock.advance(Duration.ofMinutes(30));
        assertThatThrownBy(() -> authenticate(authenticator, second)).hasMessageContaining("ticket has expired");
    }

    @Test
    void rejectsTicketAfterTokenPrincipalOrRuleIsRevoked() throws IOException {
        Authenticator authenticator = authenticator(file(OLD_KEY));
        clock.advance(Duration.ofMinutes(1));
        String ticket = ticket(authenticator);
        List<RequiredPermission> read = List.of(RequiredPermission.of(Permission.READ, "orders"));

        for (StreamRules next : List.of(
                new StreamRules(RULES, List.of(new Revoked("t1", "", START_MILLIS))),
                new StreamRules(RULES, List.of(new Revoked("", ALICE, START_MILLIS + 1))),
                StreamRules.NONE)) {
            authenticator.useRules(new StreamRules(RULES, List.of()));
            ended.clear();
            authenticate(authenticator, ticket).authorize(read);

            authenticator.useRules(next);
            assertThat(ended).hasSize(1);
            assertThatThrownBy(() -> authenticate(authenticator, ticket).authorize(read))
                    .isInstanceOfAny(Unauthenticated.class, Denied.class);
        }
    }

    @Test
    void respondsUnavailableWhileMetadataIsMissing() throws IOException {
        Authenticator authenticator = authenticator(file(OLD_KEY));
        String token = bearer(OLD, "old");
        List<RequiredPermission> read = List.of(RequiredPermission.of(Permission.READ, "orders"));
        authenticate(authenticator, token).authorize(read);

        authenticator.suspendRules();

        assertThat(ended).singleElement().isInstanceOf(Unavailable.class);
        assertThatThrownBy(() -> authenticate(authenticator, token))
                .isInstanceOf(Unavailable.class)
                .hasMessageContaining("is missing from ZooKeeper");
        assertThatThrownBy(() -> authenticate(authenticator, "Bearer x")).isInstanceOf(Unauthenticated.class);

        authenticator.useRules(new StreamRules(RULES, List.of()));
        authenticate(authenticator, token).authorize(read);
    }
}
