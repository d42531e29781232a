package io.daybook.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.linecorp.armeria.common.HttpMethod;
import io.daybook.base.config.Secret;
import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules.Revoked;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.http.HttpApi;
import io.daybook.proxy.http.Route;
import io.daybook.proxy.proto.AdminGrpc;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.CommandRequest;
import io.daybook.proxy.proto.CompactRequest;
import io.daybook.proxy.proto.Config;
import io.daybook.proxy.proto.ConfigureRequest;
import io.daybook.proxy.proto.CreateRequest;
import io.daybook.proxy.proto.CursorEpochRequest;
import io.daybook.proxy.proto.CursorRequest;
import io.daybook.proxy.proto.CursorsGrpc;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.DataGrpc.DataStub;
import io.daybook.proxy.proto.DefaultsRequest;
import io.daybook.proxy.proto.DrainRequest;
import io.daybook.proxy.proto.FenceRequest;
import io.daybook.proxy.proto.ForceCloseRequest;
import io.daybook.proxy.proto.GiveRequest;
import io.daybook.proxy.proto.LastSequenceRequest;
import io.daybook.proxy.proto.LeadRequest;
import io.daybook.proxy.proto.ListProxiesRequest;
import io.daybook.proxy.proto.ListRequest;
import io.daybook.proxy.proto.OwnedRequest;
import io.daybook.proxy.proto.PingRequest;
import io.daybook.proxy.proto.ProxiesGrpc;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.Record;
import io.daybook.proxy.proto.RenameRequest;
import io.daybook.proxy.proto.RenewRequest;
import io.daybook.proxy.proto.ResolveRequest;
import io.daybook.proxy.proto.StreamRequest;
import io.daybook.proxy.proto.TailRequest;
import io.daybook.proxy.proto.TakeOverRequest;
import io.daybook.proxy.proto.TakeRequest;
import io.daybook.proxy.proto.TruncateRequest;
import io.daybook.proxy.proto.WatchRequest;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.token.Token;
import io.daybook.proxy.token.TokenKey;
import io.daybook.proxy.wire.ProxyLinks;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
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
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the authorization of every proxy operation against every kind of caller. */
class OperationsMatrixTest {
    private static final byte[] SECRET = TokenKey.newSecret();
    private static final TokenKey KEY = TokenKey.secret(SECRET);
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    // This stream does not exist, so even a permitted operation changes nothing.
    private static final String STREAM = "orders/none";

    private static RunningProxies proxies;
    private static String url;

    /**
     * An operation's required permission, with a sample request. A null permission means that any authenticated caller
     * is allowed.
     */
    private record Row(@Nullable Permission needs, boolean everywhere, Message request) {}

    private static final Map<String, Row> CALLS = new LinkedHashMap<>();

    private static void row(MethodDescriptor<?, ?> call, @Nullable Permission needs, Message request) {
        CALLS.put(call.getFullMethodName(), new Row(needs, false, request));
    }

    private static void rowEverywhere(MethodDescriptor<?, ?> call, Permission needs, Message request) {
        CALLS.put(call.getFullMethodName(), new Row(needs, true, request));
    }

