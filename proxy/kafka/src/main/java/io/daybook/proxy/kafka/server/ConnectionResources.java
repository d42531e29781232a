package io.daybook.proxy.kafka.server;

import io.daybook.ledger.transport.UnauthenticatedLimit;
import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.kafka.security.Passwords;
import io.daybook.proxy.memory.ProxyMemory;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * The components that all connections of a port share.
 *
 * @param protocol the security protocol, which says whether the port accepts SASL
 * @param unauthenticated limits the connections whose clients have yet to authenticate
 */
record ConnectionResources(
        AnnouncedApis apis,
        Authenticator authenticator,
        Passwords passwords,
        SecurityProtocol protocol,
        UnauthenticatedLimit unauthenticated,
        ProxyMemory memory,
        UnacknowledgedProducers unacknowledged,
        DisconnectLog log) {

    boolean acceptsSasl() {
        return protocol == SecurityProtocol.SASL_PLAINTEXT || protocol == SecurityProtocol.SASL_SSL;
    }
}
