package io.daybook.proxy.kafka.admin;

import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.DOUBLE;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LIST;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import io.daybook.namespace.ArchiveSupport;
import io.daybook.namespace.TopicCompaction;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicConfig.Cleanup;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.ConfigDef;

/** Kafka's topic configs, and what each means for the streams of a topic. */
final class TopicSettingTable {
    static final String CLEANUP_POLICY = "cleanup.policy";

    private static final long NO_LIMIT = -1;
    private static final long RETENTION_MILLIS_MAX = Duration.ofDays(36_500).toMillis();
    private static final long SEGMENT_MILLIS_MIN = 1_000;
    private static final long SEGMENT_MILLIS_MAX = Duration.ofDays(3_650).toMillis();
    private static final SortedMap<String, TopicSetting> SETTINGS = new TreeMap<>();
    private static final Set<String> ONLY_STORED = new HashSet<>();

    static {
        number("retention.ms", stream -> orNoLimit(stream.retention().ageMax().toMillis()), TopicSettingTable::age);
        number(
                "retention.bytes",
                stream -> orNoLimit(stream.retention().sizeMax().bytes()),
                TopicSettingTable::size);
        number(
                "segment.bytes",
                stream -> stream.segmentSizeMax().bytes(),
                (stream, bytes) -> stream.withSegmentSizeMax(DataSize.bytes(bytes)));
        number("segment.ms", stream -> stream.segmentAgeMax().toMillis(), TopicSettingTable::segmentAge);
        add(new TopicSetting(
                Topic.MAX_MESSAGE_BYTES,
                INT,
                topic -> Topic.maxMessageBytesOf(topic.stream()),
                (topic, bytes) -> recordSize(topic, (Integer) bytes),
                (topic, defaults) ->
                        recordSize(topic, defaults.stream().recordSizeMax().bytes())));
        add(new TopicSetting(
                Topic.TIMESTAMP_TYPE,
                STRING,
                topic -> topic.stream().eventTimes() ? "CreateTime" : "LogAppendTime",
                TopicSettingTable::timestampType,
                (topic, defaults) -> topic));
        add(new TopicSetting(CLEANUP_POLICY, LIST, TopicSettingTable::cleanup, TopicSettingTable::cleanup));
        compaction(TopicCompaction.LAG_MIN, LONG, policy -> policy.lagMin().toMillis());
        compaction(
                TopicCompaction.LAG_MAX,
                LONG,
                policy -> policy.lagMax().isZero()
                        ? Long.MAX_VALUE
                        : policy.lagMax().toMillis());
        compaction(TopicCompaction.DIRTY_RATIO, DOUBLE, CompactionPolicy::dirtyRatio);
        compaction(
                TopicCompaction.TOMBSTONE_RETENTION,
                LONG,
                policy -> policy.tombstoneRetention().toMillis());
        add(new TopicSetting(TopicConfig.COMPRESSION_TYPE, STRING, TopicConfig::compressionType, (topic, type) -> {
            Check.argument(
                    Set.of("uncompressed", "producer", "gzip", "snappy", "lz4", "zstd")
                            .contains((String) type),
                    "use uncompressed, producer, gzip, snappy, lz4 or zstd");
            return topic;
        }));

        TieredStorage.SETTINGS.forEach(TopicSettingTable::add);
        TieredStorage.UNSUPPORTED.forEach(name -> ignored(name, BOOLEAN, false));

        // The following configs are only stored.
        ignored("compression.gzip.level", INT, -1);
        ignored("compression.lz4.level", INT, 9);
        ignored("compression.zstd.level", INT, 3);
        // Every append is synced before it is acknowledged.
        ignored("flush.messages", LONG, 1);
        ignored("flush.ms", LONG, 0);
        // Metadata may list the leader as the only replica. Tools compare this value with the length of that list.
        ignored("min.insync.replicas", INT, 1);
        ignored("unclean.leader.election.enable", BOOLEAN, false);
        ignored("leader.replication.throttled.replicas", LIST, "");
        ignored("follower.replication.throttled.replicas", LIST, "");
        // The stream's own limits apply to a decompressed record.
        ignored("max.decompressed.message.bytes", INT, Integer.MAX_VALUE - 8);
        // A segment is archived as soon as it is closed.
        ignored("remote.copy.lag.ms", LONG, 0);
        ignored("remote.copy.lag.bytes", LONG, -1);
        // Only share groups have dead-letter queues.
        ignored("errors.deadletterqueue.group.enable", BOOLEAN, false);
        // Any event time is accepted, and old message formats are not served.
        ignored("message.timestamp.before.max.ms", LONG, Long.MAX_VALUE);
        ignored("message.timestamp.after.max.ms", LONG, Long.MAX_VALUE);
        ignored("message.timestamp.difference.max.ms", LONG, Long.MAX_VALUE);
        ignored("message.downconversion.enable", BOOLEAN, false);
        ignoredChoice(
                "message.format.version",
                "3.0-IV1",
                Pattern.compile("\\d+(\\.\\d+){1,3}(-IV\\d+)?").asMatchPredicate(),
                "use a version of Kafka, such as 3.0-IV1");

        // A partition has no files of its own. These are Kafka's defaults, which tools can copy to a Kafka topic.
        ignored("segment.jitter.ms", LONG, 0);
        ignored("segment.index.bytes", INT, 10 << 20);
        ignored("index.interval.bytes", INT, 4096);
        ignored("file.delete.delay.ms", LONG, 60_000);
        ignored("preallocate", BOOLEAN, false);
    }

