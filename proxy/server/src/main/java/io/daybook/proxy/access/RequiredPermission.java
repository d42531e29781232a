package io.daybook.proxy.access;

import io.daybook.base.error.ShellQuoting;
import io.daybook.namespace.Topics;
import io.daybook.namespace.access.Acl;
import io.daybook.namespace.access.Acl.Operation;
import io.daybook.namespace.access.Acl.Resource;
import io.daybook.namespace.access.Acls.Decision;
import io.daybook.namespace.access.Identity;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A permission that an operation requires, in the terms of both rules and ACLs. This is the authorizer of all
 * protocols: an ACL that denies the operation takes precedence, and otherwise a rule or an ACL must permit it.
 *
 * <p>{@code toString} returns a phrase for error messages, such as {@code read stream 'orders'}.
 */
public sealed interface RequiredPermission {

    /** The protocols, which differ in what an ACL can allow. */
    enum Protocol {
        KAFKA,
        /** HTTP and gRPC. */
        NATIVE
    }

    /** Decides whether a client has this permission. {@link Decision#UNDECIDED} means that nothing permits it. */
    Decision decide(StreamRules rules, Identity identity, Protocol protocol);

    /** Returns the options of {@code daybook access allow} that grant this permission, or null if none do exactly. */
    @Nullable
    String ruleOptions();

    /** Requires {@code permission} for one stream, or the ACL operation that corresponds to it. */
    static RequiredPermission of(Permission permission, String stream) {
        return switch (permission) {
            case APPEND -> new OnStream(permission, stream, Operation.WRITE, true);
            case READ -> new OnStream(permission, stream, Operation.READ, true);
            case DESCRIBE -> new OnStream(permission, stream, Operation.DESCRIBE, true);
            case CREATE -> new OnStream(permission, stream, Operation.CREATE, false);
            case TRUNCATE, DELETE -> new OnStream(permission, stream, Operation.DELETE, false);
            case OWN -> new OnStream(permission, stream, Operation.ALTER, false);
            case CURSOR -> new OnStream(permission, stream, Operation.READ, false);
        };
    }

    /** Requires {@code permission} for all streams whose names start with {@code prefix}. */
    static RequiredPermission ofAll(Permission permission, String prefix) {
        return new OnAll(permission, prefix);
    }

    private static Decision orRule(Decision ofAcls, boolean ofRules) {
        return ofAcls != Decision.DENIED && ofRules ? Decision.ALLOWED : ofAcls;
    }

    private static Decision onlyDenial(Decision ofAcls) {
        return ofAcls == Decision.DENIED ? ofAcls : Decision.UNDECIDED;
    }

    private static Decision onCluster(StreamRules rules, Identity identity, Operation operation) {
        return rules.acls().decide(identity, Resource.CLUSTER, Acl.CLUSTER_NAME, operation);
    }

    /**
     * A permission on a stream or a topic.
     *
     * <p>Only the Kafka port knows that a stream such as {@code orders/1} is a partition, because it has found the
     * stream through its topic. On the other protocols, the ACLs of {@code orders} can deny that stream, but not allow it.
     *
     * @param nativeToo whether an ACL allows it over HTTP and gRPC too, where many operations can do more than Kafka's
     */
    record OnStream(Permission permission, String stream, Operation operation, boolean nativeToo)
            implements RequiredPermission {

        @Override
        public Decision decide(StreamRules rules, Identity identity, Protocol protocol) {
            String topic = Topics.topicName(stream);
            Decision ofAcls = protocol == Protocol.KAFKA || Topics.isValidName(topic)
                    ? rules.acls().decide(identity, Resource.TOPIC, topic, operation)
                    : Decision.UNDECIDED;
            boolean mayAllow = protocol == Protocol.KAFKA || (nativeToo && topic.equals(stream));
            return orRule(mayAllow ? ofAcls : onlyDenial(ofAcls), rules.permit(identity, permission, stream));
        }

        @Override
        public String ruleOptions() {
            return "--streams %s --to %s".formatted(ShellQuoting.quote(stream), permission.word());
        }

        @Override
        public String toString() {
            return "%s stream '%s'".formatted(permission.word(), stream);
        }
    }

