package io.daybook.differential;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** Draws at least one request for every served call. Each leaves both brokers in the same state if both permit it. */
final class AclCalls {
    private static final int NEWEST = Short.MAX_VALUE;
    private static final byte TOPIC = ConfigResource.Type.TOPIC.id();
    private static final byte BROKER = ConfigResource.Type.BROKER.id();
    private static final byte SET = 0;
    private static final byte DELETE = 1;
    private static final byte ANY = 1;
    private static final byte UNKNOWN_CODE = 99;

    /**
     * A request.
     *
     * @param details returns the other parts of a response that depend on permissions
     * @param sameErrors false to compare only denials, because a listed difference applies if the call is permitted
     */
    record Call(
            Function<ComparedBroker, ApiMessage> request,
            int minVersion,
            int maxVersion,
            Function<ApiMessage, Object> details,
            boolean sameErrors) {

        Call(Function<ComparedBroker, ApiMessage> request, int minVersion, int maxVersion) {
            this(request, minVersion, maxVersion, response -> "", true);
        }
    }

    private final Draws draws;
    private final List<String> names;
    private final List<Call> calls = new ArrayList<>();
    private int newNames;

    /** @param names the names of the existing topics, and also of the groups */
    AclCalls(Draws draws, List<String> names) {
        this.draws = draws;
        this.names = names;
    }

    /** Returns an unused name that some of the prefixes match. */
    String newName() {
        return draws.of(names) + "-" + newNames++;
    }

    /** @param doomed an existing topic that may be deleted */
    List<Call> draw(String doomed) {
        calls.clear();
        addRecordCalls();
        addMetadataCalls();
        addTopicCalls(doomed);
        addConfigCalls();
        addMemberCalls();
        addGroupCalls();
        addClusterCalls();
        return List.copyOf(calls);
    }

    private String any() {
        return draws.of(names);
    }

    /** Returns one or two names, so that a request can have both an allowed and a denied one. */
    private List<String> several() {
        return draws.some(names, 2);
    }

    private <T> List<T> several(Function<String, T> element) {
        return several().stream().map(element).toList();
    }

    private void add(ApiMessage request, int minVersion) {
        add(request, minVersion, NEWEST);
    }

    private void add(ApiMessage request, int minVersion, int maxVersion) {
        calls.add(new Call(broker -> request, minVersion, maxVersion));
    }

    private void addComparingDenials(ApiMessage request, int minVersion) {
        calls.add(new Call(broker -> request, minVersion, NEWEST, response -> "", false));
    }

    private <T> void add(
            ApiMessage request, int minVersion, int maxVersion, Class<T> type, Function<T, Object> details) {
        calls.add(new Call(
                broker -> request, minVersion, maxVersion, response -> details.apply(type.cast(response)), true));
    }

    private List<String> known(Stream<String> listed) {
        return listed.filter(names::contains).sorted().toList();
    }

    private static List<AclOperation> among(int bits, AclOperation... compared) {
        return Stream.of(compared)
                .filter(operation -> (bits & (1 << operation.code())) != 0)
                .toList();
    }

