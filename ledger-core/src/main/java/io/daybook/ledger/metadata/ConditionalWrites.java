package io.daybook.ledger.metadata;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.base.seam.MetaStore.Op;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Conditional metadata writes whose outcome is always determined. If a response is lost, the node is read back, with
 * retries and without a deadline (R7).
 *
 * <p>A write is repeated only if that read shows the node unchanged. The repetition has the same condition as the first
 * attempt, so at most one of them is applied, even if the first arrives late. After a restore from a backup, the same version does not
 * show that the node is unchanged, so the write ends with a conflict.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop, and fail with
 * {@link MetaException}: UNAVAILABLE or REFUSED if nothing was written, and AMBIGUOUS only if the store was closed
 * before the outcome was known.
 */
public final class ConditionalWrites {
    private static final int UPDATE_ATTEMPTS_MAX = 16;

    private final MetaStore store;

    public ConditionalWrites(MetaStore store) {
        this.store = store;
    }

    /**
     * Creates a node. Completes with a conflict if the node exists, unless {@code ownWriteCheck} attributes it to this
     * call. Fails with NO_NODE if the parent is missing.
     */
    public Promise<WriteOutcome> create(String path, byte[] data, Mode mode, OwnWriteCheck ownWriteCheck, Loop loop) {
        Check.argument(
                mode != Mode.EPHEMERAL_SEQUENTIAL, "a sequential node cannot be identified after a lost response");
        return start(
                path,
                loop,
                () -> store.create(path, data, mode, loop)
                        .thenApply(created -> (WriteOutcome) new WriteOutcome.Applied(0)),
                Kind.NODE_EXISTS,
                (node, responseLost) -> {
                    if (node == null) {
                        return null;
                    }
                    return ownWriteCheck.isOwnWrite(node, responseLost)
                            ? new WriteOutcome.Applied(node.version())
                            : new WriteOutcome.Conflict(node);
                });
    }

    /** Replaces the data of a node if it has {@code expectedVersion}, which must not be negative. */
    public Promise<WriteOutcome> cas(String path, byte[] data, int expectedVersion, Loop loop) {
        Check.argument(expectedVersion >= 0, "an unconditional write of %s is not allowed (R6)", path);
        return start(
                path,
                loop,
                () -> store.cas(path, data, expectedVersion, loop)
                        .thenApply(version -> (WriteOutcome) new WriteOutcome.Applied(version)),
                Kind.BAD_VERSION,
                (node, responseLost) -> {
                    if (node == null) {
                        return WriteOutcome.GONE;
                    }
                    if (node.version() == expectedVersion) {
                        return null;
                    }
                    return responseLost && node.version() == expectedVersion + 1 && Arrays.equals(node.data(), data)
                            ? new WriteOutcome.Applied(node.version())
                            : new WriteOutcome.Conflict(node);
                });
    }

    /**
     * Deletes a node if it has {@code expectedVersion}, which must not be negative. Completes with
     * {@link WriteOutcome.Gone} if the node does not exist. Fails with NOT_EMPTY if it has children.
     */
    public Promise<WriteOutcome> delete(String path, int expectedVersion, Loop loop) {
        Check.argument(expectedVersion >= 0, "an unconditional deletion of %s is not allowed (R6)", path);
        return start(
                path,
                loop,
                () -> store.delete(path, expectedVersion, loop)
                        .thenApply(deleted -> (WriteOutcome) new WriteOutcome.Applied(expectedVersion)),
                Kind.BAD_VERSION,
                (node, responseLost) -> {
                    if (node == null) {
                        return WriteOutcome.GONE;
                    }
                    return node.version() == expectedVersion ? null : new WriteOutcome.Conflict(node);
                });
    }

    /** Creates {@code path} and its missing parents as empty nodes. This is idempotent, so it is simply retried. */
    public Promise<Void> ensure(String path, Loop loop) {
        return MetaFailures.retry(
                loop, failure -> MetaFailures.kind(failure) == Kind.AMBIGUOUS, () -> store.ensure(path, loop));
    }

