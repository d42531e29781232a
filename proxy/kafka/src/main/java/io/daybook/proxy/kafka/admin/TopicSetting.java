package io.daybook.proxy.kafka.admin;

import io.daybook.namespace.TopicConfig;
import io.daybook.stream.StreamException;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;
import org.jspecify.annotations.Nullable;

/**
 * One of Kafka's topic configs.
 *
 * @param getter returns the value that a topic has
 * @param setter applies a value, which has been parsed as {@code type}; it may throw IllegalArgumentException
 */
record TopicSetting(
        String name,
        ConfigDef.Type type,
        Function<TopicConfig, Object> getter,
        BiFunction<TopicConfig, Object, TopicConfig> setter) {

    String value(TopicConfig config) {
        return getter.apply(config).toString();
    }

    /** Returns {@code config} with a new value of this setting. Throws Invalid if the value is not allowed. */
    TopicConfig set(TopicConfig config, @Nullable String value) {
        if (value == null) {
            throw new StreamException.Invalid("the topic config %s has no value".formatted(name));
        }
        try {
            return setter.apply(config, ConfigDef.parseType(name, value, type));
        } catch (ConfigException malformed) {
            throw new StreamException.Invalid(String.valueOf(malformed.getMessage()));
        } catch (IllegalArgumentException refused) {
            throw new StreamException.Invalid("cannot set %s to '%s': %s".formatted(name, value, refused.getMessage()));
        }
    }

    /** Returns where a value comes from. A stream does not record that, so a value that equals the default is one. */
    ConfigSource source(TopicConfig config, TopicConfig defaults) {
        return value(config).equals(value(defaults)) ? ConfigSource.DEFAULT_CONFIG : ConfigSource.TOPIC_CONFIG;
    }

    ConfigType wireType() {
        return ConfigType.valueOf(type.name());
    }
}
