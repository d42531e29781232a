package io.daybook.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.proxy.proto.ArchivingConfig;
import io.daybook.proxy.proto.Config;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ArchiveSettingsTest {
    private static final StreamConfig ARCHIVED =
            StreamConfig.DEFAULT.withArchive(new ArchivePolicy(true, Duration.ZERO, DataSize.bytes(7)));

    @Test
    void keepsThePolicyOnlyIfTheClientOmitsIt() {
        Config off = Messages.of(StreamConfig.DEFAULT);

        assertThat(Requests.settings(off.toBuilder().clearArchive().build()).applyTo(ARCHIVED))
                .isEqualTo(ARCHIVED);
        assertThat(Requests.settings(off).applyTo(ARCHIVED)).isEqualTo(StreamConfig.DEFAULT);
        assertThat(Requests.settings(Messages.of(ARCHIVED)).applyTo(StreamConfig.DEFAULT))
                .isEqualTo(ARCHIVED);
    }

    @Test
    void rejectsLimitsBelowMinusOne() {
        for (var limit : List.of(
                ArchivingConfig.newBuilder().setKeepLocal(-2),
                ArchivingConfig.newBuilder().setKeepLocalSize(-2))) {
            assertThatThrownBy(() -> Requests.settings(
                            Config.newBuilder().setArchive(limit).build()))
                    .isInstanceOf(StreamException.Invalid.class);
        }
    }

    @Test
    void carriesTheStatusAndEvictedSegments() {
        StreamInfo info = new StreamInfo(
                "s",
                new StreamId(1),
                ARCHIVED,
                1,
                1,
                null,
                false,
                0,
                9,
                List.of(new StreamInfo.Segment(1, -1, "CLOSED", 0, 9, 5)),
                null,
                null,
                new ArchiveStatus(9, 8, 7, 6, 5, "denied"));

        assertThat(Messages.info(Messages.of(info))).isEqualTo(info);
    }
}
