package io.daybook.namespace.access;

import com.google.protobuf.ByteString;
import io.daybook.base.Internal;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.access.StreamRules.Revoked;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.NodeContent;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.Outages;
import io.daybook.stream.metadata.proto.AccessRecord;
import io.daybook.stream.metadata.proto.AccessRule;
import io.daybook.stream.metadata.proto.Revocation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Stores the access rules of one namespace in the metadata store.
 *
 * <p>Thread safety: all methods may be called from any thread. Promises complete and listeners run on the loop.
 */
public final class AccessStore {
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(10);
    private static final Backoff BACKOFF = Backoff.fixed(Duration.ofMillis(100));

    /** The rules are polled as well as watched, so that a lost notification cannot delay a revocation for long. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** Revocations are dropped after this time, which is longer than any token is valid. */
    private static final long REVOCATION_LIFETIME_MILLIS = Duration.ofDays(400).toMillis();

    private final MetaStore store;
    private final String path;
    private final String bindingPath;
    private final Loop loop;

    public AccessStore(MetaStore store, NamespaceLayout layout, Loop loop) {
        this.store = store;
        this.path = layout.access();
        this.bindingPath = layout.cluster();
        this.loop = loop;
    }

    public Promise<StreamRules> read() {
        return readNode().thenApply(StreamRules::of);
    }

    /** Adds permissions to the rule with the same principal and prefix, and completes with the new rules. */
    public Promise<StreamRules> allow(Rule added) {
        return changeRule(added, before -> {
            before.addAll(added.permissions());
            return before;
        });
    }

    /** Removes permissions from the rule with the same principal and prefix, and completes with the new rules. */
    public Promise<StreamRules> deny(Rule removed) {
        return changeRule(removed, before -> {
            before.removeAll(removed.permissions());
            return before;
        });
    }

