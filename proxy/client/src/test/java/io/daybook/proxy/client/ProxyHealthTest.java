package io.daybook.proxy.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Int32Value;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamOwner;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests how a client with one address finds a serving proxy. */
class ProxyHealthTest {
    @Test
    void findsAlternativeToOwnerAlthoughLoadBalancerRoutesFirstChecksToIt() {
        try (ScriptedProxy owner = new ScriptedProxy(ignoringChecks(Integer.MAX_VALUE));
                ScriptedProxy balancer = new ScriptedProxy(ignoringChecks(2))) {
            ProxyPool pool = balancer.pool();
            StreamException redirect =
                    new StreamException.Owned(new StreamOwner("", "http://" + owner.address(), 0), "owned");

            ProxyConnection alternative = balancer.call(() -> {
                CompletableFuture<ProxyConnection> serving = new CompletableFuture<>();
                new ProxyHealth(pool, Objects.requireNonNull(pool.owner(redirect, ""))).checkAll(serving::complete);
                return serving;
            });

            assertThat(alternative.address()).isEqualTo(balancer.address());
        }
    }

    private static BindableService ignoringChecks(int count) {
        AtomicInteger received = new AtomicInteger();
        MethodDescriptor.Marshaller<Int32Value> marshaller = ProtoUtils.marshaller(Int32Value.getDefaultInstance());
        MethodDescriptor<Int32Value, Int32Value> check = MethodDescriptor.newBuilder(marshaller, marshaller)
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName("grpc.health.v1.Health/Check")
                .build();
        return () -> ServerServiceDefinition.builder("grpc.health.v1.Health")
                .addMethod(check, ServerCalls.asyncUnaryCall((request, response) -> {
                    if (received.incrementAndGet() > count) {
                        response.onNext(Int32Value.of(1));
                        response.onCompleted();
                    }
                }))
                .build();
    }
}
