package io.daybook.admin.cluster;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Gives each finding a start time. If the start of a problem is unknown, the time at which this server first saw the
 * problem is used. Confined to one loop.
 */
final class FirstSeenTimes {
    /** The result of the previous update by {@link Finding#key}; null before the first update. */
    private @Nullable Map<String, Finding> previous;

    /** Returns the current findings with their start times, and forgets the findings that have disappeared. */
    List<Finding> update(List<Finding> findings, long nowMillis) {
        List<Finding> withStartTimes = findings.stream()
                .map(finding -> withStartTime(finding, nowMillis))
                .toList();
        Map<String, Finding> byKey = new LinkedHashMap<>();
        withStartTimes.forEach(finding -> byKey.put(finding.key(), finding));
        previous = byKey;
        return withStartTimes;
    }

    private Finding withStartTime(Finding finding, long nowMillis) {
        Finding earlier = previous == null ? null : previous.get(finding.key());
        long firstSeen = earlier == null ? nowMillis : earlier.sinceMillis();
        return finding.sinceMillis() > 0
                ? finding.withSince(Math.min(firstSeen, finding.sinceMillis()), false)
                : finding.withSince(firstSeen, earlier == null ? previous == null : earlier.orEarlier());
    }
}
