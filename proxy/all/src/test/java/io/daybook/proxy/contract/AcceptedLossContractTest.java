package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.WriterOptions;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests how a loss is accepted, and how it is reported to readers. */
class AcceptedLossContractTest extends ClientContract {
    private static final ReaderOptions HOLES = ReaderOptions.skipping(Gap.Reason.REMOVED);
    private static final Gap LOSS = new Gap(1, 2, Gap.Reason.LOST);

    /** Creates a sealed stream with one segment for each of the records a, b and c. */
    private void createSegments() {
        daybook.create(name);
        try (Daybook direct = ClientKind.DIRECT.connect()) {
            for (String text : new String[] {"a", "b", "c"}) {
                try (LogWriter writer = direct.openWriter(name)) {
                    writer.append(text);
                }
            }
            direct.seal(name);
        }
    }

    private AggregatedHttpResponse get(String suffix, String type) {
        return WebClient.of(ClientKind.proxyUrl())
                .blocking()
                .execute(RequestHeaders.of(HttpMethod.GET, "/v1/streams/" + name + suffix, "accept", type));
    }

    private String getJson(String suffix) {
        return get(suffix, "application/json").contentUtf8();
    }

    @Test
    void acceptsOnlyTheNamedLossOrAllThatExist() {
        createSegments();
        LogStream stream = daybook.open(name);
        assertThat(await(stream.acceptLosses()).recordCount()).isEqualTo(3);
        assertThatFailureOf(stream.acceptLoss(0)).isInstanceOf(StreamException.NotFound.class);
        daybook.forceClose(name, 1);
        daybook.forceClose(name, 2);

        assertThat(await(namespace.acceptLoss(name, 2)).segments())
                .extracting(StreamInfo.Segment::state)
                .startsWith("LOST", "LOSS_ACCEPTED", "CLOSED");
        assertThat(daybook.acceptLosses(name).recordCount()).isOne();
        assertThat(await(namespace.acceptLosses(name)).recordCount()).isOne();
        assertThat(daybook.forceClose(name, 2).recordCount()).isOne();
    }

    @Test
    void reportsTheLossToAReaderOfHolesAndCommitsBeyondIt() {
        createSegments();
        daybook.acceptLoss(name, 2);

        try (LogReader reader = daybook.openReader(name, "c", HOLES)) {
            assertThat(texts(reader)).containsExactly("a", "c");
            assertThat(reader.losses()).containsExactly(LOSS);
            reader.commit();
        }
        assertThat(daybook.cursors(name).getFirst().offset()).isEqualTo(3);
        try (LogReader reader = daybook.openReader(name, StartPosition.last(2), HOLES)) {
            assertThat(texts(reader)).containsExactly("a", "c");
        }
        try (LogReader reader = daybook.openReader(name)) {
            assertThatThrownBy(() -> texts(reader))
                    .isInstanceOf(StreamException.DataLost.class)
                    .hasMessageContaining("Gap.Reason.REMOVED");
        }
    }

    @Test
    void reportsTheLossOverHttp() {
        createSegments();
        await(daybook.openCursor(name, "c", CursorOptions.DEFAULT.withStart(StartPosition.offset(1)))
                .release());
        daybook.acceptLoss(name, 2);
        Awaiting.until("the proxy knows the loss", () -> getJson("/cursors/c").contains("\"lag\":1,"));

        assertThat(getJson("/records?from=1&skip=removed"))
                .contains("\"offset\":2", "\"gaps\":[{\"reason\":\"LOST\",\"from\":1,\"to\":2}]");
        AggregatedHttpResponse text = get("/records?from=0&skip=removed", "text/plain");
        assertThat(text.contentUtf8()).isEqualTo("a\nc\n");
        assertThat(text.headers().get("daybook-lost-offsets")).isEqualTo("1");
        assertThat(get("/records?from=0&skip=removed", "text/event-stream").contentUtf8())
                .containsSubsequence("\"offset\":0", "event: gap", "LOST", "\"offset\":2");
        assertThat(getJson("/records?from=1")).contains("DATA_LOSS", "skip=removed");
        assertThat(getJson("/records/1")).contains("DATA_LOSS").doesNotContain("compaction");
    }

    @Test
    void writersAndReadersContinueAfterTheLossOfTheOpenSegment() {
        createWith();
        try (LogReader reader = daybook.openReader(name, StartPosition.head(), HOLES)) {
            try (Daybook direct = ClientKind.DIRECT.connect();
                    LogWriter writer = direct.openWriter(name)) {
                writer.append("a");
            }
            // Closing this writer would report that it has lost the stream.
            daybook.openWriter(name).append("b");
            assertThat(reader.next().text()).isEqualTo("a");
            assertThat(reader.next().text()).isEqualTo("b");
            StreamInfo after = await(daybook.open(name).acceptLoss(2));
            try (LogWriter writer = daybook.openWriter(name, WriterOptions.DEFAULT)) {
                assertThat(writer.append("c").firstOffset()).isEqualTo(after.tail());
            }

            assertThat(reader.next().text()).isEqualTo("c");
            assertThat(reader.losses()).containsExactly(new Gap(2, after.tail(), Gap.Reason.LOST));
        }
    }

    @Test
    void aWriterThatUsesAProxyContinuesAfterItsLatestAppendsAreLost() {
        daybook.create(name, StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)));
        try (Daybook proxied = ClientKind.PROXY.connect();
                LogWriter writer = proxied.openWriter(name)) {
            byte[] large = new byte[100 << 10];
            new SplittableRandom(1).nextBytes(large);
            // The stream must know the producer from a closed segment, or it would treat the producer as new.
            long first = writer.append(LogRecord.of(large)).firstOffset();
            Awaiting.until("the segment rolls", () -> {
                writer.append("lost");
                return openSegment().startOffset() > first;
            });
            writer.append("lost");

            long end = daybook.acceptLoss(name, openSegment().sequence()).tail();

            assertThat(writer.append("b").firstOffset()).isEqualTo(end);
        }
    }

    private StreamInfo.Segment openSegment() {
        return daybook.describe(name).segments().stream()
                .filter(segment -> segment.state().equals("OPEN"))
                .findFirst()
                .orElseThrow();
    }
}
