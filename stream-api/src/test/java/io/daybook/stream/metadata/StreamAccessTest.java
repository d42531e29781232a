package io.daybook.stream.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.proto.AllowedWriters;
import io.daybook.stream.metadata.proto.StreamRecord;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class StreamAccessTest {
    private static final StreamMetadata ACTIVE =
            StreamMetadata.created(new StreamId(77), "orders", StreamConfig.DEFAULT, 1_000);
    private static final StreamMetadata SEALED = ACTIVE.with(next -> {
        next.state = StreamMetadata.LifeState.SEALED;
        next.sealedOffset = 0;
    });
    private static final StreamMetadata HELD = withWriters(AllowedWriters.NONE_UNTIL_RECONCILED);

    private static StreamMetadata withWriters(AllowedWriters writers) {
        StreamRecord.Builder stored = ACTIVE.stored().toBuilder();
        stored.getConfigBuilder().setWriters(writers);
        return ACTIVE.with(next -> next.stored = stored.build());
    }

    private static String cell(StreamMetadata stream, Operation operation) {
        StreamException refusal = StreamAccess.refusal(stream, operation);
        String cell = refusal != null
                ? refusal.getClass().getSimpleName()
                : StreamAccess.isSkipped(stream, operation) ? "skipped" : "yes";
        assertThat(StreamAccess.permits(stream, operation)).isEqualTo(cell.equals("yes"));
        return cell;
    }

    @Test
    void decidesEveryOperationInEveryCondition() {
        List<StreamMetadata> columns = List.of(
                ACTIVE,
                SEALED,
                ACTIVE.deleting(),
                HELD,
                ContestedName.marked(ACTIVE),
                withWriters(AllowedWriters.PROXY_ONLY));

        String table = Arrays.stream(Operation.values())
                .map(operation -> operation + " "
                        + columns.stream()
                                .map(stream -> cell(stream, operation))
                                .collect(Collectors.joining(" ")))
                .collect(Collectors.joining("\n"));

        //                      active  sealed        deleting  held         contested    unsupported
        assertThat(table).isEqualToNormalizingWhitespace("""
                OPEN_WRITER     yes     SealedStream  Deleted   Unavailable  Unavailable  Unsupported
                CLAIM           yes     SealedStream  Deleted   yes          yes          yes
                USE_BY_NAME     yes     yes           yes       Unavailable  Unavailable  yes
                USE_BY_ID       yes     yes           yes       yes          Unavailable  yes
                READ            yes     yes           Deleted   yes          yes          yes
                FORCE_CLOSE     yes     yes           Deleted   Unavailable  Unavailable  yes
                UPDATE          yes     yes           Deleted   yes          yes          yes
                MAINTAIN        yes     yes           Deleted   skipped      yes          yes
                WRITE_SEGMENTS  yes     yes           Deleted   skipped      yes          skipped
                TRACK_GARBAGE   yes     yes           yes       yes          yes          yes
                """);
    }

    @Test
    void aWriterLearnsOfAContestedNameFirstBecauseItMayMeanTheOtherStream() {
        for (StreamMetadata stream : List.of(SEALED, HELD)) {
            assertThat(StreamAccess.refusal(ContestedName.marked(stream), Operation.OPEN_WRITER))
                    .hasMessageContaining("stream rename");
        }
    }

    @Test
    void aMutationFollowsItsRow() {
        Mutation expiry = new UpkeepMutations(100, 10).expire(ACTIVE.config().retention(), 1, 2_000);

        assertThat(expiry.done(ACTIVE)).isFalse();
        assertThat(expiry.done(HELD)).isTrue();
        assertThat(expiry.refusal(ACTIVE.deleting())).isInstanceOf(StreamException.Deleted.class);
    }
}
