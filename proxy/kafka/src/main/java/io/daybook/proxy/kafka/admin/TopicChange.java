package io.daybook.proxy.kafka.admin;

import static java.util.Objects.requireNonNull;

import io.daybook.namespace.TopicCompaction;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicConfig.Cleanup;
import io.daybook.namespace.TopicInfo;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.stream.StreamException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigDef;
import org.jspecify.annotations.Nullable;

/**
 * A request to configure a new or an existing topic. Kafka's admin calls, the console and the command line translate
 * their input to this class, so they accept and refuse the same configurations. Immutable.
 */
public final class TopicChange {
    /** An operation on one of Kafka's topic configs. */
    record Edit(String name, OpType operation, @Nullable String value) {}

    private final List<Edit> edits;
    private final boolean resetsOthers;
    private final UnaryOperator<TopicConfig> settings;

    private TopicChange(List<Edit> edits, boolean resetsOthers, UnaryOperator<TopicConfig> settings) {
        this.edits = TopicSettingTable.ordered(edits, Edit::name);
        this.resetsOthers = resetsOthers;
        this.settings = settings;
    }

    static TopicChange of(List<Edit> edits) {
        return new TopicChange(edits, false, UnaryOperator.identity());
    }

    /** Returns a change that also resets the configs that it does not name. */
    static TopicChange replacing(List<Edit> edits) {
        return new TopicChange(edits, true, UnaryOperator.identity());
    }

    /**
     * Returns a change of Kafka's configs and of the streams' own settings.
     *
     * @param added the configs to set
     * @param deleted the configs to reset to their defaults
     * @param settings an idempotent change of a partition, which is applied before the configs
     * @throws StreamException.Invalid if a name is unknown, or is both added and deleted
     */
    public static TopicChange of(Map<String, String> added, List<String> deleted, UnaryOperator<TopicConfig> settings) {
        List<Edit> edits = new ArrayList<>();
        added.forEach((name, value) -> edits.add(new Edit(name, OpType.SET, value)));
        for (String name : deleted) {
            if (added.containsKey(name)) {
                throw new StreamException.Invalid("%s cannot be both set and deleted; name it once".formatted(name));
            }
            edits.add(new Edit(name, OpType.DELETE, null));
        }
        edits.forEach(edit -> TopicSettingTable.named(edit.name()));
        return new TopicChange(edits, false, settings);
    }

    /**
     * Returns the configuration of a new topic.
     *
     * @throws StreamException.Invalid if the configuration is not allowed
     */
    public TopicConfig newConfig(TopicDefaults defaults) {
        TopicConfig config = apply(defaults.config(), defaults);
        check(defaults.config(), config, defaults);
        return "LogAppendTime".equals(config.declared().get(Topic.TIMESTAMP_TYPE))
                ? config.withStream(config.stream().withEventTimes(false))
                : config;
    }

    /**
     * Returns the idempotent change of each partition of a topic.
     *
     * @throws StreamException.Invalid if the change is not allowed. The returned function can throw it too.
     */
    public UnaryOperator<TopicConfig> plan(TopicInfo topic, TopicDefaults defaults) {
        TopicConfig first = topic.config();
        UnaryOperator<TopicConfig> change = current -> {
            TopicConfig next = apply(resetsOthers ? resetOthers(first, current, defaults) : current, defaults);
            return keepingKeys(first, current, next);
        };
        check(first, change.apply(first), defaults);
        checkMixedCleanup(topic, change);
        return change;
    }

    private static void check(TopicConfig current, TopicConfig next, TopicDefaults defaults) {
        TieredStorage.check(current, next, defaults.archive());
        if (defaults.compaction()) {
            TopicSettingTable.checkCompaction(current, next);
        }
    }

    /**
     * Keeps a request that resets a retention config from giving a compacted topic a default limit, which would delete
     * keys. If the cleanup policy includes {@code delete}, the request fails. Otherwise the config keeps its value,
     * because {@code delete} may be added later, and tools such as MirrorMaker reset every config that is not set.
     *
     * <p>As in Kafka, the default does apply if Kafka clients have set the config and chosen the cleanup policy.
     */
    private TopicConfig keepingKeys(TopicConfig first, TopicConfig current, TopicConfig next) {
        if (!current.stream().compaction().enabled() || !next.describedCleanup().compacts()) {
            return next;
        }
        TopicSetting policy = TopicSettingTable.named(TopicSettingTable.CLEANUP_POLICY);
        boolean applies = next.cleanup().deletes();
        boolean kafkaPolicy = !applies || sets(policy) || isSetByKafkaClient(policy, first, current);
        TopicConfig kept = next;
        for (TopicSetting setting : TopicSettingTable.all()) {
            if (!resets(setting)
                    || !TopicSettingTable.addsRetention(setting, current, next)
                    || (kafkaPolicy && isSetByKafkaClient(setting, first, current))) {
                continue;
            }
            if (applies) {
                throw new StreamException.Invalid(
                        "%1$s %2$s would give the table the default %2$s=%3$s, which deletes keys; set it to -1 for no limit, or to the value that you want"
                                .formatted(
                                        resetsOthers ? "omitting" : "deleting",
                                        setting.name(),
                                        setting.getter().apply(next)));
            }
            if (current.stream().retention().limited()) {
                kept = setting.reset(kept, current);
            }
        }
        return kept;
    }

    private boolean sets(TopicSetting setting) {
        return edits.stream().anyMatch(edit -> edit.name().equals(setting.name()) && edit.operation() != OpType.DELETE);
    }

    private boolean resets(TopicSetting setting) {
        return !sets(setting)
                && (resetsOthers || edits.stream().anyMatch(edit -> edit.name().equals(setting.name())));
    }

