package io.daybook.benchmarks.failover;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The parameters of a failover benchmark.
 *
 * @param faults the faults of a round, in order
 * @param rounds how often each fault is injected at least
 * @param repeatFor further faults are injected into Daybook's clusters until this time has passed
 * @param streams how many additional streams the victim of {@link FailoverFault#KILL_MANY} owns
 * @param warmup how long the clients run before each fault
 * @param baseline how long {@link FailoverFault#NONE} lasts
 * @param outage how long {@link FailoverFault#ZOOKEEPER_DOWN} lasts
 * @param fullLoad whether the Java clients append as fast as they can
 */
public record FailoverPlan(
        List<FailoverFault> faults,
        int rounds,
        Duration repeatFor,
        int streams,
        Duration warmup,
        Duration baseline,
        Duration outage,
        boolean fullLoad) {
    private static final int STREAMS_MAX = 10_000;
    private static final Duration DURATION_MAX = Duration.ofDays(30);

    public FailoverPlan {
        faults = List.copyOf(faults);
        if (faults.isEmpty() || Set.copyOf(faults).size() < faults.size()) {
            throw new IllegalArgumentException("name at least one fault, and none twice");
        }
        if (rounds < 1) {
            throw new IllegalArgumentException("the number of rounds must be at least 1, but is " + rounds);
        }
        if (streams < 1 || streams > STREAMS_MAX) {
            throw new IllegalArgumentException(
                    "the number of streams must be 1 to %d, but is %d".formatted(STREAMS_MAX, streams));
        }
        if (Stream.of(repeatFor, warmup, baseline, outage)
                .anyMatch(duration -> duration.isNegative() || duration.compareTo(DURATION_MAX) > 0)) {
            throw new IllegalArgumentException("each duration must be 0 to %d days".formatted(DURATION_MAX.toDays()));
        }
    }
}