    private TopicSettingTable() {}

    /** Returns all settings, sorted by name. */
    static Collection<TopicSetting> all() {
        return SETTINGS.values();
    }

    /** Returns all settings as they behave in a namespace with the given support. */
    static List<TopicSetting> all(ArchiveSupport archive) {
        return all().stream()
                .map(setting -> TieredStorage.adapt(setting, archive))
                .toList();
    }

    /** Returns whether a config has no effect, and is only stored for Kafka's tools. */
    static boolean isOnlyStored(String name) {
        return ONLY_STORED.contains(name);
    }

    static boolean contains(String name) {
        return SETTINGS.containsKey(name);
    }

    /** Returns a setting. Throws Invalid if Kafka has no topic config with this name. */
    static TopicSetting named(String name, ArchiveSupport archive) {
        return TieredStorage.adapt(named(name), archive);
    }

    static TopicSetting named(String name) {
        TopicSetting setting = SETTINGS.get(name);
        if (setting == null) {
            throw new StreamException.Invalid("'%s' is not a topic config; the names are %s"
                    .formatted(name, String.join(", ", SETTINGS.keySet())));
        }
        return setting;
    }

    /** Returns whether a setting is a limit of the retention, and is lower in {@code next} than in {@code current}. */
    static boolean lowersRetention(TopicSetting setting, TopicConfig current, TopicConfig next) {
        if (!setting.name().startsWith("retention.")) {
            return false;
        }
        long before = (Long) setting.getter().apply(current);
        long after = (Long) setting.getter().apply(next);
        return after != NO_LIMIT && (before == NO_LIMIT || after < before);
    }

    /** Returns whether a setting is a limit of the retention that only {@code next} has. */
    static boolean addsRetention(TopicSetting setting, TopicConfig current, TopicConfig next) {
        return lowersRetention(setting, current, next)
                && (Long) setting.getter().apply(current) == NO_LIMIT;
    }

    /** Returns the changes of a request in the order in which to apply them. */
    static <T> List<T> ordered(Collection<T> changes, Function<T, String> name) {
        return changes.stream()
                .sorted(Comparator.comparingInt(change -> TopicCompaction.CONFIGS.indexOf(name.apply(change))))
                .toList();
    }

    /** Throws Invalid if a request gives a compacted topic new values that Kafka refuses. */
    static void checkCompaction(TopicConfig current, TopicConfig next) {
        if (!next.describedCleanup().compacts()) {
            return;
        }
        for (String name : TopicCompaction.CONFIGS) {
            String value = next.declared().get(name);
            if (value == null
                    || (current.describedCleanup().compacts()
                            && value.equals(current.declared().get(name)))) {
                continue;
            }
            double number = Double.parseDouble(value);
            long min = name.equals(TopicCompaction.LAG_MAX)
                    ? Math.max(1, next.stream().compaction().lagMin().toMillis())
                    : 0;
            long max = switch (name) {
                case TopicCompaction.DIRTY_RATIO -> 1;
                case TopicCompaction.LAG_MIN -> requestedLagMax(current, next);
                default -> Long.MAX_VALUE;
            };
            if (Double.isNaN(number) || number < (double) min || number > (double) max) {
                throw new StreamException.Invalid("%s of a compacted topic cannot be '%s': use %d to %d%s"
                        .formatted(
                                name,
                                value,
                                min,
                                max,
                                name.endsWith(".lag.ms") ? "; the minimum lag must not exceed the maximum" : ""));
            }
        }
    }

    /** Returns the maximum lag as it was before a higher minimum lag raised it. */
    private static long requestedLagMax(TopicConfig current, TopicConfig next) {
        TopicSetting setting = named(TopicCompaction.LAG_MAX);
        CompactionPolicy policy = next.stream().compaction();
        boolean raised = !policy.lagMax().isZero()
                && policy.lagMax().equals(policy.lagMin())
                && Objects.equals(
                        current.declared().get(setting.name()), next.declared().get(setting.name()));
        return Long.parseLong(setting.value(raised ? current : next));
    }