    private Promise<StreamRules> changeRule(Rule changed, UnaryOperator<Set<Permission>> change) {
        return change(accessRecord -> {
            List<Rule> rules = new ArrayList<>();
            Set<Permission> permissions = EnumSet.noneOf(Permission.class);
            for (Rule rule : StreamRules.of(accessRecord.build()).rules()) {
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
            accessRecord
                    .clearRules()
                    .addAllRules(rules.stream().map(StreamRules::of).toList());
        });
    }

    /** Revokes tokens, which also ends the requests that are already using them. Completes with the new rules. */
    public Promise<StreamRules> revoke(Revoked revoked) {
        return change(accessRecord -> {
            List<Revoked> all = StreamRules.of(accessRecord.build()).revoked().stream()
                    .filter(each -> each.millis() > revoked.millis() - REVOCATION_LIFETIME_MILLIS)
                    .toList();
            accessRecord
                    .clearRevocations()
                    .addAllRevocations(all.stream().map(StreamRules::of).toList())
                    .addRevocations(StreamRules.of(revoked));
        });
    }

    /**
     * Adds the rules and revocations of another cluster.
     *
     * @hidden
     */
    @Internal
    public Promise<Void> addAll(List<AccessRule> rules, List<Revocation> revocations) {
        return update(accessRecord -> {
                    Set<AccessRule> allRules = new LinkedHashSet<>(accessRecord.getRulesList());
                    allRules.addAll(rules);
                    Set<Revocation> allRevocations = new LinkedHashSet<>(accessRecord.getRevocationsList());
                    allRevocations.addAll(revocations);
                    accessRecord
                            .clearRules()
                            .addAllRules(allRules)
                            .clearRevocations()
                            .addAllRevocations(allRevocations);
                })
                .thenRun(() -> {});
    }

    /**
     * Returns the key with which the proxies of this namespace sign their requests to each other. If the namespace has
     * no key yet, stores and returns {@code newKey}.
     */
    public Promise<byte[]> proxyKey(byte[] newKey) {
        return update(accessRecord -> {
                    if (accessRecord.getProxyKey().isEmpty()) {
                        accessRecord.setProxyKey(ByteString.copyFrom(newKey));
                    }
                })
                .thenApply(accessRecord -> accessRecord.getProxyKey().toByteArray());
    }

    /**
     * Passes the rules to {@code listener} before the returned promise completes, soon after each change, and also
     * periodically. While the metadata store is unavailable, the listener is not called, so the previous rules stay in
     * force. Closing the result stops the calls.
     *
     * @param listener receives the rules
     * @param onMissing called instead of {@code listener} while the metadata of the namespace is missing. Only a {@link
     *     SameClusterStore} also detects a restore that is in progress, or a different cluster at the same path.
     */
    public Promise<AutoCloseable> follow(Consumer<StreamRules> listener, Runnable onMissing) {
        return Async.on(
                loop,
                () -> read().thenApply(first -> {
                    listener.accept(first);
                    return new Subscription(listener, onMissing);
                }));
    }

    /** Reads the rules at an interval, and whenever the watch reports a change. */
    private final class Subscription implements AutoCloseable {
        private final Consumer<StreamRules> listener;
        private final Runnable onMissing;
        private final PeriodicTask polls;
        private final MetaStore.Watch watch;

        Subscription(Consumer<StreamRules> listener, Runnable onMissing) {
            this.onMissing = onMissing;
            this.listener = listener;
            this.polls =
                    new PeriodicTask(loop, "the refresh of the access rules at " + path, POLL_INTERVAL, this::poll);
            this.watch = store.watch(path, polls::trigger, loop);
            polls.start(POLL_INTERVAL);
        }

        private Promise<Void> poll() {
            return readUnlessMissing().thenAccept(rules -> {
                if (polls.isClosed()) {
                    return;
                }
                if (rules == null) {
                    onMissing.run();
                } else {
                    listener.accept(rules);
                }
            });
        }

        @Override
        public void close() {
            polls.close();
            loop.run(watch::close);
        }
    }

    // ---- reading and writing the ZooKeeper node

    /**
     * Reads the rules, or completes with null if the namespace's metadata is missing. A namespace without rules has no
     * rules node either, so the {@linkplain NamespaceLayout#cluster cluster node} distinguishes the two cases. The
     * namespace's root node cannot do that, because running processes recreate it after a loss.
     */
    private Promise<@Nullable StreamRules> readUnlessMissing() {
        return store.getLinearizable(path, loop)
                .<@Nullable StreamRules>thenCompose(node -> node != null
                        ? loop.<@Nullable StreamRules>completed(StreamRules.of(parse(node)))
                        : store.get(bindingPath, loop)
                                .<@Nullable StreamRules>thenApply(binding -> binding == null ? null : StreamRules.NONE))
                .recover(MetaException.class, failure -> {
                    if (store instanceof SameClusterStore same && same.lost()) {
                        return null;
                    }
                    throw failure;
                });
    }

    private Promise<AccessRecord> readNode() {
        return store.getLinearizable(path, loop).thenApply(AccessStore::parse);
    }

    private static AccessRecord parse(MetaStore.@Nullable Node node) {
        return NodeContent.parse(AccessRecord.parser(), node, "the stored access rules");
    }

    private Promise<StreamRules> change(Consumer<AccessRecord.Builder> change) {
        return update(change).thenApply(StreamRules::of);
    }

    /**
     * Applies {@code change} with compare-and-set. {@code change} must be idempotent, because it is applied again after
     * a lost response.
     */
    private Promise<AccessRecord> update(Consumer<AccessRecord.Builder> change) {
        return Retry.until(
                        loop,
                        Deadline.after(loop.clock(), WRITE_TIMEOUT),
                        BACKOFF,
                        MetaException.class::isInstance,
                        () -> tryUpdate(change))
                .recover(MetaException.class, Outages.unavailable(Outcome.UNKNOWN, "cannot change the access rules"));
    }

    private Promise<AccessRecord> tryUpdate(Consumer<AccessRecord.Builder> change) {
        return store.ensure(path, loop)
                .thenCompose(created -> store.getLinearizable(path, loop))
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
                });
    }
}
