package io.daybook.proxy.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.proxy.ProxyClient;
import io.daybook.proxy.RunningProxies;
import io.daybook.proxy.token.TestIssuer;
import io.daybook.proxy.token.TestSigner;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A proxy that trusts an identity provider and serves web pages, as its clients see it. */
class ProxyAccessTest {
    private static final String APP = "https://app.example";
    private static final String RECORDS = "/v1/streams/orders/records";
    private static final TestSigner KEY = TestSigner.generate("secp256r1");
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private static TestIssuer issuer;
    private static RunningProxies proxies;
    private static String url;

    @BeforeAll
    static void start() throws Exception {
        issuer = new TestIssuer();
        issuer.publish(KEY.jwk(",'kid':'k1'"));
        proxies = new RunningProxies();
        ConfigTree settings = ConfigTree.of(
                "test",
                Map.of(
                        "proxy.port", "0",
                        "proxy.tokens.issuer", issuer.url(),
                        "proxy.allowed-hosts", "Logs.example",
                        "proxy.cors.origins", "https://App.example:443/, http://localhost:5173"));
        url = proxies.start(ProxyConfig.from(settings.section("proxy")));
        settings.check();
        proxies.access()
                .allow(new Rule("auth0|123", "", EnumSet.allOf(Permission.class)))
                .join();
        Awaiting.until("the rule applies", () -> status(send(authorized(HttpMethod.PUT, "/v1/streams/orders"))) == 201);
    }

    @AfterAll
    static void stop() throws Exception {
        proxies.close();
        issuer.close();
    }

    private static String token(TestSigner key, String keyId, int groups) {
        long now = Instant.now().getEpochSecond();
        String claims = "{'iss':'%s','sub':'auth0|123','aud':['daybook'],'iat':%d.5,'exp':%d.5,'groups':[%s'last']}"
                .formatted(issuer.url(), now - 1, now + 600, "'00000000-0000-0000-0000-000000000000',".repeat(groups));
        return key.sign("ES256", ",'typ':'at+jwt','kid':'" + keyId + "'", claims);
    }

    private static RequestHeadersBuilder authorized(HttpMethod method, String path) {
        return RequestHeaders.builder(method, path).add("authorization", "Bearer " + token(KEY, "k1", 0));
    }

    private static AggregatedHttpResponse send(RequestHeadersBuilder request) {
        // The JDK's client sends the path as it is, whereas Armeria's would decode %3A.
        HttpRequest.Builder plain = HttpRequest.newBuilder(URI.create(url + request.path()))
                .method(request.method().name(), BodyPublishers.noBody());
        request.forEach((name, value) -> {
            if (!name.startsWith(":")) {
                plain.header(name.toString(), value);
            }
        });
        HttpResponse<byte[]> response =
                HTTP.sendAsync(plain.build(), BodyHandlers.ofByteArray()).join();
        ResponseHeadersBuilder headers = ResponseHeaders.builder(response.statusCode());
        response.headers().map().forEach(headers::add);
        return AggregatedHttpResponse.of(headers.build(), HttpData.wrap(response.body()));
    }

    private static int status(AggregatedHttpResponse response) {
        return response.status().code();
    }

    @Test
    void acceptsLargeTokensOverEveryProtocol(@TempDir Path directory) throws Exception {
        String token = token(KEY, "k1", 900);
        assertThat(token.length()).isGreaterThan(45_000);

        for (String scheme : new String[] {"h1c:", "h2c:"}) {
            RequestHeaders request = RequestHeaders.of(HttpMethod.GET, RECORDS, "authorization", "Bearer " + token);
            assertThat(status(WebClient.of(url.replace("http:", scheme))
                            .blocking()
                            .execute(request)))
                    .isEqualTo(200);
        }
        assertThat(listOverGrpc(TestSigner.write(directory, token))).contains("orders");
    }

    private static Iterable<String> listOverGrpc(Path tokenFile) {
        Map<String, String> settings = Map.of("client.proxy.token-file", tokenFile.toString());
        try (Namespace namespace = new ProxyClient()
                .connect(url.replace("http:", "daybook:"), settings)
                .join()) {
            return namespace.list("", "", 10).join();
        }
    }

    @Test
    void delaysFirstCallWithNewKeyUntilKeyIsDownloaded(@TempDir Path directory) throws Exception {
        TestSigner next = TestSigner.generate("secp256r1");
        issuer.publish(KEY.jwk(",'kid':'k1'"), next.jwk(",'kid':'k2'"));

        assertThat(listOverGrpc(TestSigner.write(directory, token(next, "k2", 0))))
                .contains("orders");
    }

