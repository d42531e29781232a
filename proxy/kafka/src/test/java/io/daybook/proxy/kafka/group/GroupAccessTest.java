package io.daybook.proxy.kafka.group;

import static io.daybook.proxy.kafka.KafkaProxies.uniqueName;
import static io.daybook.proxy.kafka.group.GroupClients.awaitAssignment;
import static io.daybook.proxy.kafka.group.GroupClients.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.proxy.token.Token;
import io.daybook.proxy.token.TokenKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ConsumerGroupDescribeRequest;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.DescribeGroupsRequest;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.LeaveGroupRequest;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetDeleteRequest;
import org.apache.kafka.common.requests.OffsetFetchRequest;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.requests.SyncGroupRequest;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Alice may use the groups below {@code team} and read the topic {@code open}. Root may do everything. */
final class GroupAccessTest {
    private static final byte[] SECRET = TokenKey.newSecret();
    private static final TopicPartition OPEN = new TopicPartition("open", 0);
    private static final TopicPartition DESCRIBED = new TopicPartition("described", 0);
    private static final TopicPartition HIDDEN = new TopicPartition("open-not", 0);
    private static final KafkaProxies PROXIES = new KafkaProxies();

    private static Admin root;
    private static Admin alice;

    private final String group = "team/" + uniqueName();

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        Path key = Files.createFile(
                directory.resolve("key"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        Files.writeString(key, Base64.getEncoder().encodeToString(SECRET));
        ProxyProcess proxy = PROXIES.start(
                KafkaProxies.CONFIG.withAccess(new AccessConfig(List.of(key), "daybook", Duration.ofDays(1))));
        try (Daybook daybook = GroupClients.connect(PROXIES)) {
            Stream.of(OPEN, DESCRIBED, HIDDEN).forEach(partition -> daybook.create(partition.topic()));
        }
        for (Rule rule : List.of(
                new Rule("alice", ".groups/team", Set.of(Permission.CURSOR)),
                new Rule("alice", OPEN.topic(), Set.of(Permission.READ)),
                new Rule("alice", DESCRIBED.topic(), Set.of(Permission.DESCRIBE)),
                new Rule("root", "", EnumSet.allOf(Permission.class)))) {
            Awaiting.real(proxy.access().allow(rule));
        }
        root = Admin.create(as("root", GroupClients.QUICK_RETRIES));
        alice = Admin.create(as("alice", GroupClients.QUICK_RETRIES));
        // The last rule shows that the proxy has read all of them.
        eventually().until(() -> root.listTopics().names().get().size() == 3);
    }

    @AfterAll
    static void stop() {
        root.close();
        alice.close();
        PROXIES.close();
    }

    @Test
    void deniesAndHidesTheGroupsOfOthers() throws Exception {
        String other = uniqueName();
        commit(root, other, OPEN).get();
        commit(alice, group, OPEN).get();

        assertThat(alice.listGroups().all().get())
                .extracting(GroupListing::groupId)
                .contains(group)
                .doesNotContain(other);
        assertThatThrownBy(commit(alice, other, OPEN)::get).hasCauseInstanceOf(GroupAuthorizationException.class);
    }

    /** A client can skip FindCoordinator, so each request must be checked by itself. */
    @Test
    void checksTheGroupInEachRequest() throws IOException {
        String other = uniqueName();
        List<AbstractRequest.Builder<?>> requests = List.of(
                new JoinGroupRequest.Builder(new JoinGroupRequestData().setGroupId(other)),
                new SyncGroupRequest.Builder(new SyncGroupRequestData()
                        .setGroupId(other)
                        .setProtocolType("t")
                        .setProtocolName("n")),
                new HeartbeatRequest.Builder(new HeartbeatRequestData().setGroupId(other)),
                new LeaveGroupRequest.Builder(other, List.of(new LeaveGroupRequestData.MemberIdentity())),
                new ConsumerGroupHeartbeatRequest.Builder(new ConsumerGroupHeartbeatRequestData().setGroupId(other)),
                OffsetCommitRequest.Builder.forTopicNames(new OffsetCommitRequestData()
                        .setGroupId(other)
                        .setTopics(List.of(new OffsetCommitRequestData.OffsetCommitRequestTopic()
                                .setName(OPEN.topic())
                                .setPartitions(List.of(new OffsetCommitRequestData.OffsetCommitRequestPartition()))))),
                OffsetFetchRequest.Builder.forTopicNames(
                        new OffsetFetchRequestData()
                                .setGroups(List.of(new OffsetFetchRequestData.OffsetFetchRequestGroup()
                                        .setGroupId(other)
                                        .setTopics(null))),
                        false),
                new OffsetDeleteRequest.Builder(new OffsetDeleteRequestData().setGroupId(other)),
                new DescribeGroupsRequest.Builder(new DescribeGroupsRequestData().setGroups(List.of(other))),
                new ConsumerGroupDescribeRequest.Builder(
                        new ConsumerGroupDescribeRequestData().setGroupIds(List.of(other))),
                new DeleteGroupsRequest.Builder(new DeleteGroupsRequestData().setGroupsNames(List.of(other))));

        try (GroupConnection connection = new GroupConnection(PROXIES.first())) {
            connection.send(new SaslHandshakeRequest.Builder(new SaslHandshakeRequestData().setMechanism("PLAIN")), 1);
            connection.send(
                    new SaslAuthenticateRequest.Builder(new SaslAuthenticateRequestData()
                            .setAuthBytes(("\0user\0" + token("alice")).getBytes(StandardCharsets.UTF_8))),
                    2);
            for (AbstractRequest.Builder<?> request : requests) {
                int version = request.apiKey() == ApiKeys.DESCRIBE_GROUPS ? 5 : request.latestAllowedVersion();
                assertThat(connection.send(request, version).errorCounts())
                        .as(request.apiKey().name)
                        .containsOnlyKeys(Errors.GROUP_AUTHORIZATION_FAILED);
            }
        }
    }

    @Test
    void requiresReadToChangeOffsetsAndDescribeToSeeThem() throws Exception {
        commit(root, group, DESCRIBED).get();
        commit(root, group, HIDDEN).get();

        assertThatThrownBy(commit(alice, group, DESCRIBED)::get).hasCauseInstanceOf(TopicAuthorizationException.class);
        assertThatThrownBy(alice.deleteConsumerGroupOffsets(group, Set.of(DESCRIBED))
                        .all()::get)
                .hasCauseInstanceOf(TopicAuthorizationException.class);
        assertThat(alice.listConsumerGroupOffsets(group)
                        .partitionsToOffsetAndMetadata()
                        .get())
                .containsOnlyKeys(DESCRIBED);
        try (var consumer = PROXIES.consumer(as("alice", GroupClients.consumerSettings(group, "classic")))) {
            assertThatThrownBy(() -> consumer.committed(Set.of(HIDDEN)))
                    .isInstanceOf(TopicAuthorizationException.class);
        }
    }

    @Test
    void hidesAGroupThatConsumesAHiddenTopic() {
        try (var consumer = PROXIES.consumer(as("root", GroupClients.consumerSettings(group, "consumer")))) {
            consumer.subscribe(List.of(HIDDEN.topic()));
            awaitAssignment(consumer);

            assertThatThrownBy(alice.describeConsumerGroups(List.of(group)).all()::get)
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
        }
    }

    /** The assignment follows with the second heartbeat, after five seconds. */
    @Test
    @Tag("kafka")
    void resolvesAPatternToTheTopicsThatTheMemberMayDescribe() throws Exception {
        try (var consumer = PROXIES.consumer(as("alice", GroupClients.consumerSettings(group, "consumer")))) {
            consumer.subscribe(new SubscriptionPattern("open.*"));

            assertThat(awaitAssignment(consumer)).containsExactly(OPEN);
            assertThat(root.describeConsumerGroups(List.of(group))
                            .all()
                            .get()
                            .get(group)
                            .members())
                    .singleElement()
                    .satisfies(member -> assertThat(
                                    member.targetAssignment().orElseThrow().topicPartitions())
                            .containsExactly(OPEN));
        }
    }

    private static KafkaFuture<Void> commit(Admin admin, String group, TopicPartition partition) {
        return admin.alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(0)))
                .partitionResult(partition);
    }

    private static Map<String, Object> as(String principal, Map<String, Object> given) {
        Map<String, Object> settings = PROXIES.settings(given);
        settings.put("security.protocol", "SASL_PLAINTEXT");
        settings.put("sasl.mechanism", "PLAIN");
        settings.put(
                "sasl.jaas.config",
                "%s required username=\"user\" password=\"%s\";"
                        .formatted(PlainLoginModule.class.getName(), token(principal)));
        return settings;
    }

    private static String token(String principal) {
        Instant now = Instant.now();
        return new Token(
                        uniqueName(),
                        principal,
                        "daybook",
                        now.minusSeconds(60).toEpochMilli(),
                        now.plusSeconds(3600).toEpochMilli())
                .signed(TokenKey.secret(SECRET))
                .reveal();
    }
}
