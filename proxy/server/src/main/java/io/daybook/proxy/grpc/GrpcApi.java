package io.daybook.proxy.grpc;

import com.linecorp.armeria.common.ContentTooLargeException;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.grpc.GrpcJsonMarshaller;
import com.linecorp.armeria.common.grpc.protocol.GrpcHeaderNames;
import com.linecorp.armeria.common.grpc.protocol.StatusMessageEscaper;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.RequestTimeoutException;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.grpc.GrpcHealthCheckService;
import com.linecorp.armeria.server.grpc.GrpcHealthCheckServiceBuilder;
import com.linecorp.armeria.server.grpc.GrpcService;
import com.linecorp.armeria.server.healthcheck.SettableHealthChecker;
import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.service.ServiceLimits;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.transport.RequestMemory;
import io.daybook.proxy.transport.WriteTracker;
import io.daybook.proxy.wire.Failures;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC services of a proxy: the services in {@code daybook.proto}, health checks and reflection. Health checks and
 * reflection need no authentication, because they reveal nothing about streams. Thread-safe.
 */
public final class GrpcApi {
    /**
     * The limit on HTTP/2 stream resets per connection and time window. The limit only needs to stop floods. It is high
     * because clients close readers by cancelling calls, and because a load balancer uses one connection for many
     * clients.
     */
    private static final int RESETS_MAX = 20_000;

    private static final int RESET_WINDOW_SECONDS = 10;

    /**
     * The flow-control window of one HTTP/2 stream. A stalled session can fill it with unread requests, so the
     * connection window must be many times larger.
     */
    private static final int STREAM_WINDOW_BYTES = 1 << 20;

    private static final int CONNECTION_WINDOW_BYTES = 32 * STREAM_WINDOW_BYTES;

    private final SettableHealthChecker serving = new SettableHealthChecker(false);
    private final CallRegistry calls;
    private final MemoryBudget requestBudget;
    private final GrpcService grpc;

    /**
     * Creates the services. They reject calls with a retriable status until {@link #serve} is called.
     *
     * @param authenticator authenticates calls
     * @param requestBudget limits the memory of requests
     */
    public GrpcApi(Authenticator authenticator, MemoryBudget requestBudget) {
        this.requestBudget = requestBudget;
        this.calls = new CallRegistry(authenticator);
        GrpcHealthCheckServiceBuilder health = GrpcHealthCheckService.builder().checkers(serving);
        List<ServerServiceDefinition> services = new ArrayList<>();
        for (BindableService service :
                List.of(new DataService(), new AdminService(), new CursorService(), new ProxyService())) {
            ServerServiceDefinition definition = ServerInterceptors.intercept(service, calls);
            health.serviceCheckers(definition.getServiceDescriptor().getName(), serving);
            services.add(definition);
        }
        this.grpc = GrpcService.builder()
                .addServiceDefinitions(services)
                .addService(health.build())
                .addService(ProtoReflectionServiceV1.newInstance())
                .addService(LegacyReflection.delegatingTo(this::method))
                .exceptionHandler((context, status, cause, trailers) -> Deadlines.statusIfExpired(context, cause))
                // The default marshaller for JSON generates a class per message type, which slows the start down.
                .jsonMarshallerFactory(descriptor -> GrpcJsonMarshaller.ofGson())
                .maxRequestMessageLength(ServiceLimits.REQUEST_BYTES_MAX)
                .build();
    }

    /**
     * Adds the services to a server, and sets the HTTP/2 limits that they need. Call this method before adding error
     * handlers.
     */
    public ServerBuilder install(ServerBuilder server) {
        return server.http2MaxResetFramesPerWindow(RESETS_MAX, RESET_WINDOW_SECONDS)
                .http2InitialStreamWindowSize(STREAM_WINDOW_BYTES)
                .http2InitialConnectionWindowSize(CONNECTION_WINDOW_BYTES)
                .errorHandler(this::onFailure)
                .service(
                        grpc,
                        next -> next.decorate(this::applyLimits),
                        RequestMemory.decorator(requestBudget, GrpcApi::rejectCall));
    }

    /** Returns the full names of all methods, such as {@code daybook.v1.Data/Append}. */
    public Set<String> methodNames() {
        return grpc.methods().keySet();
    }

    /** Accepts calls from now on, and reports the services as healthy. */
    public void serve(StreamService service) {
        calls.serve(service);
        serving.setHealthy(true);
    }

    /** Sets the result of health checks, by which load balancers choose a proxy. Calls are served in any case. */
    public void reportHealth(boolean healthy) {
        serving.setHealthy(healthy);
    }

    /** Refuses new calls and ends the open ones, with a retriable status. */
    public void shutDown() {
        calls.shutDown();
    }

    private @Nullable ServerMethodDefinition<?, ?> method(String fullName) {
        return grpc.methods().get(fullName);
    }

    private HttpResponse applyLimits(HttpService next, ServiceRequestContext context, HttpRequest request)
            throws Exception {
        ServerMethodDefinition<?, ?> method = method(context.path().substring(1));
        if (method == null) {
            return next.serve(context, request);
        }
        MethodDescriptor.MethodType type = method.getMethodDescriptor().getType();
        if (!type.clientSendsOneMessage()) {
            // The size limit applies to each message of a session, not to their sum.
            context.setMaxRequestLength(0);
        }
        HttpResponse response = next.serve(
                context, type == MethodDescriptor.MethodType.UNARY ? Deadlines.withDefault(context, request) : request);
        return type == MethodDescriptor.MethodType.SERVER_STREAMING
                ? WriteTracker.of(context).track(response)
                : response;
    }

    /**
     * Converts a rejection for lack of memory to a gRPC status. A session may have earlier requests in flight, so its
     * outcome is reported as unknown.
     */
    private static RuntimeException rejectCall(ServiceRequestContext context, StreamException throttled) {
        return Failures.of(
                context.maxRequestLength() == 0
                        ? new StreamException.Unavailable(Outcome.UNKNOWN, String.valueOf(throttled.getMessage()), null)
                        : throttled);
    }

    /** Converts failures that occur outside a call's handler, such as a cancellation, to a gRPC status. */
    private @Nullable HttpResponse onFailure(ServiceRequestContext context, Throwable failure) {
        if (method(context.path().substring(1)) == null) {
            return null;
        }
        Status status;
        if (failure instanceof StatusRuntimeException known) {
            status = known.getStatus();
        } else if (failure instanceof RequestTimeoutException) {
            status = Status.DEADLINE_EXCEEDED.withDescription("the request did not arrive before its deadline");
        } else if (failure instanceof ContentTooLargeException) {
            status = Status.RESOURCE_EXHAUSTED.withDescription(
                    "a request can have at most %d bytes".formatted(ServiceLimits.REQUEST_BYTES_MAX));
        } else {
            return null;
        }
        return HttpResponse.of(ResponseHeaders.builder(HttpStatus.OK)
                .set(HttpHeaderNames.CONTENT_TYPE, "application/grpc")
                .setInt(GrpcHeaderNames.GRPC_STATUS, status.getCode().value())
                .set(
                        GrpcHeaderNames.GRPC_MESSAGE,
                        StatusMessageEscaper.escape(Objects.requireNonNullElse(status.getDescription(), "")))
                .endOfStream(true)
                .build());
    }
}
