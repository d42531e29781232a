package io.daybook.proxy.kafka.fetch;

import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.network.ClientInformation;

/**
 * Limits how often the consumer of one connection is sent to a proxy in its own rack (KIP-392).
 *
 * <p>A consumer returns to the leader when its preference expires, and after any failure. If it returns at the same
 * offset, the other proxy may be down, unreachable or unknown to it, although the failure detector has no suspicion.
 * The leader then serves the partition itself for a while. The more time the attempt has cost, the longer that lasts.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class RackRedirects {
    static final long BACKOFF_MIN_NANOS = 5_000_000_000L;
    static final long BACKOFF_MAX_NANOS = 60_000_000_000L;
    private static final int BACKOFF_PER_TIME_AWAY = 10;

    /** This exceeds the request timeouts of clients, but not the five minutes after which their preference expires. */
    static final long FORGET_AFTER_NANOS = 240_000_000_000L;

    // Before version 2.1, librdkafka keeps trying a read replica that is down for five minutes.
    private static final Pattern STALLING_SOFTWARE =
            Pattern.compile("(librdkafka|confluent-kafka-(dotnet|go|python)) (0|1|2\\.0)\\..*");
    private static final String JAVA_SOFTWARE = "apache-kafka-java";

    // The latest redirect of each partition, oldest first.
    private final Map<FetchTarget, Redirect> latest = new LinkedHashMap<>();
    // The proxies that this consumer leaves only after a disconnection.
    private final Set<Node> replicas = new HashSet<>();
    // Whether the software of the last client that was checked stalls at a read replica that is down.
    private ClientInformation checkedClient = ClientInformation.EMPTY;
    private boolean stalls;

    /** @param backoffNanos how long after {@code sentNanos} the next redirect is due; 0 until the consumer returns */
    private record Redirect(long offset, long sentNanos, long backoffNanos) {}

    /** Returns false if {@link #tryRedirect} would, whatever the offset. This saves the search for a read replica. */
    boolean mayRedirect(ClientInformation client, FetchTarget target, long nowNanos) {
        if (!client.equals(checkedClient)) {
            checkedClient = client;
            stalls = STALLING_SOFTWARE
                    .matcher(client.softwareName() + " " + client.softwareVersion())
                    .matches();
        }
        forgetOld(nowNanos);
        Redirect last = latest.get(target);
        return !stalls && (last == null || nowNanos - last.sentNanos() >= last.backoffNanos());
    }

    /** Returns whether a fetch at {@code offset} may be redirected, and if so records that it is. */
    boolean tryRedirect(ClientInformation client, FetchTarget target, long offset, Node replica, long nowNanos) {
        if (!mayRedirect(client, target, nowNanos)) {
            return false;
        }
        Redirect last = latest.get(target);
        if (last != null) {
            long elapsed = nowNanos - last.sentNanos();
            if (last.backoffNanos() == 0 && last.offset() == offset) {
                long serveNanos = Math.clamp(BACKOFF_PER_TIME_AWAY * elapsed, BACKOFF_MIN_NANOS, BACKOFF_MAX_NANOS);
                latest.put(target, new Redirect(offset, last.sentNanos(), elapsed + serveNanos));
                return false;
            }
            latest.remove(target);
        }
        latest.put(target, new Redirect(offset, nowNanos, 0));
        // A disconnection does not help librdkafka, which then reports that all brokers are down.
        if (client.softwareName().equals(JAVA_SOFTWARE)) {
            replicas.add(replica);
        }
        return true;
    }

    /** Returns whether the consumer uses the Java client, and has ever been sent to a proxy that matches {@code condition}. */
    boolean hasSentToAny(Predicate<Node> condition) {
        return replicas.stream().anyMatch(condition);
    }

    private void forgetOld(long nowNanos) {
        Iterator<Redirect> oldestFirst = latest.values().iterator();
        while (oldestFirst.hasNext() && nowNanos - oldestFirst.next().sentNanos() > FORGET_AFTER_NANOS) {
            oldestFirst.remove();
        }
    }
}
