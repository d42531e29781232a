package io.daybook.proxy.kafka.server;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.tls.TestAuthority;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.proxy.server.ServerTls;
import io.daybook.proxy.token.Token;
import io.daybook.proxy.token.TokenKey;
import io.netty.handler.ssl.ClientAuth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** A proxy with TLS that accepts tokens and client certificates, and the settings of stock clients for it. */
final class SecuredPort implements AutoCloseable {
    static final Duration HOUR = Duration.ofHours(1);

    private static final byte[] SECRET = TokenKey.newSecret();

    final KafkaProxies proxies = new KafkaProxies();
    final TestAuthority authority;
    final ProxyProcess proxy;

    /** Starts the proxy and stores rules, which take effect in their order shortly afterwards. */
    SecuredPort(Path directory, Rule... rules) throws IOException {
        Path key = Files.createFile(
                directory.resolve("key"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        Files.writeString(key, Base64.getEncoder().encodeToString(SECRET));
        authority = new TestAuthority(directory, "authority");
        proxy = proxies.start(KafkaProxies.CONFIG
                .withAccess(new AccessConfig(List.of(key), "daybook", Duration.ofDays(1)))
                .withTls(new ServerTls(authority.peer("proxy/p1"), ClientAuth.OPTIONAL)));
        for (Rule rule : rules) {
            Awaiting.real(proxy.access().allow(rule));
        }
    }

    static Rule rule(String principal, String prefix, Permission... permissions) {
        return new Rule(principal, prefix, Set.of(permissions));
    }

    static String token(String principal, Duration life) {
        long now = System.currentTimeMillis();
        return new Token(UUID.randomUUID().toString(), principal, "daybook", now - 1_000, now + life.toMillis())
                .signed(TokenKey.secret(SECRET))
                .reveal();
    }

    Map<String, Object> tls(String protocol) {
        return proxies.settings(Map.of(
                "security.protocol",
                protocol,
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                authority.file().toString()));
    }

    Map<String, Object> plain(String token) {
        Map<String, Object> settings = new HashMap<>(tls("SASL_SSL"));
        settings.put("sasl.mechanism", "PLAIN");
        settings.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required username='x' password='%s';"
                        .formatted(token));
        return settings;
    }

    @Override
    public void close() {
        proxies.close();
    }
}
