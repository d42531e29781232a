package io.daybook.migrate.source;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SourceLogTest {
    @Test
    void startsAtTheFirstSegmentThatWasNotPurged() {
        assertThat(head(segment(3, "3:0:0"), segment(4, "4:0:0"))).hasToString("3:0:0");
    }

    @Test
    void passesAMissingSegmentOnlyIfALaterOneIsTruncated() {
        assertThat(head(segment(1, "2:0:0"), segment(3, "3:0:0"))).hasToString("2:0:0");
        assertThat(head(segment(1, "2:0:0"), segment(3, "3:5:1"))).hasToString("3:5:1");
    }

    private static Dlsn head(SourceSegment... segments) {
        return new SourceLog(List.of(segments), Map.of(), false, "").head();
    }

    private static SourceSegment segment(long sequence, String head) {
        return new SourceSegment(sequence, sequence, false, Dlsn.parse(head), new Dlsn(sequence, 9, 0), 1, 10, "");
    }
}
