package io.daybook.proxy.kafka.api;

import io.daybook.proxy.service.Caller;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestContext;

/**
 * A request of a Kafka client.
 *
 * @param context the header, and the client's address and principal
 * @param message the body, whose buffers are never reused, so they stay valid after the client has disconnected
 * @param caller the client, with whose permissions the request is served
 * @param connection the state of the client's connection
 */
public record KafkaRequest(RequestContext context, AbstractRequest message, Caller caller, ConnectionState connection) {

    /** Returns the version of the API that the client uses. */
    public short version() {
        return context.apiVersion();
    }

    /** Returns the listener to which the client has connected. */
    public Listener listener() {
        return Listener.of(context.listenerName());
    }

    /** Returns the body as the request class of its API. */
    public <T extends AbstractRequest> T message(Class<T> type) {
        return type.cast(message);
    }
}
