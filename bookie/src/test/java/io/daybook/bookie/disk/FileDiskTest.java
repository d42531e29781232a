package io.daybook.bookie.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.Disk.Access;
import io.daybook.base.seam.DiskContract;
import io.daybook.base.seam.DiskFile;
import io.daybook.base.seam.DiskFullException;
import io.daybook.base.seam.FileRanges;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.DirectMemory;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimWorld;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the real disk, both from a loop that may block and from one that may not. */
class FileDiskTest {

    /** Lists a directory, and renames each file in it to an ASCII-only name. */
    public static final class Renames {
        public static void main(String[] words) {
            Path directory = Path.of(words[0]);
            try (ThreadLoop loop = ThreadLoop.start("main", SystemClock.INSTANCE)) {
                FileDisk disk = new FileDisk(List.of(loop));
                CompletableFuture<Void> done = new CompletableFuture<>();
                loop.execute(() -> disk.list(directory, loop).thenAccept(names -> {
                    for (String name : names) {
                        Path to = directory.resolve(Layout.entryLogName(Layout.entryLogNumber(name)));
                        disk.rename(Layout.file(directory, name), to, loop).thenRun(() -> done.complete(null));
                    }
                }));
                done.join();
            }
        }
    }

    /** Uses /dev/full, on which every write fails for lack of space. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void reportsAFullDisk() {
        try (ThreadLoop loop = ThreadLoop.start("main", SystemClock.INSTANCE)) {
            FileDisk disk = new FileDisk(List.of(loop));
            CompletableFuture<Void> written = new CompletableFuture<>();
            loop.execute(() -> disk.open(Path.of("/dev/full"), Access.READ_WRITE, loop)
                    .thenCompose(file -> file.write(0, Unpooled.wrappedBuffer(new byte[10]))
                            .whenComplete((done, failure) -> file.close()))
                    .whenComplete((done, failure) -> written.completeExceptionally(Futures.cause(failure))));

            assertThatThrownBy(written::join).hasCauseInstanceOf(DiskFullException.class);
        }
    }

    @Test
    void openingForWritingWaitsForAFileDescriptor() {
        SimWorld world = new SimWorld(1);
        SimLoop loop = world.node("b1").loop("flush");
        AtomicInteger attempts = new AtomicInteger();
        Promise<String> opened = loop.promise();
        loop.execute(() -> opened.follow(FileDisk.runWithRetry(loop, loop, () -> {
            if (attempts.incrementAndGet() < 3) {
                throw new FileSystemException("/data/entries", null, "Too many open files");
            }
            return "opened";
        })));

        world.runFor(Duration.ofMillis(1500));
        assertThat(opened).isNotDone();
        world.runFor(Duration.ofSeconds(1));

        assertThat(opened).isCompletedWithValue("opened");
    }

    /**
     * File names are bytes on disk. Java would decode each byte of such a name as a question mark, and then not find
     * the file.
     */
    @Test
    void findsFilesWhoseNamesTheDefaultCharsetCannotEncode(@TempDir Path directory) throws Exception {
        Path files = Files.createDirectory(directory.resolve("files"));
        Files.createFile(files.resolve("entries-۰۰۰۰۰۰۰۰۰۰۴۲.log"));
        ProcessBuilder other = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx32m",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        Renames.class.getName(),
                        files.toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile());
        other.environment().put("LC_ALL", "POSIX");

        int status = other.start().waitFor();

