package io.daybook.namespace.access;

import io.daybook.base.error.Check;
import io.daybook.namespace.StreamName;
import io.daybook.stream.metadata.proto.AccessRecord;
import io.daybook.stream.metadata.proto.AccessRule;
import io.daybook.stream.metadata.proto.Revocation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The access rules of a namespace. An operation is denied unless a rule permits it.
 *
 * @param rules the rules, whose order has no effect
 * @param revoked the revoked tokens
 */
public record StreamRules(List<Rule> rules, List<Revoked> revoked) {

    /** The empty rule set, which permits nothing. */
    public static final StreamRules NONE = new StreamRules(List.of(), List.of());

    /** The wildcard principal, which matches every authenticated client. */
    public static final String ANYBODY = "*";

    public StreamRules {
        rules = List.copyOf(rules);
        revoked = List.copyOf(revoked);
    }

    /**
     * Grants permissions on a set of streams to one principal, or to {@link #ANYBODY}.
     *
     * @param prefix selects the stream with this name and the streams below it: {@code orders} also matches
     *     {@code orders/eu}, but not {@code orders-old}. The empty string selects all streams.
     */
    public record Rule(String principal, String prefix, Set<Permission> permissions) {

        public Rule {
            Check.argument(
                    !principal.isBlank(), "a rule needs a principal; use %s for all authenticated clients", ANYBODY);
            Check.argument(!permissions.isEmpty(), "the rule for %s permits nothing; name a permission", principal);
            permissions = Set.copyOf(permissions);
        }

        boolean covers(String stream) {
            // The rules for the former name of a restored stream are unknown, so only an administrator's rule for all
            // streams applies.
            if (prefix.isEmpty() && StreamName.isRestored(stream)) {
                return permissions.contains(Permission.OWN) && permissions.contains(Permission.DELETE);
            }
            return stream.equals(prefix) || coversAll(stream);
        }

        /** Returns whether this rule covers all streams whose names start with {@code namePrefix}. */
        boolean coversAll(String namePrefix) {
            return prefix.isEmpty() || namePrefix.startsWith(prefix.endsWith("/") ? prefix : prefix + "/");
        }

        boolean isFor(Identity identity) {
            return principal.equals(ANYBODY) || principal.equals(identity.principal());
        }

        boolean grants(Permission permission) {
            return permission == Permission.DESCRIBE || permissions.contains(permission);
        }
    }

    /**
     * The revocation of one token, or of all tokens of a principal.
     *
     * @param token the id of the token, or the empty string to revoke by principal
     * @param principal the principal whose tokens are revoked, if {@code token} is empty
     * @param millis the time of the revocation; a principal's tokens that were issued later stay valid
     */
    public record Revoked(String token, String principal, long millis) {

        boolean matches(Identity identity) {
            return token.isEmpty()
                    ? principal.equals(identity.principal()) && identity.issuedMillis() <= millis
                    : token.equals(identity.token());
        }
    }

    /** Returns whether the credential of {@code identity} has not been revoked. */
    public boolean knows(Identity identity) {
        return identity.trusted() || revoked.stream().noneMatch(each -> each.matches(identity));
    }

    /** Returns whether {@code identity} has a permission on the stream with this name. */
    public boolean permit(Identity identity, Permission permission, String stream) {
        return identity.trusted()
                || rules.stream()
                        .anyMatch(rule -> rule.grants(permission) && rule.isFor(identity) && rule.covers(stream));
    }

    /** Returns whether {@code identity} has a permission on all streams whose names start with {@code namePrefix}. */
    public boolean permitAll(Identity identity, Permission permission, String namePrefix) {
        return identity.trusted()
                || rules.stream()
                        .anyMatch(
                                rule -> rule.grants(permission) && rule.isFor(identity) && rule.coversAll(namePrefix));
    }

    // ---- conversion from and to the stored format

    static StreamRules of(AccessRecord record) {
        List<Rule> rules = new ArrayList<>();
        for (AccessRule rule : record.getRulesList()) {
            EnumSet<Permission> permissions = EnumSet.noneOf(Permission.class);
            for (Permission each : Permission.values()) {
                // Permissions that only a later release knows are ignored.
                if (rule.getPermissionsList().contains(each.word())) {
                    permissions.add(each);
                }
            }
            if (!permissions.isEmpty()) {
                rules.add(new Rule(rule.getPrincipal(), rule.getPrefix(), permissions));
            }
        }
        return new StreamRules(
                rules,
                record.getRevocationsList().stream()
                        .map(each -> new Revoked(each.getToken(), each.getPrincipal(), each.getRevokedMs()))
                        .toList());
    }

    static AccessRule of(Rule rule) {
        return AccessRule.newBuilder()
                .setPrincipal(rule.principal())
                .setPrefix(rule.prefix())
                .addAllPermissions(Arrays.stream(Permission.values())
                        .filter(rule.permissions()::contains)
                        .map(Permission::word)
                        .toList())
                .build();
    }

    static Revocation of(Revoked revoked) {
        return Revocation.newBuilder()
                .setToken(revoked.token())
                .setPrincipal(revoked.principal())
                .setRevokedMs(revoked.millis())
                .build();
    }
}
