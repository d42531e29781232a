package io.daybook.differential;

import io.daybook.base.exec.Awaiting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;

/** Gives Kafka and Daybook the same seeded users and ACLs, and compares what each user may do with every served call. */
public final class AclSequence {
    private static final int ROUNDS = 5;
    private static final int REPORTED_MAX = 30;
    private static final String PASSWORD = "pencil";
    private static final List<ScramMechanism> MECHANISMS =
            List.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512);
    private static final List<AclOperation> OPERATIONS = List.of(
            AclOperation.ALL,
            AclOperation.ALL,
            AclOperation.READ,
            AclOperation.READ,
            AclOperation.WRITE,
            AclOperation.CREATE,
            AclOperation.DELETE,
            AclOperation.ALTER,
            AclOperation.DESCRIBE,
            AclOperation.DESCRIBE_CONFIGS,
            AclOperation.ALTER_CONFIGS,
            AclOperation.IDEMPOTENT_WRITE);

    private static final List<AclOperation> UNUSED_BY_ADMIN = List.of(
            AclOperation.WRITE,
            AclOperation.DESCRIBE_CONFIGS,
            AclOperation.ALTER_CONFIGS,
            AclOperation.IDEMPOTENT_WRITE);

    /** A broker, with a client that may do everything. */
    public record Side(String address, Admin admin) {}

    private record User(String name, ScramMechanism mechanism) {}

    private interface AdminStep {
        Object run(Side side) throws Exception;
    }

    private final Draws draws;
    private final List<Side> sides;
    private final List<String> topics;
    private final List<User> users = new ArrayList<>();
    private final User observer;
    private final AclCalls calls;
    private final Map<Side, Map<String, Uuid>> topicIds = new HashMap<>();
    private final List<String> differences = new ArrayList<>();
    private final List<AclBinding> created = new ArrayList<>();
    private int barriers;

    private AclSequence(long seed, Side kafka, Side daybook) {
        this.draws = new Draws(seed);
        this.sides = List.of(kafka, daybook);
        this.topics = Stream.of("a", "ab", "b").map(draws::name).toList();
        this.observer = new User(draws.name("observer"), ScramMechanism.SCRAM_SHA_256);
        this.calls = new AclCalls(draws, topics);
    }

    /** Runs the sequence of one seed, and fails with its differences. */
    public static void compare(long seed, Side kafka, Side daybook) throws Exception {
        AclSequence sequence = new AclSequence(seed, kafka, daybook);
        try (AutoCloseable _ = sequence::cleanUp) {
            sequence.run(seed);
        }
    }

    private void run(long seed) throws Exception {
        prepare();
        for (int round = 0; round < ROUNDS; round++) {
            changeAcls();
            for (User user : users) {
                compareCalls(user);
                checkNoDifferences(seed);
            }
        }
        compareLogins();
        checkNoDifferences(seed);
    }

    private void checkNoDifferences(long seed) throws ExecutionException, InterruptedException {
        if (!differences.isEmpty()) {
            Collection<AclBinding> acls = sides.getFirst()
                    .admin()
                    .describeAcls(AclBindingFilter.ANY)
                    .values()
                    .get();
            throw new AssertionError("seed %d:%n%s%nwith the ACLs:%n%s"
                    .formatted(
                            seed,
                            String.join(
                                    "\n",
                                    differences.stream().limit(REPORTED_MAX).toList()),
                            String.join("\n", sorted(acls))));
        }
    }

    private static List<String> sorted(Collection<?> items) {
        return items.stream().map(Object::toString).sorted().distinct().toList();
    }

    /** Runs a step on both brokers, and compares its results. */
    private void onBoth(String name, AdminStep step) throws Exception {
        List<String> results = new ArrayList<>();
        for (Side side : sides) {
            results.add(String.valueOf(step.run(side)));
        }
        if (!results.get(0).equals(results.get(1))) {
            differences.add("%s: Kafka %s, Daybook %s".formatted(name, results.get(0), results.get(1)));
        }
    }

    private void prepare() throws Exception {
        for (String name : List.of("u0", "u1")) {
            users.add(new User(draws.name(name), draws.of(MECHANISMS)));
        }
        for (User user : allUsers()) {
            var info = new ScramCredentialInfo(user.mechanism(), draws.between(4_096, 5_000));
            onBoth(
                    "creating a user",
                    side -> side.admin()
                            .alterUserScramCredentials(
                                    List.of(new UserScramCredentialUpsertion(user.name(), info, PASSWORD)))
                            .all()
                            .get());
        }
        for (Side side : sides) {
            Map<String, Uuid> ids = new HashMap<>();
            for (String topic : topics) {
                ids.put(topic, create(side, topic));
            }
            topicIds.put(side, ids);
        }
        awaitChanges();
        List<String> names = users.stream().map(User::name).toList();
        onBoth(
                "the users",
                side -> sorted(side.admin()
                        .describeUserScramCredentials(names)
                        .all()
                        .get()
                        .values()));
    }

    private List<User> allUsers() {
        return Stream.concat(users.stream(), Stream.of(observer)).toList();
    }

    /** Returns the topic's id. The client takes it from a creation only if no ACL denies DescribeConfigs. */
    private static Uuid create(Side side, String topic) throws ExecutionException, InterruptedException {
        // Kafka's default retention would delete the records, whose timestamps are old.
        side.admin()
                .createTopics(List.of(new NewTopic(topic, 2, (short) 1).configs(Map.of("retention.ms", "-1"))))
                .all()
                .get();
        return Awaiting.value(
                        "the topic is listed",
                        () -> side.admin().listTopics().namesToListings().get(),
                        listed -> listed.containsKey(topic))
                .get(topic)
                .topicId();
    }

    private void changeAcls() throws Exception {
        if (draws.oneIn(2)) {
            AclBindingFilter filter = drawFilter();
            onBoth(
                    "deleting " + filter,
                    side -> sorted(
                            side.admin().deleteAcls(List.of(filter)).all().get()));
        }
        List<AclBinding> added = Stream.generate(this::drawAcl)
                .limit(draws.between(2, 8))
                .distinct()
                .toList();
        created.addAll(added);
        onBoth("creating ACLs", side -> side.admin().createAcls(added).all().get());
        awaitChanges();
        for (AclBindingFilter filter : List.of(AclBindingFilter.ANY, drawFilter())) {
            onBoth(
                    "describing " + filter,
                    side -> sorted(side.admin().describeAcls(filter).values().get()));
        }
    }

    private String drawPrincipal() {
        return "User:" + (draws.oneIn(5) ? "*" : draws.of(users).name());
    }

    private AclBinding drawAcl() {
        ResourceType type = draws.of(List.of(
                ResourceType.TOPIC,
                ResourceType.TOPIC,
                ResourceType.TOPIC,
                ResourceType.GROUP,
                ResourceType.GROUP,
                ResourceType.CLUSTER));
        ResourcePattern pattern;
        if (type == ResourceType.CLUSTER) {
            pattern = new ResourcePattern(type, "kafka-cluster", PatternType.LITERAL);
        } else if (draws.oneIn(2)) {
            pattern =
                    new ResourcePattern(type, draws.name(draws.of(List.of("", "a", "ab", "b"))), PatternType.PREFIXED);
        } else {
            pattern = new ResourcePattern(type, draws.oneIn(4) ? "*" : draws.of(topics), PatternType.LITERAL);
        }
        String principal = drawPrincipal();
        if (!draws.oneIn(4)) {
            return new AclBinding(
                    pattern, new AccessControlEntry(principal, "*", draws.of(OPERATIONS), AclPermissionType.ALLOW));
        }
        // See ListedDifference.SUPER_USERS.
        AclOperation denied = draws.of(principal.equals("User:*") ? UNUSED_BY_ADMIN : OPERATIONS);
        return new AclBinding(pattern, new AccessControlEntry(principal, "*", denied, AclPermissionType.DENY));
    }

    private AclBindingFilter drawFilter() {
        if (!created.isEmpty() && draws.oneIn(3)) {
            AclBinding acl = draws.of(created);
            PatternType type = draws.of(List.of(acl.pattern().patternType(), PatternType.ANY, PatternType.MATCH));
            return new AclBindingFilter(
                    new ResourcePatternFilter(
                            acl.pattern().resourceType(), acl.pattern().name(), type),
                    acl.entry().toFilter());
        }
        return new AclBindingFilter(
                new ResourcePatternFilter(
                        draws.of(List.of(ResourceType.ANY, ResourceType.TOPIC, ResourceType.GROUP)),
                        draws.oneIn(2) ? null : draws.of(topics),
                        draws.of(List.of(
                                PatternType.ANY, PatternType.MATCH, PatternType.LITERAL, PatternType.PREFIXED))),
                new AccessControlEntryFilter(
                        draws.oneIn(2) ? null : drawPrincipal(),
                        null,
                        draws.oneIn(4) ? draws.of(OPERATIONS) : AclOperation.ANY,
                        draws.of(List.of(AclPermissionType.ANY, AclPermissionType.ALLOW, AclPermissionType.DENY))));
    }

    /**
     * Waits until both brokers apply all changes. A wildcard of the seed could hide a marker ACL, so the marker is a new
     * password, which both brokers store in order with the ACLs. It changes twice, because Kafka may apply the users of
     * a batch before its ACLs.
     */
    private void awaitChanges() throws Exception {
        for (int marker = 0; marker < 2; marker++) {
            String password = "marker-" + barriers++;
            var info = new ScramCredentialInfo(observer.mechanism(), 4_096);
            for (Side side : sides) {
                side.admin()
                        .alterUserScramCredentials(
                                List.of(new UserScramCredentialUpsertion(observer.name(), info, password)))
                        .all()
                        .get();
            }
            for (Side side : sides) {
                Awaiting.until("the changes apply", () -> {
                    try {
                        return logsIn(side, observer.mechanism(), observer.name(), password);
                    } catch (IOException rateLimited) {
                        return false;
                    }
                });
            }
        }
    }

    private static boolean logsIn(Side side, ScramMechanism mechanism, String name, String password) throws Exception {
        try (ComparedBroker broker = new ComparedBroker(side.address())) {
            return broker.logIn(mechanism.mechanismName(), name, password);
        }
    }

    private void compareLogins() throws Exception {
        User deleted = users.removeLast();
        onBoth("deleting a user", side -> delete(side, deleted));
        awaitChanges();
        for (User user : List.of(users.getFirst(), deleted)) {
            for (ScramMechanism mechanism : MECHANISMS) {
                for (String password : List.of(PASSWORD, "wrong")) {
                    onBoth(
                            "the login of %s with %s and %s".formatted(user, mechanism, password),
                            side -> logsIn(side, mechanism, user.name(), password));
                }
            }
        }
    }

    private static Object delete(Side side, User user) throws ExecutionException, InterruptedException {
        return side.admin()
                .alterUserScramCredentials(List.of(new UserScramCredentialDeletion(user.name(), user.mechanism())))
                .all()
                .get();
    }

    private void compareCalls(User user) throws Exception {
        String doomed = calls.newName();
        for (Side side : sides) {
            topicIds.get(side).put(doomed, create(side, doomed));
            // The calls of the previous user may have deleted the groups, which have the names of the topics.
            for (String group : topics) {
                side.admin()
                        .alterConsumerGroupOffsets(
                                group, Map.of(new TopicPartition(group, 0), new OffsetAndMetadata(0)))
                        .all()
                        .get();
            }
        }
        try (ComparedBroker kafka = connect(sides.get(0), user);
                ComparedBroker daybook = connect(sides.get(1), user)) {
            var offered = daybook.call(new ApiVersionsRequestData(), 0, ApiVersionsResponseData.class);
            Set<ApiKeys> untested = new TreeSet<>();
            offered.apiKeys().forEach(api -> untested.add(ApiKeys.forId(api.apiKey())));
            untested.removeAll(Set.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE));
            for (AclCalls.Call call : calls.draw(doomed)) {
                ApiKeys api = ApiKeys.forId(call.request().apply(kafka).apiKey());
                untested.remove(api);
                int newest = Math.min(
                        call.maxVersion(), offered.apiKeys().find(api.id).maxVersion());
                int version = draws.between(Math.max(call.minVersion(), api.oldestVersion()), newest);
                String step = "%s sends version %d of %s"
                        .formatted(user.name(), version, call.request().apply(kafka));
                onBoth(step, side -> outcome(side.equals(sides.get(0)) ? kafka : daybook, call, version));
            }
            if (!untested.isEmpty()) {
                throw new AssertionError("the comparison lacks " + untested);
            }
        }
    }

    private ComparedBroker connect(Side side, User user) throws Exception {
        ComparedBroker broker = new ComparedBroker(side.address());
        if (!broker.logIn(user.mechanism().mechanismName(), user.name(), PASSWORD)) {
            broker.close();
            throw new AssertionError("%s refuses %s".formatted(side.address(), user));
        }
        broker.setTopicIds(topicIds.get(side));
        return broker;
    }

    /** Returns the errors in a response, and the details that depend on permissions. */
    private static String outcome(ComparedBroker broker, AclCalls.Call call, int version) {
        AbstractResponse response = Awaiting.value(
                "a final response from " + broker.address(),
                () -> broker.callOnce(call.request().apply(broker), version),
                attempt -> !broker.needsRetry(attempt));
        return ResponseErrors.of(broker, response.data()).stream()
                        .filter(error -> call.sameErrors() || error.contains("_AUTHORIZATION_FAILED"))
                        .toList()
                + " " + call.details().apply(response.data());
    }

    private void cleanUp() throws Exception {
        for (Side side : sides) {
            Admin admin = side.admin();
            admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get();
            for (User user : allUsers()) {
                delete(side, user);
            }
            for (var deletion : admin.deleteTopics(admin.listTopics().names().get())
                    .topicNameValues()
                    .values()) {
                try {
                    deletion.get();
                } catch (ExecutionException failure) {
                    // Kafka may still list a topic that a call has deleted.
                    if (!(failure.getCause() instanceof UnknownTopicOrPartitionException)) {
                        throw failure;
                    }
                }
            }
        }
    }
}