    /** Creates a persistent node. After a lost response, a node with the same bytes counts as created by this call. */
    public Promise<WriteOutcome> create(String path, byte[] data, Loop loop) {
        return create(path, data, Mode.PERSISTENT, OwnWriteCheck.sameBytes(data), loop);
    }

    /** Creates a persistent node as {@link #create(String, byte[], Loop)} does, after creating its missing parents. */
    public Promise<WriteOutcome> createWithParents(String path, byte[] data, Loop loop) {
        return ensure(parent(path), loop).thenCompose(done -> create(path, data, loop));
    }

    /**
     * Reads a persistent node linearizably and replaces its data by compare-and-set, or creates it with its parents.
     * Starts again after a conflict, and fails with BAD_VERSION after 16 conflicts.
     *
     * @param change maps the current node, or null if there is none, to the new data, or to null to write nothing
     */
    public Promise<Void> update(String path, Function<@Nullable Node, byte @Nullable []> change, Loop loop) {
        return Async.on(loop, () -> update(path, change, UPDATE_ATTEMPTS_MAX, loop));
    }

    private Promise<Void> update(
            String path, Function<@Nullable Node, byte @Nullable []> change, int attemptsLeft, Loop loop) {
        if (attemptsLeft == 0) {
            String message = "cannot update %s: it was changed concurrently %d times; try again";
            return loop.failed(new MetaException(Kind.BAD_VERSION, message.formatted(path, UPDATE_ATTEMPTS_MAX)));
        }
        return store.getLinearizable(path, loop).thenCompose(node -> {
            byte[] data = change.apply(node);
            if (data == null) {
                return loop.completed(null);
            }
            Promise<WriteOutcome> write =
                    node == null ? createWithParents(path, data, loop) : cas(path, data, node.version(), loop);
            // Another process may have removed the new, still empty parent.
            return MetaFailures.recover(write, Kind.NO_NODE, () -> loop.completed(WriteOutcome.GONE))
                    .thenCompose(outcome -> outcome instanceof WriteOutcome.Applied
                            ? loop.completed(null)
                            : update(path, change, attemptsLeft - 1, loop));
        });
    }

    /**
     * Deletes the ancestors of {@code path} that lie below {@code root}, as long as they are empty. Never fails: an
     * empty node that is left behind is harmless, and the next deletion below it tries again.
     */
    public Promise<Void> deleteEmptyParents(String path, String root, Loop loop) {
        String parent = parent(path);
        return parent.equals(root)
                ? loop.completed(null)
                : store.delete(parent, MetaStore.ANY_VERSION, loop)
                        .thenCompose(deleted -> deleteEmptyParents(parent, root, loop))
                        .recoverWith(MetaException.class, notEmpty -> loop.completed(null));
    }

    static String parent(String path) {
        return path.substring(0, path.lastIndexOf('/'));
    }

    /**
     * Applies {@code operations} atomically. Fails with the kind of the first operation that is rejected.
     *
     * @param witness a node that the operations change in a way that no other process does
     * @param wasApplied decides from that node, after a lost response, whether the operations were applied
     */
    public Promise<Void> multi(List<Op> operations, String witness, Predicate<@Nullable Node> wasApplied, Loop loop) {
        Promise<WriteOutcome> write = start(
                witness,
                loop,
                () -> store.multi(operations, loop).thenApply(done -> (WriteOutcome) new WriteOutcome.Applied(0)),
                null,
                (node, responseLost) -> wasApplied.test(node) ? new WriteOutcome.Applied(0) : null);
        return write.thenAccept(done -> {});
    }

    /** Decides whether an existing node was created by this call or by another process. */
    @FunctionalInterface
    public interface OwnWriteCheck {

        /** Never attributes a node to this call. Use it only where a conflict is as good as a success. */
        OwnWriteCheck NEVER = (node, responseLost) -> false;

