package io.daybook.bookie.disk;

import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Monitors the free space in a bookie's directories, and decides whether the bookie is writable or read-only.
 *
 * <p>The bookie becomes read-only when any directory has less than {@link Limits#readOnlyBelow} free, or cannot be
 * checked. It becomes writable again when every directory has at least {@link Limits#writableFrom} free. The gap
 * between the two thresholds prevents flapping. The listener is notified of each change.
 *
 * <p>Thread safety: all state belongs to the loop passed to {@code start}.
 */
public final class DiskWatch {
    private final Disk disk;
    private final Supplier<List<Path>> directories;
    private final LimitsProvider limits;
    private final Duration every;
    private final Loop loop;
    private final Listener listener;

    private boolean readOnly;
    private boolean closed;
    private Loop.@Nullable Timer timer;

    private DiskWatch(
            Disk disk,
            Supplier<List<Path>> directories,
            LimitsProvider limits,
            Duration every,
            Loop loop,
            Listener listener) {
        this.disk = disk;
        this.directories = directories;
        this.limits = limits;
        this.every = every;
        this.loop = loop;
        this.listener = listener;
    }

    /**
     * The free-space thresholds of a directory.
     *
     * @param readOnlyBelow the free space below which the bookie rejects normal adds
     * @param writableFrom the free space at which the bookie becomes writable again; at least {@code readOnlyBelow}
     * @param every the interval between checks
     */
    public record Limits(DataSize readOnlyBelow, DataSize writableFrom, Duration every) {
        public Limits {
            Check.argument(
                    writableFrom.compareTo(readOnlyBelow) >= 0,
                    "a bookie that is read-only below %s of free space cannot be writable again from %s",
                    readOnlyBelow,
                    writableFrom);
            Check.argument(
                    !every.isNegative() && !every.isZero(),
                    "the interval between free space checks must be positive, but is %s",
                    every);
        }
    }

    /** Supplies the thresholds for each directory. */
    public interface LimitsProvider {

        /** Returns the thresholds for a directory whose file system has a size of {@code total} bytes. */
        Limits of(Path directory, long total);
    }

    /** Receives state changes, on the watch's loop. */
    public interface Listener {

        /**
         * Called when the bookie becomes read-only or writable.
         *
         * @param reason a message for the operator, which names the directory that caused the read-only state
         */
        void onChange(boolean readOnly, String reason);

        /** Called after each successful check of a directory. */
        default void onChecked(Path directory, Disk.Space space, Limits limits) {}

        /** Returns whether the bookie can stay writable although {@code directory} cannot be checked. */
        default boolean isDispensable(Path directory) {
            return false;
        }
    }

    /** Starts to monitor a fixed list of directories, all with the same thresholds. */
    public static Promise<DiskWatch> start(
            Disk disk, List<Path> directories, Limits limits, Loop loop, Listener listener) {
        return start(disk, () -> directories, limits, loop, listener);
    }

    /** Starts to monitor a changing list of directories, all with the same thresholds. */
    public static Promise<DiskWatch> start(
            Disk disk, Supplier<List<Path>> directories, Limits limits, Loop loop, Listener listener) {
        return start(disk, directories, (directory, total) -> limits, limits.every(), loop, listener);
    }

    /**
     * Checks the directories now, and then periodically. The bookie is considered writable until the first check.
     *
     * @param directories supplies the directories to check; called on {@code loop} before each check
     * @return a promise that completes after the first check
     */
    public static Promise<DiskWatch> start(
            Disk disk,
            Supplier<List<Path>> directories,
            LimitsProvider limits,
            Duration every,
            Loop loop,
            Listener listener) {
        var watch = new DiskWatch(disk, directories, limits, every, loop, listener);
        Promise<DiskWatch> started = loop.promise();
        loop.run(() -> watch.check(() -> started.complete(watch)));
        return started;
    }

    /** Returns whether the bookie should be read-only. Must be called on the watch's loop. */
    public boolean readOnly() {
        return readOnly;
    }

    /** Stops monitoring. Must be called on the watch's loop. */
    public void close() {
        closed = true;
        if (timer != null) {
            timer.cancel();
        }
    }

    /**
     * The result of a check, accumulated over the directories.
     *
     * @param readOnlyReason why the bookie must be read-only, or null if there is no such reason
     * @param enoughSpace whether every directory has enough free space to leave the read-only state
     */
    private record CheckResult(@Nullable String readOnlyReason, boolean enoughSpace) {
        CheckResult and(Path directory, long usable, Limits limits) {
            if (readOnlyReason == null && usable < limits.readOnlyBelow().bytes()) {
                return new CheckResult(
                        "%s has %s free, less than %s: new entries are rejected until %s are free"
                                .formatted(
                                        directory,
                                        DataSize.bytes(usable),
                                        limits.readOnlyBelow(),
                                        limits.writableFrom()),
                        false);
            }
            return new CheckResult(
                    readOnlyReason,
                    enoughSpace && usable >= limits.writableFrom().bytes());
        }
    }

    private void check(Runnable onDone) {
        check(directories.get(), 0, new CheckResult(null, true), onDone);
    }

    private void check(List<Path> all, int index, CheckResult soFar, Runnable onDone) {
        if (closed) {
            return;
        }
        if (index == all.size()) {
            decide(soFar);
            timer = loop.schedule(every.toNanos(), () -> check(() -> {}));
            onDone.run();
            return;
        }
        Path directory = all.get(index);
        disk.space(directory, loop).whenComplete((space, failure) -> {
            CheckResult updated = soFar;
            if (failure == null) {
                Limits thresholds = limits.of(directory, space.total());
                listener.onChecked(directory, space, thresholds);
                updated = soFar.and(directory, space.usable(), thresholds);
            } else if (!listener.isDispensable(directory)) {
                // A failed check of a dispensable directory is ignored. The next write to that directory detects the
                // failure.
                updated = new CheckResult(
                        "cannot check the free space of %s (%s): new entries are rejected until the check succeeds"
                                .formatted(directory, failure),
                        false);
            }
            check(all, index + 1, updated, onDone);
        });
    }

    private void decide(CheckResult check) {
        boolean wasReadOnly = readOnly;
        readOnly = check.readOnlyReason() != null || (readOnly && !check.enoughSpace());
        if (readOnly != wasReadOnly) {
            listener.onChange(
                    readOnly,
                    check.readOnlyReason() != null
                            ? check.readOnlyReason()
                            : "enough disk space is free again, and new entries are accepted");
        }
    }
}
