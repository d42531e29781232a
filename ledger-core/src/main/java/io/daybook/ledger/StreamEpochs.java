package io.daybook.ledger;

import io.daybook.base.Internal;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What one bookie knows about the latest writers of some streams. A bookie reads a ledger's metadata before it stores an
 * entry, so the bookies can report a new owner to a process that has lost the metadata store.
 *
 * @param period for how long before the response the bookie remembers every ledger that it has looked up
 * @param epochs for each requested stream, the highest ownership epoch among its ledgers, or {@link #NONE}
 * @param version changes whenever the bookie starts, looks up a ledger of any stream, stores an entry 0, or sees
 *     another bookie join; 0 if it is unknown
 * @param registry null if the bookie does not report it
 * @hidden
 */
@Internal
public record StreamEpochs(
        Duration period,
        List<Long> epochs,
        long version,
        @Nullable Registry registry) {
    /** The custom metadata key of the id of a ledger's stream. */
    public static final String STREAM_KEY = "daybook.stream";

    /** The custom metadata key of the ownership epoch in which a ledger was created. */
    public static final String EPOCH_KEY = "daybook.epoch";

    /** Stands for a stream of which the bookie remembers no ledger. */
    public static final long NONE = -1;

    /** The maximum number of streams in one request. */
    public static final int STREAMS_MAX = 1_000;

    /** Requests all joins that a bookie remembers. */
    public static final Duration ALL_JOINS = Duration.ofMillis(Long.MAX_VALUE);

    public StreamEpochs {
        epochs = List.copyOf(epochs);
    }

    /** Creates a report without the registry. */
    public StreamEpochs(Duration period, List<Long> epochs, long version) {
        this(period, epochs, version, null);
    }

    /** Creates a report without a version. */
    public StreamEpochs(Duration period, List<Long> epochs) {
        this(period, epochs, 0);
    }

    /**
     * What a bookie knows about the registered bookies.
     *
     * @param connected whether it is connected to the metadata store
     * @param joined the ids of the bookies that have registered during the report's period, each with the time since
     * @param sessionTimeout how long it may need to notice a lost connection; null if it does not report that
     * @hidden
     */
    public record Registry(
            boolean connected,
            Map<String, Duration> joined,
            @Nullable Duration sessionTimeout) {
        public Registry {
            joined = Collections.unmodifiableMap(new TreeMap<>(joined));
        }

        /** Creates an instance without a session timeout. */
        public Registry(boolean connected, Map<String, Duration> joined) {
            this(connected, joined, null);
        }
    }

    /**
     * Whether a bookie is connected to the metadata store.
     *
     * @hidden
     */
    public enum Connection {
        CONNECTED,
        DISCONNECTED,
        UNKNOWN
    }

    /**
     * The responses of all registered bookies.
     *
     * @param bookies how many bookies are registered
     * @param responded how many have responded in time, including those that keep no epochs
     * @param unlisted for each reported bookie that the client does not list as registered, the time since it has joined
     * @param reachable the connection of each bookie that has responded in the last seconds, in time or not
     * @param sessionTimeout the shortest one of the reachable, connected bookies; null if none reports it
     * @hidden
     */
    public record Survey(
            int bookies,
            int responded,
            List<StreamEpochs> reports,
            List<Duration> unlisted,
            List<Connection> reachable,
            @Nullable Duration sessionTimeout) {
        /** The client reads the registry only after it has been notified of a change. */
        public static final Duration REGISTRY_LAG = Duration.ofSeconds(10);

        /** A survey that takes longer can lack bookies that have joined in the requested period. */
        public static final Duration DELAY_MAX = Duration.ofSeconds(5);

        public Survey {
            reports = List.copyOf(reports);
            unlisted = List.copyOf(unlisted);
            reachable = List.copyOf(reachable);
        }

        /** Creates a survey without a session timeout. */
        public Survey(
                int bookies,
                int responded,
                List<StreamEpochs> reports,
                List<Duration> unlisted,
                List<Connection> reachable) {
            this(bookies, responded, reports, unlisted, reachable, null);
        }

        /** Creates a survey without unlisted bookies, in which all connections are unknown. */
        public Survey(int bookies, int responded, List<StreamEpochs> reports) {
            this(bookies, responded, reports, List.of(), Collections.nCopies(responded, Connection.UNKNOWN));
        }

        /** Returns how many bookies a writer could have used, if the client has missed the notifications of a period. */
        public long bookiesDuring(Duration missed) {
            Duration ageMax = missed.plus(REGISTRY_LAG);
            return bookies
                    + unlisted.stream()
                            .filter(age -> age.compareTo(ageMax) <= 0)
                            .count();
        }

        /** Returns the versions of all bookies in ascending order, or an empty list if any is unknown. */
        public List<Long> versions() {
            List<Long> known = reports.stream()
                    .map(StreamEpochs::version)
                    .filter(version -> version != 0)
                    .sorted()
                    .toList();
            return known.size() == bookiesDuring(Duration.ZERO) ? known : List.of();
        }
    }
}
