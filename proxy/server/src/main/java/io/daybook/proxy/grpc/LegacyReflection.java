package io.daybook.proxy.grpc;

import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Serves gRPC reflection under its earlier name, v1alpha, which many tools still use. Armeria accepts only one
 * reflection service. Both versions have the same messages, so this class passes v1alpha calls to the handler of v1.
 */
final class LegacyReflection {
    private static final String SERVICE = "grpc.reflection.v1alpha.ServerReflection";

    private LegacyReflection() {}

    /** @param methods finds a method of the running server by its full name */
    static ServerServiceDefinition delegatingTo(Function<String, @Nullable ServerMethodDefinition<?, ?>> methods) {
        MethodDescriptor<ServerReflectionRequest, ServerReflectionResponse> v1 =
                ServerReflectionGrpc.getServerReflectionInfoMethod();
        MethodDescriptor<ServerReflectionRequest, ServerReflectionResponse> v1alpha = v1.toBuilder()
                .setFullMethodName(SERVICE + "/" + v1.getBareMethodName())
                .build();
        return ServerServiceDefinition.builder(SERVICE)
                .addMethod(
                        v1alpha,
                        (call, headers) ->
                                handler(methods.apply(v1.getFullMethodName())).startCall(call, headers))
                .build();
    }

    // The cast is safe, because the method was looked up by the name of a descriptor with these types.
    @SuppressWarnings("unchecked")
    private static ServerCallHandler<ServerReflectionRequest, ServerReflectionResponse> handler(
            @Nullable ServerMethodDefinition<?, ?> v1) {
        return (ServerCallHandler<ServerReflectionRequest, ServerReflectionResponse>)
                Objects.requireNonNull(v1, "reflection v1 is not served").getServerCallHandler();
    }
}
