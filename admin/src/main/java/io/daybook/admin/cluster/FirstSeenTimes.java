package io.daybook.admin.cluster;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Gives each finding a start time. A finding that does not know when its problem began gets the time at which this
 * server first saw it. Confined to one loop.
 */
final class FirstSeenTimes {
    /** The result of the previous update by {@link Finding#key}; null before the first update. */
    private @Nullable Map<String, Finding> previous;

    /** Returns the current findings with their start times, and forgets the findings that have disappeared. */
    List<Finding> update(List<Finding> findings, long nowMillis) {
        List<Finding> dated =
                findings.stream().map(finding -> date(finding, nowMillis)).toList();
        Map<String, Finding> byKey = new LinkedHashMap<>();
        dated.forEach(finding -> byKey.put(finding.key(), finding));
        previous = byKey;
        return dated;
    }

    private Finding date(Finding finding, long nowMillis) {
        Finding earlier = previous == null ? null : previous.get(finding.key());
        long firstSeen = earlier == null ? nowMillis : earlier.sinceMillis();
        return finding.sinceMillis() > 0
                ? finding.withSince(Math.min(firstSeen, finding.sinceMillis()), false)
                : finding.withSince(firstSeen, earlier == null ? previous == null : earlier.orEarlier());
    }
}
