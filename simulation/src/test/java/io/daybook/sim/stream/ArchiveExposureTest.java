package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.StreamWriter;
import org.junit.jupiter.api.Test;

/** Tests how the maximum exposure of an archive policy closes segments. */
final class ArchiveExposureTest extends ArchiveFixture {
    private static final ArchivePolicy BOUNDED = ArchivePolicy.ON.withExposureMax(ROUND.multipliedBy(6));

    @Test
    void archivesTheRecordsOfAnOpenWriterAndDoesNotRollAnIdleStream() {
        create(CONFIG.withArchive(BOUNDED));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        append(writer, 0, 1);
        run(6);
        assertThat(status().copiedOffset()).isOne();

        long nextSeq = metadata().nextSeq();
        run(30);
        assertThat(metadata().nextSeq()).isEqualTo(nextSeq);

        append(writer, 0, 1);
        run(6);
        assertThat(status().copiedOffset()).isEqualTo(2);
    }

    @Test
    void appliesToAnOpenWriterOnceArchivingIsOn() {
        create(CONFIG.withArchive(BOUNDED.withEnabled(false)));
        append(world.await(namespace.openWriter("s")), 0, 1);
        run(10);
        assertThat(metadata().endOfEnded()).isZero();

        setPolicy(BOUNDED);
        run(6);

        assertThat(status().copiedOffset()).isOne();
    }
}