    static {
        AppendRequest append = AppendRequest.newBuilder()
                .setStream(STREAM)
                .addRecords(Record.getDefaultInstance())
                .build();
        ReadRequest read = ReadRequest.newBuilder().setStream(STREAM).build();
        StreamRequest stream = StreamRequest.newBuilder().setStream(STREAM).build();
        CursorRequest cursor =
                CursorRequest.newBuilder().setStream(STREAM).setCursor("c").build();
        row(DataGrpc.getAppendMethod(), Permission.APPEND, append);
        row(DataGrpc.getAppendSessionMethod(), Permission.APPEND, append);
        row(DataGrpc.getReadMethod(), Permission.READ, read);
        row(DataGrpc.getReadSessionMethod(), Permission.READ, read);
        row(
                DataGrpc.getTailMethod(),
                Permission.DESCRIBE,
                TailRequest.newBuilder().setStream(STREAM).build());
        row(
                DataGrpc.getResolveMethod(),
                Permission.READ,
                ResolveRequest.newBuilder().setStream(STREAM).build());
        row(
                DataGrpc.getLastSequenceMethod(),
                Permission.APPEND,
                LastSequenceRequest.newBuilder().setStream(STREAM).build());
        row(
                AdminGrpc.getCreateMethod(),
                Permission.CREATE,
                CreateRequest.newBuilder().setStream("orders/../x").build());
        row(AdminGrpc.getDescribeMethod(), Permission.DESCRIBE, stream);
        row(DataGrpc.getTxidsMethod(), Permission.DESCRIBE, stream);
        row(
                DataGrpc.getTakeOverMethod(),
                Permission.APPEND,
                TakeOverRequest.newBuilder().setStream(STREAM).build());
        row(
                DataGrpc.getLeadMethod(),
                Permission.APPEND,
                LeadRequest.newBuilder().setStream(STREAM).build());
        row(
                DataGrpc.getRenewMethod(),
                Permission.APPEND,
                RenewRequest.newBuilder()
                        .setStream(STREAM)
                        .setId(1)
                        .setLeaderEpoch(1)
                        .build());
        row(
                DataGrpc.getCommandMethod(),
                Permission.TRUNCATE,
                CommandRequest.newBuilder()
                        .setStream(STREAM)
                        .setKind(CommandRequest.Kind.TRUNCATE)
                        .build());
        rowEverywhere(AdminGrpc.getListMethod(), Permission.DESCRIBE, ListRequest.getDefaultInstance());
        row(AdminGrpc.getWatchMethod(), null, WatchRequest.getDefaultInstance());
        row(
                AdminGrpc.getRenameMethod(),
                Permission.DELETE,
                RenameRequest.newBuilder()
                        .setStream(STREAM)
                        .setName("orders/other")
                        .build());
        row(AdminGrpc.getDeleteMethod(), Permission.DELETE, stream);
        row(
                AdminGrpc.getConfigureMethod(),
                Permission.CREATE,
                ConfigureRequest.newBuilder().setStream(STREAM).build());
        row(
                AdminGrpc.getTruncateMethod(),
                Permission.TRUNCATE,
                TruncateRequest.newBuilder().setStream(STREAM).build());
        row(
                AdminGrpc.getFenceMethod(),
                Permission.APPEND,
                FenceRequest.newBuilder().setStream(STREAM).build());
        row(
                AdminGrpc.getCompactMethod(),
                Permission.TRUNCATE,
                CompactRequest.newBuilder().setStream(STREAM).build());
        row(AdminGrpc.getSealMethod(), Permission.OWN, stream);
        row(
                AdminGrpc.getForceCloseMethod(),
                Permission.OWN,
                ForceCloseRequest.newBuilder().setStream(STREAM).build());
        row(AdminGrpc.getDefaultsMethod(), null, DefaultsRequest.getDefaultInstance());
        rowEverywhere(AdminGrpc.getSetDefaultsMethod(), Permission.CREATE, Config.getDefaultInstance());
        row(CursorsGrpc.getListMethod(), Permission.CURSOR, stream);
        row(CursorsGrpc.getDeleteMethod(), Permission.CURSOR, cursor);
        row(CursorsGrpc.getHoldMethod(), Permission.CURSOR, cursor);
        row(
                CursorsGrpc.getEpochMethod(),
                Permission.CURSOR,
                CursorEpochRequest.newBuilder().setStream(STREAM).setCursor("c").build());
        row(ProxiesGrpc.getListMethod(), null, ListProxiesRequest.getDefaultInstance());
        row(ProxiesGrpc.getPingMethod(), null, PingRequest.getDefaultInstance());
        rowEverywhere(ProxiesGrpc.getOwnedMethod(), Permission.DESCRIBE, OwnedRequest.getDefaultInstance());
        rowEverywhere(
                ProxiesGrpc.getDrainMethod(),
                Permission.OWN,
                DrainRequest.newBuilder().setEnd(true).build());
        row(
                ProxiesGrpc.getTakeMethod(),
                Permission.OWN,
                TakeRequest.newBuilder().setStream(STREAM).build());
        row(
                ProxiesGrpc.getGiveMethod(),
                Permission.OWN,
                GiveRequest.newBuilder().setStream(STREAM).build());
    }

