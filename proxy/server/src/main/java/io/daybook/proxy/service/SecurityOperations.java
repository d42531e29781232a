package io.daybook.proxy.service;

import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.access.Acl;
import io.daybook.namespace.access.StreamRules;
import io.daybook.namespace.access.User;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operations on ACLs and users. Each change is logged with its caller. Reads see all earlier changes, whichever
 * proxy has made them. Thread-safe.
 */
public final class SecurityOperations {
    private static final Logger LOG = LoggerFactory.getLogger(SecurityOperations.class);

    private final AccessStore store;

    public SecurityOperations(AccessStore store) {
        this.store = store;
    }

    /** Reads the ACLs and users. */
    public CompletableFuture<StreamRules> read(Caller caller) {
        return run(caller, Action.DESCRIBE_SECURITY, store::read);
    }

    /** Adds ACLs, all or none. */
    public CompletableFuture<Void> addAcls(Caller caller, Collection<Acl> acls) {
        return run(
                caller,
                Action.ALTER_SECURITY,
                () -> store.addAcls(acls).thenRun(() -> acls.forEach(acl -> log(caller, "created the ACL", acl))));
    }

    /** Removes the selected ACLs, and completes with them. */
    public CompletableFuture<List<Acl>> removeAcls(Caller caller, Predicate<Acl> selected) {
        return run(
                caller,
                Action.ALTER_SECURITY,
                () -> store.removeAcls(selected).thenApply(removed -> {
                    removed.forEach(acl -> log(caller, "deleted the ACL", acl));
                    return removed;
                }));
    }

    /** Changes users, as {@link AccessStore#changeUsers} describes. */
    public CompletableFuture<Void> changeUsers(Caller caller, Map<String, UnaryOperator<User>> changes) {
        return run(
                caller,
                Action.ALTER_SECURITY,
                () -> store.changeUsers(changes)
                        .thenRun(() -> changes.keySet().forEach(name -> log(caller, "altered the user", name))));
    }

    private static void log(Caller caller, String action, Object subject) {
        LOG.info(
                "{}",
                "%s has %s: %s".formatted(caller.quotaName(), action, subject).replaceAll("\\p{Cc}", "?"));
    }

    private static <T> CompletableFuture<T> run(Caller caller, Action action, Supplier<CompletableFuture<T>> body) {
        return Dispatcher.runAuthorized(caller, action, "", cleanup -> body.get());
    }
}