    /**
     * Refuses unsafe edits of {@code cleanup.policy} if native clients have given the partitions different policies.
     * The topic is then described with the union of the policies, and a tool that sends this value back does not mean
     * to remove records from further partitions. Other edits must not leave {@code compact} in only some partitions,
     * because the policy of partition 0 decides whether the whole topic needs keys.
     */
    private void checkMixedCleanup(TopicInfo topic, UnaryOperator<TopicConfig> change) {
        Cleanup described = topic.described().cleanup();
        if (!topic.anyPartition(partition -> partition.describedCleanup() != described)) {
            return;
        }
        for (Edit edit : edits) {
            if (edit.name().equals(TopicSettingTable.CLEANUP_POLICY)
                    && (edit.operation() == OpType.SET
                            ? change.apply(topic.config()).cleanup() == described
                            : topic.anyPartition(partition ->
                                    change.apply(partition).cleanup().compacts()))) {
                throw new StreamException.Invalid(
                        "the partitions of topic '%1$s' have different cleanup policies; omit cleanup.policy, or first give them one with 'daybook topic config %1$s --compact --retention-age 0 --retention-size 0', or with --no-compact"
                                .formatted(topic.name()));
            }
        }
    }

    private TopicConfig apply(TopicConfig current, TopicDefaults defaults) {
        TopicConfig next = settings.apply(current);
        for (Edit edit : edits) {
            // As in Kafka, deleting a config that is not set succeeds, even if its name is unknown.
            if (edit.operation() == OpType.DELETE && !TopicSettingTable.contains(edit.name())) {
                continue;
            }
            TopicSetting setting = TopicSettingTable.named(edit.name(), defaults.archive());
            next = switch (edit.operation()) {
                case SET -> setting.set(next, edit.value());
                case DELETE -> delete(setting, next, defaults);
                case APPEND -> setting.set(next, editList(setting, next, requireNonNull(edit.value()), true));
                case SUBTRACT -> setting.set(next, editList(setting, next, requireNonNull(edit.value()), false));
            };
        }
        TopicConfig again = settings.apply(next);
        if (!again.effective().equals(next.effective())
                || again.cleanup().compacts() != next.cleanup().compacts()) {
            throw new StreamException.Invalid(
                    "an option contradicts one of the configs %s; set each value in only one way"
                            .formatted(edits.stream().map(Edit::name).toList()));
        }
        return next;
    }

    private static TopicConfig delete(TopicSetting setting, TopicConfig current, TopicDefaults defaults) {
        if (setting.name().equals(Topic.TIMESTAMP_TYPE) && !current.stream().eventTimes()) {
            throw new StreamException.Invalid(
                    "cannot delete %s of a topic that was created with LogAppendTime; create a new topic"
                            .formatted(setting.name()));
        }
        return setting.reset(current, defaults.config());
    }

    /** Resets the configs of a partition that a request does not name. {@code first} is the config of partition 0. */
    private TopicConfig resetOthers(TopicConfig first, TopicConfig partition, TopicDefaults defaults) {
        TopicConfig next = partition;
        for (TopicSetting setting : TopicSettingTable.all(defaults.archive())) {
            if (edits.stream().noneMatch(named -> named.name().equals(setting.name()))
                    && !isNativeCompaction(setting, first, partition)
                    && !isNativeArchiving(setting, first, partition)) {
                checkKeepsRecords(setting, first, partition, defaults);
                next = setting.reset(next, defaults.config());
            }
        }
        return next;
    }

    /** Returns whether a setting belongs to the compaction of a partition, and no Kafka client has chosen its value. */
    private static boolean isNativeCompaction(TopicSetting setting, TopicConfig first, TopicConfig partition) {
        if (setting.name().equals(TopicSettingTable.CLEANUP_POLICY)) {
            return partition.describedCleanup() != partition.cleanup();
        }
        return TopicCompaction.CONFIGS.contains(setting.name())
                && partition.stream().compaction().enabled()
                && !isSetByKafkaClient(setting, first, partition);
    }

    private static boolean isNativeArchiving(TopicSetting setting, TopicConfig first, TopicConfig partition) {
        return TieredStorage.SETTINGS.contains(setting) && !isSetByKafkaClient(setting, first, partition);
    }

    private static boolean isSetByKafkaClient(TopicSetting setting, TopicConfig first, TopicConfig partition) {
        return setting.declared(first).isPresent()
                && setting.getter().apply(partition).equals(setting.getter().apply(first));
    }

    /** Refuses to lower an omitted retention that no Kafka client has set, because the caller may not know of it. */
    private static void checkKeepsRecords(
            TopicSetting setting, TopicConfig first, TopicConfig partition, TopicDefaults defaults) {
        Object current = setting.getter().apply(partition);
        if (!isSetByKafkaClient(setting, first, partition)
                && TopicSettingTable.lowersRetention(setting, partition, defaults.config())) {
            throw new StreamException.Invalid(
                    "omitting %s would lower it from %s to the default of %s, and delete records; name it in the request"
                            .formatted(setting.name(), current, setting.value(defaults.config())));
        }
    }

    private static String editList(TopicSetting setting, TopicConfig config, String operand, boolean append) {
        if (setting.type() != ConfigDef.Type.LIST) {
            throw new StreamException.Invalid("%s is not a list; set its value instead".formatted(setting.name()));
        }
        Set<String> elements = new LinkedHashSet<>(split(setting.value(config)));
        if (append) {
            elements.addAll(split(operand));
        } else {
            split(operand).forEach(elements::remove);
        }
        return String.join(",", elements);
    }

    private static List<String> split(String list) {
        return Arrays.stream(list.split(","))
                .map(String::trim)
                .filter(element -> !element.isEmpty())
                .toList();
    }
}
