package io.daybook.s3;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Threads;
import io.daybook.base.objects.ObjectArguments;
import io.daybook.base.objects.ObjectRequests;
import io.daybook.base.seam.ObjectStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/**
 * Stores objects below a prefix of a bucket. Requests time out only when no bytes move.
 *
 * <p>Thread safety: requests start on this store's threads, because loading the SDK, finding credentials and computing
 * digests block. The event loops of the SDK then transfer the data.
 */
final class S3ObjectStore implements ObjectStore {
    private static final int THREADS = 4;

    private final S3Location location;
    private final @Nullable Path credentials;
    private final Map<String, String> environment;
    private final Set<String> warnings = new CopyOnWriteArraySet<>();
    private final ObjectRequests requests;
    private final ThreadPoolExecutor pool = Threads.elasticPool("db-s3", THREADS);
    // Guarded by this. Callers never take the lock, which is held while the SDK loads.
    private @Nullable S3Bucket bucket;

    /** @param environment the variables that name web proxies and CA certificates */
    S3ObjectStore(
            S3Location location, @Nullable Path credentials, Map<String, String> environment, Duration idleTimeout) {
        this.location = location;
        this.credentials = credentials;
        this.environment = environment;
        this.requests = new ObjectRequests(location.toString(), idleTimeout);
    }

    @Override
    public Promise<Void> put(String key, List<byte[]> parts, Loop loop) {
        ObjectArguments.checkKey(key);
        return requests.submit("write " + key, pool, loop, request -> bucket().put(key, parts, request));
    }

    @Override
    public Promise<byte[]> get(String key, long position, int lengthMax, Loop loop) {
        ObjectArguments.checkRange(key, position, lengthMax);
        if (lengthMax == 0) {
            // HTTP has no empty range, but an absent key must still fail.
            return get(key, position, 1, loop).thenApply(bytes -> new byte[0]);
        }
        return requests.submit("read " + key, pool, loop, request -> bucket().get(key, position, lengthMax, request));
    }

    @Override
    public Promise<Page> list(String prefix, @Nullable String token, Loop loop) {
        ObjectArguments.checkPrefix(prefix);
        return requests.submit(
                "list " + prefix + "*", pool, loop, request -> bucket().list(prefix, false, token, request));
    }

    @Override
    public Promise<Page> listDirectories(String prefix, @Nullable String token, Loop loop) {
        ObjectArguments.checkPrefix(prefix);
        return requests.submit(
                "list " + prefix + "*/", pool, loop, request -> bucket().list(prefix, true, token, request));
    }

    @Override
    public Promise<Void> delete(String key, Loop loop) {
        ObjectArguments.checkKey(key);
        return requests.submit("delete " + key, pool, loop, request -> bucket().delete(key, request));
    }

    @Override
    public boolean mayLimitPuts() {
        return true;
    }

    @Override
    public List<String> warnings() {
        return List.copyOf(warnings);
    }

    @Override
    public void close() {
        requests.close();
        pool.shutdownNow();
        // The SDK waits for its event loops to stop.
        Threads.threadPerTask("db-s3-close").execute(this::closeBucket);
    }

    private synchronized S3Bucket bucket() {
        if (pool.isShutdown()) {
            throw new RejectedExecutionException("the client is closed");
        }
        if (bucket == null) {
            bucket = new S3Bucket(location, credentials, environment, warnings::add);
        }
        return bucket;
    }

    private synchronized void closeBucket() {
        if (bucket != null) {
            bucket.close();
            bucket = null;
        }
    }
}
