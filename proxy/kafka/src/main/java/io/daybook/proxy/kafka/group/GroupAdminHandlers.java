package io.daybook.proxy.kafka.group;

import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ConsumerGroupDescribeRequest;
import org.apache.kafka.common.requests.ConsumerGroupDescribeResponse;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.DeleteGroupsResponse;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsResponse;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.ListGroupsResponse;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/** Serves the requests that list, describe and delete groups. */
final class GroupAdminHandlers {
    private static final Errors DENIED = Errors.GROUP_AUTHORIZATION_FAILED;

    private GroupAdminHandlers() {}

    /** The groups that a request names, split by the caller's permission. */
    private record NamedGroups(List<String> permitted, List<String> denied) {
        static NamedGroups of(CoordinatorRequest request, Action action, List<String> groups) {
            NamedGroups named = new NamedGroups(new ArrayList<>(), new ArrayList<>());
            for (String group : new LinkedHashSet<>(groups)) {
                (request.caller().tryAuthorize(action, group) ? named.permitted : named.denied).add(group);
            }
            return named;
        }
    }

    /** Lists the groups that this proxy coordinates. Clients send the request to every broker. */
    static CompletableFuture<AbstractResponse> list(CoordinatorRequest request) {
        return request.coordinator()
                .listGroups(
                        request.context(),
                        request.message(ListGroupsRequest.class).data())
                .thenApply(listed -> new ListGroupsResponse(listed.setGroups(listed.groups().stream()
                        .filter(group -> request.caller().permits(Action.LIST_GROUP, group.groupId()))
                        .toList())));
    }

    static CompletableFuture<AbstractResponse> describe(CoordinatorRequest request) {
        DescribeGroupsRequestData data =
                request.message(DescribeGroupsRequest.class).data();
        NamedGroups groups = NamedGroups.of(request, Action.DESCRIBE_GROUP, data.groups());
        return request.coordinator()
                .describeGroups(request.context(), groups.permitted())
                .thenApply(described -> {
                    DescribeGroupsResponseData response = new DescribeGroupsResponseData();
                    for (DescribeGroupsResponseData.DescribedGroup group : described) {
                        if (data.includeAuthorizedOperations() && group.errorCode() == Errors.NONE.code()) {
                            group.setAuthorizedOperations(GroupAccess.operations(request.caller(), group.groupId()));
                        }
                        response.groups().add(group);
                    }
                    response.groups().addAll(DescribeGroupsRequest.getErrorDescribedGroupList(groups.denied(), DENIED));
                    return new DescribeGroupsResponse(response);
                });
    }

    static CompletableFuture<AbstractResponse> describeConsumerGroups(CoordinatorRequest request) {
        ConsumerGroupDescribeRequestData data =
                request.message(ConsumerGroupDescribeRequest.class).data();
        NamedGroups groups = NamedGroups.of(request, Action.DESCRIBE_GROUP, data.groupIds());
        return request.coordinator()
                .consumerGroupDescribe(request.context(), groups.permitted())
                .thenApply(described -> {
                    ConsumerGroupDescribeResponseData response = new ConsumerGroupDescribeResponseData();
                    for (ConsumerGroupDescribeResponseData.DescribedGroup group : described) {
                        if (data.includeAuthorizedOperations() && group.errorCode() == Errors.NONE.code()) {
                            group.setAuthorizedOperations(GroupAccess.operations(request.caller(), group.groupId()));
                        }
                        response.groups().add(hideIfTopicIsDenied(request.caller(), group));
                    }
                    response.groups()
                            .addAll(ConsumerGroupDescribeRequest.getErrorDescribedGroupList(groups.denied(), DENIED));
                    return new ConsumerGroupDescribeResponse(response);
                });
    }

    private static ConsumerGroupDescribeResponseData.DescribedGroup hideIfTopicIsDenied(
            Caller caller, ConsumerGroupDescribeResponseData.DescribedGroup group) {
        boolean permitted = group.members().stream()
                .flatMap(member -> Stream.of(member.assignment(), member.targetAssignment()))
                .flatMap(assignment -> assignment.topicPartitions().stream())
                .allMatch(topic -> caller.permits(Action.DESCRIBE, topic.topicName()));
        return permitted
                ? group
                : new ConsumerGroupDescribeResponseData.DescribedGroup()
                        .setGroupId(group.groupId())
                        .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code())
                        .setErrorMessage("the group consumes a topic that you may not describe");
    }

    static CompletableFuture<AbstractResponse> delete(CoordinatorRequest request) {
        NamedGroups groups = NamedGroups.of(
                request,
                Action.DELETE_GROUP,
                request.message(DeleteGroupsRequest.class).data().groupsNames());
        return request.coordinator()
                .deleteGroups(request.context(), groups.permitted(), BufferSupplier.NO_CACHING)
                .thenApply(results -> {
                    groups.denied()
                            .forEach(group -> results.add(new DeleteGroupsResponseData.DeletableGroupResult()
                                    .setGroupId(group)
                                    .setErrorCode(DENIED.code())));
                    return new DeleteGroupsResponse(new DeleteGroupsResponseData().setResults(results));
                });
    }
}
