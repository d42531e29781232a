package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.ArchiveMutations;
import io.daybook.stream.metadata.SegmentInfo;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The life cycle of copies. */
class ArchivingTest extends ArchiveFixture {
    @Test
    void cannotBeTurnedOnWithoutAnArchive() {
        assertThatThrownBy(() -> world.await(namespace.create("s", CONFIG))).hasMessageContaining("archive init");
        assertThatThrownBy(() -> world.await(namespace.setDefaults(CONFIG))).hasMessageContaining("archive init");
    }

    @Test
    void evictsAllSegmentsAfterKeepLocalAndThenSendsNoRequests() {
        create(CONFIG.withArchive(ArchivePolicy.ON.withKeepLocal(ROUND.multipliedBy(3))));
        segments(3);
        run(1);
        assertThat(status().copiedOffset()).isEqualTo(9);
        assertThat(status().localOffset()).isZero();
        run(15);
        assertThat(status().localOffset()).isEqualTo(9);
        assertThat(ledgers()).isEmpty();
        long requests = store.requests();
        run(65);
        assertThat(store.requests()).isEqualTo(requests);
        assertAllReadable();
    }

    @Test
    void keepsTheLocalSizeAndEvictsASealedStreamCompletely() {
        create(CONFIG.withArchive(ArchivePolicy.ON.withKeepLocalSize(DataSize.bytes(15_000))));
        for (int i = 0; i < 4; i++) {
            segment(1, 10_000);
        }
        run(1);
        assertThat(status().localOffset()).isEqualTo(2);
        world.await(namespace.seal("s"));
        setPolicy(EVICTING);
        run(1);
        assertThat(status().localOffset()).isEqualTo(4);
        assertAllReadable();
    }

    @Test
    void appendsAndTruncationContinueDuringAnOutage() {
        create(CONFIG);
        segments(2);
        run(1);
        store.denied(true);
        segments(3);
        world.await(namespace.truncate("s", StartPosition.offset(9)));
        run(12);
        assertThat(status().failure()).isNotNull();
        assertThat(ledgers()).hasSize(2);
        store.heal();
        run(2);
        assertThat(status().failure()).isNull();
        assertThat(copyCount()).isEqualTo(2);
        assertAllReadable();
    }

    @Test
    void aRequestForCompactionLearnsOfAnArchiveThatFailsTwice() {
        create(CONFIG.withCompaction(CompactionPolicy.ON));
        run(1);
        append(world.await(namespace.openWriter("s")), 0, 1);
        store.denied(true);
        world.await(stream.requestCompaction());
        world.sim.runFor(Duration.ofSeconds(20));
        assertThat(status().failure()).isNotNull();
        assertThat(info().compaction().failure()).isNull();
        world.sim.runFor(Duration.ofSeconds(25));
        assertThat(info().compaction().failure()).contains("must be archived first", status().failure());
        store.heal();
        run(1);
        assertThat(info().compaction().failure()).isNull();
        assertThat(info().compaction().requested()).isFalse();
    }

    @Test
    void aNewKeyDoesNotUploadTheTableAgain() {
        create(CONFIG.withCompaction(CompactionPolicy.ON));
        segments(2);
        run(1);
        String table = key(0, "0");
        StreamWriter writer = world.await(namespace.openWriter("s"));
        append(writer, 9, 1);
        world.await(stream.requestCompaction());
        run(1);
        assertThat(info().compaction().cleanOffset()).isEqualTo(tail);
        assertThat(key(0, "0")).isEqualTo(table);
    }

    @Test
    void freesSpaceInAFullStore() {
        create(CONFIG);
        segments(3);
        run(1);
        store.full(true);
        world.await(namespace.truncate("s", StartPosition.offset(6)));
        run(25);
        assertThat(copyCount()).isEqualTo(1);
    }

    @Test
    void copiesAgainInsteadOfEvictingIfTheCopyIsDamaged() {
        create(CONFIG.withArchive(ArchivePolicy.ON));
        segments(2);
        run(1);
        String damaged = key(0, "0");
        store.damage(damaged, 20);
        setPolicy(EVICTING);
        run(8);
        assertThat(status().localOffset()).isEqualTo(6);
        assertThat(store.contains(damaged)).isFalse();
        assertAllReadable();
    }

    @Test
    void aDeletedStreamStaysInTheTrashUntilItsObjectsAreGone() {
        create(CONFIG);
        segments(2);
        run(1);
        store.unavailable(true);
        world.await(namespace.delete("s"));
        run(12);
        assertThat(ledgers()).isEmpty();
        assertThat(trash()).hasSize(1);
        store.heal();
        run(12);
        assertThat(store.keys(ArchiveFormat.STREAMS)).isEmpty();
        assertThat(trash()).isEmpty();
    }

    private List<String> trash() {
        return world.await(operator.metaStore().children(world.layout().trashDirectory(), loop));
    }

    @Test
    void mergesSmallEvictedSegments() {
        create(CONFIG);
        for (int i = 0; i < 65; i++) {
            segment(1, 1);
        }
        run(100);
        assertThat(metadata().segments()).extracting(SegmentInfo::evicted).containsExactly(true);
        assertThat(copyCount()).isEqualTo(1);
        assertAllReadable();
    }

    @Test
    void compactionWaitsForCopiesAndReplacesEvictedSegments() {
        create(CONFIG);
        segments(2);
        run(1);
        store.delay(ROUND.multipliedBy(2));
        segments(1);
        world.await(stream.configure(config -> config.withCompaction(CompactionPolicy.ON)));
        world.await(stream.requestCompaction());
        run(4);
        assertThat(info().compaction().requested()).isTrue();
        assertThat(metadata().stored().getLastVersion()).isZero();
        store.heal();
        run(12);
        assertThat(offsets(reader(HOLES))).isEqualTo(offsetsFrom(6));
        assertThat(copyCount())
                .as("the replacement, and the segment that had nothing to remove")
                .isEqualTo(2);
    }

    @Test
    void aRequestClosesTheOpenSegment() {
        create(CONFIG);
        append(world.await(namespace.openWriter("s")), 0, 1);
        run(1);
        world.rewrite(stream.id(), ArchiveMutations.request(tail)::apply);
        run(1);
        assertThat(status().copiedOffset()).isEqualTo(1);
        assertThat(metadata().stored().getArchive().hasRequestedOffset()).isFalse();
    }

    @Test
    void turningItOffStopsCopiesButNotReadsOrDeletions() {
        create(CONFIG);
        segments(3);
        run(1);
        setPolicy(EVICTING.withEnabled(false));
        segments(2);
        world.await(namespace.truncate("s", StartPosition.offset(3)));
        run(8);
        assertThat(status().localOffset()).isEqualTo(9);
        assertThat(copyCount()).isEqualTo(2);
        assertAllReadable();
    }
}
