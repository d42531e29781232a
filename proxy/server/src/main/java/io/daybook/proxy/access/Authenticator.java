package io.daybook.proxy.access;

import io.daybook.base.audit.AuditLog;
import io.daybook.base.config.Secret;
import io.daybook.base.exec.Closing;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.access.Identity;
import io.daybook.namespace.access.StreamRules;
import io.daybook.namespace.access.User;
import io.daybook.proxy.access.RequiredPermission.Protocol;
import io.daybook.proxy.token.TokenKey;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates requests, and aborts requests in flight whose callers have lost access. Authentication is off unless
 * tokens, client certificates or SASL are configured. When it is on, everything that no rule permits is denied. Thread-safe.
 */
public final class Authenticator implements AutoCloseable {
    public static final Authenticator DISABLED = new Authenticator(AccessConfig.NONE, false, SystemClock.INSTANCE);

    private static final Logger LOG = LoggerFactory.getLogger(Authenticator.class);
    private static final Duration RECHECK_INTERVAL = Duration.ofSeconds(1);

    /** The components that can be created only after the namespace's key has been read from the metadata store. */
    private record TokenServices(NamespaceTokens tokens, CredentialVerifier verifier, Secret seed) {}

    private final AccessConfig config;
    private final boolean required;
    private final Clock clock;
    private final TrustedKeys keys;
    private final AuditLog audit = new AuditLog();
    private final Set<AuthenticatedRequest> inFlight = ConcurrentHashMap.newKeySet();
    private final List<Runnable> closers = new CopyOnWriteArrayList<>();
    private volatile StreamRules rules = StreamRules.NONE;
    private volatile @Nullable AccessStore followed;
    private volatile boolean metadataMissing;
    private volatile @Nullable TokenServices tokenServices;

    /**
     * Creates an authenticator that reads the key files now, and authenticates requests after {@link #start}.
     *
     * @param required whether callers must authenticate even without token keys, with a certificate or a password
     * @throws IllegalArgumentException if a key file cannot be used
     */
    public Authenticator(AccessConfig config, boolean required, Clock clock) {
        this.config = config;
        this.required = required;
        this.clock = clock;
        this.keys = new TrustedKeys(config, clock);
    }

    /** Returns whether callers must authenticate. */
    public boolean isEnabled() {
        return required || config.acceptsTokens();
    }

    /**
     * Starts watching the rules in {@code store} and reloading the token keys. Does not wait for the identity provider.
     *
     * @return a future that completes when requests can be authenticated, or fails if the metadata store cannot be read
     */
    public CompletableFuture<Void> start(AccessStore store) {
        if (!isEnabled()) {
            return CompletableFuture.completedFuture(null);
        }
        followed = store;
        keys.start();
        closers.add(keys::close);
        // Use a dedicated thread, so that tokens expire on time even while a key file is slow to read.
        ThreadLoop loop = ThreadLoop.start("db-access", SystemClock.INSTANCE);
        PeriodicTask rechecks = new PeriodicTask(loop, "checking open requests", RECHECK_INTERVAL, () -> {
            recheck();
            return loop.completed(true);
        });
        rechecks.start(RECHECK_INTERVAL);
        closers.addAll(List.of(rechecks::close, loop::close));
        return store.proxyKey(TokenKey.newSecret())
                .thenCompose(secret -> store.follow(this::useRules, this::suspendRules)
                        .thenAccept(watch -> {
                            closers.add(() -> closeWatch(watch));
                            useProxyKey(secret);
                        }));
    }

    /** Applies new rules, also to requests in flight. */
    void useRules(StreamRules next) {
        rules = next;
        if (metadataMissing) {
            metadataMissing = false;
            LOG.info("the access rules are available again");
        }
        recheck();
    }

    /** Rejects all requests that depend on the rules, also those in flight, until {@link #useRules} is called. */
    void suspendRules() {
        if (!metadataMissing) {
            metadataMissing = true;
            LOG.warn(
                    "the namespace's metadata is missing from ZooKeeper or outdated, or its access rules are unreadable; rejecting requests until it is restored");
        }
        recheck();
    }

    /** Returns the failure for a caller whose access cannot be checked because the metadata is missing, or null. */
    @Nullable
    StreamException missingMetadata(Identity caller, Outcome outcome) {
        return metadataMissing && !caller.trusted()
                ? new StreamException.Unavailable(
                        outcome,
                        "the namespace's metadata, including its access rules, is missing from ZooKeeper or outdated; retry after an administrator has restored it with 'daybook cluster restore'",
                        null)
                : null;
    }

    void useProxyKey(byte[] secret) {
        NamespaceTokens tokens = new NamespaceTokens(secret);
        tokenServices = new TokenServices(
                tokens, new CredentialVerifier(config, keys, tokens, clock), TokenKey.deriveSecret(secret, "seed"));
    }

    /** Aborts the requests in flight whose credentials or permissions are no longer valid. */
    void recheck() {
        long now = clock.millis();
        for (AuthenticatedRequest each : inFlight) {
            try {
                each.recheck(now);
            } catch (RuntimeException | Error failure) {
                LOG.error("cannot end a request whose caller has lost access", failure);
            }
        }
    }

    /**
     * Downloads the identity provider's keys if {@code authorization} needs a key that is not known yet. The proxy
     * waits for this before calling {@link #authenticate}, so that even the first token signed with a new key is
     * accepted.
     *
     * @return a future that never fails and may complete on any thread; usually it is already complete
     */
    public CompletableFuture<Void> awaitKeys(@Nullable String authorization) {
        TokenServices ready = tokenServices;
        return ready != null && config.downloadsKeys() && ready.verifier().needsNewerKeys(authorization)
                ? keys.requestDownload()
                : CompletableFuture.completedFuture(null);
    }

