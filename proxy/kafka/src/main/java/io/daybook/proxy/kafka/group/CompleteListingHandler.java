package io.daybook.proxy.kafka.group;

import io.daybook.proxy.grouplog.GroupLogs;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.Brokers;
import io.daybook.proxy.kafka.api.KafkaRequest;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Withholds the response to ListGroups while some groups have no coordinator. Clients merge the lists of all brokers,
 * so they could not notice that those groups are missing. The request waits briefly before it fails, because not every
 * client retries. Thread-safe.
 */
record CompleteListingHandler(GroupLogs logs, CoordinatorElections elections, Brokers brokers, ApiHandler listing)
        implements ApiHandler {

    @Override
    public CompletableFuture<AbstractResponse> handle(KafkaRequest request) {
        Map<Integer, GroupShard> counted = new ConcurrentHashMap<>();
        IntPredicate servedHere = index -> {
            Optional<GroupShard> active = elections.elected(index).filter(GroupShard::isActive);
            active.ifPresent(shard -> counted.put(index, shard));
            return active.isPresent();
        };
        return logs.awaitCoordinators(servedHere, url -> brokers.at(url).isPresent())
                .thenCompose(complete -> complete
                        ? list(request, counted.values())
                        : CompletableFuture.completedFuture(loading(request)));
    }

    /** Lists the groups. Fails if a counted shard was lost meanwhile, because the coordinator silently omits it. */
    private CompletableFuture<AbstractResponse> list(KafkaRequest request, Collection<GroupShard> counted) {
        return listing.handle(request)
                .thenApply(response -> counted.stream().allMatch(GroupShard::isActive)
                        ? Objects.requireNonNull(response)
                        : loading(request));
    }

    private static AbstractResponse loading(KafkaRequest request) {
        return request.message().getErrorResponse(0, Errors.COORDINATOR_LOAD_IN_PROGRESS.exception());
    }
}
