package io.daybook.proxy.kafka.server;

import io.daybook.proxy.kafka.server.Disconnect.Reason;
import io.daybook.proxy.kafka.server.RequestFrames.Frame;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import java.nio.ByteBuffer;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.utils.Utils;

/** The header and the body of a request that the port serves. */
record ParsedRequest(RequestHeader header, AbstractRequest body) {
    // Every version of the header begins with the fields of this version.
    private static final short COMMON_HEADER_VERSION = 1;
    // A topic with one batch of the smallest size has six fields in 78 bytes.
    private static final long PRODUCE_OBJECTS_RATIO_MAX = 6;

    /**
     * Parses a frame, and adds the resulting objects to its reservation.
     *
     * @throws Disconnect if the request is malformed, too large or not supported
     */
    static ParsedRequest parse(Frame frame, AnnouncedApis apis) {
        ByteBuffer bytes = frame.bytes();
        ProduceSplitter.Part part = frame.part();
        if (part != null) {
            return part.toRequest(bytes);
        }
        short id = frame.apiKey();
        short version = bytes.getShort(Short.BYTES);
        try {
            if (!ApiKeys.hasId(id) || !apis.serves(ApiKeys.forId(id), version)) {
                return unsupported(readHeader(new FieldCounter(bytes), COMMON_HEADER_VERSION));
            }
            ApiKeys key = ApiKeys.forId(id);
            FieldCounter fields = new FieldCounter(bytes);
            short headerVersion = key.requestHeaderVersion(version);
            RequestHeaderData header = readHeader(fields, headerVersion);
            AbstractRequest body = AbstractRequest.parseRequest(key, version, fields).request;
            charge(frame, fields.objectBytes());
            return new ParsedRequest(new RequestHeader(header, headerVersion), body);
        } catch (Disconnect refused) {
            throw refused;
        } catch (RuntimeException malformed) {
            throw new Disconnect(
                    Reason.MALFORMED, "cannot parse a request for %s: %s".formatted(describe(id, version), malformed));
        }
    }

    private static RequestHeaderData readHeader(FieldCounter fields, short version) {
        RequestHeaderData header = new RequestHeaderData(fields, version);
        return header.clientId() == null ? header.setClientId("") : header;
    }

    /** Returns the SaslAuthenticate request that is equivalent to a frame with only a token. */
    static ParsedRequest ofBareToken(Frame frame) {
        short version = 0;
        SaslAuthenticateRequestData token =
                new SaslAuthenticateRequestData().setAuthBytes(Utils.toArray(frame.bytes()));
        return new ParsedRequest(
                new RequestHeader(ApiKeys.SASL_AUTHENTICATE, version, "", 0),
                new SaslAuthenticateRequest(token, version));
    }

    /** Replaces an ApiVersions request by one of version 0, whose response every client can read. */
    private static ParsedRequest unsupported(RequestHeaderData header) {
        short version = header.requestApiVersion();
        if (header.requestApiKey() != ApiKeys.API_VERSIONS.id) {
            throw notSupported(header.clientId(), header.requestApiKey(), version);
        }
        return new ParsedRequest(
                new RequestHeader(header.setRequestApiVersion((short) 0), COMMON_HEADER_VERSION),
                new ApiVersionsRequest(new ApiVersionsRequestData(), (short) 0, version));
    }

    static Disconnect notSupported(String clientId, short id, short version) {
        return new Disconnect(
                Reason.UNSUPPORTED,
                "the client '%s' requested %s, which Daybook does not support; see docs/reference/kafka.md"
                        .formatted(clientId, describe(id, version)));
    }

    private static String describe(short id, short version) {
        return "%s version %d".formatted(ApiKeys.hasId(id) ? ApiKeys.forId(id).name : "API " + id, version);
    }

    /**
     * The objects exist already, so they may overdraw the budget, which makes later frames wait. The overdraft is
     * limited, because many frames may have been admitted at their smaller size. Produce requests with real batches
     * need no limit, because their objects are in proportion to their frames.
     */
    private static void charge(Frame frame, long objectBytes) {
        if (objectBytes <= RequestFrames.FREE_BYTES) {
            return;
        }
        Reservation memory = frame.memory();
        MemoryBudget budget = memory.budget();
        boolean proportionate = frame.apiKey() == ApiKeys.PRODUCE.id
                && objectBytes <= PRODUCE_OBJECTS_RATIO_MAX * frame.bytes().capacity();
        if (!proportionate && budget.used() - memory.bytes() > budget.capacity() / 2 * 3) {
            throw new Disconnect(
                    Reason.OVERLOADED, String.valueOf(memory.rejection().getMessage()));
        }
        memory.resize(memory.bytes() + objectBytes);
    }
}
