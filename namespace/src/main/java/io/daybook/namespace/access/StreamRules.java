package io.daybook.namespace.access;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import io.daybook.namespace.StreamName;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The access rules of a namespace, with its ACLs, users and revocations. An operation is denied unless a rule or an ACL
 * permits it. Immutable.
 */
public final class StreamRules {

    /** The empty rule set, which permits nothing. */
    public static final StreamRules NONE = new StreamRules(List.of(), List.of());

    /** The wildcard principal, which matches every authenticated client. */
    public static final String ANYBODY = "*";

    /**
     * Grants permissions on a set of streams to one principal, or to {@link #ANYBODY}.
     *
     * @param prefix selects the streams; the empty string selects all streams
     * @param match how {@code prefix} is compared with the name of a stream
     */
    public record Rule(String principal, String prefix, Set<Permission> permissions, Match match) {

        /** The ways in which a rule selects streams. */
        public enum Match {
            /** {@code orders} selects that stream and {@code orders/eu}, but not {@code orders-old}. */
            SUBTREE,
            /** {@code orders} selects all streams whose names start with it. */
            PREFIX
        }

        public Rule {
            checkPrincipal(principal);
            Check.argument(!permissions.isEmpty(), "the rule for %s permits nothing; name a permission", principal);
            Check.argument(
                    match == Match.SUBTREE || !prefix.isEmpty(), "the prefix is empty; omit it to select all streams");
            permissions = Set.copyOf(permissions);
        }

        /** Creates a rule for the stream with the name {@code prefix}, and the streams below it. */
        public Rule(String principal, String prefix, Set<Permission> permissions) {
            this(principal, prefix, permissions, Match.SUBTREE);
        }

        /** Returns whether another rule has the same principal, and selects its streams in the same way. */
        public boolean hasSameScope(Rule other) {
            return principal.equals(other.principal) && prefix.equals(other.prefix) && match == other.match;
        }

        /** Returns the shortest prefix of names for which this rule permits a listing. */
        public String listablePrefix() {
            return match == Match.PREFIX || prefix.isEmpty() || prefix.endsWith("/") ? prefix : prefix + "/";
        }

        boolean covers(String stream) {
            if (!stream.equals(prefix) && !coversAll(stream)) {
                return false;
            }
            // The rules for the former name of a restored stream are unknown. A rule that covers such a stream only
            // by chance therefore applies only if it is an administrator's.
            return !StreamName.isRestored(stream)
                    || listablePrefix().contains("/")
                    || (permissions.contains(Permission.OWN) && permissions.contains(Permission.DELETE));
        }

        /** Returns whether this rule covers all streams whose names start with {@code namePrefix}. */
        boolean coversAll(String namePrefix) {
            return namePrefix.startsWith(prefix) && namePrefix.startsWith(listablePrefix());
        }

        boolean grants(Permission permission) {
            return permission == Permission.DESCRIBE || permissions.contains(permission);
        }
    }

    /**
     * The revocation of one token, or of all credentials of a principal.
     *
     * @param token the id of the token, or the empty string to revoke by principal
     * @param principal the principal whose credentials are revoked, if {@code token} is empty
     * @param millis the time of the revocation; a principal's credentials that were issued later stay valid
     */
    public record Revoked(String token, String principal, long millis) {

        boolean matches(Identity identity) {
            return token.isEmpty()
                    ? principal.equals(identity.principal()) && identity.issuedMillis() <= millis
                    : token.equals(identity.token());
        }
    }

    private final List<Rule> rules;
    private final List<Revoked> revoked;
    private final SortedSet<String> securityPrincipals;
    private final Acls acls;
    private final SortedMap<String, User> users;
    private final Map<String, List<Rule>> rulesByPrincipal = new LinkedHashMap<>();

    /** Creates a rule set without ACLs and users. The order of the rules has no effect. */
    public StreamRules(List<Rule> rules, List<Revoked> revoked) {
        this(rules, revoked, List.of(), Acls.NONE, List.of());
    }

    StreamRules(
            List<Rule> rules,
            List<Revoked> revoked,
            Collection<String> securityPrincipals,
            Acls acls,
            Collection<User> users) {
        this.rules = List.copyOf(rules);
        this.revoked = List.copyOf(revoked);
        this.securityPrincipals = Collections.unmodifiableSortedSet(new TreeSet<>(securityPrincipals));
        this.acls = acls;
        SortedMap<String, User> byName = new TreeMap<>();
        users.stream().filter(user -> !user.keys().isEmpty()).forEach(user -> byName.put(user.name(), user));
        this.users = Collections.unmodifiableSortedMap(byName);
        for (Rule rule : rules) {
            rulesByPrincipal
                    .computeIfAbsent(rule.principal(), principal -> new ArrayList<>())
                    .add(rule);
        }
    }

    /** Throws {@link IllegalArgumentException} unless a rule can have this principal. */
    public static void checkPrincipal(String principal) {
        Check.argument(!principal.isBlank(), "a rule needs a principal; use %s for all authenticated clients", ANYBODY);
    }

    public List<Rule> rules() {
        return rules;
    }

    public List<Revoked> revoked() {
        return revoked;
    }

