package io.daybook.proxy.kafka.group;

import io.daybook.proxy.service.Caller;
import java.net.InetAddress;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;

/** The context of a request for the coordinator, which passes it back to the {@link PatternAuthorizer}. */
record CallerContext(RequestContext request, Caller caller) implements AuthorizableRequestContext {

    @Override
    public String listenerName() {
        return request.listenerName();
    }

    @Override
    public SecurityProtocol securityProtocol() {
        return request.securityProtocol();
    }

    @Override
    public KafkaPrincipal principal() {
        return request.principal();
    }

    @Override
    public InetAddress clientAddress() {
        return request.clientAddress();
    }

    @Override
    public int requestType() {
        return request.requestType();
    }

    @Override
    public int requestVersion() {
        return request.requestVersion();
    }

    @Override
    public String clientId() {
        return request.clientId();
    }

    @Override
    public int correlationId() {
        return request.correlationId();
    }
}
