package io.daybook.proxy.kafka.admin;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.Topics;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.stream.StreamException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates the failures of operations on topics to Kafka's errors. */
final class AdminErrors {
    private static final Logger LOG = LoggerFactory.getLogger(AdminErrors.class);

    /** Messages quote the client's input, and old versions of the protocol limit the length of a string. */
    private static final int MESSAGE_LENGTH_MAX = 1_000;

    private AdminErrors() {}

    /** Throws unless the caller has the permission and the name is valid. A denial comes before all other errors. */
    static void checkTopic(Caller caller, Action action, String topic) {
        caller.authorize(action, topic);
        try {
            Topics.checkName(topic);
        } catch (StreamException.Invalid invalid) {
            throw new InvalidTopicException(invalid.getMessage());
        }
    }

    /** Throws unless the caller may perform an action on the cluster. */
    static void checkCluster(Caller caller, Action action) {
        try {
            caller.authorize(action, "");
        } catch (StreamException.Denied denied) {
            throw new ClusterAuthorizationException(denied.getMessage(), denied);
        }
    }

    /** Checks a topic that is to be grown or deleted. For these calls, Kafka reports an invalid name as unknown. */
    static void checkExistingTopic(Caller caller, Action action, String topic) {
        try {
            checkTopic(caller, action, topic);
        } catch (InvalidTopicException invalid) {
            throw new UnknownTopicOrPartitionException(invalid.getMessage(), invalid);
        }
    }

    /**
     * Returns the error for a failure.
     *
     * @param invalid the error for {@link StreamException.Invalid}, which depends on the API
     */
    static ApiError of(Throwable thrown, Errors invalid) {
        Throwable failure = Futures.cause(thrown);
        String message = String.valueOf(failure.getMessage());
        return new ApiError(
                code(failure, invalid), message.substring(0, Math.min(message.length(), MESSAGE_LENGTH_MAX)));
    }

    private static Errors code(Throwable failure, Errors invalid) {
        if (failure instanceof ApiException) {
            return Errors.forException(failure);
        }
        if (failure instanceof StreamException.Invalid) {
            return invalid;
        }
        if (failure instanceof StreamException.NotFound || failure instanceof StreamException.Deleted) {
            return Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }
        if (failure instanceof StreamException.AlreadyExists) {
            return Errors.TOPIC_ALREADY_EXISTS;
        }
        if (failure instanceof StreamException.Denied || failure instanceof StreamException.Unauthenticated) {
            return Errors.TOPIC_AUTHORIZATION_FAILED;
        }
        if (failure instanceof StreamException.Unavailable || failure instanceof StreamException.Closed) {
            // Clients treat this error as retriable, and do not conclude that the change was not applied.
            return Errors.REQUEST_TIMED_OUT;
        }
        if (failure instanceof StreamException.Unsupported) {
            return Errors.POLICY_VIOLATION;
        }
        LOG.warn("cannot serve a Kafka client's request to administer a topic", failure);
        return Errors.UNKNOWN_SERVER_ERROR;
    }
}
