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
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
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
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclBindingFilter;

/** A proxy with TLS that accepts tokens and client certificates, and the settings of stock clients for it. */
final class SecuredPort implements AutoCloseable {
    static final Duration HOUR = Duration.ofHours(1);

    private static final byte[] SECRET = TokenKey.newSecret();

    final KafkaProxies proxies = new KafkaProxies();
    final TestAuthority authority;
    final ProxyProcess proxy;

    private final HttpClient http;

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
        SslContext trust = SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(authority.file().toFile())
                .build();
        http = HttpClient.newBuilder()
                .sslContext(((JdkSslContext) trust).context())
                .build();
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

    /** Returns the settings of a user who logs in with PLAIN or a SCRAM mechanism. */
    Map<String, Object> login(String mechanism, String user, String password) {
        String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        Map<String, Object> settings = new HashMap<>(tls("SASL_SSL"));
        settings.put("sasl.mechanism", mechanism);
        settings.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.%s required username='%s' password='%s';"
                        .formatted(module, user, password));
        return settings;
    }

    /** Returns a client that may do everything, once the proxy applies its rules. */
    Admin administrator() {
        Awaiting.real(proxy.access().allow(rule("root", "", Permission.values())));
        Awaiting.real(proxy.access().setSecurity("root", true));
        Admin admin = Admin.create(plain(token("root", HOUR)));
        Awaiting.until(
                "the administrator's rules are in effect",
                () -> admin.describeAcls(AclBindingFilter.ANY)
                        .values()
                        .toCompletionStage()
                        .handle((acls, denied) -> denied == null)
                        .toCompletableFuture()
                        .get());
        return admin;
    }

    /** Waits until the proxy applies all changes that have been stored. */
    void awaitChanges() {
        String marker = UUID.randomUUID().toString();
        Awaiting.real(proxy.access().allow(rule(marker, "", Permission.DESCRIBE)));
        String token = token(marker, HOUR);
        Awaiting.until("the changes are in effect", () -> http(token, "GET", "") == 200);
    }

    /** Sends a request for a path below {@code /v1/streams}, and returns its status. */
    int http(String token, String method, String path) throws IOException, InterruptedException {
        boolean appends = method.equals("POST") && path.contains("/records");
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(proxy.url() + "/v1/streams" + path))
                .header("Authorization", "Bearer " + token)
                .method(method, appends ? BodyPublishers.ofString("record") : BodyPublishers.noBody());
        if (appends) {
            request.header("Content-Type", "text/plain");
        }
        return http.send(request.build(), BodyHandlers.discarding()).statusCode();
    }

    @Override
    public void close() {
        http.shutdownNow();
        proxies.close();
    }
}
