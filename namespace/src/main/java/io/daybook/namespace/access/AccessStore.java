package io.daybook.namespace.access;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.access.StreamRules.Revoked;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.proto.AccessRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The rules of one namespace in the metadata store. Safe from any thread; what it says comes on the loop.
 *
 * <p>While the store does not answer, the rules that were read last count.
 */
public final class AccessStore {
    private static final Logger LOG = LoggerFactory.getLogger(AccessStore.class);
    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final long PAUSE_NANOS = 100_000_000;

    /** Rules are read so often, whether the store tells of changes or not: a revocation must not wait for a notice that was lost. */
    private static final long LOOK_NANOS = 2_000_000_000;

    /** Revocations are forgotten when no token can be that old. */
    private static final long REVOKED_MILLIS = Duration.ofDays(400).toMillis();

    private final MetaStore store;
    private final String path;
    private final Loop loop;

    public AccessStore(MetaStore store, NamespaceLayout layout, Loop loop) {
        this.store = store;
        this.path = layout.access();
        this.loop = loop;
    }

    /** What is allowed now. */
    public Promise<StreamRules> read() {
        return record().thenApply(StreamRules::of);
    }

    /** Allows more: adds to what the principal may do there. */
    public Promise<StreamRules> allow(Rule more) {
        return changeRule(more, before -> {
            before.addAll(more.permissions());
            return before;
        });
    }

    /** Allows less: takes these permissions away from the rule of that principal and prefix. */
    public Promise<StreamRules> deny(Rule less) {
        return changeRule(less, before -> {
            before.removeAll(less.permissions());
            return before;
        });
    }

    private Promise<StreamRules> changeRule(Rule changed, UnaryOperator<Set<Permission>> change) {
        return change(record -> {
            List<Rule> rules = new ArrayList<>();
            Set<Permission> permissions = EnumSet.noneOf(Permission.class);
            for (Rule rule : StreamRules.of(record.build()).rules()) {
                if (rule.principal().equals(changed.principal())
                        && rule.prefix().equals(changed.prefix())) {
                    permissions.addAll(rule.permissions());
                } else {
                    rules.add(rule);
                }
            }
            Set<Permission> after = change.apply(permissions);
            if (!after.isEmpty()) {
                rules.add(new Rule(changed.principal(), changed.prefix(), after));
            }
            record.clearRules().addAllRules(rules.stream().map(StreamRules::of).toList());
        });
    }

    /** Has tokens count no more, at once and also where they are in use. */
    public Promise<StreamRules> revoke(Revoked revoked) {
        return change(record -> {
            List<Revoked> all = StreamRules.of(record.build()).revoked().stream()
                    .filter(each -> each.millis() > revoked.millis() - REVOKED_MILLIS)
                    .toList();
            record.clearRevocations()
                    .addAllRevocations(all.stream().map(StreamRules::of).toList())
                    .addRevocations(StreamRules.of(revoked));
        });
    }

    /** The key with which proxies of this namespace sign what they ask of each other; {@code fresh} if they have none yet. */
    public Promise<byte[]> proxyKey(byte[] fresh) {
        Promise<byte[]> key = loop.promise();
        Futures.whenDone(
                written(
                        record -> {
                            if (record.getProxyKey().isEmpty()) {
                                record.setProxyKey(ByteString.copyFrom(fresh));
                            }
                        },
                        Deadline.after(loop.clock(), PATIENCE),
                        loop.promise()),
                loop,
                (record, failure) -> {
                    if (record != null) {
                        key.complete(record.getProxyKey().toByteArray());
                    } else {
                        key.completeExceptionally(failure);
                    }
                });
        return key;
    }

    /** Tells {@code told} the rules soon after each change, and now and then. The first time is before the answer completes. */
    public Promise<AutoCloseable> follow(Consumer<StreamRules> told) {
        Promise<AutoCloseable> following = loop.promise();
        Futures.whenDone(read(), loop, (first, failure) -> {
            if (first == null) {
                following.completeExceptionally(failure == null ? new IllegalStateException("no answer") : failure);
            } else {
                told.accept(first);
                following.complete(new Following(told));
            }
        });
        return following;
    }

    private final class Following implements AutoCloseable {
        private final Consumer<StreamRules> told;
        private final MetaStore.Watch watch;
        private boolean reading;
        private boolean unread;
        private boolean closed;

        Following(Consumer<StreamRules> told) {
            this.told = told;
            this.watch = store.watch(path, this::look, loop);
            lookLater();
        }

        private void lookLater() {
            loop.schedule(LOOK_NANOS, () -> {
                if (!closed) {
                    look();
                    lookLater();
                }
            });
        }

        private void look() {
            if (reading || closed) {
                return;
            }
            reading = true;
            Futures.whenDone(read(), loop, (rules, failure) -> {
                reading = false;
                if (closed) {
                    return;
                }
                if (rules != null) {
                    told.accept(rules);
                } else if (!unread) {
                    LOG.warn(
                            "the rules of access at {} cannot be read, those read before still count: {}",
                            path,
                            failure == null ? "no answer" : failure.getMessage());
                }
                unread = rules == null;
            });
        }

        @Override
        public void close() {
            loop.run(() -> {
                closed = true;
                watch.close();
            });
        }
    }

    // ---- the node

    private Promise<AccessRecord> record() {
        return store.getLinearizable(path, loop).thenApply(AccessStore::parse);
    }

    private static AccessRecord parse(MetaStore.@Nullable Node node) {
        try {
            return node == null ? AccessRecord.getDefaultInstance() : AccessRecord.parseFrom(node.data());
        } catch (InvalidProtocolBufferException malformed) {
            throw new StreamException.Corrupt("the rules of access cannot be read", malformed);
        }
    }

    private Promise<StreamRules> change(Consumer<AccessRecord.Builder> change) {
        return written(change, Deadline.after(loop.clock(), PATIENCE), loop.promise())
                .thenApply(StreamRules::of);
    }

    /** Each change may be made twice, since the answer to the first may be lost. */
    private Promise<AccessRecord> written(
            Consumer<AccessRecord.Builder> change, Deadline deadline, Promise<AccessRecord> written) {
        Futures.whenDone(
                store.ensure(path, loop)
                        .thenCompose(made -> store.getLinearizable(path, loop))
                        .thenCompose(node -> {
                            AccessRecord before = parse(node);
                            AccessRecord.Builder next = before.toBuilder().setFormat(1);
                            change.accept(next);
                            AccessRecord after = next.build();
                            int version = node == null ? MetaStore.ANY_VERSION : node.version();
                            return after.equals(before)
                                    ? loop.completed(after)
                                    : store.cas(path, after.toByteArray(), version, loop)
                                            .thenApply(newVersion -> after);
                        }),
                loop,
                (after, failure) -> {
                    if (after != null) {
                        written.complete(after);
                    } else if (failure instanceof MetaException && !deadline.expired(loop.clock())) {
                        loop.schedule(PAUSE_NANOS, () -> written(change, deadline, written));
                    } else {
                        written.completeExceptionally(
                                failure instanceof StreamException
                                        ? failure
                                        : new StreamException.Unavailable(
                                                Outcome.UNKNOWN,
                                                "the rules of access could not be changed: %s"
                                                        .formatted(
                                                                failure == null ? "no answer" : failure.getMessage()),
                                                failure));
                    }
                });
        return written;
    }
}