    /** A permission on all streams with a prefix, which only a rule can grant. */
    record OnAll(Permission permission, String prefix) implements RequiredPermission {

        @Override
        public Decision decide(StreamRules rules, Identity identity, Protocol protocol) {
            boolean denied = switch (permission) {
                // A listing is not filtered, so it would show the names of denied topics.
                case DESCRIBE -> rules.acls().deniesOnSomeTopic(identity, Operation.DESCRIBE, prefix);
                case CREATE -> onCluster(rules, identity, Operation.ALTER_CONFIGS) == Decision.DENIED;
                default -> onCluster(rules, identity, Operation.ALTER) == Decision.DENIED;
            };
            return orRule(denied ? Decision.DENIED : Decision.UNDECIDED, rules.permitAll(identity, permission, prefix));
        }

        @Override
        public @Nullable String ruleOptions() {
            return prefix.isEmpty() ? "--to " + permission.word() : null;
        }

        @Override
        public String toString() {
            return permission.word()
                    + (prefix.isEmpty() ? " all streams" : " all streams that begin with '%s'".formatted(prefix));
        }
    }

    /** An operation on a consumer group. In rules, a group is the stream {@code .groups/GROUP}. */
    record OnGroup(String group, Operation operation) implements RequiredPermission {

        @Override
        public Decision decide(StreamRules rules, Identity identity, Protocol protocol) {
            return orRule(
                    rules.acls().decide(identity, Resource.GROUP, group, operation),
                    rules.permit(identity, Permission.CURSOR, ".groups/" + group));
        }

        @Override
        public String ruleOptions() {
            return "--streams %s --to cursor".formatted(ShellQuoting.quote(".groups/" + group));
        }

        @Override
        public String toString() {
            return "%s group '%s'".formatted(operation.name().toLowerCase(Locale.ROOT), group);
        }
    }

    /**
     * An operation that needs an ACL for the cluster on Kafka, and for which rules have no permission. Any rule permits
     * it, and in a namespace without ACLs it needs none.
     */
    record OnCluster(Operation operation) implements RequiredPermission {

        @Override
        public Decision decide(StreamRules rules, Identity identity, Protocol protocol) {
            boolean open = rules.acls().all().isEmpty() || rules.hasRule(identity);
            // A client that may write to a topic also gets a producer id, even if this operation is denied.
            if (operation == Operation.IDEMPOTENT_WRITE
                    && (open || rules.acls().allowsOnSomeTopic(identity, Operation.WRITE))) {
                return Decision.ALLOWED;
            }
            return orRule(onCluster(rules, identity, operation), open);
        }

        @Override
        public @Nullable String ruleOptions() {
            return null;
        }

        @Override
        public String toString() {
            return "use the operation %s on the cluster".formatted(operation.word());
        }
    }

    /** Reading or changing ACLs and users, which needs the permission {@code security} or an ACL for the cluster. */
    record OnSecurity(Operation operation) implements RequiredPermission {

        @Override
        public Decision decide(StreamRules rules, Identity identity, Protocol protocol) {
            return orRule(onCluster(rules, identity, operation), rules.permitSecurity(identity));
        }

        @Override
        public String ruleOptions() {
            return "--to security";
        }

        @Override
        public String toString() {
            return operation.name().toLowerCase(Locale.ROOT) + " ACLs and users";
        }
    }

    /** A permission that Kafka also grants to a client that is allowed {@code operation} on the cluster. */
    record OrCluster(RequiredPermission permission, Operation operation) implements RequiredPermission {

        @Override
        public Decision decide(StreamRules rules, Identity identity, Protocol protocol) {
            return protocol == Protocol.KAFKA && onCluster(rules, identity, operation) == Decision.ALLOWED
                    ? Decision.ALLOWED
                    : permission.decide(rules, identity, protocol);
        }

        @Override
        public @Nullable String ruleOptions() {
            return permission.ruleOptions();
        }

        @Override
        public String toString() {
            return permission.toString();
        }
    }
}
