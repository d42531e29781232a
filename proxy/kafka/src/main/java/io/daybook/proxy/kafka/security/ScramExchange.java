package io.daybook.proxy.kafka.security;

import io.daybook.namespace.access.Identity;
import io.daybook.namespace.access.ScramKeys.Hash;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramSaslServer;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCredentialCallback;
import org.jspecify.annotations.Nullable;

/**
 * One login with SCRAM, in which the client sends two messages. Kafka's implementation parses and verifies them.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
public final class ScramExchange {

    /** The result of one message. */
    public sealed interface Step {
        /** The client must respond to this message. */
        @SuppressWarnings("ArrayRecordComponent") // the message is sent once, and never compared
        record Challenge(byte[] message) implements Step {}

        /** The client knows the password. The message proves to it that this proxy has the keys. */
        @SuppressWarnings("ArrayRecordComponent") // the message is sent once, and never compared
        record Accepted(Identity identity, byte[] message) implements Step {}

        /** The user is unknown, or the password is wrong. */
        record Rejected(String user) implements Step {}

        /** The first message is not valid, or requests a delegation token. */
        record Malformed() implements Step {}
    }

    @SuppressWarnings("ArrayRecordComponent") // the messages are never compared
    private record Challenged(Passwords.Candidate candidate, byte[] request, byte[] challenge) {}

    private interface Responder {
        byte[] respond(byte[] message) throws SaslException;
    }

    private final Passwords passwords;
    private final LoginLimits limits;
    private final Hash hash;
    private final String address;
    private final ScramSaslServer server;

    // Set by the first message.
    private String user = "";
    private Passwords.@Nullable Candidate candidate;
    private @Nullable Challenged challenged;

    ScramExchange(Passwords passwords, LoginLimits limits, Hash hash, String address) {
        this.passwords = passwords;
        this.limits = limits;
        this.hash = hash;
        this.address = address;
        try {
            this.server = new ScramSaslServer(Scram.mechanism(hash), Map.of(), this::provideKeys);
        } catch (NoSuchAlgorithmException e) {
            throw Scram.unavailable(hash, e);
        }
    }

    /**
     * Processes the client's next message. The exchange is over unless the result is a challenge.
     *
     * @throws io.daybook.stream.StreamException.Unavailable if too many logins have failed
     */
    public Step evaluate(byte[] message) {
        Challenged state = challenged;
        if (state == null) {
            byte[] challenge = attempt(message, server::evaluateResponse);
            if (challenge == null || candidate == null) {
                return new Step.Malformed();
            }
            challenged = new Challenged(candidate, message, challenge);
            return new Step.Challenge(challenge);
        }
        limits.check(address, user);
        byte[] proof = attempt(message, last -> finish(state, last));
        Identity identity = state.candidate().identity();
        if (proof == null || identity == null) {
            limits.onFailure(address, user);
            return new Step.Rejected(user);
        }
        limits.onSuccess(address, user);
        return new Step.Accepted(identity, proof);
    }

    /**
     * Verifies the client's proof, and returns the server's. librdkafka before 2.6.1 repeats its own nonce in front of the
     * combined one. Kafka 3 accepts that, and it is as safe, because the proof still covers the server's random part.
     */
    private byte[] finish(Challenged state, byte[] message) throws SaslException {
        ClientFirstMessage first = new ClientFirstMessage(state.request());
        ServerFirstMessage challenge = new ServerFirstMessage(state.challenge());
        ClientFinalMessage last = new ClientFinalMessage(message);
        return last.nonce().equals(first.nonce() + challenge.nonce())
                ? Scram.verify(state.candidate().keys(), first, challenge, last)
                : server.evaluateResponse(message);
    }

    private static byte @Nullable [] attempt(byte[] message, Responder responder) {
        try {
            return message.length > Passwords.MESSAGE_BYTES_MAX ? null : responder.respond(message);
        } catch (SaslException | AuthenticationException | IllegalArgumentException rejected) {
            // The exception is dropped, because it quotes the message, which a misconfigured client fills with its
            // password.
            return null;
        }
    }

    private void provideKeys(Callback[] callbacks) {
        for (Callback callback : callbacks) {
            if (callback instanceof NameCallback name) {
                user = name.getDefaultName();
            } else if (callback instanceof ScramCredentialCallback wanted
                    && !(callback instanceof DelegationTokenCredentialCallback)) {
                candidate = passwords.find(user, hash);
                wanted.scramCredential(Scram.credential(candidate.keys()));
            }
        }
    }
}
