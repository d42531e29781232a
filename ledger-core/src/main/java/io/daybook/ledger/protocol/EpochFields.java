package io.daybook.ledger.protocol;

import io.daybook.ledger.StreamEpochs;
import io.daybook.ledger.protocol.proto.GetBookieInfoResponse;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Converts {@link StreamEpochs} from and to the extension fields of a response. */
final class EpochFields {
    private EpochFields() {}

    static void encode(StreamEpochs report, GetBookieInfoResponse.Builder response) {
        response.addAllEpochs(report.epochs())
                .setEpochsVersion(report.version())
                .setEpochPeriodMillis(report.period().toMillis());
        StreamEpochs.Registry registry = report.registry();
        if (registry != null) {
            response.setMetadataConnected(registry.connected());
            registry.joined().forEach((bookie, age) -> response.putJoinedMillis(bookie, age.toMillis()));
        }
    }

    static @Nullable StreamEpochs decode(GetBookieInfoResponse response) {
        if (!response.hasEpochPeriodMillis()) {
            return null;
        }
        Map<String, Duration> joined = new TreeMap<>();
        response.getJoinedMillisMap().forEach((bookie, millis) -> joined.put(bookie, Duration.ofMillis(millis)));
        return new StreamEpochs(
                Duration.ofMillis(response.getEpochPeriodMillis()),
                response.getEpochsList(),
                response.getEpochsVersion(),
                response.hasMetadataConnected()
                        ? new StreamEpochs.Registry(response.getMetadataConnected(), joined)
                        : null);
    }
}
