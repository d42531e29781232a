package io.daybook.proxy.kafka.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.MetadataCache;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads all topics into the catalog, and reads them again after they have changed. A client can ask any proxy for
 * metadata, so each must know the topics and their owners before an outage of the metadata store begins. The rate is
 * limited, and changes come before the rest of a listing.
 *
 * <p>Thread safety: confined to the main loop, except for {@link #start} and {@link #close}.
 */
final class TopicPrefetcher implements MetadataCache.Listener, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TopicPrefetcher.class);

    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final int TOPICS_PER_ROUND_MAX = 500;

    /** More changes than this are replaced by a listing. */
    private static final int CHANGES_MAX = 10_000;

    private final CachingTopicCatalog catalog;
    private final Loop loop;
    private final PeriodicTask rounds;
    private final Set<String> changed = new LinkedHashSet<>();

    private Iterator<String> listed = Collections.emptyIterator();
    private boolean listingDue = true;

    TopicPrefetcher(CachingTopicCatalog catalog, Loop loop) {
        this.catalog = catalog;
        this.loop = loop;
        this.rounds = new PeriodicTask(loop, "the refresh of the cached topics", INTERVAL, this::runRound);
    }

    void start() {
        rounds.start(INTERVAL);
    }

    @Override
    public void onStreamChanged(StreamId id) {
        catalog.topicOf(id).ifPresent(this::add);
    }

    @Override
    public void onNameChanged(String stream) {
        CachingTopicCatalog.topicOf(stream).ifPresent(this::add);
    }

    @Override
    public void onUnknownChanges() {
        listingDue = true;
    }

    private void add(String topic) {
        if (changed.size() < CHANGES_MAX) {
            changed.add(topic);
        } else {
            listingDue = true;
        }
    }

    private Promise<Void> runRound() {
        if (catalog.isBackgroundPaused()) {
            return loop.completed(null);
        }
        Map<String, Boolean> exists = new TreeMap<>();
        return listIfDue()
                .thenCompose(ready -> Async.forEachWhile(
                        loop,
                        takeDue(),
                        TopicReadPacer.PARALLELISM,
                        () -> !rounds.isClosed(),
                        name -> read(name, exists)))
                .thenRun(() -> catalog.amendNames(exists));
    }

    private Promise<Void> listIfDue() {
        if (!listingDue || listed.hasNext()) {
            return loop.completed(null);
        }
        listingDue = false;
        return loop.<List<String>>adopt(catalog.names())
                .thenAccept(names -> listed = names.iterator())
                .whenComplete((done, failure) -> listingDue |= failure != null || !catalog.hasCurrentNames());
    }

    private List<String> takeDue() {
        List<String> due =
                new ArrayList<>(changed.stream().limit(TOPICS_PER_ROUND_MAX).toList());
        due.forEach(changed::remove);
        while (due.size() < TOPICS_PER_ROUND_MAX && listed.hasNext()) {
            due.add(listed.next());
        }
        return due;
    }

    /** Reads a topic, and records in {@code exists} whether it may exist. */
    private Promise<Void> read(String name, Map<String, Boolean> exists) {
        if (!catalog.hasSpaceFor(name)) {
            // Only a listing can show whether a topic that is not read exists.
            listingDue |= !catalog.hasCurrentNames();
            return loop.completed(null);
        }
        return loop.<Topic>adopt(catalog.topicInBackground(name, CachingTopicCatalog.MAX_AGE))
                .thenRun(() -> {
                    exists.put(name, true);
                    if (catalog.isInvalidated(name)) {
                        add(name);
                    }
                })
                .recover(StreamException.class, failure -> {
                    LOG.debug("cannot cache topic {}: {}", name, failure.getMessage());
                    exists.put(name, !(failure instanceof StreamException.NotFound));
                    if (failure instanceof StreamException.Unavailable) {
                        add(name);
                    }
                    return null;
                });
    }

    @Override
    public void close() {
        rounds.close();
    }
}
