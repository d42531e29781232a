package io.daybook.bookie.access;

import io.daybook.base.seam.HostPort;
import io.daybook.bookie.BookieException;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;

/**
 * A plug-in that authenticates a bookie's clients with a custom exchange of messages. It is the server side of a
 * BookKeeper client's authentication plug-in. The bookie serves no other request of a client until the exchange has
 * succeeded.
 *
 * <p>Implementations are discovered with {@link ServiceLoader}, and selected with the setting
 * {@code bookie.access.provider}. A client that has presented a TLS certificate is already authenticated, and skips the
 * exchange.
 */
public interface AuthProvider {

    /** Returns the plug-in name that clients send, such as {@code sasl}. */
    String name();

    /**
     * Starts to authenticate a client. Called on the connection's event loop, so it must not block.
     *
     * @param peer the client's address
     * @return the state of this client's authentication
     */
    Exchange begin(HostPort peer);

    /** The authentication of one connection. All its methods are called on the connection's event loop. */
    interface Exchange {

        /**
         * Processes the client's next message. Must not block. If it throws, the connection is closed.
         *
         * @param message the message, of at most 16 KiB
         * @return whether to continue the exchange, accept the client or reject it
         */
        Step next(byte[] message);

        /** Releases resources. Called when the client has been authenticated or the connection has closed. */
        default void close() {}
    }

    /** The result of processing one message. */
    sealed interface Step {

        /**
         * Continues the exchange: the client must send another message.
         *
         * @param answer the challenge that is sent to the client
         */
        record Ask(byte[] answer) implements Step {}

        /**
         * Ends the exchange successfully.
         *
         * @param answer the last message that is sent to the client
         * @param identity the client's identity as the access rules name it, such as {@code user/kim}
         */
        record Accept(byte[] answer, String identity) implements Step {}

        /**
         * Rejects the client and closes the connection.
         *
         * @param reason the reason, which is logged but not sent to the client
         */
        record Refuse(String reason) implements Step {}
    }

    /**
     * Finds a provider on the class path.
     *
     * @param name the provider's {@link #name}
     * @throws BookieException.Refused if there is no such provider
     */
    static AuthProvider named(String name) {
        List<String> others = new ArrayList<>();
        for (AuthProvider each : ServiceLoader.load(AuthProvider.class)) {
            if (each.name().equals(name)) {
                return each;
            }
            others.add(each.name());
        }
        throw new BookieException.Refused(
                "bookie.access.provider is '%s', but the class path has only the providers %s; add the provider's jar, or correct the name"
                        .formatted(name, others));
    }
}
