package io.daybook.differential;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetFetchResponse;

/** Sends single group requests: offsets, classic membership, and administration. */
final class GroupSteps {
    private static final int SESSION_MILLIS = 600_000;
    private static final List<String> NAMES = List.of("g", "team/é 1");

    private final BrokerPair pair;
    private final Draws draws;
    private final TopicSteps topics;

    GroupSteps(BrokerPair pair, Draws draws, TopicSteps topics) {
        this.pair = pair;
        this.draws = draws;
        this.topics = topics;
    }

    /** Draws a group and looks up its coordinator, as a client does before any other request. */
    String findGroup() throws Exception {
        String group = draws.name(draws.of(NAMES));
        int version = pair.version(ApiKeys.FIND_COORDINATOR);
        var request = version < 4
                ? new FindCoordinatorRequestData().setKey(group)
                : new FindCoordinatorRequestData().setCoordinatorKeys(List.of(group));
        pair.read("FindCoordinator v%s %s".formatted(version, group), (broker, seen) -> {
            var response = broker.call(request, version, FindCoordinatorResponseData.class);
            seen.status(
                    group,
                    version < 4
                            ? response.errorCode()
                            : response.coordinators().get(0).errorCode());
        });
        return group;
    }

    /** Sends a request that needs no membership. */
    void administer() throws Exception {
        String group = findGroup();
        switch (draws.between(0, 7)) {
            case 0 -> delete(group);
            case 1 -> deleteOffset(group);
            case 2 -> list();
            case 3, 4 -> describe(group);
            default -> commit(group);
        }
        fetchOffsets(group);
    }

    private void commit(String group) throws Exception {
        PartitionModel partition = draws.of(topics.somePartitions(1));
        int offset = draws.between(0, partition.end() + 1);
        int metadataLength = draws.of(List.of(0, 0, 5, 4_096, 4_097));
        int generation = draws.oneIn(8) ? 77 : -1;
        int version = pair.version(ApiKeys.OFFSET_COMMIT);
        String step = "OffsetCommit v%s %s at %s generation=%s metadata=%s"
                .formatted(version, partition, offset, generation, metadataLength);
        pair.change(step, (broker, seen) -> {
            var topic = new OffsetCommitRequestTopic()
                    .setName(partition.id.topic())
                    .setTopicId(broker.topicId(partition.id.topic()));
            topic.partitions()
                    .add(new OffsetCommitRequestPartition()
                            .setPartitionIndex(partition.id.partition())
                            .setCommittedOffset(offset)
                            .setCommittedMetadata("m".repeat(metadataLength)));
            var request = new OffsetCommitRequestData()
                    .setGroupId(group)
                    .setGenerationIdOrMemberEpoch(generation)
                    .setTopics(List.of(topic));
            var response = broker.call(request, version, OffsetCommitResponseData.class);
            seen.status("commit", response.topics().get(0).partitions().get(0).errorCode());
        });
    }

    /** Deletes the groups without members and offsets; see {@link ListedDifference#UNUSED_GROUP}. */
    void deleteUnused() throws Exception {
        for (String name : NAMES) {
            String group = draws.name(name);
            Observations result = pair.change("delete " + group + " if it is unused", (broker, seen) -> {
                var request = new OffsetFetchRequestData().setGroupId(group).setTopics(null);
                seen.put(
                        "topics",
                        broker.call(request, 7, OffsetFetchResponseData.class)
                                .topics()
                                .size());
            });
            if (result.get("topics").equals("0")) {
                delete(group);
            }
        }
    }

    private void fetchOffsets(String group) throws Exception {
        // Version 1 cannot ask for all topics.
        int version = Math.max(2, pair.version(ApiKeys.OFFSET_FETCH));
        var request = new OffsetFetchRequestData().setRequireStable(version >= 7);
        if (version < 8) {
            request.setGroupId(group).setTopics(null);
        } else {
            request.groups().add(new OffsetFetchRequestGroup().setGroupId(group).setTopics(null));
        }
        pair.read("OffsetFetch v%s %s".formatted(version, group), (broker, seen) -> {
            var response = broker.call(request, version, OffsetFetchResponseData.class);
            var found = new OffsetFetchResponse(response, (short) version).group(group);
            seen.status(group, found.errorCode());
            for (var topic : found.topics()) {
                for (var partition : topic.partitions()) {
                    String id = broker.topicName(topic.name(), topic.topicId()) + "-" + partition.partitionIndex();
                    seen.status(id, partition.errorCode());
                    seen.put(id + " offset", partition.committedOffset());
                    seen.put(id + " metadata", partition.metadata().length());
                }
            }
        });
    }

    private void deleteOffset(String group) throws Exception {
        TopicPartition id = draws.of(topics.somePartitions(1)).id;
        var topic = new OffsetDeleteRequestTopic().setName(id.topic());
        topic.partitions().add(new OffsetDeleteRequestPartition().setPartitionIndex(id.partition()));
        var request = new OffsetDeleteRequestData().setGroupId(group);
        request.topics().add(topic);
        pair.change(
                "OffsetDelete " + id,
                (broker, seen) -> seen.put("response", broker.call(request, 0, OffsetDeleteResponseData.class)));
    }

