package io.daybook.base.seam;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Disk.Access;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The tests that every {@link Disk} must pass in the absence of failures. */
public abstract class DiskContract {

    /** Returns the disk under test. */
    protected abstract Disk disk();

    /** Returns the loop that calls the disk and owns the files. */
    protected abstract Loop loop();

    /** Returns a directory that is empty or does not exist yet. */
    protected abstract Path directory();

    /**
     * Waits, or runs the simulation, until {@code stage} completes. Returns its value or throws its unwrapped failure.
     */
    protected abstract <T> T await(CompletionStage<T> stage);

    @BeforeEach
    void makeDirectory() {
        on(() -> disk().createDirectories(directory(), loop()));
    }

    @Test
    void readsBackWhatWasWritten() {
        DiskFile file = create("a");

        on(() -> file.write(0, text("hello ")));
        on(() -> file.write(6, text("world")));

        assertThat(read(file, 0, 100)).isEqualTo("hello world");
        assertThat(read(file, 4, 3)).isEqualTo("o w");
        assertThat(read(file, 11, 5)).isEmpty();
        assertThat(read(file, 1000, 5)).isEmpty();
        close(file);
    }

    @Test
    void readsZerosWhereNothingWasWritten() {
        DiskFile file = create("a");

        on(() -> file.write(5, text("x")));

        assertThat(read(file, 0, 10)).isEqualTo("\0\0\0\0\0x");
        close(file);
    }

    @Test
    void performsTheOperationsOfAFileInSubmissionOrder() {
        DiskFile file = create("a");
        ByteBuf into = Unpooled.buffer();

        Integer read = on(() -> {
            for (int i = 0; i < 50; i++) {
                file.write(0, text("%03d".formatted(i)));
            }
            file.sync();
            return file.read(0, 3, into);
        });

        assertThat(read).isEqualTo(3);
        assertThat(into.toString(StandardCharsets.UTF_8)).isEqualTo("049");
        into.release();
        close(file);
    }

    @Test
    void releasesWrittenBuffers() {
        DiskFile file = create("a");
        ByteBuf data = text("owned by the file from now on");

        on(() -> file.write(0, data));

        assertThat(data.refCnt()).isZero();
        close(file);
    }

    @Test
    void appendsWhatItReads() {
        DiskFile file = create("a");
        on(() -> file.write(0, text("world")));
        ByteBuf into = text("hello ");

        Integer read = on(() -> file.read(0, 5, into));

        assertThat(read).isEqualTo(5);
        assertThat(into.toString(StandardCharsets.UTF_8)).isEqualTo("hello world");
        into.release();
        close(file);
    }

    @Test
    void completesOnTheOwnersLoop() {
        DiskFile file = create("a");
        CompletableFuture<Boolean> inLoop = new CompletableFuture<>();

        on(() -> file.sync().thenAccept(synced -> inLoop.complete(loop().inLoop())));

        assertThat(await(inLoop)).isTrue();
        close(file);
    }

    @Test
    void reportsItsSizeAndTruncates() {
        DiskFile file = create("a");
        on(() -> file.write(0, text("0123456789")));
        assertThat(on(file::size)).isEqualTo(10L);

        on(() -> file.truncate(4));

        assertThat(on(file::size)).isEqualTo(4L);
        assertThat(read(file, 0, 100)).isEqualTo("0123");
        on(() -> file.write(6, text("x")));
        assertThat(read(file, 0, 100)).as("truncated data does not reappear").isEqualTo("0123\0\0x");
        close(file);
    }

    @Test
    void preallocatesZerosAndKeepsExistingData() {
        DiskFile file = create("a");
        on(() -> file.write(0, text("start")));

        on(() -> file.preallocate(10_000));

        assertThat(on(file::size)).isEqualTo(10_000L);
        assertThat(read(file, 0, 7)).isEqualTo("start\0\0");
        close(file);
    }

