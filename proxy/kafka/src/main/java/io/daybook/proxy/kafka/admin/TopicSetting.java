package io.daybook.proxy.kafka.admin;

import io.daybook.namespace.TopicConfig;
import io.daybook.stream.StreamException;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.jspecify.annotations.Nullable;

/**
 * One of Kafka's topic configs.
 *
 * @param getter returns the value that is in effect
 * @param setter applies a value, which has been parsed as {@code type}; it may throw IllegalArgumentException
 * @param resetter gives its first argument the value of the second, which has the defaults
 */
record TopicSetting(
        String name,
        ConfigDef.Type type,
        Function<TopicConfig, Object> getter,
        BiFunction<TopicConfig, Object, TopicConfig> setter,
        BinaryOperator<TopicConfig> resetter) {

    /** The configs are part of the metadata that every segment roll of partition 0 writes. */
    private static final int DECLARED_BYTES_MAX = 64 << 10;

    TopicSetting(
            String name,
            ConfigDef.Type type,
            Function<TopicConfig, Object> getter,
            BiFunction<TopicConfig, Object, TopicConfig> setter) {
        this(
                name,
                type,
                getter,
                setter,
                (config, defaults) -> setter.apply(
                        config, ConfigDef.parseType(name, getter.apply(defaults).toString(), type)));
    }

    /** Returns the value as a client has set it, or else the value that is in effect. */
    String value(TopicConfig config) {
        return declared(config).orElseGet(() -> getter.apply(config).toString());
    }

    /** Returns the value that a client has set, unless the stream's setting has been changed by other means since. */
    Optional<String> declared(TopicConfig config) {
        return Optional.ofNullable(config.declared().get(name))
                .filter(value -> getter.apply(apply(config, value)).equals(getter.apply(config)));
    }

    /** Returns {@code config} with a new value of this setting. Throws Invalid if the value is not allowed. */
    TopicConfig set(TopicConfig config, @Nullable String value) {
        if (value == null) {
            throw new StreamException.Invalid("the topic config %s has no value".formatted(name));
        }
        TopicConfig next = apply(config, value).withDeclared(name, value.trim());
        // Appending to a list can exceed the length of a string in Kafka's protocol.
        if (Utils.utf8Length(value) > Short.MAX_VALUE
                || next.declared().values().stream().mapToInt(Utils::utf8Length).sum() > DECLARED_BYTES_MAX) {
            throw new StreamException.Invalid(
                    "cannot set %s: a value has at most %d bytes, and all values of a topic %d; shorten it"
                            .formatted(name, Short.MAX_VALUE, DECLARED_BYTES_MAX));
        }
        return next;
    }

    /** Returns {@code config} with the default value of this setting. */
    TopicConfig reset(TopicConfig config, TopicConfig defaults) {
        return resetter.apply(config, defaults).withDeclared(name, null);
    }

    private TopicConfig apply(TopicConfig config, String value) {
        try {
            return setter.apply(config, ConfigDef.parseType(name, value, type));
        } catch (ConfigException malformed) {
            throw new StreamException.Invalid(String.valueOf(malformed.getMessage()));
        } catch (IllegalArgumentException refused) {
            throw new StreamException.Invalid("cannot set %s to '%s': %s".formatted(name, value, refused.getMessage()));
        }
    }

    /** Returns where a value comes from. A value that no Kafka client has set is a default if it equals the default. */
    ConfigSource source(TopicConfig config, TopicConfig defaults) {
        return declared(config).isEmpty() && value(config).equals(defaultValue(config, defaults))
                ? ConfigSource.DEFAULT_CONFIG
                : ConfigSource.TOPIC_CONFIG;
    }

    /** Returns the value that a topic has if nothing sets it. */
    String defaultValue(TopicConfig config, TopicConfig defaults) {
        return value(defaults.withKafkaBatches(config.kafkaBatches()));
    }

    /** Returns the name of the broker config that is the default of this setting, if Kafka has one. */
    Optional<String> brokerName() {
        return Optional.ofNullable(ServerTopicConfigSynonyms.TOPIC_CONFIG_SYNONYMS.get(name));
    }

    ConfigType wireType() {
        return ConfigType.valueOf(type.name());
    }
}