    private static void compaction(String name, ConfigDef.Type type, Function<CompactionPolicy, Object> getter) {
        add(new TopicSetting(
                name,
                type,
                topic -> getter.apply(topic.stream().compaction()),
                (topic, value) -> topic.withCompaction(
                        TopicCompaction.apply(topic.stream().compaction(), Map.of(name, value.toString())))));
    }

    private static void add(TopicSetting setting) {
        SETTINGS.put(setting.name(), setting);
    }

    private static void number(
            String name, ToLongFunction<StreamConfig> getter, BiFunction<StreamConfig, Long, StreamConfig> setter) {
        add(new TopicSetting(
                name,
                LONG,
                topic -> getter.applyAsLong(topic.stream()),
                (topic, value) -> topic.withStream(setter.apply(topic.stream(), (Long) value))));
    }

    private static void ignored(String name, ConfigDef.Type type, Object described) {
        ONLY_STORED.add(name);
        add(new TopicSetting(name, type, topic -> described, (topic, value) -> topic));
    }

    private static void ignoredChoice(String name, String described, Predicate<String> allowed, String advice) {
        ONLY_STORED.add(name);
        add(new TopicSetting(name, STRING, topic -> described, (topic, value) -> {
            if (!allowed.test((String) value)) {
                throw new IllegalArgumentException(advice);
            }
            return topic;
        }));
    }

    private static long orNoLimit(long limit) {
        return limit == 0 ? NO_LIMIT : limit;
    }

    /** Converts a limit. Zero keeps nothing in Kafka, but everything in a stream's retention, so it becomes 1. */
    private static long limit(long value) {
        Check.argument(value >= NO_LIMIT, "use -1 for no limit");
        return value == NO_LIMIT ? 0 : Math.max(value, 1);
    }

    private static StreamConfig age(StreamConfig stream, long millis) {
        // Applications such as Debezium use the largest number for "no limit".
        Duration age = Duration.ofMillis(millis > RETENTION_MILLIS_MAX ? 0 : limit(millis));
        return stream.withRetention(stream.retention().withAgeMax(age));
    }

    private static StreamConfig size(StreamConfig stream, long bytes) {
        DataSize size = DataSize.bytes(bytes < 0 || bytes == Long.MAX_VALUE ? 0 : limit(bytes));
        return stream.withRetention(stream.retention().withSizeMax(size));
    }

    private static StreamConfig segmentAge(StreamConfig stream, long millis) {
        Check.argument(millis > 0, "use a positive number");
        return stream.withSegmentAgeMax(
                Duration.ofMillis(Math.max(SEGMENT_MILLIS_MIN, Math.min(millis, SEGMENT_MILLIS_MAX))));
    }

    private static TopicConfig recordSize(TopicConfig topic, long maxMessageBytes) {
        Check.argument(maxMessageBytes >= 0, "the size must not be negative");
        return topic.withStream(
                topic.stream().withRecordSizeFitted(DataSize.bytes(Topic.recordSizeFor(maxMessageBytes))));
    }

    /** Only validates, because a stream's event times are fixed. {@link Topic#logAppendTime} reads the stored value. */
    private static TopicConfig timestampType(TopicConfig topic, Object value) {
        boolean createTime = value.equals("CreateTime");
        Check.argument(createTime || value.equals("LogAppendTime"), "use CreateTime or LogAppendTime");
        Check.argument(
                !createTime || topic.stream().eventTimes(),
                "a topic that was created with LogAppendTime cannot store the timestamps of producers; create a new topic");
        return topic;
    }

    private static String cleanup(TopicConfig topic) {
        // Kafka Connect refuses to start unless its topics report exactly "compact".
        return switch (topic.describedCleanup()) {
            case NONE -> "";
            case DELETE -> "delete";
            case COMPACT -> "compact";
            case COMPACT_AND_DELETE -> "compact,delete";
        };
    }

    private static TopicConfig cleanup(TopicConfig topic, Object value) {
        List<?> policies = (List<?>) value;
        Check.argument(Set.of("compact", "delete").containsAll(policies), "use delete, compact, both or neither");
        if (!policies.contains("compact")) {
            return topic.withCleanup(policies.isEmpty() ? Cleanup.NONE : Cleanup.DELETE)
                    .withCompacted(false);
        }
        // The namespace decides whether this turns compaction on.
        return topic.withCleanup(policies.contains("delete") ? Cleanup.COMPACT_AND_DELETE : Cleanup.COMPACT);
    }
}