    /**
     * Authenticates a request. Its operations are then authorized with {@link AuthenticatedRequest#authorize}.
     *
     * @param authorization the Authorization header, or null
     * @param certified the identity in the connection's client certificate, or null
     * @param remoteAddress the caller's address, for the audit log
     * @param onAccessLost called at most once, on any thread, when the caller loses access
     * @throws StreamException.Unauthenticated if the caller has no valid credential
     * @throws StreamException.Unavailable if the proxy cannot verify the credential at the moment, or the metadata is
     *     missing
     */
    public AuthenticatedRequest authenticate(
            @Nullable String authorization,
            @Nullable Identity certified,
            String remoteAddress,
            Consumer<StreamException> onAccessLost) {
        return authenticate(authorization, certified, remoteAddress, Protocol.NATIVE, onAccessLost);
    }

    /**
     * Authenticates a Kafka connection, which carries many requests. Each of its operations is checked against the current
     * rules, so the loss of a permission denies the operations that need it, but does not abort the connection.
     *
     * @param authorization a bearer token in the form of an Authorization header, or null
     * @param certified the identity that the connection's client certificate or password has proven, or null
     * @param remoteAddress the caller's address, for the audit log
     * @param onAccessLost called at most once, on any thread, when the credential expires or is revoked
     * @throws StreamException.Unauthenticated if the caller has no valid credential
     * @throws StreamException.Unavailable if the proxy cannot verify the credential at the moment, or the metadata is
     *     missing
     */
    public AuthenticatedRequest authenticateConnection(
            @Nullable String authorization,
            @Nullable Identity certified,
            String remoteAddress,
            Consumer<StreamException> onAccessLost) {
        return authenticate(authorization, certified, remoteAddress, Protocol.KAFKA, onAccessLost);
    }

    private AuthenticatedRequest authenticate(
            @Nullable String authorization,
            @Nullable Identity certified,
            String remoteAddress,
            Protocol protocol,
            Consumer<StreamException> onAccessLost) {
        CredentialVerifier verifier = tokenServices().verifier();
        Credential credential;
        try {
            credential = authorization == null && certified != null
                    ? new Credential(certified, null, null)
                    : verifier.verify(authorization);
        } catch (StreamException.Unauthenticated rejected) {
            throw auditDenial("?", remoteAddress, rejected);
        }
        if (!rules.knows(credential.identity())) {
            throw auditDenial(
                    credential.identity().principal(),
                    remoteAddress,
                    revoked(credential.identity(), Outcome.NOT_APPLIED));
        }
        StreamException missing = missingMetadata(credential.identity(), Outcome.NOT_APPLIED);
        if (missing != null) {
            throw missing;
        }
        AuthenticatedRequest request =
                new AuthenticatedRequest(this, credential, remoteAddress, protocol, onAccessLost);
        inFlight.add(request);
        return request;
    }

    /** Audits and returns the failure for a caller whose only credential is a certificate without an identity. */
    public StreamException rejectCertificate(String problem, String remoteAddress) {
        return auditDenial("?", remoteAddress, new StreamException.Unauthenticated(Outcome.NOT_APPLIED, problem));
    }

    /** Returns the token with which this proxy authenticates to other proxies, or null if it needs none. */
    public @Nullable Secret proxyToken() {
        TokenServices ready = tokenServices;
        return ready == null ? null : ready.tokens().proxyToken(clock.millis());
    }

    private TokenServices tokenServices() {
        TokenServices ready = tokenServices;
        if (ready == null) {
            throw StreamException.Unavailable.notApplied("this proxy is starting; retry shortly");
        }
        return ready;
    }

    /** Returns the current users by name. */
    public SortedMap<String, User> users() {
        return rules.users();
    }

    /**
     * Returns a secret that all proxies of the namespace share, for values that must look random but be the same on
     * each of them.
     *
     * @throws StreamException.Unavailable if this proxy is starting
     */
    public Secret seed() {
        return tokenServices().seed();
    }

    /** Returns the store that was passed to {@link #start}, or null if authentication is off. */
    public @Nullable AccessStore store() {
        return followed;
    }

    static StreamException revoked(Identity identity, Outcome outcome) {
        return new StreamException.Unauthenticated(
                outcome,
                identity.isUser()
                        ? "the user was deleted, or its password was revoked; ask an administrator for a new password"
                        : "the token or certificate was revoked; ask an administrator for a new one");
    }

    boolean hasTrustedKey(Credential credential) {
        return tokenServices().verifier().hasTrustedKey(credential);
    }

    Ticket issueTicket(Credential caller, String stream) {
        return tokenServices().tokens().issueTicket(caller, stream, config.ticketLife(), clock.millis());
    }

    StreamRules rules() {
        return rules;
    }

    TrustedKeys keys() {
        return keys;
    }

    /** Stops tracking a request, and returns whether it was still tracked. */
    boolean release(AuthenticatedRequest request) {
        return inFlight.remove(request);
    }

    /** Writes a denial to the audit log, and returns it. */
    StreamException auditDenial(String principal, String remoteAddress, StreamException denial) {
        audit.denied(principal, remoteAddress, String.valueOf(denial.getMessage()), clock.nanos());
        return denial;
    }

    /** Stops watching the rules and reloading the keys. */
    @Override
    public void close() {
        new Closing("access control", closers).close();
    }

    private static void closeWatch(AutoCloseable watch) {
        try {
            watch.close();
        } catch (Exception e) {
            throw new IllegalStateException("cannot stop watching the access rules", e);
        }
    }
}
