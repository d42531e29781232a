package io.daybook.proxy.access;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.proxy.token.EmptyKeySetException;
import io.daybook.proxy.token.IssuerClient;
import io.daybook.proxy.token.KeyFiles;
import io.daybook.proxy.token.TokenKey;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The keys that verify callers' tokens, reloaded periodically from files and from an identity provider. A source that
 * fails keeps its previous keys, and does not affect the other sources.
 *
 * <p>Thread safety: all methods may be called from any thread. Files are reloaded on a dedicated thread. This object's
 * monitor guards the keys, and is never held during I/O.
 */
final class TrustedKeys implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TrustedKeys.class);
    private static final String PROVIDER = "the identity provider";
    private static final Duration FILE_INTERVAL = Duration.ofSeconds(5);
    private static final Duration DOWNLOAD_TIMEOUT = Duration.ofSeconds(5);

    /** The minimum time between downloads that are triggered by tokens, and the backoff after a failed download. */
    static final Duration DOWNLOAD_BACKOFF = Duration.ofSeconds(5);

    private record Snapshot(List<TokenKey> keys, Set<String> fingerprints) {}

    private final AccessConfig config;
    private final Clock clock;
    private final @Nullable IssuerClient provider;
    private final Map<String, List<TokenKey>> bySource = new LinkedHashMap<>();
    private final Map<String, String> failures = new HashMap<>();
    private final List<Runnable> closers = new ArrayList<>();
    private volatile Snapshot snapshot = new Snapshot(List.of(), Set.of());
    private CompletableFuture<Void> download = CompletableFuture.completedFuture(null);
    private long nextRequestedDownloadNanos;

    /**
     * Reads the key files. The provider is not contacted yet.
     *
     * @throws IllegalArgumentException if a file cannot be used
     */
    TrustedKeys(AccessConfig config, Clock clock) {
        this.config = config;
        this.clock = clock;
        this.nextRequestedDownloadNanos = clock.nanos();
        this.provider = config.downloadsKeys()
                ? new IssuerClient(
                        config.issuer(), config.jwksUrl(), config.authorities(), config.credential(), DOWNLOAD_TIMEOUT)
                : null;
        for (Path file : config.keys()) {
            onLoaded(file.toString(), KeyFiles.verificationKeys(file));
        }
    }

    /** Starts to reload the keys periodically. It does not wait for the provider. */
    synchronized void start() {
        if (!config.acceptsTokens()) {
            return;
        }
        ThreadLoop loop = ThreadLoop.start("db-token-keys", SystemClock.INSTANCE);
        PeriodicTask files = new PeriodicTask(loop, "reloading token keys", FILE_INTERVAL, () -> {
            reloadFiles();
            return loop.completed(true);
        });
        files.start(FILE_INTERVAL);
        closers.add(files::close);
        if (provider != null) {
            PeriodicTask downloads =
                    new PeriodicTask(loop, "downloading token keys", this::downloadInterval, this::download);
            download();
            downloads.start(shorter(config.refreshInterval(), DOWNLOAD_BACKOFF));
            closers.add(downloads::close);
        }
        closers.add(loop::close);
    }

    private Duration downloadInterval() {
        return isProviderFailing() ? shorter(config.refreshInterval(), DOWNLOAD_BACKOFF) : config.refreshInterval();
    }

    private static Duration shorter(Duration a, Duration b) {
        return a.compareTo(b) < 0 ? a : b;
    }

    List<TokenKey> keys() {
        return snapshot.keys();
    }

    /** Returns whether the key with this {@linkplain TokenKey#fingerprint fingerprint} is trusted. */
    boolean contains(String fingerprint) {
        return snapshot.fingerprints().contains(fingerprint);
    }

    /** Returns whether keys may be missing, because the provider has not responded yet or its last download failed. */
    synchronized boolean isProviderFailing() {
        return provider != null && (failures.containsKey(PROVIDER) || !bySource.containsKey(PROVIDER));
    }

    void reloadFiles() {
        for (Path file : config.keys()) {
            try {
                onLoaded(file.toString(), KeyFiles.verificationKeys(file));
            } catch (EmptyKeySetException withdrawn) {
                onLoaded(file.toString(), List.of());
            } catch (IllegalArgumentException unusable) {
                onLoadFailed(file.toString(), unusable);
            }
        }
    }

    /**
     * Downloads the provider's keys because a token needs an unknown key. Anyone can send such tokens, so these
     * downloads are rate-limited.
     *
     * @return a future that completes when no download is in flight, and never fails
     */
    synchronized CompletableFuture<Void> requestDownload() {
        if (download.isDone() && clock.nanos() - nextRequestedDownloadNanos >= 0) {
            nextRequestedDownloadNanos = clock.nanos() + DOWNLOAD_BACKOFF.toNanos();
            return download();
        }
        return download.copy();
    }

    /** Starts a download unless one is in flight. The returned future completes normally even if the download fails. */
    synchronized CompletableFuture<Void> download() {
        IssuerClient client = provider;
        if (client != null && download.isDone()) {
            // Switch threads, because the caller may be an event loop and starting a request can block on a DNS lookup.
            download = CompletableFuture.completedFuture(client)
                    .thenComposeAsync(IssuerClient::fetchKeys)
                    .handle((keys, failure) -> {
                        if (keys == null) {
                            onLoadFailed(PROVIDER, Futures.cause(failure));
                        } else {
                            onLoaded(PROVIDER, keys);
                        }
                        return null;
                    });
        }
        return download.copy();
    }

    private synchronized void onLoaded(String source, List<TokenKey> keys) {
        boolean recovered = failures.remove(source) != null;
        if (keys.equals(bySource.put(source, keys)) && !recovered) {
            return;
        }
        List<TokenKey> all = bySource.values().stream().flatMap(List::stream).toList();
        snapshot = new Snapshot(all, all.stream().map(TokenKey::fingerprint).collect(Collectors.toUnmodifiableSet()));
        if (keys.isEmpty()) {
            LOG.warn("{} has no signature keys; its tokens are rejected", source);
        } else {
            long secrets = keys.stream().filter(TokenKey::signs).count();
            LOG.info("loaded {} public keys and {} HMAC secrets from {}", keys.size() - secrets, secrets, source);
        }
    }

    private synchronized void onLoadFailed(String source, Throwable failure) {
        String reason = String.valueOf(failure.getMessage());
        if (!reason.equals(failures.put(source, reason))) {
            LOG.warn(
                    "{}; the {} keys loaded before stay in use",
                    reason,
                    bySource.getOrDefault(source, List.of()).size());
        }
    }

    @Override
    public void close() {
        List<Runnable> started;
        synchronized (this) {
            started = List.copyOf(closers);
        }
        started.forEach(Runnable::run);
    }
}
