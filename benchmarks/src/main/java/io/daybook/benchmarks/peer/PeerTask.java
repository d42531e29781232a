package io.daybook.benchmarks.peer;

import io.daybook.benchmarks.load.CatchUpLoad;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.ledger.Replication;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One run of a {@link PeerClient}, which receives it as command-line arguments.
 *
 * @param address the address of the cluster, in the form that the peer's client uses
 * @param serverPids the server processes, whose resource usage is measured; not empty
 * @param logNoun "ledger" or "stream"
 * @param verifiedBytes how much to read back afterwards, or 0 to read nothing
 * @param settings the configuration properties of the peer's client
 * @param steady whether to measure in a steady state
 * @param backlog what the client catches up on, or null to measure appends
 */
public record PeerTask(
        String address,
        List<Long> serverPids,
        String logNoun,
        LoadPlan plan,
        Replication replication,
        long verifiedBytes,
        Map<String, String> settings,
        boolean steady,
        @Nullable Backlog backlog) {

    /**
     * The backlog of a {@link CatchUpLoad}.
     *
     * @param directory the directory with the files of all servers
     */
    public record Backlog(CatchUpLoad.Cache cache, Path directory) {}

    public PeerTask {
        serverPids = List.copyOf(serverPids);
        settings = Map.copyOf(settings);
    }

    /** Creates a task that measures appends. */
    public PeerTask(
            String address,
            List<Long> serverPids,
            String logNoun,
            LoadPlan plan,
            Replication replication,
            long verifiedBytes,
            Map<String, String> settings,
            boolean steady) {
        this(address, serverPids, logNoun, plan, replication, verifiedBytes, settings, steady, null);
    }

    /** Creates a task with a warm-up of fixed length. */
    public PeerTask(
            String address,
            List<Long> serverPids,
            String logNoun,
            LoadPlan plan,
            Replication replication,
            long verifiedBytes,
            Map<String, String> settings) {
        this(address, serverPids, logNoun, plan, replication, verifiedBytes, settings, false);
    }

    /** Returns the arguments from which {@link #parse} restores this task. */
    public List<String> arguments() {
        List<Object> values = new ArrayList<>();
        values.add(address);
        values.add(serverPids.stream().map(String::valueOf).collect(Collectors.joining(",")));
        values.add(logNoun);
        values.addAll(List.of(plan.size(), plan.window(), plan.rate(), plan.logs(), plan.volume()));
        values.addAll(List.of(plan.warmup(), plan.duration(), replication, verifiedBytes, steady));
        values.add(backlog != null);
        if (backlog != null) {
            values.addAll(List.of(backlog.cache(), backlog.directory()));
        }
        settings.forEach((key, value) -> values.addAll(List.of(key, value)));
        return values.stream().map(Object::toString).toList();
    }

    static PeerTask parse(List<String> arguments) {
        Iterator<String> values = arguments.iterator();
        String address = values.next();
        List<Long> pids =
                Arrays.stream(values.next().split(",", -1)).map(Long::valueOf).toList();
        String logNoun = values.next();
        LoadPlan plan = new LoadPlan(
                Integer.parseInt(values.next()),
                Integer.parseInt(values.next()),
                Double.parseDouble(values.next()),
                Integer.parseInt(values.next()),
                Long.parseLong(values.next()),
                Duration.parse(values.next()),
                Duration.parse(values.next()));
        Replication replication = Replication.parse(values.next());
        long verifiedBytes = Long.parseLong(values.next());
        boolean steady = Boolean.parseBoolean(values.next());
        Backlog backlog = Boolean.parseBoolean(values.next())
                ? new Backlog(CatchUpLoad.Cache.valueOf(values.next()), Path.of(values.next()))
                : null;
        Map<String, String> settings = new TreeMap<>();
        while (values.hasNext()) {
            settings.put(values.next(), values.next());
        }
        return new PeerTask(address, pids, logNoun, plan, replication, verifiedBytes, settings, steady, backlog);
    }
}
