package io.daybook.proxy.kafka.security;

import io.daybook.namespace.access.Acl;
import java.util.Arrays;
import javax.security.auth.x500.X500Principal;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** Converts ACLs from and to the types of Kafka's protocol. */
final class AclBindings {
    private static final String USER = "User:";
    private static final String ALL_HOSTS = "*";
    private static final int NAME_LENGTH_MAX = 1_024;

    private AclBindings() {}

    static AclBinding of(Acl acl) {
        return new AclBinding(
                new ResourcePattern(
                        ResourceType.valueOf(acl.resource().name()),
                        acl.name(),
                        acl.prefixed() ? PatternType.PREFIXED : PatternType.LITERAL),
                new AccessControlEntry(
                        USER + acl.principal(),
                        ALL_HOSTS,
                        AclOperation.valueOf(acl.operation().name()),
                        acl.deny() ? AclPermissionType.DENY : AclPermissionType.ALLOW));
    }

    /** Converts an entry, or throws {@link InvalidRequestException} if it is invalid or would not be enforced. */
    static Acl parse(AclCreation creation) {
        String principal = creation.principal();
        String name = creation.resourceName();
        check(
                Math.max(
                                name.length(),
                                Math.max(principal.length(), creation.host().length()))
                        <= NAME_LENGTH_MAX,
                "a principal or the name of a resource can have at most %d characters".formatted(NAME_LENGTH_MAX));
        check(
                principal.startsWith(USER) && principal.length() > USER.length(),
                "the principal '%s' is not supported; use User:NAME".formatted(principal));
        check(
                creation.host().equals(ALL_HOSTS),
                "Daybook does not enforce ACLs for the host '%s'; use the host *, and restrict addresses with a firewall"
                        .formatted(creation.host()));
        String user = principal.substring(USER.length());
        if (Acl.isDistinguishedName(user)) {
            String exact = new X500Principal(user).getName();
            check(
                    user.equals(exact),
                    "no certificate has the principal '%s'; write User:%s".formatted(principal, exact));
        }
        check(!name.isEmpty(), "the name of the resource is empty; use * for all resources");
        Acl.Resource resource =
                sameName(Acl.Resource.values(), ResourceType.fromCode(creation.resourceType()), "resource type");
        check(
                resource != Acl.Resource.CLUSTER || name.equals(Acl.CLUSTER_NAME),
                "the only name of a cluster is " + Acl.CLUSTER_NAME);
        PatternType pattern = PatternType.fromCode(creation.resourcePatternType());
        check(pattern.isSpecific(), "the pattern type is %s; use LITERAL or PREFIXED".formatted(pattern));
        AclPermissionType type = AclPermissionType.fromCode(creation.permissionType());
        check(
                type == AclPermissionType.ALLOW || type == AclPermissionType.DENY,
                "the permission type is %s; use ALLOW or DENY".formatted(type));
        return new Acl(
                user,
                resource,
                pattern == PatternType.PREFIXED,
                name,
                sameName(Acl.Operation.values(), AclOperation.fromCode(creation.operation()), "operation"),
                type == AclPermissionType.DENY);
    }

    private static <T extends Enum<T>> T sameName(T[] supported, Enum<?> given, String what) {
        return Arrays.stream(supported)
                .filter(each -> each.name().equals(given.name()))
                .findFirst()
                .orElseThrow(() -> new InvalidRequestException("Daybook has no ACLs with the %s %s; use one of %s"
                        .formatted(what, given, Arrays.toString(supported))));
    }

    private static void check(boolean valid, String problem) {
        if (!valid) {
            throw new InvalidRequestException(problem);
        }
    }
}
