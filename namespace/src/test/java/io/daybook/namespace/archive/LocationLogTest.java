package io.daybook.namespace.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.stream.LogRecord;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import java.util.List;
import org.junit.jupiter.api.Test;

class LocationLogTest {
    private static final ArchiveLocation NONE = ArchiveLocation.getDefaultInstance();
    private static final ArchiveLocation FIRST =
            ArchiveLocation.newBuilder().setUri("/first").setGeneration("1-a").build();
    private static final ArchiveLocation MOVED =
            FIRST.toBuilder().setUri("/moved").build();
    private static final List<LogRecord> LOG = List.of(
            LocationLog.intended(FIRST),
            LocationLog.confirmed(FIRST),
            LocationLog.intended(MOVED),
            LocationLog.confirmed(MOVED));

    @Test
    void findsTheNewestLocationFromAnyBackup() {
        for (ArchiveLocation stored : List.of(NONE, FIRST, MOVED)) {
            assertThat(LocationLog.candidates(stored, LOG)).containsExactly(MOVED);
        }
        assertThat(LocationLog.candidates(NONE, LOG.subList(0, 1))).containsExactly(FIRST);
    }

    @Test
    void leavesAnInterruptedMoveOpenUnlessTheBackupHasIt() {
        assertThat(LocationLog.candidates(FIRST, LOG.subList(0, 3))).containsExactly(FIRST, MOVED);
        assertThat(LocationLog.candidates(MOVED, LOG.subList(0, 3))).containsExactly(MOVED);
    }

    @Test
    void keepsWhatOnlyTheMetadataKnows() {
        ArchiveLocation readOnly = MOVED.toBuilder().setReadOnly(true).build();
        assertThat(LocationLog.candidates(readOnly, LOG)).containsExactly(readOnly);
        assertThat(LocationLog.candidates(MOVED, LOG.subList(0, 2))).containsExactly(MOVED);
    }
}
