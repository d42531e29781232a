package io.daybook.proxy.access;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.error.Check;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Which tokens a proxy takes: section {@code proxy.tokens}. Without keys it takes none.
 *
 * @param keys files of the keys that check them
 * @param audience for whom they must be
 * @param lifeMax for how long they may count
 */
public record AccessConfig(List<Path> keys, String audience, Duration lifeMax) {

    /** None. */
    public static final AccessConfig NONE = new AccessConfig(List.of(), "daybook", Duration.ofHours(24));

    public AccessConfig {
        keys = List.copyOf(keys);
        Check.argument(!audience.isBlank(), "audience is empty; name the cluster, such as daybook");
    }

    /** Reads the section; problems are recorded there. */
    public static AccessConfig from(ConfigSection section) {
        List<Path> keys = section.paths("keys", NONE.keys);
        String audience = section.text("audience", NONE.audience);
        if (audience.isBlank()) {
            section.problem("audience", "is empty; name the cluster, such as daybook");
        }
        return new AccessConfig(
                keys,
                audience.isBlank() ? NONE.audience : audience,
                section.duration("life-max", NONE.lifeMax, Duration.ofMinutes(1), Duration.ofDays(366)));
    }
}
