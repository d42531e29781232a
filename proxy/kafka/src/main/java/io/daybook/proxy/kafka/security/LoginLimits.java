package io.daybook.proxy.kafka.security;

import com.github.benmanes.caffeine.cache.Cache;
import io.daybook.base.cache.Caches;
import io.daybook.base.time.Clock;
import io.daybook.base.time.RateLimiter;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.List;

/**
 * Limits the rate of failed logins, for each client address and for each user at an address.
 *
 * <p>Many clients can share the address of a gateway. A user who has recently logged in from an address is therefore
 * exempt from the limit of that address, so that failures of other users do not lock that one out. No limit spans
 * addresses, because a stranger could then lock any user out. Thread-safe.
 */
final class LoginLimits {
    static final int USER_FAILURES_PER_SECOND = 5;
    static final int ADDRESS_FAILURES_PER_SECOND = 20;
    static final int BURST_SECONDS = 5;

    private static final int ENTRIES_MAX = 5_000;
    private static final Duration SUCCESS_MEMORY = Duration.ofDays(1);

    private final Clock clock;
    private final Cache<String, RateLimiter> byAddress;
    private final Cache<List<String>, RateLimiter> byUser;
    private final Cache<List<String>, Boolean> successes;

    LoginLimits(Clock clock) {
        this.clock = clock;
        this.byAddress = Caches.builder(clock).maximumSize(ENTRIES_MAX).build();
        this.byUser = Caches.builder(clock).maximumSize(ENTRIES_MAX).build();
        this.successes = Caches.builder(clock)
                .maximumSize(ENTRIES_MAX)
                .expireAfterWrite(SUCCESS_MEMORY)
                .build();
    }

    /** Throws Unavailable if the password of this attempt must not be checked, whether it is right or wrong. */
    void check(String address, String user) {
        List<String> key = List.of(address, user);
        RateLimiter ofUser = byUser.getIfPresent(key);
        RateLimiter ofAddress = successes.getIfPresent(key) == null ? byAddress.getIfPresent(address) : null;
        if ((ofUser != null && !ofUser.delay().isZero())
                || (ofAddress != null && !ofAddress.delay().isZero())) {
            throw StreamException.Unavailable.notApplied(
                    "too many logins from this address have failed; correct the passwords of its clients");
        }
    }

    void onSuccess(String address, String user) {
        successes.put(List.of(address, user), true);
    }

    void onFailure(String address, String user) {
        List<String> key = List.of(address, user);
        byUser.get(key, absent -> newLimiter(USER_FAILURES_PER_SECOND)).charge(1);
        if (successes.getIfPresent(key) == null) {
            byAddress
                    .get(address, absent -> newLimiter(ADDRESS_FAILURES_PER_SECOND))
                    .charge(1);
        }
    }

    private RateLimiter newLimiter(int perSecond) {
        return new RateLimiter(perSecond, perSecond * BURST_SECONDS, clock);
    }
}
