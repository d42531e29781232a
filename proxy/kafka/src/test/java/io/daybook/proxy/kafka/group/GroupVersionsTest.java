package io.daybook.proxy.kafka.group;

import static io.daybook.proxy.kafka.KafkaProxies.uniqueName;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.daybook.namespace.Daybook;
import io.daybook.proxy.kafka.KafkaProxies;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData.OffsetCommitResponsePartition;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsResponse;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupResponse;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.ListGroupsResponse;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetCommitResponse;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.apache.kafka.common.requests.SyncGroupRequest;
import org.apache.kafka.common.requests.SyncGroupResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends the requests of the classic protocol in every announced version. The stock client uses only the latest. */
final class GroupVersionsTest {
    private static final GroupClients CLIENTS = new GroupClients(KafkaProxies.shared());
    private static final TopicPartition PARTITION = CLIENTS.newTopic();

    // One name keeps the test to one group log. Each run leaves the group empty.
    private static final String GROUP = uniqueName();

    private final GroupConnection connection;

    GroupVersionsTest() throws IOException {
        connection = new GroupConnection(KafkaProxies.shared().first());
    }

    @BeforeAll
    static void loadGroup() throws Exception {
        CLIENTS.commit(GROUP, PARTITION, 0);
    }

    @AfterEach
    void closeConnection() throws IOException {
        connection.close();
    }