    private void addRecordCalls() {
        var produce = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(30_000);
        produce.topicData()
                .addAll(several(name -> new ProduceRequestData.TopicProduceData()
                        .setName(name)
                        .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData()
                                .setIndex(1)
                                .setRecords(MemoryRecords.withRecords(
                                        Compression.NONE, new SimpleRecord(draws.timestamp(), new byte[1])))))));
        add(produce, 3);
        add(new InitProducerIdRequestData().setTransactionalId(null), 0);

        List<String> fetched = several();
        calls.add(new Call(
                broker -> new FetchRequestData()
                        .setTopics(fetched.stream()
                                .map(name -> new FetchRequestData.FetchTopic()
                                        .setTopic(name)
                                        .setTopicId(broker.topicId(name))
                                        .setPartitions(List.of(new FetchRequestData.FetchPartition()
                                                .setPartition(1)
                                                .setPartitionMaxBytes(1_000))))
                                .toList()),
                4,
                NEWEST));
        add(
                new ListOffsetsRequestData()
                        .setReplicaId(-1)
                        .setTopics(several(name -> new ListOffsetsRequestData.ListOffsetsTopic()
                                .setName(name)
                                .setPartitions(
                                        List.of(new ListOffsetsRequestData.ListOffsetsPartition().setTimestamp(-1))))),
                1);
        add(
                new DeleteRecordsRequestData()
                        .setTimeoutMs(30_000)
                        .setTopics(several(name -> new DeleteRecordsRequestData.DeleteRecordsTopic()
                                .setName(name)
                                .setPartitions(List.of(
                                        new DeleteRecordsRequestData.DeleteRecordsPartition().setPartitionIndex(1))))),
                0);
    }

    private static MetadataRequestData metadata(String topic, boolean create) {
        return new MetadataRequestData()
                .setAllowAutoTopicCreation(create)
                .setTopics(List.of(new MetadataRequestData.MetadataRequestTopic().setName(topic)));
    }

    private void addMetadataCalls() {
        addComparingDenials(metadata(newName(), true), 4);
        add(
                new MetadataRequestData()
                        .setTopics(several(name -> new MetadataRequestData.MetadataRequestTopic().setName(name))),
                0);
        add(metadata(newName(), false), 4);
        add(
                metadata(any(), false).setIncludeTopicAuthorizedOperations(true),
                8,
                NEWEST,
                MetadataResponseData.class,
                response -> response.topics().iterator().next().topicAuthorizedOperations());
        add(
                new MetadataRequestData().setTopics(null),
                1,
                NEWEST,
                MetadataResponseData.class,
                response -> known(response.topics().stream().map(topic -> topic.name())));
        String byId = any();
        calls.add(new Call(
                broker -> new MetadataRequestData()
                        .setTopics(List.of(new MetadataRequestData.MetadataRequestTopic()
                                .setName(null)
                                .setTopicId(broker.topicId(byId)))),
                12,
                NEWEST));
        add(
                new DescribeClusterRequestData().setIncludeClusterAuthorizedOperations(true),
                0,
                NEWEST,
                DescribeClusterResponseData.class,
                response -> among(
                        response.clusterAuthorizedOperations(),
                        AclOperation.CREATE,
                        AclOperation.ALTER,
                        AclOperation.DESCRIBE,
                        AclOperation.DESCRIBE_CONFIGS));
        add(
                new DescribeLogDirsRequestData().setTopics(null),
                1,
                NEWEST,
                DescribeLogDirsResponseData.class,
                response -> known(response.results().stream()
                        .flatMap(directory -> directory.topics().stream())
                        .map(topic -> topic.name())));
    }

    private void addTopicCalls(String doomed) {
        var create = new CreateTopicsRequestData().setValidateOnly(true);
        create.topics()
                .add(new CreateTopicsRequestData.CreatableTopic()
                        .setName(draws.oneIn(3) ? any() : newName())
                        .setNumPartitions(1)
                        .setReplicationFactor((short) 1));
        add(
                create,
                2,
                NEWEST,
                CreateTopicsResponseData.class,
                response -> response.topics().iterator().next().topicConfigErrorCode());
        var grow = new CreatePartitionsRequestData().setValidateOnly(true).setTimeoutMs(30_000);
        grow.topics()
                .addAll(several(name -> new CreatePartitionsRequestData.CreatePartitionsTopic()
                        .setName(name)
                        .setCount(3)
                        .setAssignments(null)));
        add(grow, 0);
        addDeletion(doomed);
        addComparingDenials(
                new AlterPartitionReassignmentsRequestData()
                        .setTopics(List.of(new AlterPartitionReassignmentsRequestData.ReassignableTopic()
                                .setName(any())
                                .setPartitions(
                                        List.of(new AlterPartitionReassignmentsRequestData.ReassignablePartition()
                                                .setReplicas(null))))),
                0);
        add(new ListPartitionReassignmentsRequestData(), 0);
    }

    private void addDeletion(String topic) {
        if (draws.oneIn(3)) {
            add(new DeleteTopicsRequestData().setTopicNames(List.of(topic)).setTimeoutMs(30_000), 1, 5);
            return;
        }
        boolean byId = draws.oneIn(2);
        calls.add(new Call(
                broker -> new DeleteTopicsRequestData()
                        .setTimeoutMs(30_000)
                        .setTopics(List.of(new DeleteTopicsRequestData.DeleteTopicState()
                                .setName(byId ? null : topic)
                                .setTopicId(byId ? broker.topicId(topic) : Uuid.ZERO_UUID))),
                6,
                NEWEST));
    }

    private void addConfigCalls() {
        for (byte type : new byte[] {TOPIC, BROKER}) {
            String name = type == TOPIC ? any() : "";
            add(
                    new DescribeConfigsRequestData()
                            .setResources((type == TOPIC ? several() : List.of(name))
                                    .stream()
                                            .map(each -> new DescribeConfigsRequestData.DescribeConfigsResource()
                                                    .setResourceType(type)
                                                    .setResourceName(each))
                                            .toList()),
                    1);
            var resource = new IncrementalAlterConfigsRequestData.AlterConfigsResource()
                    .setResourceType(type)
                    .setResourceName(name);
            resource.configs()
                    .add(new IncrementalAlterConfigsRequestData.AlterableConfig()
                            .setName(type == TOPIC ? "retention.ms" : "log.retention.ms")
                            .setConfigOperation(type == TOPIC ? SET : DELETE)
                            .setValue(type == TOPIC ? "3600000" : null));
            var incremental = new IncrementalAlterConfigsRequestData().setValidateOnly(true);
            incremental.resources().add(resource);
            var replacing = new AlterConfigsRequestData().setValidateOnly(true);
            replacing
                    .resources()
                    .add(new AlterConfigsRequestData.AlterConfigsResource()
                            .setResourceType(type)
                            .setResourceName(name));
            for (ApiMessage change : List.of(incremental, replacing)) {
                if (type == TOPIC) {
                    add(change, 0);
                } else {
                    addComparingDenials(change, 0);
                }
            }
        }
    }

    /** The member is unknown, or its timeout is invalid, which a coordinator reports only to a permitted caller. */
    private void addMemberCalls() {
        add(new FindCoordinatorRequestData().setKey(any()), 0, 3);
        add(new FindCoordinatorRequestData().setCoordinatorKeys(several()), 4);
        add(new JoinGroupRequestData().setGroupId(any()).setSessionTimeoutMs(1).setProtocolType("consumer"), 0);
        add(
                new SyncGroupRequestData()
                        .setGroupId(any())
                        .setMemberId("unknown")
                        .setProtocolType("consumer")
                        .setProtocolName("range"),
                0);
        add(new HeartbeatRequestData().setGroupId(any()).setMemberId("unknown"), 0);
        add(new LeaveGroupRequestData().setGroupId(any()).setMemberId("unknown"), 0, 2);
        add(
                new LeaveGroupRequestData()
                        .setGroupId(any())
                        .setMembers(List.of(new LeaveGroupRequestData.MemberIdentity().setMemberId("unknown"))),
                3);
        add(
                new ConsumerGroupHeartbeatRequestData()
                        .setGroupId(any())
                        .setMemberId("unknown")
                        .setMemberEpoch(5)
                        .setSubscribedTopicNames(several()),
                0);
    }

    private void addGroupCalls() {
        add(
                new ListGroupsRequestData(),
                0,
                NEWEST,
                ListGroupsResponseData.class,
                response -> known(response.groups().stream().map(group -> group.groupId())));
        add(
                new DescribeGroupsRequestData().setGroups(List.of(any())).setIncludeAuthorizedOperations(true),
                3,
                NEWEST,
                DescribeGroupsResponseData.class,
                response -> among(
                        response.groups().getFirst().authorizedOperations(),
                        AclOperation.READ,
                        AclOperation.DESCRIBE,
                        AclOperation.DELETE));
        add(new DescribeGroupsRequestData().setGroups(several()), 0);
        add(new ConsumerGroupDescribeRequestData().setGroupIds(several()), 0);
        add(
                new OffsetCommitRequestData()
                        .setGroupId(any())
                        .setTopics(several(name -> new OffsetCommitRequestData.OffsetCommitRequestTopic()
                                .setName(name)
                                .setPartitions(List.of(new OffsetCommitRequestData.OffsetCommitRequestPartition())))),
                2);
        add(
                new OffsetFetchRequestData()
                        .setGroupId(any())
                        .setTopics(several(name -> new OffsetFetchRequestData.OffsetFetchRequestTopic()
                                .setName(name)
                                .setPartitionIndexes(List.of(0)))),
                1,
                7);
        var named = several(name -> new OffsetFetchRequestData.OffsetFetchRequestTopics()
                .setName(name)
                .setPartitionIndexes(List.of(0)));
        for (boolean all : new boolean[] {false, true}) {
            add(
                    new OffsetFetchRequestData()
                            .setGroups(several(name -> new OffsetFetchRequestData.OffsetFetchRequestGroup()
                                    .setGroupId(name)
                                    .setTopics(all ? null : named))),
                    8,
                    NEWEST,
                    OffsetFetchResponseData.class,
                    response -> response.groups().stream()
                            .flatMap(
                                    group -> group.topics().stream().map(topic -> group.groupId() + " " + topic.name()))
                            .sorted()
                            .toList());
        }
        var delete = new OffsetDeleteRequestData().setGroupId(any());
        delete.topics()
                .addAll(several(name -> new OffsetDeleteRequestData.OffsetDeleteRequestTopic()
                        .setName(name)
                        .setPartitions(List.of(new OffsetDeleteRequestData.OffsetDeleteRequestPartition()))));
        add(delete, 0);
        add(new DeleteGroupsRequestData().setGroupsNames(several()), 0);
    }

    private void addClusterCalls() {
        AclBinding unrelated = new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, "unrelated", PatternType.LITERAL),
                new AccessControlEntry("User:unrelated", "*", AclOperation.READ, AclPermissionType.ALLOW));
        add(new CreateAclsRequestData().setCreations(List.of(CreateAclsRequest.aclCreation(unrelated))), 1);
        add(
                new DeleteAclsRequestData()
                        .setFilters(List.of(
                                DeleteAclsRequest.deleteAclsFilter(unrelated.toFilter()),
                                DeleteAclsRequest.deleteAclsFilter(unrelated.toFilter())
                                        .setOperation(UNKNOWN_CODE))),
                1);
        add(
                new DescribeAclsRequestData()
                        .setResourceTypeFilter(ANY)
                        .setPatternTypeFilter(ANY)
                        .setOperation(ANY)
                        .setPermissionType(ANY),
                1);
        add(new DescribeUserScramCredentialsRequestData(), 0);
        add(
                new AlterUserScramCredentialsRequestData()
                        .setDeletions(List.of(new AlterUserScramCredentialsRequestData.ScramCredentialDeletion()
                                .setName("unrelated")
                                .setMechanism((byte) 1))),
                0);
        add(new DescribeClientQuotasRequestData(), 0);
    }
}
