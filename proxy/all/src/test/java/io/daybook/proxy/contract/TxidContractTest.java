package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.TxidMode;
import io.daybook.stream.TxidRange;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The first and the last txid of a stream, and exact txid positions. */
class TxidContractTest extends ClientContract {
    private LogWriter writerWith(long... txids) {
        daybook.create(name, StreamConfig.DEFAULT.withTxidMode(TxidMode.APPLICATION));
        LogWriter writer = daybook.openWriter(name);
        for (long txid : txids) {
            writer.append(LogRecord.of("t" + txid).withTxid(txid));
        }
        return writer;
    }

    private static TxidRange range(long first, long last) {
        return new TxidRange(OptionalLong.of(first), OptionalLong.of(last));
    }

    @Test
    void returnsTxidsOfEmptyOpenAndTruncatedStream() {
        LogWriter writer = writerWith();
        assertThat(daybook.txids(name)).isEqualTo(new TxidRange(OptionalLong.empty(), OptionalLong.empty()));

        writer.append(List.of(LogRecord.of("a").withTxid(10), LogRecord.of("b").withTxid(20)), AppendOptions.DEFAULT);
        assertThat(await(namespace.txids(name))).isEqualTo(range(10, 20));

        writer.truncate(1);
        assertThat(await(daybook.open(name).txids())).isEqualTo(range(20, 20));

        writer.truncate(2);
        TxidRange truncated = new TxidRange(OptionalLong.empty(), OptionalLong.of(20));
        assertThat(daybook.txids(name)).isEqualTo(truncated);
        writer.seal();
        assertThat(daybook.txids(name)).isEqualTo(truncated);
    }

    @Test
    void refusesExactTxidThatIsTruncatedOrInTheFuture() {
        writerWith(10, 20, 30).truncate(1);

        assertThatThrownBy(() -> daybook.openReader(name, StartPosition.exactTxid(10)))
                .isInstanceOf(StreamException.OffsetTruncated.class);
        assertThatThrownBy(() -> daybook.openReader(name, StartPosition.exactTxid(32)))
                .isInstanceOf(StreamException.OffsetBeyondTail.class);
        assertThatThrownBy(() -> daybook.truncate(name, StartPosition.exactTxid(32)))
                .isInstanceOf(StreamException.OffsetBeyondTail.class);
        assertThat(Stream.of(20, 21, 31).map(txid -> offsetAt(StartPosition.exactTxid(txid))))
                .containsExactly(1L, 2L, 3L);
        assertThat(Stream.of(10, 32).map(txid -> offsetAt(StartPosition.txid(txid))))
                .containsExactly(1L, 3L);
        assertThat(daybook.truncate(name, StartPosition.exactTxid(10)).head()).isEqualTo(1);
        assertThat(daybook.truncate(name, StartPosition.exactTxid(30)).head()).isEqualTo(2);
    }

    private long offsetAt(StartPosition position) {
        try (LogReader reader = daybook.openReader(name, position)) {
            return reader.offset();
        }
    }
}
