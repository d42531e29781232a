package io.daybook.ledger.protocol;

import io.daybook.ledger.StreamEpochs;
import io.daybook.ledger.protocol.proto.GetBookieInfoRequest;
import io.daybook.ledger.protocol.proto.GetBookieInfoResponse;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Converts {@link StreamEpochs} and the requests for them from and to extension fields. */
final class EpochFields {
    private EpochFields() {}

    static GetBookieInfoRequest.Builder encode(Request.BookieInfo request) {
        GetBookieInfoRequest.Builder fields = GetBookieInfoRequest.newBuilder()
                .setRequested(request.requested())
                .addAllStreams(request.streams());
        return request.joinedWithin().equals(StreamEpochs.ALL_JOINS)
                ? fields
                : fields.setJoinedWithinMillis(request.joinedWithin().toMillis());
    }

    static Request.BookieInfo decode(Tag tag, GetBookieInfoRequest request) {
        return new Request.BookieInfo(
                tag,
                request.getRequested(),
                request.getStreamsList(),
                request.hasJoinedWithinMillis()
                        ? Duration.ofMillis(request.getJoinedWithinMillis())
                        : StreamEpochs.ALL_JOINS);
    }

    static void encode(StreamEpochs report, GetBookieInfoResponse.Builder response) {
        response.addAllEpochs(report.epochs())
                .setEpochsVersion(report.version())
                .setEpochPeriodMillis(report.period().toMillis());
        StreamEpochs.Registry registry = report.registry();
        if (registry != null) {
            response.setMetadataConnected(registry.connected());
            registry.joined().forEach((bookie, age) -> response.putJoinedMillis(bookie, age.toMillis()));
            if (registry.sessionTimeout() != null) {
                response.setSessionTimeoutMillis(registry.sessionTimeout().toMillis());
            }
        }
    }

    static @Nullable StreamEpochs decode(GetBookieInfoResponse response) {
        if (!response.hasEpochPeriodMillis()) {
            return null;
        }
        Map<String, Duration> joined = new TreeMap<>();
        response.getJoinedMillisMap().forEach((bookie, millis) -> joined.put(bookie, Duration.ofMillis(millis)));
        Duration sessionTimeout =
                response.hasSessionTimeoutMillis() ? Duration.ofMillis(response.getSessionTimeoutMillis()) : null;
        return new StreamEpochs(
                Duration.ofMillis(response.getEpochPeriodMillis()),
                response.getEpochsList(),
                response.getEpochsVersion(),
                response.hasMetadataConnected()
                        ? new StreamEpochs.Registry(response.getMetadataConnected(), joined, sessionTimeout)
                        : null);
    }
}
