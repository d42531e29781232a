package io.daybook.cli.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.output.Table;
import io.daybook.cli.stream.StreamDetails.SegmentDetails;
import io.daybook.cli.stream.StreamDetails.SegmentRow;
import java.util.List;
import org.junit.jupiter.api.Test;

class StreamDetailsTest {
    @Test
    void leavesUnknownOffsetsEmptyInText() {
        List<SegmentRow> rows = List.of(
                new SegmentDetails(1, 7, "CLOSED", 0, 0, 0).toRow(),
                new SegmentDetails(2, 8, "OPEN", 0, -1, 9).toRow(),
                new SegmentDetails(3, 9, "NEXT", -1, -1, 0).toRow());

        assertThat(new Table<>(SegmentRow.class, rows).textLines())
                .endsWith(
                        "1        7       CLOSED  0      0    0",
                        "2        8       OPEN    0           9",
                        "3        9       NEXT                0");
    }
}