    @Test
    void writesAlignedBlocksWithDirectAccess() {
        DiskFile file = on(() -> disk().create(path("direct"), Access.DIRECT, loop()));
        int block = Math.max(512, file.alignment());
        on(() -> file.preallocate(4L * block));

        on(() -> file.write(block, aligned(block, (byte) 7)));
        on(file::sync);

        ByteBuf into = Unpooled.buffer();
        assertThat(on(() -> file.read(block, block, into))).isEqualTo(block);
        assertThat(into.getByte(0)).isEqualTo((byte) 7);
        assertThat(into.getByte(block - 1)).isEqualTo((byte) 7);
        into.release();
        close(file);
    }

    @Test
    void opensACreatedFile() {
        DiskFile written = create("a");
        on(() -> written.write(0, text("kept")));
        on(written::sync);
        close(written);

        DiskFile file = on(() -> disk().open(path("a"), Access.READ, loop()));

        assertThat(read(file, 0, 10)).isEqualTo("kept");
        assertThat(file.path()).isEqualTo(path("a"));
        close(file);
    }

    @Test
    void refusesToWriteToAReadOnlyFile() {
        close(create("a"));
        DiskFile file = on(() -> disk().open(path("a"), Access.READ, loop()));
        ByteBuf data = text("no");

        assertThatThrownBy(() -> on(() -> file.write(0, data))).isInstanceOf(Exception.class);

        assertThat(data.refCnt()).isZero();
        close(file);
    }

    @Test
    void refusesOperationsOnAClosedFile() {
        DiskFile file = create("a");
        close(file);
        ByteBuf data = text("no");

        assertThatThrownBy(() -> on(() -> file.write(0, data))).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> on(file::sync)).isInstanceOf(IOException.class);

