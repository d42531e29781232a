package io.daybook.proxy.grpc;

import static io.daybook.namespace.access.Permission.APPEND;
import static io.daybook.namespace.access.Permission.CREATE;
import static io.daybook.namespace.access.Permission.CURSOR;
import static io.daybook.namespace.access.Permission.DELETE;
import static io.daybook.namespace.access.Permission.DESCRIBE;
import static io.daybook.namespace.access.Permission.OWN;
import static io.daybook.namespace.access.Permission.READ;
import static io.daybook.namespace.access.Permission.TRUNCATE;

import io.daybook.namespace.access.Permission;
import io.daybook.proxy.access.Demand;
import io.daybook.proxy.proto.AdminGrpc;
import io.daybook.proxy.proto.CursorsGrpc;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.ProxiesGrpc;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What each call demands of its caller. One that is not here is refused while callers must show who they are. */
final class CallDemands {
    private static final Map<String, Function<Object, List<Demand>>> CALLS = new HashMap<>();

    /** They tell nothing of streams, and load balancers and tools ask without saying who they are. */
    private static final Set<String> OPEN_SERVICES =
            Set.of("grpc.health.v1.Health", "grpc.reflection.v1.ServerReflection");

    static {
        on(DataGrpc.getAppendMethod(), APPEND, request -> request.getStream());
        on(DataGrpc.getAppendSessionMethod(), APPEND, request -> request.getStream());
        on(DataGrpc.getReadMethod(), READ, request -> request.getStream());
        on(DataGrpc.getReadSessionMethod(), READ, request -> request.getStream());
        on(DataGrpc.getTailMethod(), DESCRIBE, request -> request.getStream());
        on(DataGrpc.getLastSequenceMethod(), APPEND, request -> request.getStream());
        call(
                DataGrpc.getResolveMethod(),
                request -> List.of(Demand.of(request.hasAppend() ? APPEND : READ, request.getStream())));

        on(AdminGrpc.getCreateMethod(), CREATE, request -> request.getStream());
        on(AdminGrpc.getDescribeMethod(), DESCRIBE, request -> request.getStream());
        on(AdminGrpc.getDeleteMethod(), DELETE, request -> request.getStream());
        on(AdminGrpc.getTruncateMethod(), TRUNCATE, request -> request.getStream());
        on(AdminGrpc.getFenceMethod(), APPEND, request -> request.getStream());
        on(AdminGrpc.getSealMethod(), OWN, request -> request.getStream());
        on(AdminGrpc.getForceCloseMethod(), OWN, request -> request.getStream());
        call(
                AdminGrpc.getConfigureMethod(), // which may let records go
                request -> List.of(Demand.of(CREATE, request.getStream()), Demand.of(TRUNCATE, request.getStream())));
        call(
                AdminGrpc.getRenameMethod(),
                request -> List.of(Demand.of(DELETE, request.getStream()), Demand.of(CREATE, request.getName())));
        call(AdminGrpc.getListMethod(), request -> List.of(Demand.ofAll(DESCRIBE, request.getPrefix())));
        call(AdminGrpc.getWatchMethod(), request -> List.of()); // tells no names
        call(AdminGrpc.getDefaultsMethod(), request -> List.of());
        call(AdminGrpc.getSetDefaultsMethod(), request -> List.of(Demand.ofAll(CREATE, "")));

        on(CursorsGrpc.getListMethod(), CURSOR, request -> request.getStream());
        on(CursorsGrpc.getDeleteMethod(), CURSOR, request -> request.getStream());
        on(CursorsGrpc.getHoldMethod(), CURSOR, request -> request.getStream());

        call(ProxiesGrpc.getListMethod(), request -> List.of());
        call(ProxiesGrpc.getOwnedMethod(), request -> List.of(Demand.ofAll(DESCRIBE, "")));
        call(ProxiesGrpc.getDrainMethod(), request -> List.of(Demand.ofAll(OWN, "")));
        on(ProxiesGrpc.getTakeMethod(), OWN, request -> request.getStream());
        on(ProxiesGrpc.getGiveMethod(), OWN, request -> request.getStream());
    }

    private CallDemands() {}

    private static <Q> void on(MethodDescriptor<Q, ?> call, Permission permission, Function<Q, String> stream) {
        call(call, request -> List.of(Demand.of(permission, stream.apply(request))));
    }

    @SuppressWarnings("unchecked") // a call gets requests of its own kind
    private static <Q> void call(MethodDescriptor<Q, ?> call, Function<Q, List<Demand>> demands) {
        CALLS.put(call.getFullMethodName(), request -> demands.apply((Q) request));
    }

    /** What requests of a call demand; null if nobody has said so. */
    static @Nullable Function<Object, List<Demand>> of(String call) {
        return CALLS.get(call);
    }

    /** Whether anybody may make the call. */
    static boolean open(String call) {
        return OPEN_SERVICES.contains(String.valueOf(MethodDescriptor.extractFullServiceName(call)));
    }
}