    /** The HTTP operations, by method and path below /v1/streams. */
    private static final Map<String, Row> REQUESTS = new LinkedHashMap<>();

    static {
        Message none = WatchRequest.getDefaultInstance();
        REQUESTS.put("GET ", new Row(Permission.DESCRIBE, true, none));
        REQUESTS.put("GET /orders%2Fnone", new Row(Permission.DESCRIBE, false, none));
        REQUESTS.put("PUT /orders%2Fmade", new Row(Permission.CREATE, false, none));
        REQUESTS.put("DELETE /orders%2Fnone", new Row(Permission.DELETE, false, none));
        REQUESTS.put("GET /orders%2Fnone/records", new Row(Permission.READ, false, none));
        REQUESTS.put("POST /orders%2Fnone/records", new Row(Permission.APPEND, false, none));
        REQUESTS.put("POST /orders%2Fnone:truncate", new Row(Permission.TRUNCATE, false, none));
        REQUESTS.put("POST /orders%2Fnone:compact", new Row(Permission.TRUNCATE, false, none));
        REQUESTS.put("POST /orders%2Fnone:seal", new Row(Permission.OWN, false, none));
        REQUESTS.put("GET /orders%2Fnone:txids", new Row(Permission.DESCRIBE, false, none));
        REQUESTS.put("GET /orders%2Fnone:tail", new Row(Permission.DESCRIBE, false, none));
        REQUESTS.put("POST /orders%2Fnone:lead", new Row(Permission.APPEND, false, none));
        REQUESTS.put("POST /orders%2Fnone:renew", new Row(Permission.APPEND, false, none));
        REQUESTS.put("POST /orders%2Fnone:resign", new Row(Permission.APPEND, false, none));
        REQUESTS.put("POST /orders%2Fnone:append", new Row(Permission.APPEND, false, none));
        REQUESTS.put("POST /orders%2Fnone:property", new Row(Permission.CREATE, false, none));
        REQUESTS.put("POST /orders%2Fnone:ticket", new Row(Permission.READ, false, none));
        REQUESTS.put("PATCH /orders%2Fnone", new Row(Permission.CREATE, false, none));
        REQUESTS.put("POST /orders%2Fnone:rename", new Row(Permission.DELETE, false, none));
        REQUESTS.put("GET /orders%2Fnone/records/0", new Row(Permission.READ, false, none));
        REQUESTS.put("GET /orders%2Fnone/cursors", new Row(Permission.CURSOR, false, none));
        REQUESTS.put("GET /orders%2Fnone/cursors/c", new Row(Permission.CURSOR, false, none));
        REQUESTS.put("PUT /orders%2Fnone/cursors/c", new Row(Permission.CURSOR, false, none));
        REQUESTS.put("DELETE /orders%2Fnone/cursors/c", new Row(Permission.CURSOR, false, none));
    }

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("secret");
        Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        Files.writeString(file, Base64.getEncoder().encodeToString(SECRET));
        proxies = new RunningProxies();
        url = proxies.start(ProxyConfig.DEFAULT.withAccess(
                new AccessConfig(List.of(file), AccessConfig.NONE.audience(), AccessConfig.NONE.lifeMax())));
    }

    @AfterAll
    static void stop() throws Exception {
        proxies.close();
    }

    private static Secret token(String principal, Duration left) {
        long now = Instant.now().toEpochMilli();
        long ends = now + left.toMillis();
        return new Token(principal + "-1", principal, "daybook", Math.min(now, ends) - 60_000, ends).signed(KEY);
    }

    private static Secret token(String principal) {
        return token(principal, Duration.ofMinutes(10));
    }

    private static void allow(String principal, String prefix, Set<Permission> permissions) {
        if (!permissions.isEmpty()) {
            proxies.access().allow(new Rule(principal, prefix, permissions)).join();
        }
    }

    // ---- sending requests

    /** Records the status of a call. The status is OK if the call was accepted and is still running. */
    private static final class Outcome extends ClientCall.Listener<Object> {
        final CompletableFuture<Status.Code> first = new CompletableFuture<>();
        final CompletableFuture<Status.Code> end = new CompletableFuture<>();

        @Override
        public void onMessage(Object message) {
            first.complete(Status.Code.OK);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            first.complete(status.getCode());
            end.complete(status.getCode());
        }
    }

    private static Channel channel(@Nullable Secret token) {
        ProxyLinks links = ProxyLinks.plain(() -> token);
        return links.calls(url).build(DataStub.class).getChannel();
    }

    // The cast is safe, because each row holds a request of its method's type.
    @SuppressWarnings("unchecked")
    private static Outcome call(MethodDescriptor<?, ?> method, Row row, @Nullable Secret token) {
        ClientCall<Object, Object> call = channel(token)
                .newCall(
                        (MethodDescriptor<Object, Object>) method,
                        CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS));
        Outcome outcome = new Outcome();
        call.start(outcome, new Metadata());
        call.request(100);
        call.sendMessage(row.request());
        if (method.getType().clientSendsOneMessage()) {
            call.halfClose();
        }
        return outcome;
    }

    private static int send(String operation, @Nullable Secret token) throws Exception {
        String[] parts = operation.split(" ", -1);
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url + "/v1/streams" + parts[1]))
                .method(parts[0], parts[0].equals("POST") ? BodyPublishers.ofString("x") : BodyPublishers.noBody())
                .header("Content-Type", "text/plain");
        if (token != null) {
            request.header("Authorization", "Bearer " + token.reveal());
        }
        return HTTP.send(request.build(), BodyHandlers.discarding()).statusCode();
    }

    // ---- the matrix

    private static List<MethodDescriptor<?, ?>> methods() {
        List<MethodDescriptor<?, ?>> methods = new ArrayList<>();
        for (ServiceDescriptor service : List.of(
                DataGrpc.getServiceDescriptor(),
                AdminGrpc.getServiceDescriptor(),
                CursorsGrpc.getServiceDescriptor(),
                ProxiesGrpc.getServiceDescriptor())) {
            methods.addAll(service.getMethods());
        }
        return methods;
    }

    @Test
    void coversEveryOperation() {
        assertThat(CALLS.keySet())
                .containsExactlyInAnyOrderElementsOf(methods().stream()
                        .map(MethodDescriptor::getFullMethodName)
                        .toList());

        Set<String> served = new TreeSet<>();
        for (Route route : Route.values()) {
            served.add(route.label());
        }
        assertThat(REQUESTS.keySet().stream()
                        .map(row -> HttpApi.kind(
                                HttpMethod.valueOf(row.split(" ", -1)[0]), "/v1/streams" + row.split(" ", -1)[1])))
                .containsExactlyInAnyOrderElementsOf(served);
    }

    /**
     * Tries each operation with no token, without the permission, with a rule for other streams, with an expired token,
     * with a revoked token, and with the right permission.
     */
    @Test
    void acceptsOnlyAuthorizedCallers() throws Exception {
        Map<Permission, Secret> all = new LinkedHashMap<>();
        Map<Permission, Secret> allButOne = new LinkedHashMap<>();
        for (Permission each : Permission.values()) {
            Set<Permission> others = EnumSet.complementOf(EnumSet.of(each));
            // Every other permission includes DESCRIBE.
            boolean describes = each == Permission.DESCRIBE;
            allow("but-" + each, "orders", describes ? Set.of() : others);
            allow("but-" + each, "", describes ? Set.of() : others);
            allButOne.put(each, token("but-" + each));
            allow("only-" + each, "", withRequiredPermissions(each));
            all.put(each, token("only-" + each));
        }
        allow("elsewhere", "orders-old", EnumSet.allOf(Permission.class));
        allow("late", "", EnumSet.allOf(Permission.class));
        allow("revoked", "", EnumSet.allOf(Permission.class));
        proxies.access()
                .revoke(new Revoked("revoked-1", "", Instant.now().toEpochMilli()))
                .join();
        Secret elsewhere = token("elsewhere");
        await(() -> send("GET ", all.get(Permission.DESCRIBE)) == 200 && send("GET ", token("revoked")) == 401);

        List<String> wrong = new ArrayList<>();
        AtomicInteger created = new AtomicInteger();
        int cases = 0;
        for (MethodDescriptor<?, ?> method : methods()) {
            Row row = CALLS.get(method.getFullMethodName());
            Map<String, Outcome> refused = new LinkedHashMap<>();
            refused.put("UNAUTHENTICATED nobody", call(method, row, null));
            refused.put("UNAUTHENTICATED rubbish", call(method, row, Secret.of("a.b.c")));
            refused.put("UNAUTHENTICATED late", call(method, row, token("late", Duration.ofSeconds(-1))));
            refused.put("UNAUTHENTICATED revoked", call(method, row, token("revoked")));
            if (row.needs() != null) {
                refused.put("PERMISSION_DENIED elsewhere", call(method, row, elsewhere));
                refused.put("PERMISSION_DENIED without it", call(method, row, allButOne.get(row.needs())));
            }
            for (Map.Entry<String, Outcome> each : refused.entrySet()) {
                cases++;
                Status.Code code = each.getValue().first.get(10, TimeUnit.SECONDS);
                if (!each.getKey().startsWith(code + " ")) {
                    wrong.add(method.getFullMethodName() + " " + each.getKey() + " was " + code);
                }
            }
            cases++;
            Secret right = row.needs() == null ? elsewhere : all.get(row.needs());
            Outcome permitted = call(method, row, right);
            if (method == AdminGrpc.getWatchMethod()) {
                // Create streams until the watch reports a change.
                await(() -> send("PUT /orders-old%2F" + created.incrementAndGet(), elsewhere) == 201
                        && permitted.first.isDone());
            }
            Status.Code code = permitted.first.get(10, TimeUnit.SECONDS);
            if (code == Status.Code.UNAUTHENTICATED || code == Status.Code.PERMISSION_DENIED) {
                wrong.add(method.getFullMethodName() + " the right one was " + code);
            }
        }
        for (Map.Entry<String, Row> each : REQUESTS.entrySet()) {
            Permission needs = each.getValue().needs();
            int[] codes = {
                send(each.getKey(), null),
                send(each.getKey(), token("late", Duration.ofSeconds(-1))),
                send(each.getKey(), token("revoked")),
                send(each.getKey(), elsewhere),
                send(each.getKey(), allButOne.get(needs)),
            };
            cases += codes.length + 1;
            if (!Arrays.equals(codes, new int[] {401, 401, 401, 403, 403})) {
                wrong.add(each.getKey() + " was " + Arrays.toString(codes));
            }
            int right = send(each.getKey(), all.get(needs));
            if (right == 401 || right == 403) {
                wrong.add(each.getKey() + " the right one was " + right);
            }
        }

        assertThat(wrong).isEmpty();
        assertThat(cases).isGreaterThanOrEqualTo(200);
    }

    /** Returns {@code permission} together with the other permissions that some of its operations need. */
    private static Set<Permission> withRequiredPermissions(Permission permission) {
        return switch (permission) {
            // Changing a stream's settings also needs TRUNCATE.
            case CREATE -> Set.of(Permission.CREATE, Permission.TRUNCATE);
            // Renaming a stream also needs CREATE.
            case DELETE -> Set.of(Permission.DELETE, Permission.CREATE);
            default -> Set.of(permission);
        };
    }

    @Test
    void endsOpenSessionsWhenPermissionIsRemoved() throws Exception {
        allow("victim", "", EnumSet.allOf(Permission.class));
        allow("loser", "", EnumSet.allOf(Permission.class));
        allow("maker", "", EnumSet.allOf(Permission.class));
        await(() -> send("GET ", token("maker")) == 200 && send("GET ", token("loser")) == 200);
        assertThat(send("PUT /open", token("maker"))).isEqualTo(201);
        Map<String, Outcome> open = new LinkedHashMap<>();
        for (String who : List.of("victim", "loser")) {
            open.put(
                    who + " append",
                    call(
                            DataGrpc.getAppendSessionMethod(),
                            new Row(
                                    null,
                                    false,
                                    AppendRequest.newBuilder()
                                            .setStream("open")
                                            .addRecords(Record.getDefaultInstance())
                                            .build()),
                            token(who)));
            open.put(
                    who + " read",
                    call(
                            DataGrpc.getReadSessionMethod(),
                            new Row(
                                    null,
                                    false,
                                    ReadRequest.newBuilder().setStream("open").build()),
                            token(who)));
            open.put(
                    who + " cursor",
                    call(
                            CursorsGrpc.getHoldMethod(),
                            new Row(
                                    null,
                                    false,
                                    CursorRequest.newBuilder()
                                            .setStream("open")
                                            .setCursor(who)
                                            .build()),
                            token(who)));
        }
        var events = HTTP.sendAsync(
                HttpRequest.newBuilder(URI.create(url + "/v1/streams/open/records"))
                        .header("Accept", "text/event-stream")
                        .header("Authorization", "Bearer " + token("victim").reveal())
                        .build(),
                BodyHandlers.ofString());
        for (Map.Entry<String, Outcome> each : open.entrySet()) {
            assertThat(each.getValue().first.get(10, TimeUnit.SECONDS))
                    .as(each.getKey())
                    .isEqualTo(Status.Code.OK);
        }

        proxies.access()
                .revoke(new Revoked("", "victim", Instant.now().toEpochMilli()))
                .join();
        proxies.access()
                .deny(new Rule("loser", "", EnumSet.allOf(Permission.class)))
                .join();

        for (Map.Entry<String, Outcome> each : open.entrySet()) {
            assertThat(Awaiting.real(each.getValue().end))
                    .as(each.getKey())
                    .isEqualTo(
                            each.getKey().startsWith("victim")
                                    ? Status.Code.UNAUTHENTICATED
                                    : Status.Code.PERMISSION_DENIED);
        }
        assertThat(Awaiting.real(events).body())
                .contains("event: failure\ndata: {\"code\":\"UNAUTHENTICATED\"")
                .endsWith("}\n\n");
    }

    /** A revocation must end many sessions within 5 s. */
    @Test
    @Tag("benchmark")
    void endsThousandSessionsWhenTheirTokensAreRevoked() throws Exception {
        allow("crowd", "", EnumSet.allOf(Permission.class));
        await(() -> send("GET ", token("crowd")) == 200);
        send("PUT /crowded", token("crowd"));
        Row read = new Row(
                null, false, ReadRequest.newBuilder().setStream("crowded").build());
        Row append = new Row(
                null,
                false,
                AppendRequest.newBuilder()
                        .setStream("crowded")
                        .addRecords(Record.getDefaultInstance())
                        .build());
        List<Outcome> open = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            open.add(call(DataGrpc.getReadSessionMethod(), read, token("crowd")));
            open.add(call(DataGrpc.getAppendSessionMethod(), append, token("crowd")));
        }
        for (Outcome each : open) {
            assertThat(each.first.get(20, TimeUnit.SECONDS)).isEqualTo(Status.Code.OK);
        }

        long began = System.nanoTime();
        proxies.access()
                .revoke(new Revoked("", "crowd", Instant.now().toEpochMilli()))
                .join();
        for (Outcome each : open) {
            assertThat(each.end.get(5, TimeUnit.SECONDS)).isEqualTo(Status.Code.UNAUTHENTICATED);
        }
        Duration took = Duration.ofNanos(System.nanoTime() - began);
        System.out.printf("%d sessions ended %d ms after the revocation%n", open.size(), took.toMillis());
        assertThat(took).isLessThan(Duration.ofSeconds(5));
    }

    /** Waits until changed access rules have reached the proxy. */
    private static void await(Callable<Boolean> condition) {
        Awaiting.until("the proxy applies the access rules", condition);
    }
}