    /**
     * Returns the principals who may manage ACLs and users. This is not a {@link Permission}, so that no rule with all
     * permissions includes it.
     */
    public SortedSet<String> securityPrincipals() {
        return securityPrincipals;
    }

    /** @hidden */
    @Internal
    public Acls acls() {
        return acls;
    }

    /** @hidden */
    @Internal
    public SortedMap<String, User> users() {
        return users;
    }

    /** Returns whether the credential of {@code identity} has been neither revoked nor deleted. */
    public boolean knows(Identity identity) {
        if (identity.isUser()) {
            User user = users.get(identity.principal());
            if (user == null || user.createdMillis() != identity.userCreatedMillis()) {
                return false;
            }
        }
        return identity.trusted() || revoked.stream().noneMatch(each -> each.matches(identity));
    }

    /** Returns the time up to which the credentials of a principal are revoked, or 0. */
    long revokedMillis(String principal) {
        return revoked.stream()
                .filter(each -> each.token().isEmpty() && each.principal().equals(principal))
                .mapToLong(Revoked::millis)
                .max()
                .orElse(0);
    }

    /** Returns whether a rule gives {@code identity} a permission on a stream. An ACL can still deny it. */
    public boolean permit(Identity identity, Permission permission, String stream) {
        return hasRule(identity, rule -> rule.grants(permission) && rule.covers(stream));
    }

    /** Returns whether a rule gives {@code identity} a permission on all streams that start with {@code namePrefix}. */
    public boolean permitAll(Identity identity, Permission permission, String namePrefix) {
        return hasRule(identity, rule -> rule.grants(permission) && rule.coversAll(namePrefix));
    }

    /** Returns whether {@code identity} has the permission {@code security}. An ACL can still deny it. */
    public boolean permitSecurity(Identity identity) {
        return securityPrincipals.contains(identity.principal()) || securityPrincipals.contains(ANYBODY);
    }

    /** Returns whether any rule applies to {@code identity}. */
    public boolean hasRule(Identity identity) {
        return permitSecurity(identity) || hasRule(identity, rule -> true);
    }

    private boolean hasRule(Identity identity, Predicate<Rule> wanted) {
        return identity.trusted() || hasRule(identity.principal(), wanted) || hasRule(ANYBODY, wanted);
    }

    private boolean hasRule(String principal, Predicate<Rule> wanted) {
        for (Rule rule : rulesByPrincipal.getOrDefault(principal, List.of())) {
            if (wanted.test(rule)) {
                return true;
            }
        }
        return false;
    }

    // ---- changes

    /** Returns a copy in which the rule with the scope of {@code changed} has, or lacks, the permissions of that. */
    StreamRules withPermissions(Rule changed, boolean granted) {
        List<Rule> next = new ArrayList<>();
        Set<Permission> permissions = EnumSet.noneOf(Permission.class);
        for (Rule rule : rules) {
            if (rule.hasSameScope(changed)) {
                permissions.addAll(rule.permissions());
            } else {
                next.add(rule);
            }
        }
        if (granted) {
            permissions.addAll(changed.permissions());
        } else {
            permissions.removeAll(changed.permissions());
        }
        if (!permissions.isEmpty()) {
            next.add(new Rule(changed.principal(), changed.prefix(), permissions, changed.match()));
        }
        return new StreamRules(next, revoked, securityPrincipals, acls, users.values());
    }

    StreamRules withSecurity(String principal, boolean granted) {
        List<String> others = securityPrincipals.stream()
                .filter(each -> !each.equals(principal))
                .toList();
        return new StreamRules(
                rules, revoked, granted ? union(others, List.of(principal)) : others, acls, users.values());
    }

    StreamRules withRevoked(List<Revoked> next) {
        return new StreamRules(rules, next, securityPrincipals, acls, users.values());
    }

    StreamRules withAcls(Collection<Acl> next) {
        return new StreamRules(rules, revoked, securityPrincipals, new Acls(next), users.values());
    }

    StreamRules withUsers(Collection<User> next) {
        return new StreamRules(rules, revoked, securityPrincipals, acls, next);
    }

    /** Returns the union with another rule set. A user of both keeps the password that this set has. */
    StreamRules plus(StreamRules other) {
        return new StreamRules(
                union(rules, other.rules),
                union(revoked, other.revoked),
                union(securityPrincipals, other.securityPrincipals),
                new Acls(union(acls.all(), other.acls.all())),
                Stream.concat(other.users.values().stream(), users.values().stream())
                        .toList());
    }

    static <T> List<T> union(Collection<T> first, Collection<T> second) {
        return Stream.concat(first.stream(), second.stream()).distinct().toList();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof StreamRules that
                && rules.equals(that.rules)
                && revoked.equals(that.revoked)
                && securityPrincipals.equals(that.securityPrincipals)
                && acls.all().equals(that.acls.all())
                && users.equals(that.users);
    }

    @Override
    public int hashCode() {
        return Objects.hash(rules, revoked, securityPrincipals, acls.all(), users);
    }

    @Override
    public String toString() {
        return "StreamRules[rules=%s, revoked=%s, security=%s, acls=%d, users=%d]"
                .formatted(rules, revoked, securityPrincipals, acls.all().size(), users.size());
    }
}
