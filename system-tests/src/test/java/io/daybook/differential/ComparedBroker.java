package io.daybook.differential;

import io.daybook.base.exec.Awaiting;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.SaslClient;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.SaslAuthenticateResponse;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;

/** A connection to one of the two brokers, with the ids that this broker has issued. For one thread at a time. */
final class ComparedBroker implements AutoCloseable {
    /** The errors after which every client sends its request again, because nothing was applied. */
    private static final Set<Errors> TRANSIENT = Set.of(
            Errors.NOT_LEADER_OR_FOLLOWER,
            Errors.LEADER_NOT_AVAILABLE,
            Errors.OFFSET_NOT_AVAILABLE,
            Errors.KAFKA_STORAGE_ERROR,
            Errors.NOT_ENOUGH_REPLICAS,
            Errors.NOT_COORDINATOR,
            Errors.COORDINATOR_NOT_AVAILABLE,
            Errors.COORDINATOR_LOAD_IN_PROGRESS);

    private static final long SLOW_READ_NANOS = 100_000_000;
    private static final long SLOW_STORAGE_NANOS = 250_000_000;
    private static final Uuid UNKNOWN_TOPIC = new Uuid(7, 7);

    private final String address;
    private final Map<String, Uuid> topicIds = new HashMap<>();
    private final Set<String> retries = new TreeSet<>();
    // The position of each partition that a slow fetch has included since the last seek.
    private final Map<PartitionModel, Integer> slowPositions = new HashMap<>();
    private Socket socket;
    private long longestCallNanos;
    private int correlationId;
    private long producerId = -1;

    ComparedBroker(String address) throws IOException {
        this.address = address;
        this.socket = connect(address);
    }

    private static Socket connect(String address) throws IOException {
        int colon = address.lastIndexOf(':');
        Socket socket = new Socket(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
        return socket;
    }

    String address() {
        return address;
    }

    /** Authenticates the connection with SCRAM, and returns whether the broker has accepted the password. */
    boolean logIn(String mechanism, String user, String password) throws IOException, NoSuchAlgorithmException {
        callOnce(new SaslHandshakeRequestData().setMechanism(mechanism), 1);
        SaslClient client = new ScramSaslClient(ScramMechanism.forMechanismName(mechanism), callbacks -> {
            for (Callback callback : callbacks) {
                if (callback instanceof NameCallback name) {
                    name.setName(user);
                } else if (callback instanceof PasswordCallback secret) {
                    secret.setPassword(password.toCharArray());
                }
            }
        });
        byte[] message = client.evaluateChallenge(new byte[0]);
        while (!client.isComplete()) {
            var response =
                    (SaslAuthenticateResponse) callOnce(new SaslAuthenticateRequestData().setAuthBytes(message), 2);
            if (response.error() != Errors.NONE) {
                return false;
            }
            message = client.evaluateChallenge(response.saslAuthBytes());
        }
        return true;
    }

    /** Sets the ids of topics that this connection may not describe. */
    void setTopicIds(Map<String, Uuid> ids) {
        topicIds.putAll(ids);
    }

    void reconnect() throws IOException {
        socket.close();
        socket = connect(address);
    }

    /** Returns the id that the topic had last, or an unknown id if it never existed. */
    Uuid topicId(String topic) {
        return topicIds.getOrDefault(topic, UNKNOWN_TOPIC);
    }

    /** Returns the name of a topic that a response identifies either by name or by id. */
    String topicName(String name, Uuid id) {
        return topicIds.entrySet().stream()
                .filter(topic -> topic.getValue().equals(id))
                .map(Map.Entry::getKey)
                .findAny()
                .orElse(name);
    }

    void learnTopicId(String topic) {
        var request = new MetadataRequestData().setAllowAutoTopicCreation(false);
        request.topics().add(new MetadataRequestTopic().setName(topic));
        topicIds.put(
                topic,
                call(request, 12, MetadataResponseData.class)
                        .topics()
                        .find(topic)
                        .topicId());
    }

    long producerId() {
        if (producerId < 0) {
            var request = new InitProducerIdRequestData().setTransactionalId(null);
            producerId = call(request, 4, InitProducerIdResponseData.class).producerId();
        }
        return producerId;
    }

    /** Sends a request until its response has no transient error. */
    <T> T call(ApiMessage request, int version, Class<T> responseType) {
        AbstractResponse response = Awaiting.value(
                "a final response from " + address, () -> callOnce(request, version), attempt -> !needsRetry(attempt));
        return responseType.cast(response.data());
    }

    /** Returns whether a response has a transient error, and records that error for {@link #retries}. */
    boolean needsRetry(AbstractResponse response) {
        if (response instanceof FetchResponse fetch && hasUnknownOffsets(fetch)) {
            return needsRetry("FETCH with unknown offsets", Errors.KAFKA_STORAGE_ERROR);
        }
        return response.errorCounts().keySet().stream()
                .anyMatch(error -> needsRetry(response.apiKey().name(), error));
    }

    /** Returns whether the error of {@code subject} is transient, and if so records it for {@link #retries}. */
    boolean needsRetry(String subject, Errors error) {
        if (!TRANSIENT.contains(error)) {
            return false;
        }
        retries.add("retry of %s after %s%s"
                .formatted(subject, error, longestCallNanos >= SLOW_STORAGE_NANOS ? " with slow storage" : ""));
        return true;
    }

    /** Returns whether a partition is unavailable without an error code, as Daybook reports it to older clients. */
    private static boolean hasUnknownOffsets(FetchResponse response) {
        return response.data().responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .anyMatch(result -> result.errorCode() == 0 && result.highWatermark() < 0);
    }

    void startStep() {
        retries.clear();
        longestCallNanos = 0;
    }

    /** Describes the transient errors of the current step. */
    Set<String> retries() {
        return retries;
    }

    /** Records that a fetch has returned {@code count} records from {@code offset} on. */
    void onFetched(PartitionModel partition, int offset, int count) {
        if (slowPositions.remove(partition, offset) || longestCallNanos >= SLOW_READ_NANOS) {
            slowPositions.put(partition, offset + count);
        } else {
            slowPositions.remove(partition);
        }
    }

    /** Returns whether {@link ListedDifference#SLOW_READ} may apply to the last fetch of a partition. */
    boolean readsSlowly(PartitionModel partition) {
        return slowPositions.containsKey(partition);
    }

    AbstractResponse callOnce(ApiMessage request, int version) throws IOException {
        var header = new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "test", correlationId++);
        ByteBuffer body = RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
        ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + body.remaining());
        long start = System.nanoTime();
        socket.getOutputStream().write(frame.putInt(body.remaining()).put(body).array());
        DataInputStream input = new DataInputStream(socket.getInputStream());
        byte[] response = input.readNBytes(input.readInt());
        longestCallNanos = Math.max(longestCallNanos, System.nanoTime() - start);
        return AbstractResponse.parseResponse(ByteBuffer.wrap(response), header);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
