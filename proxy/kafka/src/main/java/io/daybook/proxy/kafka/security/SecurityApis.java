package io.daybook.proxy.kafka.security;

import io.daybook.base.exec.Futures;
import io.daybook.base.time.Clock;
import io.daybook.namespace.access.AccessStore;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.SecurityOperations;
import io.daybook.stream.StreamException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers the APIs for ACLs and users. */
public final class SecurityApis {
    private static final Logger LOG = LoggerFactory.getLogger(SecurityApis.class);

    private interface Handler
            extends BiFunction<SecurityOperations, KafkaRequest, CompletableFuture<AbstractResponse>> {}

    private final ApiRegistry apis;
    private final @Nullable SecurityOperations operations;

    private SecurityApis(ApiRegistry apis, @Nullable SecurityOperations operations) {
        this.apis = apis;
        this.operations = operations;
    }

    /**
     * Adds the handlers.
     *
     * @param store the rules of the namespace, or null if authentication is off. All requests are then refused.
     */
    public static void register(ApiRegistry apis, @Nullable AccessStore store, Clock clock) {
        SecurityApis added = new SecurityApis(apis, store == null ? null : new SecurityOperations(store));
        added.add(ApiKeys.DESCRIBE_ACLS, 1, 3, Action.DESCRIBE_SECURITY, AclHandlers::describe);
        added.add(ApiKeys.CREATE_ACLS, 1, 3, Action.ALTER_SECURITY, AclHandlers::create);
        added.add(ApiKeys.DELETE_ACLS, 1, 3, Action.ALTER_SECURITY, AclHandlers::delete);
        added.add(ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS, 0, 0, Action.DESCRIBE_SECURITY, UserHandlers::describe);
        added.add(
                ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
                0,
                0,
                Action.ALTER_SECURITY,
                (operations, request) -> UserHandlers.alter(operations, request, clock.millis()));
    }

    private void add(ApiKeys key, int minVersion, int maxVersion, Action action, Handler handler) {
        apis.add(
                key,
                minVersion,
                maxVersion,
                request -> serve(request, action, handler)
                        .exceptionally(failure -> request.message().getErrorResponse(0, translate(failure))));
    }

    private CompletableFuture<AbstractResponse> serve(KafkaRequest request, Action action, Handler handler) {
        // Kafka's error response fails for the null list that stands for all users, as an empty one does.
        if (request.message().data() instanceof DescribeUserScramCredentialsRequestData data && data.users() == null) {
            data.setUsers(List.of());
        }
        if (operations == null) {
            return CompletableFuture.failedFuture(Errors.SECURITY_DISABLED.exception(
                    "authentication is off on this proxy, so it enforces no ACLs; set proxy.kafka.sasl"));
        }
        try {
            request.caller().authorize(action, "");
            return handler.apply(operations, request);
        } catch (StreamException | ApiException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }

    private static ApiException translate(Throwable thrown) {
        Throwable failure = Futures.cause(thrown);
        Errors error = switch (failure) {
            case ApiException known -> Errors.forException(known);
            case StreamException.Denied _ -> Errors.CLUSTER_AUTHORIZATION_FAILED;
            case StreamException.Invalid _ -> Errors.POLICY_VIOLATION;
            // Clients treat this error as retriable, and do not conclude that the change was not applied.
            case StreamException.Unavailable _ -> Errors.REQUEST_TIMED_OUT;
            default -> {
                LOG.warn("cannot serve a Kafka client's request for ACLs or users", failure);
                yield Errors.UNKNOWN_SERVER_ERROR;
            }
        };
        return error.exception(failure.getMessage());
    }
}
