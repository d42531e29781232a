package io.daybook.benchmarks.failover;

import io.daybook.benchmarks.load.Figures;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The worst results of each fault and kind of client. Not thread-safe. */
public final class FailoverReport {
    static final String DAYBOOK = "daybook";
    static final String KAFKA = "kafka";

    /**
     * The results of one kind of client. Pauses are in seconds, and each figure is the maximum of all rounds.
     *
     * @param retries the retriable errors that reached the application
     * @param moved the streams of the whole cluster that changed their owner, or null if that is unknown
     * @param evictions the evictions of proxies, or null if the servers do not report them
     * @param met whether the fault's targets were met, or null if it has none
     */
    public record Row(
            String system,
            String fault,
            String client,
            int rounds,
            double appendS,
            double deliveryS,
            double commitS,
            @Nullable Double targetS,
            long retries,
            @Nullable Long moved,
            @Nullable Long evictions,
            @Nullable Boolean met) {}

    /** What a fault has changed in the cluster. A figure is null if it is unknown. */
    record Takeovers(@Nullable Long moved, @Nullable Long evictions) {}

    /** The longest pauses of one kind of client during one fault, in seconds. */
    record Pauses(double append, double delivery, double commit, long retries) {
        static Pauses of(List<CheckedLog> logs) {
            List<CheckedLog> consumed =
                    logs.stream().filter(CheckedLog::isConsumed).toList();
            return new Pauses(
                    longest(logs, log -> log.appends),
                    longest(consumed, log -> log.deliveries),
                    longest(consumed, log -> log.commits),
                    logs.stream().mapToLong(CheckedLog::retries).sum());
        }

        private static double longest(List<CheckedLog> logs, Function<CheckedLog, PauseMeter> meter) {
            return Figures.round(
                    logs.stream()
                                    .map(meter)
                                    .mapToLong(PauseMeter::longestNanos)
                                    .max()
                                    .orElse(0)
                            / 1e9,
                    2);
        }
    }

    private record Key(String system, FailoverFault fault, String client) {}

    private record Worst(int rounds, Pauses pauses, Takeovers takeovers) {
        Worst with(Worst other) {
            return new Worst(
                    rounds + other.rounds,
                    new Pauses(
                            Math.max(pauses.append(), other.pauses.append()),
                            Math.max(pauses.delivery(), other.pauses.delivery()),
                            Math.max(pauses.commit(), other.pauses.commit()),
                            Math.max(pauses.retries(), other.pauses.retries())),
                    new Takeovers(
                            max(takeovers.moved(), other.takeovers.moved()),
                            max(takeovers.evictions(), other.takeovers.evictions())));
        }

        private static @Nullable Long max(@Nullable Long first, @Nullable Long second) {
            return first == null || (second != null && second > first) ? second : first;
        }
    }

    private final Map<Key, Worst> results = new LinkedHashMap<>();

    /** Adds the result of one fault, and returns it as a line of text. */
    String add(String system, FailoverFault fault, Map<String, Pauses> clients, Takeovers takeovers) {
        List<String> parts = new ArrayList<>();
        clients.forEach((client, pauses) -> {
            results.merge(new Key(system, fault, client), new Worst(1, pauses, takeovers), Worst::with);
            parts.add("%s %s/%s/%s".formatted(client, pauses.append(), pauses.delivery(), pauses.commit()));
        });
        if (takeovers.moved() != null) {
            parts.add("moved " + takeovers.moved());
        }
        if (takeovers.evictions() != null) {
            parts.add("evictions " + takeovers.evictions());
        }
        return String.join(", ", parts);
    }

    /** Returns the results in the order of their first measurement. */
    public List<Row> rows() {
        return results.entrySet().stream()
                .map(each -> row(each.getKey(), each.getValue()))
                .toList();
    }

    private static Row row(Key key, Worst worst) {
        FailoverFault fault = key.fault();
        Pauses pauses = worst.pauses();
        Long moved = worst.takeovers().moved();
        Long evictions = worst.takeovers().evictions();
        boolean kafkaClient = key.client().startsWith(KafkaClientLoad.CLIENT_PREFIX);
        Double target = key.system().equals(DAYBOOK) ? fault.targetSeconds(kafkaClient) : null;
        // Cursors are stored in ZooKeeper, so their commits have to wait for it.
        double commit = fault == FailoverFault.ZOOKEEPER_DOWN && !kafkaClient ? 0 : pauses.commit();
        boolean fast = target == null || Math.max(Math.max(pauses.append(), pauses.delivery()), commit) <= target;
        boolean changed = (moved != null && moved > 0) || (evictions != null && evictions > 0);
        Boolean met = null;
        if (fault.shouldMoveNothing()) {
            met = fast && !changed;
        } else if (target != null) {
            met = fast;
        }
        return new Row(
                key.system(),
                fault.toString(),
                key.client(),
                worst.rounds(),
                pauses.append(),
                pauses.delivery(),
                pauses.commit(),
                target,
                pauses.retries(),
                moved,
                evictions,
                met);
    }
}