    @AfterAll
    static void closeClients() {
        CLIENTS.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9})
    void servesAMemberFromJoinToLeave(int version) throws IOException {
        FindCoordinatorResponse found = (FindCoordinatorResponse) send(
                new FindCoordinatorRequest.Builder(new FindCoordinatorRequestData().setKey(GROUP)),
                Math.min(version, 4));
        assertThat(found.coordinators().get(0).port()).isEqualTo(connection.port());

        JoinGroupResponseData joined = join("", version);
        if (joined.errorCode() == Errors.MEMBER_ID_REQUIRED.code()) {
            joined = join(joined.memberId(), version);
        }
        String member = joined.memberId();
        int generation = joined.generationId();
        assertThat(joined.leader()).isEqualTo(member);

        SyncGroupRequestData sync = new SyncGroupRequestData()
                .setGroupId(GROUP)
                .setMemberId(member)
                .setGenerationId(generation)
                .setProtocolType("test")
                .setProtocolName("any")
                .setAssignments(List.of(
                        new SyncGroupRequestAssignment().setMemberId(member).setAssignment(new byte[] {7})));
        assertThat(((SyncGroupResponse) send(new SyncGroupRequest.Builder(sync), Math.min(version, 5)))
                        .data()
                        .assignment())
                .containsExactly(7);
        HeartbeatRequestData heartbeat =
                new HeartbeatRequestData().setGroupId(GROUP).setMemberId(member).setGenerationId(generation);
        assertThat(send(new HeartbeatRequest.Builder(heartbeat), Math.min(version, 4))
                        .errorCounts())
                .containsOnlyKeys(Errors.NONE);

        assertThat(commit(member, generation, 100 + version, Math.max(version, 2)))
                .isEqualTo(Map.of(0, Errors.NONE, 1, Errors.UNKNOWN_TOPIC_OR_PARTITION));
        assertThat(commit(member, generation + 1, 5, Math.max(version, 2))).containsEntry(0, Errors.ILLEGAL_GENERATION);
        assertThat(fetch(GROUP, Math.max(version, 1)))
                .extracting(OffsetFetchResponsePartitions::committedOffset, OffsetFetchResponsePartitions::errorCode)
                .containsExactly(tuple(100L + version, (short) 0), tuple(-1L, (short) 0));

        DescribeGroupsResponse described = (DescribeGroupsResponse) send(
                new DescribeGroupsRequest.Builder(new DescribeGroupsRequestData().setGroups(List.of(GROUP))),
                Math.min(version, 5));
        assertThat(described.data().groups().get(0).groupState()).isEqualTo("Stable");
        ListGroupsResponse listed = (ListGroupsResponse)
                send(new ListGroupsRequest.Builder(new ListGroupsRequestData()), Math.min(version, 5));
        assertThat(listed.data().groups()).anyMatch(group -> group.groupId().equals(GROUP));
        DeleteGroupsRequestData delete = new DeleteGroupsRequestData().setGroupsNames(List.of(GROUP));
        assertThat(send(new DeleteGroupsRequest.Builder(delete), Math.min(version, 2))
                        .errorCounts())
                .containsOnlyKeys(Errors.NON_EMPTY_GROUP);

        assertThat(leave(member, Math.min(version, 5))).isEqualTo(Errors.NONE);
        assertThat(leave(member, Math.min(version, 5))).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    }

    @Test
    void reportsAnErrorInsteadOfMissingOffsetsForAGroupThatIsNotLoaded() throws IOException {
        try (KafkaProxies proxies = new KafkaProxies();
                Daybook daybook = GroupClients.connect(proxies)) {
            daybook.create(PARTITION.topic());
            try (GroupConnection other = new GroupConnection(proxies.start(KafkaProxies.CONFIG))) {
                for (int version = 1; version <= 9; version++) {
                    assertThat(other.send(offsetFetch(GROUP), version).errorCounts())
                            .containsKey(Errors.NOT_COORDINATOR);
                }
            }
        }
    }

    private JoinGroupResponseData join(String member, int version) throws IOException {
        JoinGroupRequestData join = new JoinGroupRequestData()
                .setGroupId(GROUP)
                .setMemberId(member)
                .setProtocolType("test")
                .setSessionTimeoutMs(60_000)
                .setRebalanceTimeoutMs(60_000);
        join.protocols().add(new JoinGroupRequestProtocol().setName("any"));
        return ((JoinGroupResponse) send(new JoinGroupRequest.Builder(join), version)).data();
    }

    private Map<Integer, Errors> commit(String member, int generation, long offset, int version) throws IOException {
        OffsetCommitRequestData commit = new OffsetCommitRequestData()
                .setGroupId(GROUP)
                .setMemberId(member)
                .setGenerationIdOrMemberEpoch(generation)
                .setTopics(List.of(new OffsetCommitRequestTopic()
                        .setName(PARTITION.topic())
                        .setPartitions(List.of(
                                new OffsetCommitRequestPartition().setCommittedOffset(offset),
                                new OffsetCommitRequestPartition().setPartitionIndex(1)))));
        return ((OffsetCommitResponse) send(OffsetCommitRequest.Builder.forTopicNames(commit), version))
                .data().topics().get(0).partitions().stream()
                        .collect(Collectors.toMap(
                                OffsetCommitResponsePartition::partitionIndex,
                                each -> Errors.forCode(each.errorCode())));
    }

    private List<OffsetFetchResponsePartitions> fetch(String group, int version) throws IOException {
        return ((OffsetFetchResponse) send(offsetFetch(group), version))
                .group(group).topics().stream()
                        .flatMap(topic -> topic.partitions().stream())
                        .toList();
    }

    private static OffsetFetchRequest.Builder offsetFetch(String group) {
        List<OffsetFetchRequestTopics> topics = Stream.of(PARTITION.topic(), "missing")
                .map(name -> new OffsetFetchRequestTopics().setName(name).setPartitionIndexes(List.of(0)))
                .toList();
        return OffsetFetchRequest.Builder.forTopicNames(
                new OffsetFetchRequestData()
                        .setGroups(List.of(
                                new OffsetFetchRequestGroup().setGroupId(group).setTopics(topics))),
                false);
    }

    private Errors leave(String member, int version) throws IOException {
        return ((LeaveGroupResponse) send(
                        new LeaveGroupRequest.Builder(GROUP, List.of(new MemberIdentity().setMemberId(member))),
                        version))
                .error();
    }

    private AbstractResponse send(AbstractRequest.Builder<?> request, int version) throws IOException {
        return connection.send(request, version);
    }
}
