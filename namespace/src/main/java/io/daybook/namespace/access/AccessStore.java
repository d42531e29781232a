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
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.NodeContent;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.Outages;
import io.daybook.stream.metadata.proto.AccessRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Stores the access rules, ACLs and users of one namespace in the metadata store.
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

    /** ACLs and users leave part of a node's 1 MiB free, so that rules and revocations can still be added. */
    private static final int GROWTH_BYTES_MAX = 900_000;

    private record Decoded(AccessRecord record, StreamRules rules) {}

    private final MetaStore store;
    private final String path;
    private final String bindingPath;
    private final NamespaceFeatures features;
    private final Loop loop;

    // Both are confined to the loop.
    private Decoded decoded = new Decoded(AccessRecord.getDefaultInstance(), StreamRules.NONE);
    private Promise<Boolean> lastUpdate;

    public AccessStore(MetaStore store, NamespaceLayout layout, Loop loop) {
        this.store = store;
        this.path = layout.access();
        this.bindingPath = layout.cluster();
        this.features = new NamespaceFeatures(store, layout, loop);
        this.loop = loop;
        this.lastUpdate = loop.completed(true);
    }

    public Promise<StreamRules> read() {
        return store.getLinearizable(path, loop).thenApply(node -> decode(parse(node)));
    }

    /** Adds permissions to the rule with the same principal and prefix, and completes with the new rules. */
    public Promise<StreamRules> allow(Rule added) {
        return change(rules -> rules.withPermissions(added, true));
    }

    /** Removes permissions from the rule with the same principal and prefix, and completes with the new rules. */
    public Promise<StreamRules> deny(Rule removed) {
        return change(rules -> rules.withPermissions(removed, false));
    }

    /** Grants or withdraws the permission to manage ACLs and users, and completes with the new rules. */
    public Promise<StreamRules> setSecurity(String principal, boolean granted) {
        StreamRules.checkPrincipal(principal);
        return change(rules -> rules.withSecurity(principal, granted));
    }

    /** Revokes credentials, which also ends the requests that are already using them. Completes with the new rules. */
    public Promise<StreamRules> revoke(Revoked revoked) {
        return change(rules -> rules.withRevoked(StreamRules.union(
                rules.revoked().stream()
                        // Unlike a token, a password does not expire.
                        .filter(each -> each.millis() > revoked.millis() - REVOCATION_LIFETIME_MILLIS
                                || rules.users().containsKey(each.principal()))
                        .toList(),
                List.of(includingPassword(revoked, rules)))));
    }

    /** Extends a revocation to the principal's password, which a process with a faster clock may have stored. */
    private static Revoked includingPassword(Revoked revoked, StreamRules rules) {
        User user = revoked.token().isEmpty() ? rules.users().get(revoked.principal()) : null;
        return user == null
                ? revoked
                : new Revoked("", revoked.principal(), Math.max(revoked.millis(), user.changedMillis()));
    }

    /**
     * Adds ACLs, all or none. Fails with Invalid if there is no space for them, or if a running proxy of an earlier
     * release could permit what they deny.
     *
     * @hidden
     */
    @Internal
    public Promise<Void> addAcls(Collection<Acl> added) {
        return checkEarlierProxies(added)
                .thenCompose(checked -> changeWithinLimit(
                        rules -> rules.withAcls(StreamRules.union(rules.acls().all(), added))));
    }

    private Promise<Void> checkEarlierProxies(Collection<Acl> added) {
        Acl uncovered = added.stream()
                .filter(acl -> acl.deny() && !AccessFormat.barriersCover(acl))
                .findFirst()
                .orElse(null);
        if (uncovered == null) {
            return loop.completed(null);
        }
        return features.proxiesWithoutAcls()
                .recover(MetaException.class, Outages.unavailable(Outcome.NOT_APPLIED, "cannot list the proxies"))
                .thenAccept(earlier -> {
                    if (!earlier.isEmpty()) {
                        throw new StreamException.Invalid(
                                "cannot deny access to User:%s while proxies of an earlier release run: %s; upgrade them first"
                                        .formatted(uncovered.principal(), String.join(", ", earlier)));
                    }
                });
    }

    /**
     * Removes the selected ACLs, and completes with them.
     *
     * @hidden
     */
    @Internal
    public Promise<List<Acl>> removeAcls(Predicate<Acl> selected) {
        // An attempt whose response is lost may remove them, and the next one then finds none.
        SortedSet<Acl> removed = new TreeSet<>();
        return change(rules -> {
                    List<Acl> kept = new ArrayList<>();
                    rules.acls().all().forEach(acl -> (selected.test(acl) ? removed : kept).add(acl));
                    return rules.withAcls(kept);
                })
                .thenApply(rules -> List.copyOf(removed));
    }

    /**
     * Creates, changes or deletes users. Fails with Invalid if there is no space for them.
     *
     * @param changes an idempotent function for each name. It receives a user without keys if the name is new, and
     *     returns one without keys to delete the user.
     * @hidden
     */
    @Internal
    public Promise<Void> changeUsers(Map<String, UnaryOperator<User>> changes) {
        return changeWithinLimit(rules -> {
            SortedMap<String, User> users = new TreeMap<>(rules.users());
            long now = Math.max(1, loop.clock().millis());
            changes.forEach((name, change) -> {
                User before = users.getOrDefault(name, new User(name, now, List.of()));
                users.put(name, change.apply(before).succeeding(before, rules.revokedMillis(name)));
            });
            return rules.withUsers(users.values());
        });
    }

    /**
     * Adds the rules, ACLs, users and revocations of another cluster.
     *
     * @hidden
     */
    @Internal
    public Promise<Void> addAll(StreamRules added) {
        return change(rules -> rules.plus(added)).thenRun(() -> {});
    }

    /**
     * Returns the key with which the proxies of this namespace sign their requests to each other. If the namespace has
     * no key yet, stores and returns {@code newKey}.
     */
    public Promise<byte[]> proxyKey(byte[] newKey) {
        return update(accessRecord -> {
                    if (AccessFormat.proxyKey(accessRecord).isEmpty()) {
                        AccessFormat.setProxyKey(accessRecord, ByteString.copyFrom(newKey));
                    }
                })
                .thenApply(accessRecord -> AccessFormat.proxyKey(accessRecord).toByteArray());
    }

    /**
     * Passes the rules to {@code listener} before the returned promise completes, soon after each change, and also
     * periodically. While the metadata store is unavailable, the listener is not called, so the previous rules stay in
     * force. Closing the result stops the calls.
     *
     * @param listener receives the rules
     * @param onMissing called instead of {@code listener} while the rules cannot be decoded, or the metadata of the
     *     namespace is missing. Only a {@link SameClusterStore} also detects a restore that is in progress, or a different cluster at the same path.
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
            return readUnlessMissing()
                    .thenCompose(record -> {
                        if (polls.isClosed()) {
                            return loop.<Void>completed(null);
                        }
                        if (record == null) {
                            onMissing.run();
                            return loop.<Void>completed(null);
                        }
                        listener.accept(decode(record));
                        return AccessFormat.needsHiding(record)
                                ? change(rules -> rules).thenRun(() -> {})
                                : loop.<Void>completed(null);
                    })
                    .recover(StreamException.class, failure -> {
                        // The previous rules may permit more than the ones that cannot be decoded.
                        if (failure instanceof StreamException.Corrupt
                                || failure instanceof StreamException.Unsupported) {
                            onMissing.run();
                        }
                        throw failure;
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
    private Promise<@Nullable AccessRecord> readUnlessMissing() {
        return store.getLinearizable(path, loop)
                .<@Nullable AccessRecord>thenCompose(node -> node != null
                        ? loop.<@Nullable AccessRecord>completed(parse(node))
                        : store.get(bindingPath, loop)
                                .<@Nullable AccessRecord>thenApply(
                                        binding -> binding == null ? null : AccessRecord.getDefaultInstance()))
                .recover(MetaException.class, failure -> {
                    if (store instanceof SameClusterStore same && same.lost()) {
                        return null;
                    }
                    throw failure;
                });
    }

    /** Reuses the last result, because decoding and indexing many ACLs costs far more than comparing their bytes. */
    private StreamRules decode(AccessRecord record) {
        if (!record.equals(decoded.record())) {
            decoded = new Decoded(record, AccessFormat.decode(record));
        }
        return decoded.rules();
    }

    private static AccessRecord parse(MetaStore.@Nullable Node node) {
        return NodeContent.parse(AccessRecord.parser(), node, "the stored access rules");
    }

    private Promise<StreamRules> change(UnaryOperator<StreamRules> change) {
        return update(record -> AccessFormat.encode(change.apply(decode(record.build())), record))
                .thenApply(this::decode);
    }

    private Promise<Void> changeWithinLimit(UnaryOperator<StreamRules> change) {
        return update(record -> {
                    AccessRecord before = record.build();
                    AccessFormat.encode(change.apply(decode(before)), record);
                    if (record.build().getSerializedSize() > Math.max(GROWTH_BYTES_MAX, before.getSerializedSize())) {
                        throw AccessFormat.tooLarge();
                    }
                })
                .thenRun(() -> {});
    }

    /**
     * Applies {@code change} with compare-and-set. {@code change} must be idempotent, because it is applied again after
     * a lost response. The updates of this store run one at a time, so that they do not make each other fail.
     */
    private Promise<AccessRecord> update(Consumer<AccessRecord.Builder> change) {
        Deadline deadline = Deadline.after(loop.clock(), WRITE_TIMEOUT);
        return Async.on(loop, () -> {
            Promise<AccessRecord> updated = lastUpdate
                    .thenCompose(turn -> deadline.expired(loop.clock())
                            ? loop.<AccessRecord>failed(StreamException.Unavailable.notApplied(
                                    "cannot change the access rules, because earlier changes take too long; retry"))
                            : Retry.<AccessRecord>until(
                                    loop, deadline, BACKOFF, MetaException.class::isInstance, () -> tryUpdate(change)))
                    .recover(
                            MetaException.class,
                            Outages.unavailable(Outcome.UNKNOWN, "cannot change the access rules"));
            lastUpdate = updated.handle((record, reportedToCaller) -> true);
            return updated;
        });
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
