package io.daybook.proxy.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.proxy.client.WaitingAppends.Append;
import io.daybook.proxy.client.WaitingAppends.Batch;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.StreamConfig;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WaitingAppendsTest {

    @Test
    void keepsBatchWithinStreamLimit() {
        StreamConfig usual = StreamConfig.DEFAULT;
        StreamConfig small = new StreamConfig(
                usual.replication(),
                usual.digestType(),
                usual.codec(),
                usual.txidMode(),
                0,
                usual.segmentSizeMax(),
                usual.segmentAgeMax(),
                DataSize.kibibytes(1),
                DataSize.kibibytes(65));
        WaitingAppends appends = new WaitingAppends(small, DataSize.kibibytes(128), ProxiedRequest.NONE);
        for (int i = 0; i < 1_000; i++) {
            LogRecord record = LogRecord.of(new byte[1_000]);
            appends.add(new Append(List.of(record), AppendOptions.DEFAULT, 1_016, false, new CompletableFuture<>()));
        }

        for (int parts = 0; parts < 1_000; ) {
            Batch request = appends.nextBatch(0);
            assertThat(request.parts()).hasSizeBetween(2, 64);
            parts += request.parts().size();
        }
        assertThat(appends.isEmpty()).isTrue();
    }

    @Test
    void marksOnlyAppendsThatWereNeverSentAsWhole() {
        WaitingAppends appends = new WaitingAppends(StreamConfig.DEFAULT, DataSize.kibibytes(128), ProxiedRequest.NONE);
        appends.onStored(send(appends, 0, 5), false);

        assertThat(send(appends, 5, 10).isWhole()).isTrue();
        assertThat(send(appends, 10, 13).isWhole()).isTrue();
        assertThat(send(appends, 5, 13).isWhole()).isFalse();
        assertThat(send(appends, 13, 20).isWhole()).isTrue();
    }

    private static Batch send(WaitingAppends appends, int from, int to) {
        for (int sequence = from; sequence < to; sequence++) {
            AppendOptions options = AppendOptions.DEFAULT.withProducer(new ProducerSequence(7, 0, sequence));
            appends.add(new Append(List.of(LogRecord.of("a")), options, 17, false, new CompletableFuture<>()));
        }
        return appends.nextBatch(0);
    }
}