        assertThat(data.refCnt()).isZero();
    }

    @Test
    void createsAFileOnlyOnce() {
        close(create("a"));

        assertThatThrownBy(() -> create("a"))
                .isInstanceOf(FileAlreadyExistsException.class)
                .hasMessageContaining("a");
    }

    @Test
    void failsToOpenAMissingFile() {
        assertThatThrownBy(() -> on(() -> disk().open(path("absent"), Access.READ_WRITE, loop())))
                .isInstanceOf(NoSuchFileException.class)
                .hasMessageContaining("absent");
    }

    @Test
    void failsToCreateAFileInAMissingDirectory() {
        assertThatThrownBy(() -> on(() -> disk().create(directory().resolve("absent/a"), Access.READ_WRITE, loop())))
                .isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void renamesOverAnExistingFile() {
        DiskFile first = create("a");
        on(() -> first.write(0, text("new")));
        close(first);
        DiskFile second = create("b");
        on(() -> second.write(0, text("old")));
        close(second);

        on(() -> disk().rename(path("a"), path("b"), loop()));

        assertThat(names()).containsExactly("b");
        DiskFile file = on(() -> disk().open(path("b"), Access.READ, loop()));
        assertThat(read(file, 0, 10)).isEqualTo("new");
        close(file);
    }

    @Test
    void failsToRenameAMissingFile() {
        assertThatThrownBy(() -> on(() -> disk().rename(path("absent"), path("b"), loop())))
                .isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void sharesDataBetweenLinksUntilBothAreDeleted() {
        DiskFile first = create("a");
        on(() -> first.write(0, text("one")));
        on(() -> disk().createDirectories(path("d"), loop()));

        on(() -> disk().link(path("a"), path("d/b"), loop()));
        on(() -> first.write(3, text("two")));
        close(first);
        on(() -> disk().delete(path("a"), loop()));

        DiskFile second = on(() -> disk().open(path("d/b"), Access.READ, loop()));
        assertThat(read(second, 0, 10)).isEqualTo("onetwo");
        close(second);
    }

    @Test
    void failsToLinkOverAnExistingFile() {
        close(create("a"));
        close(create("b"));

        assertThatThrownBy(() -> on(() -> disk().link(path("a"), path("b"), loop())))
                .isInstanceOf(FileAlreadyExistsException.class);
    }

    @Test
    void failsToLinkAMissingFile() {
        assertThatThrownBy(() -> on(() -> disk().link(path("absent"), path("b"), loop())))
                .isInstanceOf(NoSuchFileException.class);
        assertThat(names()).isEmpty();
    }

    @Test
    void deletesFilesAndEmptyDirectories() {
        close(create("a"));
        on(() -> disk().createDirectories(path("d"), loop()));

        on(() -> disk().delete(path("a"), loop()));
        on(() -> disk().delete(path("d"), loop()));

        assertThat(names()).isEmpty();
        assertThatThrownBy(() -> on(() -> disk().delete(path("a"), loop()))).isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void failsToDeleteANonEmptyDirectory() {
        on(() -> disk().createDirectories(path("d/e"), loop()));

        assertThatThrownBy(() -> on(() -> disk().delete(path("d"), loop()))).isInstanceOf(IOException.class);
    }

    @Test
    void keepsReadingAnOpenFileAfterItIsDeleted() {
        DiskFile file = create("a");
        on(() -> file.write(0, text("still here")));

        on(() -> disk().delete(path("a"), loop()));

        assertThat(read(file, 0, 20)).isEqualTo("still here");
        close(file);
    }

    @Test
    void listsNamesInOrder() {
        close(create("b"));
        close(create("a"));
        on(() -> disk().createDirectories(path("c/d"), loop()));
        on(() -> disk().createDirectories(path("c/d"), loop()));

        assertThat(names()).containsExactly("a", "b", "c");
        assertThat(on(() -> disk().list(path("absent"), loop()))).isEmpty();
        on(() -> disk().syncDirectory(directory(), loop()));
    }

    @Test
    void reportsFreeSpace() {
        Disk.Space space = on(() -> disk().space(directory(), loop()));

        assertThat(space.total()).isPositive();
        assertThat(space.usable()).isBetween(0L, space.total());
    }

    @Test
    void keepsManyFilesOpenConcurrently() {
        List<DiskFile> files = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            files.add(create("f" + i));
        }

        for (DiskFile file : files) {
            on(() -> file.write(0, text(file.path().getFileName().toString())));
        }

        for (int i = 0; i < 20; i++) {
            assertThat(read(files.get(i), 0, 10)).isEqualTo("f" + i);
        }
        files.forEach(this::close);
    }

    // ---- helpers

    /** Starts an operation on the loop, and waits for its result. */
    protected final <T> T on(Supplier<? extends CompletionStage<T>> operation) {
        CompletableFuture<T> response = new CompletableFuture<>();
        loop().execute(() -> {
            try {
                operation.get().whenComplete((value, failure) -> {
                    if (failure == null) {
                        response.complete(value);
                    } else {
                        response.completeExceptionally(failure);
                    }
                });
            } catch (Throwable failure) {
                response.completeExceptionally(failure);
            }
        });
        return await(response);
    }

    protected final Path path(String name) {
        return directory().resolve(name);
    }

    protected final DiskFile create(String name) {
        return on(() -> disk().create(path(name), Access.READ_WRITE, loop()));
    }

    protected final String read(DiskFile file, long position, int length) {
        ByteBuf into = Unpooled.buffer();
        try {
            int read = on(() -> file.read(position, length, into));
            assertThat(read).isEqualTo(into.readableBytes());
            return into.toString(StandardCharsets.UTF_8);
        } finally {
            into.release();
        }
    }

    protected final void close(DiskFile file) {
        on(file::close);
    }

    protected static ByteBuf text(String text) {
        return Unpooled.copiedBuffer(text, StandardCharsets.UTF_8);
    }

    private List<String> names() {
        return on(() -> disk().list(directory(), loop()));
    }

    /** Returns a buffer whose address is a multiple of its size, as direct I/O requires. */
    private static ByteBuf aligned(int size, byte fill) {
        ByteBuf allocation = Unpooled.directBuffer(2 * size);
        int from = allocation.hasMemoryAddress() ? (int) ((size - allocation.memoryAddress() % size) % size) : 0;
        ByteBuf part = allocation.slice(from, size);
        for (int i = 0; i < size; i++) {
            part.setByte(i, fill);
        }
        return part;
    }
}
