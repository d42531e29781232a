package io.daybook.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests cross-origin, forged and malformed requests. None of them may change state or leak information. */
final class HostileRequestsTest {
    private static final String TOKEN = "0123456789abcdef";
    private static final AtomicInteger CHANGES = new AtomicInteger();
    private static AdminServer server;

    @BeforeAll
    static void start() {
        server = AdminServer.builder()
                .name("bookie.example")
                .serviceUnder(
                        "/api/test/",
                        (context, request) ->
                                HttpResponse.of(request.aggregate().thenApply(whole -> {
                                    if (whole.method().name().equals("GET")) {
                                        return AdminJson.response("seen");
                                    }
                                    CHANGES.incrementAndGet();
                                    return AdminJson.response("changed");
                                })))
                .open();
        server.allowChanges(AdminToken.of(TOKEN));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    /**
     * A request and its acceptable statuses. Status 0 means that the server closes the connection without a response.
     */
    record Case(String name, String request, Set<Integer> statuses) {
        @Override
        public String toString() {
            return name;
        }
    }

    private static Case of(String name, String request, Integer... statuses) {
        return new Case(name, request, Set.of(statuses));
    }

    /** Returns an ordinary GET request with the given additional headers. */
    private static String get(String path, String... headers) {
        return request("GET " + path, "localhost", "", headers);
    }

    private static String put(String body, String... headers) {
        return request("PUT /api/test/x", "localhost", body, headers);
    }

    private static String request(String what, String host, String body, String... headers) {
        StringBuilder text = new StringBuilder(what + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n");
        for (String header : headers) {
            text.append(header).append("\r\n");
        }
        return text.append("\r\n").append(body).toString();
    }

    private static String from(String host) {
        return request("GET /api/test/x", host, "");
    }

    private static final String VALID_TOKEN_HEADER = "Authorization: Bearer " + TOKEN;

    static List<Case> cases() {
        List<Case> all = new ArrayList<>();
        // DNS rebinding
        for (String host : List.of(
                "evil.example",
                "evil.example:80",
                "localhost.evil.example",
                "evil.example.localhost.",
                "127.0.0.1.evil.example",
                "bookie.example.evil.example",
                "10.1.2.3",
                "0.0.0.0",
                "[::]",
                "[fe80::1]",
                "127.1",
                "2130706433")) {
            all.add(of("host " + host, from(host), 421));
        }
        all.add(of("no host", "GET /api/test/x HTTP/1.1\r\nConnection: close\r\n\r\n", 400, 421));
        all.add(of("empty host", from(""), 400, 421));
        all.add(of("two hosts", get("/api/test/x", "Host: evil.example"), 400, 421));
        all.add(of("host with a user", from("localhost@evil.example"), 400, 421));
        all.add(of("host with a path", from("evil.example/localhost"), 400, 421));
        all.add(of(
                "foreign absolute URI", request("GET http://evil.example/api/test/x", "evil.example", ""), 400, 421));
        all.add(of("HTTP/1.0 without host", "GET /api/test/x HTTP/1.0\r\n\r\n", 400, 421));

        // Cross-origin requests
        for (String origin : List.of(
                "http://evil.example",
                "null",
                "http://localhost:1",
                "http://localhost.evil.example",
                "file://",
                "http://LOCALHOST.",
                "")) {
            all.add(of("origin '" + origin + "'", get("/api/test/x", "Origin: " + origin), 403));
            all.add(of(
                    "change with the token from '" + origin + "'",
                    put("", "Origin: " + origin, VALID_TOKEN_HEADER, "Content-Length: 0"),
                    403));
        }
        all.add(of(
                "preflight",
                request(
                        "OPTIONS /api/test/x",
                        "localhost",
                        "",
                        "Origin: http://evil.example",
                        "Access-Control-Request-Method: PUT"),
                403));
        all.add(of(
                "preflight of its own",
                request("OPTIONS /api/test/x", "localhost", "", "Origin: http://localhost"),
                405));

        // Path traversal
        for (String path : List.of(
                "/console/../../etc/passwd",
                "/console/%2e%2e/%2e%2e/etc/passwd",
                "/console/..%2f..%2fetc%2fpasswd",
                "/console/%252e%252e/etc/passwd",
                "/console/..\\..\\etc\\passwd",
                "/console/..%5c..%5cetc%5cpasswd",
                "/console/..;/io/daybook/admin/AdminServer.class",
                "/console//etc/passwd",
                "/console/%00",
                "/console/index.html%00.png",
                "/console/%c0%ae%c0%ae/etc/passwd",
                "/console/../io/daybook/admin/AdminServer.class",
                "//etc/passwd",
                "/console/file:/etc/passwd")) {
            all.add(of("path " + path, get(path), 400, 404));
        }

        // Oversized requests
        all.add(of("a long path", get("/" + "a".repeat(9_000)), 400, 414));
        all.add(of("a large header", get("/api/test/x", "X-Large: " + "a".repeat(20_000)), 400, 431));
        all.add(of(
                "many headers",
                get("/api/test/x", "X-Some: 0123456789\r\n".repeat(2_000).strip()),
                400,
                431));
        all.add(of("a large body announced", put("", VALID_TOKEN_HEADER, "Content-Length: 2000000"), 413));
        all.add(of(
                "a large body in chunks",
                put(
                        ("ffff\r\n" + "a".repeat(0xffff) + "\r\n").repeat(20) + "0\r\n\r\n",
                        VALID_TOKEN_HEADER,
                        "Transfer-Encoding: chunked"),
                413));

        // Ambiguous body lengths (request smuggling)
        all.add(of("length and chunks", put("0\r\n\r\n", "Content-Length: 5", "Transfer-Encoding: chunked"), 400, 401));
        all.add(of("two lengths", put("abc", "Content-Length: 3", "Content-Length: 1"), 400));
        all.add(of("negative length", put("", "Content-Length: -1"), 400));
        all.add(of("no number", put("", "Content-Length: x"), 400));
        all.add(of("a length beyond all numbers", put("", "Content-Length: 99999999999999999999"), 400));
        all.add(of(
                "chunk without a size",
                put("zz\r\nabc\r\n0\r\n\r\n", VALID_TOKEN_HEADER, "Transfer-Encoding: chunked"),
                0,
                400));
        all.add(of(
                "negative chunk",
                put("-1\r\nabc\r\n0\r\n\r\n", VALID_TOKEN_HEADER, "Transfer-Encoding: chunked"),
                0,
                400));
        all.add(of(
                "huge chunk",
                put("7fffffffffffffff\r\nabc", VALID_TOKEN_HEADER, "Transfer-Encoding: chunked"),
                0,
                400,
                413));
        all.add(of("unknown coding", put("abc", "Transfer-Encoding: gzip"), 400, 401, 501));

        // Unusual methods and malformed lines
        for (String method : List.of("TRACE", "CONNECT", "OPTIONS", "PROPFIND", "get", "GETT", "PURGE")) {
            all.add(of("method " + method, request(method + " /api/test/x", "localhost", ""), 400, 405, 501));
        }
        all.add(of("no HTTP", "hello\r\n\r\n", 0, 400));
        all.add(of("header name with a space", get("/api/test/x", "X Y: z"), 400));
        all.add(of("header without a name", get("/api/test/x", ": z"), 400));
        all.add(of("header with a zero", get("/api/test/x", "X-Y: \0"), 400));

        // Missing or wrong tokens
        for (String method : List.of("PUT", "POST", "DELETE", "PATCH")) {
            all.add(of(
                    method + " without the token",
                    request(method + " /api/test/x", "localhost", "", "Content-Length: 0"),
                    401));
        }
        for (String wrong : List.of(
                "Authorization: Bearer ",
                "Authorization: Bearer 0123456789abcdeF",
                "Authorization: Bearer 0123456789abcde",
                "Authorization: Bearer " + TOKEN + "0",
                "Authorization: Basic " + TOKEN,
                "Authorization: " + TOKEN,
                "Cookie: token=" + TOKEN,
                "X-HTTP-Method-Override: GET")) {
            all.add(of("change with " + wrong, put("", wrong, "Content-Length: 0"), 401));
        }
        all.add(of(
                "the token in the path",
                request("PUT /api/test/x?token=" + TOKEN, "localhost", "", "Content-Length: 0"),
                401));
        return all;
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("cases")
    void rejectsHostileRequest(Case testCase) throws Exception {
        int before = CHANGES.get();

        RawHttp.RawResponse response = RawHttp.exchange(server.address(), testCase.request());

        assertThat(response.status()).as(response.toString()).isIn(testCase.statuses());
        assertThat(response.headers().toLowerCase(Locale.ROOT)).doesNotContain("access-control-", "set-cookie");
        assertThat(response.body()).doesNotContain("Exception", "\tat ", TOKEN, "root:");
        if (response.status() != 0) {
            assertThat(response.header("content-type")).isEqualTo("application/problem+json");
        }
        assertThat(CHANGES.get()).isEqualTo(before);
    }

    @Test
    void coversAtLeastSixtyCases() {
        assertThat(cases()).hasSizeGreaterThanOrEqualTo(60);
    }

    @ParameterizedTest
    @MethodSource("friendly")
    void servesLegitimateRequests(Case testCase) throws Exception {
        RawHttp.RawResponse response = RawHttp.exchange(server.address(), testCase.request());

        assertThat(response.status()).as(response.toString()).isIn(testCase.statuses());
        assertThat(response.headers().toLowerCase(Locale.ROOT)).contains("x-content-type-options: nosniff");
    }

    static List<Case> friendly() {
        return List.of(
                of("localhost", from("localhost"), 200),
                of("localhost with a port", from("localhost:1234"), 200),
                of("capital letters", from("LocalHost"), 200),
                of("an address", from("127.0.0.1:80"), 200),
                of("an IPv6 address", from("[::1]:80"), 200),
                of("a name from the settings", from("Bookie.Example"), 200),
                of("a page of its own", get("/api/test/x", "Origin: http://localhost"), 200),
                of("a change", put("abc", VALID_TOKEN_HEADER, "Content-Length: 3"), 200),
                of(
                        "a change in chunks",
                        put("3\r\nabc\r\n0\r\n\r\n", VALID_TOKEN_HEADER, "Transfer-Encoding: chunked"),
                        200),
                of(
                        "a change by its own page",
                        put("", VALID_TOKEN_HEADER, "Origin: http://localhost", "Content-Length: 0"),
                        200));
    }
}
