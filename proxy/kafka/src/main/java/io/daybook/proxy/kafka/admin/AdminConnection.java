package io.daybook.proxy.kafka.admin;

import io.daybook.base.config.Secret;
import io.daybook.base.exec.Futures;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsContexts;
import io.daybook.namespace.ProcessRegistry.Registration;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedSaslMechanismException;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.jspecify.annotations.Nullable;

/**
 * A connection of Kafka's admin client to the Kafka ports of a namespace's proxies. Its methods block, and fail with
 * {@link StreamException}. Not thread-safe.
 */
final class AdminConnection implements AutoCloseable {
    private static final int REQUEST_TIMEOUT_MILLIS = 5_000;
    private static final int CALL_TIMEOUT_MILLIS = 20_000;

    /** What the user must do if the credentials or the permissions of a connection are not sufficient. */
    record Remedies(String useTls, String usePlaintext, String credentials, String permissions, String noToken) {
        static final Remedies COMMAND = new Remedies(
                "set client.proxy.tls.authorities, and a certificate or client.proxy.token-file",
                "remove the settings client.proxy.tls.*",
                "check client.proxy.token-file and client.proxy.tls.*",
                "the caller needs the permission cursor on .groups/GROUP, and read and describe on the topics",
                ", and set client.proxy.token-file if the proxies require tokens");

        private static final String SAME_SETTINGS = "give all proxies the same proxy.tls and proxy.tokens settings";

        static final Remedies PROXY = new Remedies(
                SAME_SETTINGS,
                SAME_SETTINGS,
                SAME_SETTINGS,
                "without tokens, the identity in this proxy's certificate needs the permission cursor on .groups/GROUP, and read and describe on the topic; grant them, or use the command 'group reset'",
                "");
    }

    private final Remedies remedies;
    private final String servers;
    private final @Nullable TlsContexts tls;
    private @Nullable Secret token;
    private Admin admin;

    /**
     * @param processes the registered processes of the namespace
     * @param files the TLS settings for proxies, or null for plaintext
     */
    AdminConnection(
            List<Registration> processes, @Nullable TlsConfig files, @Nullable Secret token, Remedies remedies) {
        List<Registration> proxies = processes.stream()
                .filter(each -> !each.kafkaAddress().isEmpty())
                .toList();
        if (proxies.isEmpty()) {
            throw StreamException.Unavailable.notApplied(
                    "a consumer group is changed by its coordinator, but no proxy with a Kafka port is running; start one with proxy.kafka.port");
        }
        String scheme = files == null ? "http://" : "https://";
        if (proxies.stream().noneMatch(proxy -> proxy.address().startsWith(scheme))) {
            throw new StreamException.Unauthenticated(
                    Outcome.NOT_APPLIED,
                    files == null
                            ? "the proxies require TLS; " + remedies.useTls()
                            : "the proxies do not use TLS; " + remedies.usePlaintext());
        }
        this.servers = proxies.stream().map(Registration::kafkaAddress).collect(Collectors.joining(","));
        this.remedies = remedies;
        this.token = token;
        this.tls = files == null ? null : TlsContexts.open(files, "kafka-admin");
        try {
            this.admin = connect();
        } catch (RuntimeException failure) {
            if (tls != null) {
                tls.close();
            }
            throw failure;
        }
    }

    private Admin connect() {
        Map<String, Object> config = new HashMap<>();
        config.put(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, servers);
        config.put(AdminClientConfig.CLIENT_ID_CONFIG, "daybook");
        config.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, REQUEST_TIMEOUT_MILLIS);
        config.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, CALL_TIMEOUT_MILLIS);
        config.put(AdminClientConfig.METRIC_REPORTER_CLASSES_CONFIG, "");
        config.put(
                AdminClientConfig.SECURITY_PROTOCOL_CONFIG,
                (token == null ? "" : "SASL_") + (tls == null ? "PLAINTEXT" : "SSL"));
        if (tls != null) {
            config.put(SslConfigs.SSL_ENGINE_FACTORY_CLASS_CONFIG, ProxyTlsEngines.class);
            config.put(ProxyTlsEngines.CONTEXTS, tls);
        }
        if (token != null) {
            config.put(SaslConfigs.SASL_MECHANISM, "PLAIN");
            config.put(
                    SaslConfigs.SASL_JAAS_CONFIG,
                    "%s required username=\"token\" password=\"%s\";"
                            .formatted(
                                    PlainLoginModule.class.getName(),
                                    token.reveal().replaceAll("[\"\\\\]", "\\\\$0")));
        }
        try {
            return Admin.create(config);
        } catch (KafkaException failure) {
            throw unavailable("connect", Outcome.NOT_APPLIED, Objects.requireNonNullElse(failure.getCause(), failure));
        }
    }

    /**
     * Makes a call and waits for its result.
     *
     * @param action describes the call in an error message, after the word "cannot"
     * @param outcome the outcome to report if there is no response
     */
    <T> T call(String action, Outcome outcome, Function<Admin, KafkaFuture<T>> request) {
        try {
            return request.apply(admin)
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join();
        } catch (CompletionException thrown) {
            Throwable failure = Futures.cause(thrown);
            if (failure instanceof UnsupportedSaslMechanismException && token != null) {
                // The proxy has no token keys. Retry without the token, which it would also ignore over HTTP and gRPC.
                token = null;
                admin.close(Duration.ZERO);
                admin = connect();
                return call(action, outcome, request);
            }
            throw translate(action, outcome, failure);
        }
    }

    private StreamException translate(String action, Outcome outcome, Throwable failure) {
        String problem = "cannot %s: %s".formatted(action, failure.getMessage());
        if (failure instanceof AuthenticationException) {
            return new StreamException.Unauthenticated(Outcome.NOT_APPLIED, problem + "; " + remedies.credentials());
        }
        if (failure instanceof AuthorizationException) {
            return new StreamException.Denied(Outcome.NOT_APPLIED, problem + "; " + remedies.permissions());
        }
        if (failure instanceof GroupNotEmptyException || failure instanceof UnknownMemberIdException) {
            return new StreamException.Invalid(
                    "cannot %s: the group has members; stop its consumers, and retry".formatted(action));
        }
        if (failure instanceof UnknownTopicOrPartitionException) {
            return new StreamException.NotFound(
                    "cannot %s: the topic does not exist; 'daybook topic list' shows the topics".formatted(action));
        }
        if (failure instanceof GroupIdNotFoundException) {
            return new StreamException.NotFound(problem);
        }
        return failure instanceof RetriableException
                ? unavailable(action, outcome, failure)
                : new StreamException.Invalid(problem);
    }

    private StreamException unavailable(String action, Outcome outcome, Throwable failure) {
        // A Kafka port closes the connection of a client that has not authenticated, and cannot say why.
        return new StreamException.Unavailable(
                outcome,
                "cannot %s through the Kafka ports at %s (%s); check that they can be reached from here%s"
                        .formatted(action, servers, failure.getMessage(), token == null ? remedies.noToken() : ""),
                failure);
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
        if (tls != null) {
            tls.close();
        }
    }
}