        /**
         * Returns whether {@code node} was created by this call.
         *
         * @param responseLost whether the response to any attempt of this call was lost. If no response was lost, only
         *     unique content, such as a random token, proves that this call created the node.
         */
        boolean isOwnWrite(Node node, boolean responseLost);

        /** Attributes a node with the same bytes to this call, but only after a lost response. */
        static OwnWriteCheck sameBytes(byte[] data) {
            return (node, responseLost) -> responseLost && Arrays.equals(node.data(), data);
        }
    }

    private Promise<WriteOutcome> start(
            String path,
            Loop loop,
            Supplier<Promise<WriteOutcome>> request,
            @Nullable Kind conflict,
            Resolver resolver) {
        return Async.on(loop, new Write(path, loop, request, conflict, resolver)::attempt);
    }

    /** Derives the outcome of a write from the current node. */
    private interface Resolver {
        /** Returns null if the write has certainly not been applied, so that it may be attempted again. */
        @Nullable
        WriteOutcome resolve(@Nullable Node node, boolean responseLost);
    }

    /** The attempts of one write. All state belongs to the loop. */
    private final class Write {
        private final String path;
        private final Loop loop;
        private final Supplier<Promise<WriteOutcome>> request;
        /** The failure that indicates a competing write. Null for a transaction, whose failures are all final. */
        private final @Nullable Kind conflict;

        private final Resolver resolver;
        /** Whether the response to any attempt was lost, so that the write may have been applied. */
        private boolean responseLost;

        private int failures;
        private final long generation = store.generation();

        Write(
                String path,
                Loop loop,
                Supplier<Promise<WriteOutcome>> request,
                @Nullable Kind conflict,
                Resolver resolver) {
            this.path = path;
            this.loop = loop;
            this.request = request;
            this.conflict = conflict;
            this.resolver = resolver;
        }

        Promise<WriteOutcome> attempt() {
            if (generation != store.generation() && conflict != Kind.NODE_EXISTS) {
                return readBack(() -> loop.failed(restored()));
            }
            return request.get().recoverWith(Exception.class, failure -> {
                Kind kind = MetaFailures.kind(failure);
                responseLost |= kind == Kind.AMBIGUOUS;
                if (kind == Kind.NO_NODE && conflict != null) {
                    // For a creation, the missing node is the parent.
                    return conflict == Kind.NODE_EXISTS ? loop.failed(failure) : loop.completed(WriteOutcome.GONE);
                }
                if (conflict != null && kind == conflict || responseLost && MetaFailures.isUnanswered(failure)) {
                    return readBack(() -> Async.delay(loop, MetaFailures.BACKOFF.delay(++failures, failure))
                            .thenCompose(elapsed -> attempt()));
                }
                // A transaction may have been rejected only because an earlier attempt of the same transaction was
                // applied late. Read the node back to find out.
                return responseLost && conflict == null ? readBack(() -> loop.failed(failure)) : fail(failure);
            });
        }

        private Promise<WriteOutcome> readBack(Supplier<Promise<WriteOutcome>> ifNotApplied) {
            return MetaFailures.untilAnswered(loop, () -> store.getLinearizable(path, loop))
                    .recoverWith(Exception.class, this::fail)
                    .thenCompose(node -> {
                        WriteOutcome outcome = resolver.resolve(node, responseLost);
                        if (outcome != null) {
                            return loop.completed(outcome);
                        }
                        if (generation == store.generation() || conflict == Kind.NODE_EXISTS) {
                            return ifNotApplied.get();
                        }
                        return conflict != null && node != null
                                ? loop.completed(new WriteOutcome.Conflict(node))
                                : loop.failed(restored());
                    });
        }

        private MetaException restored() {
            return new MetaException(
                    Kind.BAD_VERSION, "the metadata was restored during a write of %s; try again".formatted(path));
        }

        private <T extends @Nullable Object> Promise<T> fail(Exception failure) {
            String message = "cannot determine whether %s was written: %s".formatted(path, failure.getMessage());
            return loop.failed(responseLost ? new MetaException(Kind.AMBIGUOUS, message, failure) : failure);
        }
    }
}
