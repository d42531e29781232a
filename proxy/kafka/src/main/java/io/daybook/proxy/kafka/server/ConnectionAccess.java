package io.daybook.proxy.kafka.server;

import io.daybook.base.config.Secret;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.transport.UnauthenticatedLimit;
import io.daybook.namespace.access.Identity;
import io.daybook.namespace.access.ScramKeys;
import io.daybook.proxy.access.AuthenticatedRequest;
import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.kafka.security.Passwords;
import io.daybook.proxy.kafka.security.ScramExchange;
import io.daybook.proxy.kafka.server.Disconnect.Reason;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.token.SignedToken;
import io.daybook.proxy.wire.ProxyTls;
import io.daybook.stream.StreamException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslAuthenticateResponse;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.requests.SaslHandshakeResponse;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates the client of one connection, by its certificate, or by a token or a password with SASL.
 *
 * <p>SASL takes precedence over a certificate, as a token does in HTTP. The principal is fixed by the first login or the
 * first request that is served, because handlers keep state for the connection. A client may then authenticate again
 * only as that principal (KIP-368).
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class ConnectionAccess implements AutoCloseable {
    private static final String WRONG_PASSWORD = "the user name or the password is wrong";
    private static final byte[] NO_MESSAGE = {};

    /**
     * A login between its handshake and its last message.
     *
     * @param bare whether its messages have no request header, as after SaslHandshake version 0
     * @param scram the state of a SCRAM mechanism
     */
    private record Exchange(
            SaslMechanism mechanism, boolean bare, @Nullable ScramExchange scram) {}

    private final Authenticator authenticator;
    private final Passwords passwords;
    private final boolean acceptsSasl;
    private final boolean encrypted;
    private final String address;
    private final Executor executor;
    private final Consumer<Disconnect> closeAfterResponses;
    private final Consumer<Disconnect> closeNow;

    private @Nullable Caller caller;
    private KafkaPrincipal principal = KafkaPrincipal.ANONYMOUS;
    private boolean principalFixed;
    // Why the client's certificate has not authenticated it, if it has presented one.
    private @Nullable String certificateProblem;
    private @Nullable Exchange exchange;
    private boolean awaitsBareToken;
    // Counts the credentials, so that the late expiry of a replaced one does not close the connection.
    private int generation;
    private boolean closed;

    /**
     * @param address the client's IP address
     * @param executor the connection's thread
     */
    ConnectionAccess(
            ConnectionResources resources,
            String address,
            Executor executor,
            Consumer<Disconnect> closeAfterResponses,
            Consumer<Disconnect> closeNow) {
        this.authenticator = resources.authenticator();
        this.passwords = resources.passwords();
        this.acceptsSasl = resources.acceptsSasl();
        this.encrypted = resources.protocol() == SecurityProtocol.SASL_SSL;
        this.address = address;
        this.executor = executor;
        this.closeAfterResponses = closeAfterResponses;
        this.closeNow = closeNow;
        this.caller = authenticator.isEnabled() ? null : Caller.unrestricted(address);
    }

    boolean isAuthenticated() {
        return caller != null;
    }

    /** Returns whether the next frame is a token without a request header, as after SaslHandshake version 0. */
    boolean awaitsBareToken() {
        return awaitsBareToken;
    }

    KafkaPrincipal principal() {
        return principal;
    }

    /**
     * Returns the caller for a request other than ApiVersions and SASL.
     *
     * @throws Disconnect if the client has not authenticated
     */
    Caller caller() {
        if (caller == null && certificateProblem != null) {
            throw new Disconnect(Reason.UNAUTHENTICATED, "the client sent no token, and " + certificateProblem);
        }
        if (caller == null || exchange != null) {
            throw new Disconnect(
                    Reason.UNAUTHENTICATED,
                    "the client sent a request before it had authenticated; give it "
                            + (acceptsSasl ? "a password or a token with SASL" : "a client certificate"));
        }
        principalFixed = true;
        return caller;
    }

    /**
     * Authenticates the client by its certificate, if it has presented one. If that is rejected, the client may still
     * send a token.
     */
    void onHandshake(SSLSession session) {
        Identity certified = ProxyTls.certified(session);
        if (certified == null) {
            certificateProblem = ProxyTls.identityProblem(session);
            return;
        }
        try {
            adopt(open(null, certified));
        } catch (StreamException rejected) {
            certificateProblem = rejected.getMessage();
            if (!acceptsSasl) {
                closeNow.accept(unauthenticated(rejected));
            }
        }
    }

    SaslHandshakeResponse handshake(SaslHandshakeRequest request) {
        SaslHandshakeResponseData response =
                new SaslHandshakeResponseData().setMechanisms(acceptsSasl ? SaslMechanism.NAMES : List.of());
        String requested = request.data().mechanism();
        SaslMechanism mechanism = SaslMechanism.named(requested);
        if (!acceptsSasl) {
            refuse(
                    "the client uses SASL, but this proxy accepts no tokens or passwords; check the client's security.protocol, or set proxy.kafka.sasl");
            response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
        } else if (mechanism == null) {
            refuse("the SASL mechanism '%s' is not supported; use one of %s".formatted(requested, SaslMechanism.NAMES));
            response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
        } else if (exchange != null) {
            refuse("the client repeated SaslHandshake instead of sending its credential");
            response.setErrorCode(Errors.ILLEGAL_SASL_STATE.code());
        } else {
            ScramKeys.Hash hash = mechanism.hash();
            exchange = new Exchange(
                    mechanism,
                    request.version() == 0,
                    hash == null ? null : passwords.startScram(hash, UnauthenticatedLimit.source(address)));
            awaitsBareToken = exchange.bare();
        }
        return new SaslHandshakeResponse(response);
    }

    /**
     * Processes a message of a login. If the proxy cannot verify it at the moment, this method or its future fails and the
     * connection closes without a response, because clients retry after a disconnect but not after an authentication error.
     */
    CompletableFuture<SaslAuthenticateResponse> authenticate(SaslAuthenticateRequest request) {
        awaitsBareToken = false;
        Exchange current = exchange;
        if (current == null) {
            return CompletableFuture.completedFuture(
                    failure(Errors.ILLEGAL_SASL_STATE, "SaslAuthenticate requires a SaslHandshake before it"));
        }
        byte[] message = request.data().authBytes();
        if (current.scram() != null) {
            return CompletableFuture.completedFuture(
                    respond(current, current.scram().evaluate(message)));
        }
        SaslMechanism.Login login = current.mechanism().parse(message);
        if (login == null) {
            return CompletableFuture.completedFuture(malformed(current));
        }
        // Without users, a password can only be a damaged token, so the error describes the token.
        if (current.mechanism() == SaslMechanism.PLAIN && passwords.hasUsers() && !isToken(login.secret())) {
            return verifyPassword(login);
        }
        String authorization = "Bearer " + login.secret().reveal();
        return authenticator
                .awaitKeys(authorization)
                .thenApplyAsync(loaded -> admit(authorization, null, NO_MESSAGE), executor);
    }

    private static boolean isToken(Secret secret) {
        try {
            SignedToken.parse(Secret.of(secret.reveal().strip()));
            return true;
        } catch (StreamException.Unauthenticated somethingElse) {
            return false;
        }
    }

    private SaslAuthenticateResponse respond(Exchange current, ScramExchange.Step step) {
        return switch (step) {
            case ScramExchange.Step.Challenge challenge -> {
                awaitsBareToken = current.bare();
                yield new SaslAuthenticateResponse(
                        new SaslAuthenticateResponseData().setAuthBytes(challenge.message()));
            }
            case ScramExchange.Step.Accepted accepted -> admit(null, accepted.identity(), accepted.message());
            case ScramExchange.Step.Rejected rejected -> wrongPassword(current.mechanism(), rejected.user());
            case ScramExchange.Step.Malformed _ -> malformed(current);
        };
    }

    private CompletableFuture<SaslAuthenticateResponse> verifyPassword(SaslMechanism.Login login) {
        if (!encrypted) {
            return CompletableFuture.completedFuture(
                    failure(
                            Errors.SASL_AUTHENTICATION_FAILED,
                            "the password is not a token, and PLAIN accepts a user's password only with TLS; use SCRAM-SHA-512"));
        }
        if (!login.actingAs().isEmpty() && !login.actingAs().equals(login.user())) {
            return CompletableFuture.completedFuture(failure(
                    Errors.SASL_AUTHENTICATION_FAILED,
                    "the authorization identity differs from the user name; omit it"));
        }
        return passwords
                .verify(login.user(), login.secret(), UnauthenticatedLimit.source(address))
                .thenApplyAsync(
                        user -> user.isPresent()
                                ? admit(null, user.get(), NO_MESSAGE)
                                : wrongPassword(SaslMechanism.PLAIN, login.user()),
                        executor);
    }

    /** The log names only a user who exists, because an unknown name may be a password in the wrong field. */
    private SaslAuthenticateResponse wrongPassword(SaslMechanism mechanism, String user) {
        refuse(
                authenticator.users().containsKey(user)
                        ? "the password of user '%s' is wrong, or not set for %s".formatted(user, mechanism)
                        : "the user is unknown; see 'daybook access user list'");
        return response(Errors.SASL_AUTHENTICATION_FAILED, WRONG_PASSWORD);
    }

    private SaslAuthenticateResponse malformed(Exchange current) {
        return failure(
                Errors.SASL_AUTHENTICATION_FAILED,
                "the message is not valid for SASL %s%s"
                        .formatted(
                                current.mechanism(),
                                current.scram() == null ? "" : ", which needs a user name in ASCII"));
    }

    /** Completes a login with a token that is yet to be verified, or with a user who has proven the password. */
    private SaslAuthenticateResponse admit(@Nullable String authorization, @Nullable Identity user, byte[] message) {
        AuthenticatedRequest session;
        try {
            session = open(authorization, user);
        } catch (StreamException.Unauthenticated rejected) {
            return failure(Errors.SASL_AUTHENTICATION_FAILED, String.valueOf(rejected.getMessage()));
        }
        Identity identity = session.identity();
        if (principalFixed && !identity.principal().equals(principal.getName())) {
            session.close();
            return failure(
                    Errors.SASL_AUTHENTICATION_FAILED,
                    "the connection belongs to %s, but the new credential is for %s; open a new connection"
                            .formatted(principal.getName(), identity.principal()));
        }
        adopt(session);
        principalFixed = true;
        exchange = null;
        // A lifetime of 0 means that the session does not expire.
        long lifetimeMillis =
                identity.isUser() ? 0 : Math.max(1, identity.endsMillis() - SystemClock.INSTANCE.millis());
        return new SaslAuthenticateResponse(
                new SaslAuthenticateResponseData().setAuthBytes(message).setSessionLifetimeMs(lifetimeMillis));
    }

    private AuthenticatedRequest open(@Nullable String authorization, @Nullable Identity certified) {
        int opened = generation + 1;
        return authenticator.authenticateConnection(
                authorization,
                certified,
                address,
                lost -> executor.execute(() -> {
                    if (generation == opened) {
                        closeNow.accept(unauthenticated(lost));
                    }
                }));
    }

    private void adopt(AuthenticatedRequest session) {
        if (caller != null) {
            caller.close();
        }
        generation++;
        caller = Caller.authenticated(session, address);
        principal =
                new KafkaPrincipal(KafkaPrincipal.USER_TYPE, session.identity().principal());
        if (closed) {
            caller.close();
        }
    }

    private SaslAuthenticateResponse failure(Errors error, String message) {
        refuse(message);
        return response(error, message);
    }

    private static SaslAuthenticateResponse response(Errors error, String message) {
        return new SaslAuthenticateResponse(
                new SaslAuthenticateResponseData().setErrorCode(error.code()).setErrorMessage(message));
    }

    private void refuse(String message) {
        closeAfterResponses.accept(new Disconnect(Reason.UNAUTHENTICATED, message));
    }

    private static Disconnect unauthenticated(StreamException cause) {
        return new Disconnect(Reason.UNAUTHENTICATED, String.valueOf(cause.getMessage()));
    }

    @Override
    public void close() {
        closed = true;
        if (caller != null) {
            caller.close();
        }
    }
}
