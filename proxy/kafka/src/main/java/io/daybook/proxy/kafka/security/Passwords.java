package io.daybook.proxy.kafka.security;

import com.github.benmanes.caffeine.cache.Cache;
import com.google.protobuf.ByteString;
import io.daybook.base.cache.Caches;
import io.daybook.base.config.Secret;
import io.daybook.base.time.Clock;
import io.daybook.namespace.access.Identity;
import io.daybook.namespace.access.ScramKeys;
import io.daybook.namespace.access.ScramKeys.Hash;
import io.daybook.namespace.access.User;
import io.daybook.stream.StreamException;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the passwords of users for all connections of a port. An unknown user and a wrong password cause the same
 * work and the same responses. Thread-safe.
 */
public final class Passwords {
    /** Bounds the work of Kafka's parser, whose regular expressions recurse for each character of a user name. */
    static final int MESSAGE_BYTES_MAX = 1_024;

    private static final int QUEUED_CHECKS_MAX = 128;
    private static final int VERIFIED_MAX = 10_000;

    /**
     * The keys for a login.
     *
     * @param identity whose they are, or null if they are a decoy
     */
    record Candidate(ScramKeys keys, @Nullable Identity identity) {}

    private record Snapshot(Map<String, User> users, Decoys decoys) {}

    private final Supplier<Map<String, User>> users;
    private final Supplier<Secret> seed;
    private final LoginLimits limits;

    private final Executor hashing;
    private final Semaphore queueSpace = new Semaphore(QUEUED_CHECKS_MAX);

    /** The digests of passwords that have matched their keys, so that a client's further connections cost nothing. */
    private final Cache<ByteString, Boolean> verified =
            Caches.builder().maximumSize(VERIFIED_MAX).build();

    private volatile @Nullable Snapshot snapshot;

    /**
     * @param users returns the current users by name, as the same immutable map while they do not change
     * @param seed returns a secret that all proxies of the namespace share
     * @param hashing salts the passwords of PLAIN, which would delay the other clients of an event loop
     */
    public Passwords(Supplier<Map<String, User>> users, Supplier<Secret> seed, Executor hashing, Clock clock) {
        this.users = users;
        this.seed = seed;
        this.hashing = hashing;
        this.limits = new LoginLimits(clock);
    }

    /** Returns whether the namespace has any user. */
    public boolean hasUsers() {
        return !users.get().isEmpty();
    }

    /** Starts a SCRAM exchange with the client at an address. */
    public ScramExchange startScram(Hash hash, String address) {
        return new ScramExchange(this, limits, hash, address);
    }

    /**
     * Checks a password that the client has sent itself. The future completes on any thread: with the user, or with
     * nothing if the name or the password is wrong.
     *
     * @throws StreamException.Unavailable if the client must retry later
     */
    public CompletableFuture<Optional<Identity>> verify(String name, Secret password, String address) {
        if (name.length() + password.reveal().length() > MESSAGE_BYTES_MAX
                || password.reveal().isEmpty()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        limits.check(address, name);
        List<Candidate> candidates =
                Arrays.stream(Hash.values()).map(hash -> find(name, hash)).toList();
        // Kafka's tools change the keys of one mechanism, so the others may be those of a former password.
        Candidate newest = Collections.max(
                candidates, Comparator.comparingLong(each -> each.keys().changedMillis()));
        ByteString digest = digest(newest.keys(), password);
        if (verified.getIfPresent(digest) != null) {
            limits.onSuccess(address, name);
            return CompletableFuture.completedFuture(Optional.ofNullable(newest.identity()));
        }
        // The attempt is charged before its result is known, because the miss above has already tested a guess.
        limits.onFailure(address, name);
        if (!queueSpace.tryAcquire()) {
            throw StreamException.Unavailable.notApplied("too many passwords are waiting to be checked; retry");
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    queueSpace.release();
                    // All keys are tried, so that the time does not show which ones the user has.
                    List<Candidate> matches = candidates.stream()
                            .filter(each -> Scram.matches(each.keys(), password))
                            .toList();
                    if (!matches.contains(newest)) {
                        return Optional.empty();
                    }
                    verified.put(digest, true);
                    limits.onSuccess(address, name);
                    return Optional.ofNullable(newest.identity());
                },
                hashing);
    }

    private ByteString digest(ScramKeys keys, Secret password) {
        return keys.storedKey().concat(ByteString.copyFrom(Scram.hmac(seed.get(), "password " + password.reveal())));
    }

    @SuppressWarnings("ReferenceEquality") // comparing the users would cost as much as a new snapshot
    Candidate find(String name, Hash hash) {
        Map<String, User> current = users.get();
        Snapshot known = snapshot;
        if (known == null || known.users() != current) {
            known = new Snapshot(current, new Decoys(current.values(), seed.get()));
            snapshot = known;
        }
        // The decoy is computed for a known user too, so that the response takes the same time.
        ScramKeys decoy = known.decoys().of(name, hash);
        User user = current.get(name);
        ScramKeys keys = user == null ? null : user.keys(hash);
        return user == null || keys == null ? new Candidate(decoy, null) : new Candidate(keys, user.identity(keys));
    }
}