        assertThat(status).as(Files.readString(directory.resolve("log"))).isZero();
        assertThat(files.resolve("entries-000000000042.log")).exists();
    }

    abstract static class Contract extends DiskContract {
        @TempDir
        Path directory;

        final ThreadLoop owner = ThreadLoop.start("owner", SystemClock.INSTANCE);
        final ThreadLoop reader = ThreadLoop.start("reader", SystemClock.INSTANCE);
        final FileDisk disk = new FileDisk(List.of(reader));

        @AfterEach
        void closeLoops() {
            owner.close();
            reader.close();
        }

        @Override
        protected Disk disk() {
            return disk;
        }

        @Override
        protected Path directory() {
            return directory.resolve("files");
        }

        @Override
        protected <T> T await(CompletionStage<T> stage) {
            return FileDiskTest.await(stage);
        }
    }

    @Nested
    class FromALoopThatMayBlock extends Contract {
        @Override
        protected Loop loop() {
            return owner;
        }

        @Test
        void completesSynchronously() {
            Path file = directory.resolve("f");

            boolean done = ask(
                    owner,
                    () -> CompletableFuture.completedFuture(
                            disk.create(file, Access.READ_WRITE, owner).isDone()));

            assertThat(done).isTrue();
        }
    }

    @Nested
    class FromALoopThatMayNotBlock extends Contract {
        private final Loop loop = new NoBlocking(owner);

        @Override
        protected Loop loop() {
            return loop;
        }

        @Test
        void failsWithoutBlockingLoops() {
            var alone = new FileDisk(List.of());

            assertThatThrownBy(() -> alone.list(directory, loop)).isInstanceOf(IllegalStateException.class);
            assertThatThrownBy(() -> new FileDisk(List.of(loop))).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Nested
    class WithDirectIo {
        @TempDir
        Path directory;

        private final ThreadLoop owner = ThreadLoop.start("owner", SystemClock.INSTANCE);
        private final FileDisk disk = new FileDisk(List.of());

        @AfterEach
        void closeLoop() {
            owner.close();
        }

        private ByteBuf alignedBlocks(int length, long seed) {
            ByteBuffer bytes = ByteBuffer.allocateDirect(length + 4096)
                    .alignedSlice(4096)
                    .limit(length)
                    .slice();
            byte[] random = new byte[length];
            new Random(seed).nextBytes(random);
            return Unpooled.wrappedBuffer(bytes.put(random).flip());
        }

        @Test
        void reusesItsBufferWhenPreallocatingInManySteps() {
            DiskFile file = ask(owner, () -> disk.create(directory.resolve("f"), Access.DIRECT, owner));
            long before = DirectMemory.used();
            for (int step = 1; step <= 32; step++) {
                long size = (long) step << 20;
                ask(owner, () -> file.preallocate(size));
            }

            assertThat(DirectMemory.used() - before).isLessThan(4 << 20);
            assertThat(ask(owner, file::size)).isEqualTo(32L << 20);
            ask(owner, file::close);
        }

        @Test
        void readsAnyPartOfWhatWasWrittenInBlocks() {
            DiskFile file = ask(owner, () -> disk.create(directory.resolve("f"), Access.DIRECT, owner));
            int size = 3 << 20;
            ByteBuf expected = alignedBlocks(size, 1);
            ask(owner, () -> file.write(0, expected.retainedDuplicate()));
            ask(owner, file::sync);
            var random = new Random(2);
            for (int i = 0; i < 40; i++) {
                int from = random.nextInt(size);
                int length = 1 + random.nextInt(i % 2 == 0 ? 5_000 : 2 << 20);
                ByteBuf into = Unpooled.buffer();

                int count = ask(owner, () -> file.read(from, length, into));

                assertThat(count).isEqualTo(Math.min(length, size - from));
                assertThat(into).isEqualTo(expected.slice(from, count));
            }
            assertThat(size % file.alignment()).isZero();
            assertThat(expected.release()).isTrue();
            ask(owner, file::close);
        }

        @Test
        void preallocatesZerosWithoutChangingExistingData() throws Exception {
            DiskFile file = ask(owner, () -> disk.create(directory.resolve("f"), Access.DIRECT, owner));
            ByteBuf first = alignedBlocks(8192, 3);
            byte[] expected = new byte[4 << 20];
            first.getBytes(0, expected, 0, 8192);

            ask(owner, () -> file.write(0, first));
            ask(owner, () -> file.preallocate(4 << 20));
            ask(owner, () -> file.preallocate(1 << 20));

            assertThat(Files.readAllBytes(directory.resolve("f"))).isEqualTo(expected);
            assertThat(first.refCnt()).isZero();
            ask(owner, file::close);
        }
    }

    @TempDir
    private Path directory;

    @Test
    void createsFilesWithOwnerOnlyPermissions() throws Exception {
        ThreadLoop owner = ThreadLoop.start("owner", SystemClock.INSTANCE);
        var disk = new FileDisk(List.of());

        ask(owner, () -> disk.createDirectories(directory.resolve("a/b"), owner));
        DiskFile file = ask(owner, () -> disk.create(directory.resolve("a/b/f"), Access.READ_WRITE, owner));
        ask(owner, file::close);

        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve("a/b/f"))))
                .isEqualTo("rw-------");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve("a"))))
                .isEqualTo("rwx------");
        owner.close();
    }

    /** Starts an operation on the loop, and waits for its result. */
    private static <T> T ask(Loop loop, Supplier<? extends CompletionStage<T>> question) {
        var response = new CompletableFuture<T>();
        loop.execute(() -> question.get().whenComplete((value, failure) -> {
            if (failure == null) {
                response.complete(value);
            } else {
                response.completeExceptionally(failure);
            }
        }));
        return await(response);
    }

    private static <T> T await(CompletionStage<T> stage) {
        try {
            return stage.toCompletableFuture().orTimeout(20, TimeUnit.SECONDS).join();
        } catch (CompletionException e) {
            FileDiskTest.<RuntimeException>throwAsIs(e.getCause());
            throw e;
        }
    }

    @SuppressWarnings("unchecked")
    private static <E extends Throwable> void throwAsIs(Throwable thrown) throws E {
        throw (E) thrown;
    }

    /** A loop that reports that it must not block. */
    private record NoBlocking(Loop loop) implements Loop {
        @Override
        public String name() {
            return loop.name();
        }

        @Override
        public boolean inLoop() {
            return loop.inLoop();
        }

        @Override
        public void execute(Runnable task) {
            loop.execute(task);
        }

        @Override
        public Timer schedule(long delayNanos, Runnable task) {
            return loop.schedule(delayNanos, task);
        }

        @Override
        public void afterPass(Runnable task) {
            loop.afterPass(task);
        }

        @Override
        public boolean mayBlock() {
            return false;
        }

        @Override
        public Clock clock() {
            return loop.clock();
        }

        @Override
        public <T> Promise<T> promise() {
            return new Promise<>(this);
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void keepsALentFileOpenUntilItIsReturned(@TempDir Path directory) throws IOException {
        Path path = Files.write(directory.resolve("file"), new byte[100]);
        try (ThreadLoop loop = ThreadLoop.start("main", SystemClock.INSTANCE)) {
            DiskFile file = Async.on(loop, () -> new FileDisk(List.of(loop)).open(path, Access.READ, loop))
                    .join();
            assertThatThrownBy(() -> Async.on(loop, () -> file.lend(List.of(new FileRanges.Range(90, 11))))
                            .join())
                    .hasCauseInstanceOf(EOFException.class);
            FileRanges lent = Async.on(loop, () -> file.lend(List.of(new FileRanges.Range(90, 10))))
                    .join();

            Async.on(loop, file::close).join();
            Async.on(loop, file::close).join();
            assertThat(lent.channel().isOpen()).isTrue();
            lent.release();
            Awaitility.await().until(() -> !lent.channel().isOpen());
        }
    }
}