    @Test
    void acceptsPreflightWithoutToken() {
        AggregatedHttpResponse response = send(RequestHeaders.builder(HttpMethod.OPTIONS, RECORDS)
                .add("origin", APP)
                .add("access-control-request-method", "POST")
                .add("access-control-request-headers", "authorization,last-event-id"));

        assertThat(status(response)).isEqualTo(204);
        assertThat(response.headers().get("access-control-allow-origin")).isEqualTo(APP);
        assertThat(response.headers().get("access-control-allow-methods")).contains("POST", "PATCH");
        assertThat(response.headers().get("access-control-allow-headers")).isEqualTo("authorization,last-event-id");
        assertThat(response.headers().get("vary")).contains("Origin");
    }

    @Test
    void addsCorsHeadersToResponsesAndErrorsForAllowedOrigin() {
        AggregatedHttpResponse page = send(authorized(HttpMethod.GET, RECORDS).add("origin", APP));
        AggregatedHttpResponse anonymous =
                send(RequestHeaders.builder(HttpMethod.GET, RECORDS).add("origin", APP));
        AggregatedHttpResponse tooLarge = WebClient.of(url)
                .blocking()
                .execute(
                        authorized(HttpMethod.POST, RECORDS)
                                .add("origin", APP)
                                .add("content-type", "text/plain")
                                .build(),
                        new byte[9 << 20]);

        assertThat(status(page)).isEqualTo(200);
        assertThat(page.headers().get("access-control-expose-headers")).contains("daybook-stream-id");
        assertThat(status(anonymous)).isEqualTo(401);
        assertThat(anonymous.headers().get("access-control-expose-headers")).contains("www-authenticate");
        assertThat(status(tooLarge)).isEqualTo(413);
        for (AggregatedHttpResponse each : new AggregatedHttpResponse[] {page, anonymous, tooLarge}) {
            assertThat(each.headers().getAll("access-control-allow-origin")).containsExactly(APP);
        }
    }

    @Test
    void setsVaryOriginEvenWithoutOriginHeader() {
        AggregatedHttpResponse response = send(authorized(HttpMethod.GET, RECORDS));

        assertThat(response.headers().get("vary")).contains("Origin");
        assertThat(response.headers().get("access-control-allow-origin")).isNull();
    }

    @Test
    void limitsTicketInUrlToReadingItsStream() {
        String stream = "/v1/streams/eu%3Aorders%2Fnew";
        send(authorized(HttpMethod.PUT, stream));
        send(authorized(HttpMethod.POST, stream + ":seal"));
        AggregatedHttpResponse issued = send(authorized(HttpMethod.POST, stream + ":ticket"));
        assertThat(issued.headers().get("cache-control")).isEqualTo("no-store");
        assertThat(issued.contentUtf8()).contains("\"expiresAt\":");
        String query = "?ticket=" + issued.contentUtf8().replaceAll("(?s).*\"ticket\":\"([^\"]+).*", "$1");

        AggregatedHttpResponse events = send(RequestHeaders.builder(HttpMethod.GET, stream + "/records" + query)
                .add("accept", "text/event-stream")
                .add("origin", APP));
        assertThat(status(events)).isIn(200, 204);
        assertThat(events.headers().get("access-control-allow-origin")).isEqualTo(APP);
        assertThat(status(send(RequestHeaders.builder(HttpMethod.GET, RECORDS + query))))
                .isEqualTo(403);
        for (AggregatedHttpResponse refused : List.of(
                send(RequestHeaders.builder(HttpMethod.DELETE, stream + query)),
                send(RequestHeaders.builder(HttpMethod.POST, stream + ":ticket" + query)),
                send(RequestHeaders.builder(HttpMethod.GET, stream + "/nothing" + query)))) {
            assertThat(status(refused)).isBetween(400, 404);
            assertThat(refused.contentUtf8()).doesNotContain("eyJ");
        }
    }

    @Test
    void rejectsRequestWithSeveralCredentials() {
        assertThat(status(send(authorized(HttpMethod.GET, RECORDS + "?ticket=x"))))
                .isEqualTo(400);
        assertThat(status(send(authorized(HttpMethod.GET, RECORDS).add("authorization", "Bearer x"))))
                .isEqualTo(400);
    }

    @Test
    void rejectsBearerTokenInUrl() {
        for (String query : new String[] {"?ticket=", "?access_token=", "?ticket=%0A"}) {
            AggregatedHttpResponse response =
                    send(RequestHeaders.builder(HttpMethod.GET, RECORDS + query + token(KEY, "k1", 0)));

            assertThat(status(response)).isEqualTo(401);
            assertThat(response.contentUtf8()).doesNotContain("eyJ");
        }
    }
}
