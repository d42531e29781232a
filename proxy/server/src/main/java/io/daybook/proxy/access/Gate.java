package io.daybook.proxy.access;

import io.daybook.base.audit.AuditLog;
import io.daybook.base.config.Secret;
import io.daybook.base.error.Check;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.namespace.access.Identity;
import io.daybook.namespace.access.StreamRules;
import io.daybook.proxy.token.Token;
import io.daybook.proxy.token.TokenKey;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets in who may come. As long as a proxy is told of no way in which callers show who they are, it is open to all; with the first one nobody may do anything that no rule
 * permits. Safe from any thread.
 *
 * <p>Proxies show each other tokens that are signed with a key of the namespace, which stands in the metadata store.
 */
public final class Gate {
    /** Open to all. */
    public static final Gate OPEN = new Gate(AccessConfig.NONE, false, SystemClock.INSTANCE);

    private static final Logger LOG = LoggerFactory.getLogger(Gate.class);
    private static final String BEARER = "Bearer ";
    private static final String PROXIES = "daybook-proxies"; // the audience of their tokens
    private static final Duration PROXY_TOKEN_LIFE = Duration.ofMinutes(5);
    private static final int KNOWN_MAX = 10_000;
    static final String REVOKED = "the token or certificate was revoked; ask who runs the proxies for another";

    private final AccessConfig config;
    private final boolean certificates;
    private final Clock clock;
    private final AuditLog audit;
    private final Set<Admission> open = ConcurrentHashMap.newKeySet();
    private final Map<Secret, Identity> known =
            new ConcurrentHashMap<>(); // since a signature costs a tenth of a millisecond
    private volatile List<TokenKey> keys;
    private volatile StreamRules rules = StreamRules.NONE;
    private volatile @Nullable TokenKey proxyKey;
    private volatile @Nullable ProxyToken proxyToken; // the last one made

    private record ProxyToken(Secret text, long freshUntilMillis) {}

    /**
     * Reads the keys. Fails with IllegalArgumentException and a sentence if one cannot be used.
     *
     * @param certificates whether callers show certificates
     */
    public Gate(AccessConfig config, boolean certificates, Clock clock) {
        this.config = config;
        this.certificates = certificates;
        this.clock = clock;
        this.audit = new AuditLog();
        this.keys = read(config);
    }

    private static List<TokenKey> read(AccessConfig config) {
        List<TokenKey> keys = config.keys().stream().map(TokenKey::read).toList();
        for (int i = 0; i < keys.size(); i++) {
            Check.argument(
                    keys.get(i).checks(),
                    "%s is the private key, with which tokens are made; give proxies the public one",
                    config.keys().get(i));
        }
        return keys;
    }

    /** Whether callers must show who they are. */
    public boolean guards() {
        return certificates || !config.keys().isEmpty();
    }

    // ---- what changes

    /** Reads the keys again; those of before count if one cannot be used. */
    public void reload() {
        try {
            List<TokenKey> now = read(config);
            keys = now;
        } catch (IllegalArgumentException unusable) {
            LOG.warn("the keys of before still count: {}", unusable.getMessage());
        }
        known.clear();
    }

    /** These count from now on, also for requests that are being served. */
    public void use(StreamRules next) {
        rules = next;
        look();
    }

    /** Signs what proxies ask of each other. */
    public void useProxyKey(byte[] key) {
        proxyKey = TokenKey.secret(key);
    }

    /** Ends requests whose callers may no longer do what they do; to be called every second, since tokens end. */
    public void look() {
        long now = clock.millis();
        for (Admission each : open) {
            try {
                each.look(now);
            } catch (RuntimeException
                    | Error failed) { // of one request, after which the others are still to be looked at
                LOG.error("a request that may no longer go on could not be ended", failed);
            }
        }
    }

    StreamRules rules() {
        return rules;
    }

    // ---- requests

    /**
     * Lets a request in; what it wants to do is {@linkplain Admission#demand demanded} then. Fails with Unauthenticated if its caller has not shown who he is.
     *
     * @param authorization the header of that name, or null
     * @param certified whom the certificate of the connection names, or null
     * @param from where the request comes from, for the log
     * @param end ends the request, at most once, when its caller may no longer do what he does
     */
    public Admission admit(
            @Nullable String authorization, @Nullable Identity certified, String from, Consumer<StreamException> end) {
        if (proxyKey == null) { // nor are there rules
            throw new StreamException.Unavailable(
                    Outcome.NOT_APPLIED, "this proxy is starting; ask again in a moment", null);
        }
        Admission admission;
        try {
            admission = new Admission(this, identify(authorization, certified), from, end);
        } catch (StreamException refused) {
            throw denied("?", from, refused);
        }
        open.add(admission);
        return admission;
    }

    private Identity identify(@Nullable String authorization, @Nullable Identity certified) {
        if (authorization == null && certified != null) {
            return counting(certified);
        }
        if (authorization == null || !authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
            throw new StreamException.Unauthenticated(
                    Outcome.NOT_APPLIED, "this proxy wants to know who asks: send 'Authorization: Bearer' and a token");
        }
        Secret text = Secret.of(authorization.substring(BEARER.length()).strip());
        Identity who = known.get(text);
        if (who == null) {
            who = identify(text);
            if (known.size() >= KNOWN_MAX) {
                known.clear();
            }
            known.put(text, who);
        } else if (who.endsMillis() <= clock.millis()) {
            known.remove(text);
            return identify(text); // which says that it has ended
        }
        return counting(who);
    }

    private Identity counting(Identity who) {
        if (!rules.knows(who)) {
            throw new StreamException.Unauthenticated(Outcome.NOT_APPLIED, REVOKED);
        }
        return who;
    }

    private Identity identify(Secret text) {
        TokenKey ofProxies = proxyKey;
        if (ofProxies != null) {
            try {
                Token token = Token.check(text, List.of(ofProxies), PROXIES, PROXY_TOKEN_LIFE, clock.millis());
                return new Identity(token.principal(), token.id(), token.issuedMillis(), token.endsMillis(), true);
            } catch (StreamException.Unauthenticated ofSomebodyElse) {
                // a caller's own
            }
        }
        Token token = Token.check(text, keys, config.audience(), config.lifeMax(), clock.millis());
        return new Identity(token.principal(), token.id(), token.issuedMillis(), token.endsMillis(), false);
    }

    /** With what this proxy shows others that it is one; null while it does not have to. */
    public @Nullable Secret proxyToken() {
        TokenKey key = proxyKey;
        if (key == null) {
            return null;
        }
        long now = clock.millis();
        ProxyToken last = proxyToken;
        if (last == null || last.freshUntilMillis() <= now) {
            Token token = new Token("", "proxy", PROXIES, now, now + PROXY_TOKEN_LIFE.toMillis());
            last = new ProxyToken(token.signed(key), now + PROXY_TOKEN_LIFE.toMillis() / 2);
            proxyToken = last;
        }
        return last.text();
    }

    void left(Admission admission) {
        open.remove(admission);
    }

    /** Notes the refusal, and returns it. */
    StreamException denied(String principal, String from, StreamException why) {
        audit.denied(principal, from, String.valueOf(why.getMessage()), clock.nanos());
        return why;
    }
}
