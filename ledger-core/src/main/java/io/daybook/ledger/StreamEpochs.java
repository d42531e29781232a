package io.daybook.ledger;

import io.daybook.base.Internal;
import java.time.Duration;
import java.util.List;

/**
 * What one bookie knows about the latest writers of some streams. A bookie reads a ledger's metadata before it stores an
 * entry, so the bookies can report a new owner to a process that has lost the metadata store.
 *
 * @param period for how long before the response the bookie remembers every ledger that it has looked up
 * @param epochs for each requested stream, the highest ownership epoch among its ledgers, or {@link #NONE}
 * @param version changes whenever the bookie starts, looks up a ledger of any stream, or stores an entry 0;
 *     0 if it is unknown
 * @hidden
 */
@Internal
public record StreamEpochs(Duration period, List<Long> epochs, long version) {
    /** The custom metadata key of the id of a ledger's stream. */
    public static final String STREAM_KEY = "daybook.stream";

    /** The custom metadata key of the ownership epoch in which a ledger was created. */
    public static final String EPOCH_KEY = "daybook.epoch";

    /** Stands for a stream of which the bookie remembers no ledger. */
    public static final long NONE = -1;

    /** The maximum number of streams in one request. */
    public static final int STREAMS_MAX = 1_000;

    public StreamEpochs {
        epochs = List.copyOf(epochs);
    }

    /** Creates a report without a version. */
    public StreamEpochs(Duration period, List<Long> epochs) {
        this(period, epochs, 0);
    }

    /**
     * The responses of all registered bookies.
     *
     * @param bookies how many bookies are registered
     * @param responded how many have responded in time, including those that keep no epochs
     * @hidden
     */
    public record Survey(int bookies, int responded, List<StreamEpochs> reports) {
        public Survey {
            reports = List.copyOf(reports);
        }

        /** Returns the versions of all bookies in ascending order, or an empty list if any is unknown. */
        public List<Long> versions() {
            List<Long> known = reports.stream()
                    .map(StreamEpochs::version)
                    .filter(version -> version != 0)
                    .sorted()
                    .toList();
            return known.size() == bookies ? known : List.of();
        }
    }
}
