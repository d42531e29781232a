package io.daybook.bookie.journal;

import static io.daybook.bookie.journal.JournalFormat.FILE_HEADER;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Disk.Access;
import io.daybook.base.seam.DiskFile;
import io.daybook.bookie.DurableLog.Kind;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** With the default group size, an extent is long from 32 KiB, and a run is kept from 16 KiB. */
final class GroupRunsTest {
    private static final int KIB = 1024;

    private final SimWorld world = new SimWorld(1);
    private final SimNode node = world.node("b1");
    private final Loop loop = node.loop("journal");
    private final DiskFile file = world.await(node.disk().create(Path.of("/file"), Access.READ_WRITE, loop));
    private final GroupRuns runs = new GroupRuns(512 * KIB);

    private int generation;
    private int end;

    private void startGroup(boolean bulkFile) {
        runs.startGroup(new JournalFile(file, 1, 1 << 20, bulkFile));
        end = 0;
    }

    private void add(Kind kind, long ledgerId, int bytes, long... entryIds) {
        var append = new PendingAppend(kind, ledgerId, -1, null, loop, failure -> {});
        append.generation = generation;
        for (long entryId : entryIds) {
            runs.add(append, ledgerId, entryId, end, bytes);
            end += bytes;
        }
    }

    /** Ends the group, and returns each run as its ledger and its range of entries. */
    private List<String> finishGroup() {
        runs.endExtent();
        return runs.runs().stream()
                .map(run -> "%d:%d-%d".formatted(run.ledgerId(), run.firstEntry(), run.lastEntry()))
                .toList();
    }

    @Test
    void splitsExtentIntoRunsOfBlockSize() {
        startGroup(true);
        add(Kind.ENTRY, 7, 16 * KIB, 0, 2, 4, 6, 8);
        add(Kind.ENTRY, 7, 100 * KIB, 9);
        runs.endExtent();

        assertThat(runs.runs())
                .containsExactly(
                        new JournalRun(7, 0, 6, 4, FILE_HEADER, 64 * KIB, 0),
                        new JournalRun(7, 8, 8, 1, FILE_HEADER + 64 * KIB, 16 * KIB, 0),
                        new JournalRun(7, 9, 9, 1, FILE_HEADER + 80 * KIB, 100 * KIB, 0));
        assertThat(runs.bulkBytes()).isEqualTo(180 * KIB);
    }

    @Test
    void countsOnlyLongExtentsAndKeepsOnlyLongRuns() {
        startGroup(true);
        add(Kind.ENTRY, 1, 16 * KIB - 1, 0);
        add(Kind.ENTRY, 2, 16 * KIB, 0);
        add(Kind.ENTRY, 3, 16 * KIB, 0, 1);

        assertThat(finishGroup()).containsExactly("2:0-0", "3:0-1");
        assertThat(runs.bulkBytes()).isEqualTo(32 * KIB);
    }

    @Test
    void keepsShortRunThatContinuesLedgerOfPreviousGroup() {
        startGroup(true);
        add(Kind.ENTRY, 1, 32 * KIB, 0);
        finishGroup();
        startGroup(true);
        add(Kind.ENTRY, 1, 100, 1);
        add(Kind.ENTRY, 2, 100, 0);

        assertThat(finishGroup()).containsExactly("1:1-1");
        assertThat(runs.bulkBytes()).isZero();
    }

    @Test
    void endsRunAtOtherRecord() {
        startGroup(true);
        add(Kind.ENTRY, 1, 16 * KIB, 0);
        add(Kind.FENCE, 1, 32, -1);
        add(Kind.ENTRY, 1, 16 * KIB, 1);

        assertThat(finishGroup()).containsExactly("1:0-0", "1:1-1");
        assertThat(runs.runs().get(1).offset()).isEqualTo(FILE_HEADER + 16 * KIB + 32);
    }

    @Test
    void endsRunAtIdThatDoesNotAscend() {
        startGroup(true);
        add(Kind.ENTRY, 1, 8 * KIB, 4, 5, 5, 6, 2);

        assertThat(finishGroup()).containsExactly("1:4-5", "1:5-6", "1:2-2");
    }

    @Test
    void endsRunAtRotationOfWriteCaches() {
        startGroup(true);
        add(Kind.ENTRY, 1, 16 * KIB, 0);
        generation++;
        add(Kind.ENTRY, 1, 16 * KIB, 1);

        assertThat(finishGroup()).containsExactly("1:0-0", "1:1-1");
        assertThat(runs.runs()).extracting(JournalRun::generation).containsExactly(0, 1);
    }

    @Test
    void onlyMeasuresGroupOfPrewrittenFile() {
        startGroup(false);
        add(Kind.ENTRY, 1, 16 * KIB, 0, 1, 2);

        assertThat(finishGroup()).isEmpty();
        assertThat(runs.bulkBytes()).isEqualTo(48 * KIB);
    }
}