    private void delete(String group) throws Exception {
        var request = new DeleteGroupsRequestData().setGroupsNames(List.of(group));
        int version = pair.version(ApiKeys.DELETE_GROUPS);
        pair.change(
                "DeleteGroups v" + version,
                (broker, seen) -> seen.put("response", broker.call(request, version, DeleteGroupsResponseData.class)));
    }

    void list() throws Exception {
        int version = pair.version(ApiKeys.LIST_GROUPS);
        pair.read("ListGroups v" + version, (broker, seen) -> {
            var response = broker.call(new ListGroupsRequestData(), version, ListGroupsResponseData.class);
            seen.status("list", response.errorCode());
            response.groups().stream()
                    .filter(group -> group.groupId().startsWith(draws.name("")))
                    .forEach(group -> seen.put(group.groupId(), group));
        });
    }

    private void describe(String group) throws Exception {
        int version = pair.version(ApiKeys.DESCRIBE_GROUPS);
        int consumerVersion = pair.version(ApiKeys.CONSUMER_GROUP_DESCRIBE);
        pair.read(
                "DescribeGroups v%s, ConsumerGroupDescribe v%s".formatted(version, consumerVersion), (broker, seen) -> {
                    var request = new DescribeGroupsRequestData().setGroups(List.of(group));
                    var classic = broker.call(request, version, DescribeGroupsResponseData.class)
                            .groups()
                            .get(0);
                    // Member ids are random.
                    classic.members().forEach(member -> member.setMemberId(""));
                    seen.put("classic", classic);
                    var consumerRequest = new ConsumerGroupDescribeRequestData().setGroupIds(List.of(group));
                    var consumer = broker.call(
                                    consumerRequest, consumerVersion, ConsumerGroupDescribeResponseData.class)
                            .groups()
                            .get(0);
                    seen.status("consumer", consumer.errorCode());
                    seen.put("consumer state", consumer.groupState());
                    seen.put("consumer members", consumer.members().size());
                });
    }

    /** Tries to join a classic group, runs {@code meanwhile}, and leaves the group if it has joined. */
    void asMember(CallSequence.Action meanwhile) throws Exception {
        String group = findGroup();
        int joinVersion = pair.version(ApiKeys.JOIN_GROUP);
        int syncVersion = pair.version(ApiKeys.SYNC_GROUP);
        int sessionMillis = draws.oneIn(8) ? 1 : SESSION_MILLIS;
        Map<ComparedBroker, JoinGroupResponseData> members = Collections.synchronizedMap(new HashMap<>());
        String step = "JoinGroup v%s session=%s, SyncGroup v%s".formatted(joinVersion, sessionMillis, syncVersion);
        Observations result = pair.change(step, (broker, seen) -> {
            var join = new JoinGroupRequestData()
                    .setGroupId(group)
                    .setProtocolType("workers")
                    .setSessionTimeoutMs(sessionMillis)
                    .setRebalanceTimeoutMs(SESSION_MILLIS);
            join.protocols()
                    .add(new JoinGroupRequestProtocol().setName("simple").setMetadata(new byte[] {1}));
            var joined = broker.call(join, joinVersion, JoinGroupResponseData.class);
            seen.status("first join", joined.errorCode());
            if (joined.errorCode() == Errors.MEMBER_ID_REQUIRED.code()) {
                joined = broker.call(join.setMemberId(joined.memberId()), joinVersion, JoinGroupResponseData.class);
            }
            if (seen.status("join", joined.errorCode())) {
                members.put(broker, joined);
                var sync = new SyncGroupRequestData()
                        .setGroupId(group)
                        .setMemberId(joined.memberId())
                        .setGenerationId(joined.generationId())
                        .setProtocolType("workers")
                        .setProtocolName("simple");
                sync.assignments()
                        .add(new SyncGroupRequestAssignment()
                                .setMemberId(joined.memberId())
                                .setAssignment(new byte[] {2}));
                seen.put("sync", broker.call(sync, syncVersion, SyncGroupResponseData.class));
            }
        });
        meanwhile.run();
        if (result.succeeded("join")) {
            describe(group);
            leave(group, members);
        }
    }

    private void leave(String group, Map<ComparedBroker, JoinGroupResponseData> members) throws Exception {
        int heartbeatVersion = pair.version(ApiKeys.HEARTBEAT);
        int version = pair.version(ApiKeys.LEAVE_GROUP);
        int ahead = draws.oneIn(4) ? 1 : 0;
        pair.change(
                "Heartbeat v%s ahead=%s, LeaveGroup v%s".formatted(heartbeatVersion, ahead, version),
                (broker, seen) -> {
                    var member = members.get(broker);
                    var heartbeat = new HeartbeatRequestData()
                            .setGroupId(group)
                            .setMemberId(member.memberId())
                            .setGenerationId(member.generationId() + ahead);
                    seen.status(
                            "heartbeat",
                            broker.call(heartbeat, heartbeatVersion, HeartbeatResponseData.class)
                                    .errorCode());
                    var leave = new LeaveGroupRequestData().setGroupId(group);
                    if (version < 3) {
                        leave.setMemberId(member.memberId());
                    } else {
                        leave.members().add(new MemberIdentity().setMemberId(member.memberId()));
                    }
                    seen.status(
                            "leave",
                            broker.call(leave, version, LeaveGroupResponseData.class)
                                    .errorCode());
                    seen.status(
                            "late heartbeat",
                            broker.call(heartbeat, heartbeatVersion, HeartbeatResponseData.class)
                                    .errorCode());
                });
    }
}
