package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.stream.AppendOptions;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.record.EncodedRecords;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The contract of event times and null header values, for both clients. */
class EventTimeContractTest extends ClientContract {
    private static final LogRecord TIMED = LogRecord.of("timed").withEventTime(2_000);
    private static final LogRecord NULL_HEADER = LogRecord.of("null")
            .withHeader(RecordHeader.withoutValue(new byte[] {'n'}))
            .withHeader(RecordHeader.of("n", ""));

    @Test
    void readsBackAndFindsEventTimesAndNullHeaderValues() {
        daybook.create(name, StreamConfig.DEFAULT.withEventTimes(true));
        List<LogRecord> small = List.of(TIMED.withEventTime(0), TIMED, NULL_HEADER.withEventTime(1_000));
        List<LogRecord> large = Collections.nCopies(2_000, NULL_HEADER.withEventTime(3_000));
        StreamWriter writer = await(namespace.openWriter(name));
        await(writer.append(small, AppendOptions.DEFAULT));
        await(writer.append(large, AppendOptions.DEFAULT));
        await(writer.close());

        List<LogRecord> read = new ArrayList<>();
        try (StreamReader reader = await(namespace.openReader(name, StartPosition.eventTime(1_000)))) {
            assertThat(reader.offset()).isEqualTo(1);
            while (reader.offset() < small.size() + large.size()) {
                await(reader.next()).records().stream().map(ReadRecord::content).forEach(read::add);
            }
        }

        assertThat(read.subList(0, 2)).isEqualTo(small.subList(1, 3));
        assertThat(read.subList(2, read.size())).isEqualTo(large);
        assertThat(daybook.describe(name).config().eventTimes()).isTrue();
        assertThat(await(namespace.truncate(name, StartPosition.eventTime(2_001)))
                        .head())
                .isEqualTo(3);
    }

    @Test
    void rejectsBothInAStreamWithoutEventTimes() {
        createWith();
        StreamWriter writer = await(namespace.openWriter(name));

        for (LogRecord record : List.of(TIMED, NULL_HEADER)) {
            for (List<LogRecord> records :
                    List.of(List.of(record), EncodedRecords.encode(List.of(record), Codec.NONE))) {
                assertThatFailureOf(writer.append(records, AppendOptions.DEFAULT))
                        .isInstanceOf(StreamException.Invalid.class)
                        .hasMessageContaining("created without event times");
            }
        }

        assertThat(await(writer.append(LogRecord.of("plain"))).firstOffset()).isZero();
        await(writer.close());
    }

    @Test
    void refusesToChangeTheSettingOfAnExistingStream() {
        for (boolean eventTimes : new boolean[] {false, true}) {
            String stream = newName();
            daybook.create(stream, StreamConfig.DEFAULT.withEventTimes(eventTimes));

            assertThatFailureOf(namespace.configure(stream, config -> config.withEventTimes(!eventTimes)))
                    .isInstanceOf(StreamException.Invalid.class)
                    .hasMessageContaining("fixed");
            assertThat(await(namespace.configure(stream, config -> config.withCodec(Codec.ZSTD)))
                            .config()
                            .eventTimes())
                    .isEqualTo(eventTimes);
        }
    }
}
