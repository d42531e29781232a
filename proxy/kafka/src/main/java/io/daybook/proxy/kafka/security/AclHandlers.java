package io.daybook.proxy.kafka.security;

import io.daybook.namespace.access.Acl;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.service.SecurityOperations;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.CreateAclsResponse;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.jspecify.annotations.Nullable;

/** Serves CreateAcls, DescribeAcls and DeleteAcls. */
final class AclHandlers {
    /** The limit of a Kafka controller. */
    private static final int FILTERS_MAX = 10_000;

    /** Each of these is compared with every entry, on the thread that also applies revocations. */
    private static final int BROAD_FILTERS_MAX = 1_000;

    private AclHandlers() {}

    static CompletableFuture<AbstractResponse> describe(SecurityOperations operations, KafkaRequest request) {
        AclBindingFilter filter = request.message(DescribeAclsRequest.class).filter();
        return operations.read(request.caller()).thenApply(rules -> {
            List<AclBinding> matches = rules.acls().all().stream()
                    .map(AclBindings::of)
                    .filter(filter::matches)
                    .toList();
            return new DescribeAclsResponse(
                    new DescribeAclsResponseData()
                            .setErrorMessage(null)
                            .setResources(DescribeAclsResponse.aclsResources(matches)),
                    request.version());
        });
    }

    /** Stores the valid entries in one step, so that no grant takes effect without a denial of the same request. */
    static CompletableFuture<AbstractResponse> create(SecurityOperations operations, KafkaRequest request) {
        List<Acl> accepted = new ArrayList<>();
        List<AclCreationResult> results = new ArrayList<>();
        List<AclCreationResult> grants = new ArrayList<>();
        boolean denialRefused = false;
        for (AclCreation creation : request.message(CreateAclsRequest.class).aclCreations()) {
            AclCreationResult result = new AclCreationResult().setErrorMessage(null);
            results.add(result);
            try {
                Acl acl = AclBindings.parse(creation);
                accepted.add(acl);
                if (!acl.deny()) {
                    grants.add(result);
                }
            } catch (InvalidRequestException invalid) {
                refuse(result, invalid.getMessage());
                denialRefused |= creation.permissionType() == AclPermissionType.DENY.code();
            }
        }
        if (denialRefused) {
            accepted.removeIf(acl -> !acl.deny());
            grants.forEach(result -> refuse(
                    result,
                    "a denial in the same request was refused, which may limit this grant; correct that denial"));
        }
        return operations
                .addAcls(request.caller(), accepted)
                .thenApply(added -> new CreateAclsResponse(new CreateAclsResponseData().setResults(results)));
    }

    private static void refuse(AclCreationResult result, @Nullable String reason) {
        result.setErrorCode(Errors.INVALID_REQUEST.code()).setErrorMessage(reason);
    }

    private static DeleteAclsFilterResult emptyResult(AclBindingFilter filter) {
        return filter.isUnknown()
                ? new DeleteAclsFilterResult()
                        .setErrorCode(Errors.INVALID_REQUEST.code())
                        .setErrorMessage(
                                "the filter has an unknown resource type, pattern type, operation or permission")
                : new DeleteAclsFilterResult().setErrorMessage(null);
    }

    static CompletableFuture<AbstractResponse> delete(SecurityOperations operations, KafkaRequest request) {
        List<AclBindingFilter> filters =
                request.message(DeleteAclsRequest.class).filters();
        if (filters.size() > FILTERS_MAX
                || filters.stream()
                                .filter(filter -> !AclFilters.isExact(filter))
                                .count()
                        > BROAD_FILTERS_MAX) {
            throw new PolicyViolationException(
                    "one request can have at most %d filters, of which %d may match several ACLs; split the request"
                            .formatted(FILTERS_MAX, BROAD_FILTERS_MAX));
        }
        AclFilters index = new AclFilters(filters);
        return operations
                .removeAcls(request.caller(), acl -> !index.matching(acl).isEmpty())
                .thenApply(removed -> {
                    List<DeleteAclsFilterResult> results =
                            filters.stream().map(AclHandlers::emptyResult).toList();
                    int reported = 0;
                    for (Acl acl : removed) {
                        // Kafka reports an entry for each of its filters. That is bounded here, because many broad
                        // filters would multiply the response.
                        List<Integer> matching = index.matching(acl);
                        for (int filter : reported < FILTERS_MAX ? matching : matching.subList(0, 1)) {
                            results.get(filter)
                                    .matchingAcls()
                                    .add(DeleteAclsResponse.matchingAcl(AclBindings.of(acl), ApiError.NONE));
                        }
                        reported += matching.size() - 1;
                    }
                    return new DeleteAclsResponse(
                            new DeleteAclsResponseData().setFilterResults(results), request.version());
                });
    }
}
