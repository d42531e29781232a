package io.daybook.proxy.ends;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.proxy.ends.EndState.Freshness;
import io.daybook.proxy.ends.EndState.Step;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EndStateTest {
    private static EndState stateOf(String owner, boolean open) {
        StreamOwner named = owner.equals("none")
                ? null
                : new StreamOwner(owner, owner.equals("direct") ? "host/17" : "http://" + owner + ":3180", 0);
        List<StreamInfo.Segment> segments =
                List.of(new StreamInfo.Segment(1, 1, open ? "OPEN" : "CLOSED", 0, open ? -1 : 5, 0));
        StreamInfo info = new StreamInfo(
                "s", new StreamId(1), StreamConfig.DEFAULT, 0, 0, named, false, 0, 5, segments, null, null);
        return EndState.of(info, "self", other -> !other.instanceId().equals("failed"));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            none,    ABANDONED,      NO_OPEN_SEGMENT
            direct,  DIRECT_WRITER,  NO_OPEN_SEGMENT
            self,    OWNED_HERE,     NO_OPEN_SEGMENT
            running, OWNED_BY_PROXY, OWNED_BY_PROXY
            failed,  OWNER_GONE,     NO_OPEN_SEGMENT
            """)
    void dependsOnTheOwnerAndItsSegment(String owner, EndState withOpenSegment, EndState without) {
        assertThat(stateOf(owner, true)).isEqualTo(withOpenSegment);
        assertThat(stateOf(owner, false)).isEqualTo(without);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            NO_OPEN_SEGMENT, USE_DESCRIPTION, RECHECK,  USE_DESCRIPTION, RECHECK
            DIRECT_WRITER,   USE_DESCRIPTION, RECHECK,  USE_DESCRIPTION, DESCRIBE
            OWNED_HERE,      ASK_OWNER,       DESCRIBE, DESCRIBE,        DESCRIBE
            OWNED_BY_PROXY,  ASK_OWNER,       DESCRIBE, DESCRIBE,        DESCRIBE
            OWNER_GONE,      ASK_OWNER,       DESCRIBE, DESCRIBE,        DESCRIBE
            ABANDONED,       ASK_OWNER,       DESCRIBE, DESCRIBE,        DESCRIBE
            """)
    void usesADescriptionOnlyIfNoWriterWasMissed(
            EndState state, Step current, Step covered, Step overdue, Step uncovered) {
        assertThat(state.next(Freshness.CURRENT, false)).isEqualTo(current);
        assertThat(state.next(Freshness.COVERED, false)).isEqualTo(covered);
        assertThat(state.next(Freshness.COVERED, true)).isEqualTo(overdue);
        assertThat(state.next(Freshness.UNCOVERED, true)).isEqualTo(uncovered);
        assertThat(state.next(Freshness.CHANGED, true)).isEqualTo(Step.DESCRIBE);
    }
}
