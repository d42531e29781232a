package io.daybook.namespace.client;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.metadata.NameListing;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls an application's listener for changes of stream names, once for each burst of notifications. Every connection to
 * the metadata store causes one notification per bucket of names, and a listener lists all streams on each call.
 *
 * <p>Thread safety: {@link #close} may be called from any thread. The listener runs on the loop.
 */
final class NamesListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NamesListener.class);
    private static final Duration DELAY = Duration.ofMillis(50);

    private final Runnable listener;
    private final Loop loop;
    private final MetaStore.Watch watch;
    private boolean scheduled;
    private volatile boolean closed;

    NamesListener(NameListing names, Runnable listener, Loop loop) {
        this.listener = listener;
        this.loop = loop;
        this.watch = names.watch(this::onChanged);
    }

    private void onChanged() {
        if (!scheduled) {
            scheduled = true;
            loop.schedule(DELAY.toNanos(), this::callListener);
        }
    }

    private void callListener() {
        scheduled = false;
        if (closed) {
            return;
        }
        try {
            listener.run();
        } catch (RuntimeException | Error failure) {
            // An exception of the application must not end the loop, which streams share.
            loop.reportBug(failure);
            LOG.error("a listener for changes of streams failed", failure);
        }
    }

    @Override
    public void close() {
        closed = true;
        watch.close();
    }
}
