package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.ForwardingMetaStore;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.retention.Janitor;
import io.daybook.sim.SimMetadata;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how the janitor handles failures and shutdown. {@link TruncationTest} covers what it deletes, and when. */
final class JanitorTest {
    private static final Duration LONGER_THAN_ALL_DELAYS = Duration.ofHours(2);

    private final StreamWorld world = new StreamWorld(5);
    private final NamespaceLayout layout = world.layout();
    private final Namespace namespace = world.process("a");
    private final MetaStore operator = world.sim.node("operator").metaStore();
    private final Loop operatorLoop = world.sim.node("operator").loop("tool");

    /** Leaves one stream in the trash, with a ledger and a cursor. */
    private StreamId deletedStream() {
        world.await(namespace.create("s", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        world.await(writer.append(LogRecord.of("x")));
        world.await(namespace.openCursor("s", "c", CursorOptions.DEFAULT)).release();
        world.await(namespace.delete("s"));
        assertThat(world.ledgers.ids()).isNotEmpty();
        return StreamId.parse(trash().get(0));
    }

    private List<String> trash() {
        return world.sim.metadata().children(layout.trashDirectory());
    }

    private static <T> Promise<T> unavailable(Loop loop) {
        return loop.failed(new MetaException(MetaException.Kind.UNAVAILABLE, "injected failure"));
    }

    @Test
    void keepsMalformedTrashNodeAndPurgesOthers() {
        world.sim.tolerate(IllegalStateException.class::isInstance);
        deletedStream();
        StreamId sortsFirst = new StreamId(1);
        world.await(
                operator.create(layout.trash(sortsFirst), new byte[] {-1}, MetaStore.Mode.PERSISTENT, operatorLoop));

        world.janitor();
        world.sim.runFor(LONGER_THAN_ALL_DELAYS);

        assertThat(trash()).containsExactly(sortsFirst.toString());
        assertThat(world.ledgers.ids()).isEmpty();
    }

    @Test
    void skipsMalformedStreamIds() {
        world.sim.tolerate(IllegalArgumentException.class::isInstance);
        deletedStream();
        world.await(operator.ensure(layout.streams() + "/00/0-no-id", operatorLoop));
        world.await(operator.ensure(layout.trashDirectory() + "/0-no-id", operatorLoop));

        world.janitor();
        world.sim.runFor(LONGER_THAN_ALL_DELAYS);

        assertThat(trash()).containsExactly("0-no-id");
        assertThat(world.ledgers.ids()).isEmpty();
    }

    @Test
    void postponesPurgeUntilFailedDeletionSucceeds() {
        StreamId stream = deletedStream();
        AtomicBoolean failing = new AtomicBoolean(true);
        AtomicBoolean parentDeleted = new AtomicBoolean();
        world.janitor(store -> new ForwardingMetaStore(store) {
            @Override
            public Promise<Void> multi(List<MetaStore.Op> operations, Loop loop) {
                String path = operations.isEmpty() ? "" : operations.getLast().path();
                if (path.equals(layout.cursors(stream))) {
                    parentDeleted.set(true);
                }
                boolean isCursor = path.startsWith(layout.cursors(stream) + "/");
                return isCursor && failing.get() ? unavailable(loop) : super.multi(operations, loop);
            }
        });

        world.sim.runFor(LONGER_THAN_ALL_DELAYS);
        assertThat(parentDeleted).isFalse();
        assertThat(trash()).containsExactly(stream.toString());

        failing.set(false);
        world.sim.runFor(LONGER_THAN_ALL_DELAYS);
        assertThat(trash()).isEmpty();
    }

    @Test
    void stopsAPurgeWhoseTrashNodeIsGoneAsAfterARestore() {
        StreamId stream = deletedStream();
        world.janitor(store -> new ForwardingMetaStore(store) {
            @Override
            public Promise<@Nullable List<String>> children(String path, Loop loop) {
                return path.equals(layout.cursors(stream))
                        ? delete(layout.trash(stream), MetaStore.ANY_VERSION, loop)
                                .thenCompose(gone -> super.children(path, loop))
                        : super.children(path, loop);
            }
        });

        world.sim.runFor(LONGER_THAN_ALL_DELAYS);

        assertThat(trash()).isEmpty();
        assertThat(world.sim.metadata().node(layout.stream(stream))).isNotNull();
        assertThat(world.sim.metadata().children(layout.cursors(stream))).isNotEmpty();
    }

    @Test
    void repeatsAPurgeThatARestoreHasUndoneBeforeItsLastStep() {
        StreamId stream = deletedStream();
        SimMetadata.Backup backup = world.sim.metadata().backup();
        AtomicBoolean restored = new AtomicBoolean();
        final class Restoring extends ForwardingMetaStore {
            private final MetaStore store;

            Restoring(MetaStore store) {
                super(store);
                this.store = store;
            }

            @Override
            public MetaStore inSession(long id) {
                return new Restoring(store.inSession(id));
            }

            @Override
            public Promise<Void> delete(String path, int version, Loop loop) {
                if (!path.equals(layout.trash(stream)) || restored.getAndSet(true)) {
                    return super.delete(path, version, loop);
                }
                world.sim.metadata().restore(backup);
                return Async.delay(loop, Duration.ofMinutes(1))
                        .thenCompose(waited -> super.delete(path, version, loop));
            }
        }
        world.janitor(Restoring::new);

        world.sim.runFor(LONGER_THAN_ALL_DELAYS.multipliedBy(2));

        assertThat(restored).isTrue();
        assertThat(world.sim.metadata().node(layout.stream(stream))).isNull();
        assertThat(trash()).isEmpty();
    }

    @Test
    void continuesRoundsAfterFailedListing() {
        deletedStream();
        AtomicBoolean failing = new AtomicBoolean(true);
        world.janitor(store -> new ForwardingMetaStore(store) {
            @Override
            public Promise<@Nullable List<String>> children(String path, Loop loop) {
                return failing.get() ? unavailable(loop) : super.children(path, loop);
            }
        });
        world.sim.runFor(Duration.ofMinutes(5));

        failing.set(false);
        world.sim.runFor(LONGER_THAN_ALL_DELAYS);

        assertThat(trash()).isEmpty();
    }

    @Test
    void releasesLeaderNodeIfClosedDuringElection() {
        deletedStream();
        AtomicBoolean electing = new AtomicBoolean();
        Janitor janitor = world.janitor(store -> new ForwardingMetaStore(store) {
            @Override
            public Promise<@Nullable Node> getLinearizable(String path, Loop loop) {
                electing.set(true);
                return super.getLinearizable(path, loop);
            }
        });
        assertThat(world.sim.runUntil(electing::get, Duration.ofMinutes(1))).isTrue();

        janitor.close();
        world.sim.runFor(LONGER_THAN_ALL_DELAYS);

        assertThat(world.sim.metadata().node(layout.leader())).isNull();
        assertThat(trash()).hasSize(1);
    }

    @Test
    void closeReleasesTheLeaderNode() {
        deletedStream();
        Janitor janitor = world.janitor();
        world.sim.runFor(Duration.ofMinutes(1));
        assertThat(world.sim.metadata().node(layout.leader())).isNotNull();

        janitor.close();
        world.sim.runFor(Duration.ofMinutes(1));

        assertThat(world.sim.metadata().node(layout.leader())).isNull();
    }
}
