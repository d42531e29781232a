package io.daybook.bookie.access;

import io.daybook.base.config.WrittenValue;
import io.daybook.bookie.BookieException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Assigns {@link Role}s to client identities. An identity that matches no rule has no roles. Immutable.
 *
 * <p>Each line has an identity and its roles, separated by white space, and {@code #} starts a comment. An identity is
 * {@code bookie/}, {@code client/}, {@code proxy/} or {@code subject/} followed by a name, or any string that an
 * {@link AuthProvider} returns. A trailing {@code *} matches any suffix. An identity has the roles of all matching
 * lines. A line with {@code in:NAMESPACE} applies only to the ledgers of that namespace.
 */
public final class AccessRules {
    /**
     * The rules that apply without a rules file. A certificate of the cluster's own CA gets the roles that its kind of
     * peer needs.
     */
    public static final AccessRules DEFAULT = parse("""
            bookie/*      read recover replicate
            proxy/*       write read recover
            client/*      write read recover
            client/admin  admin
            """, "the default rules");

    private static final String NAMESPACE_PREFIX = "in:";

    private final List<Rule> rules;

    /** One line. {@code namespace} is null if the rule applies to all ledgers. */
    private record Rule(
            String identity,
            boolean prefix,
            Set<Role> roles,
            @Nullable String namespace) {

        boolean matches(String candidate) {
            return prefix ? candidate.startsWith(identity) : candidate.equals(identity);
        }
    }

    private AccessRules(List<Rule> rules) {
        this.rules = List.copyOf(rules);
    }

    /**
     * Parses rules.
     *
     * @param source the name of the text in error messages
     * @throws BookieException.Refused if a line is invalid; the message has its number
     */
    public static AccessRules parse(String text, String source) {
        List<Rule> rules = new ArrayList<>();
        int number = 0;
        // A pasted no-break space would otherwise become part of an identity, which then never matches.
        for (String line : WrittenValue.normalizeSpaces(text).lines().toList()) {
            number++;
            int comment = line.indexOf('#');
            String content = (comment < 0 ? line : line.substring(0, comment)).strip();
            if (content.isEmpty()) {
                continue;
            }
            String[] words = content.split("\\s+");
            Set<Role> roles = EnumSet.noneOf(Role.class);
            String namespace = null;
            for (String word : Arrays.copyOfRange(words, 1, words.length)) {
                if (word.startsWith(NAMESPACE_PREFIX)
                        && word.length() > NAMESPACE_PREFIX.length()
                        && namespace == null) {
                    namespace = word.substring(NAMESPACE_PREFIX.length());
                    continue;
                }
                Role role = role(word);
                if (role == null) {
                    throw invalidLine(source, number, "'%s' is not a role".formatted(word));
                }
                roles.add(role);
            }
            if (roles.isEmpty()) {
                throw invalidLine(source, number, "'%s' has no roles".formatted(words[0]));
            }
            boolean prefix = words[0].endsWith("*");
            String identity = prefix ? words[0].substring(0, words[0].length() - 1) : words[0];
            if (identity.indexOf('*') >= 0) {
                throw invalidLine(source, number, "'%s' has a * that is not at its end".formatted(words[0]));
            }
            rules.add(new Rule(identity, prefix, Collections.unmodifiableSet(roles), namespace));
        }
        return new AccessRules(rules);
    }

    private static @Nullable Role role(String word) {
        for (Role role : Role.values()) {
            if (role.toString().equals(word)) {
                return role;
            }
        }
        return null;
    }

    private static BookieException.Refused invalidLine(String source, int line, String problem) {
        return new BookieException.Refused(
                "%s, line %d: %s; a line has an identity such as client/app, then roles (write, read, recover, replicate, admin), and optionally in:NAMESPACE to limit them to one namespace"
                        .formatted(source, line, problem));
    }

    /** Returns the roles that {@code identity} has for all ledgers, which may be none. */
    public Set<Role> roles(String identity) {
        return roles(identity, null);
    }

    /** Returns whether any rule for {@code identity} is limited to a namespace. */
    public boolean hasNamespaceRules(String identity) {
        return rules.stream().anyMatch(rule -> rule.namespace != null && rule.matches(identity));
    }

    /** Returns the roles that {@code identity} has for the ledgers of {@code namespace}, including its global roles. */
    public Set<Role> roles(String identity, @Nullable String namespace) {
        Set<Role> roles = EnumSet.noneOf(Role.class);
        for (Rule rule : rules) {
            if (rule.matches(identity) && (rule.namespace == null || rule.namespace.equals(namespace))) {
                roles.addAll(rule.roles);
            }
        }
        return roles;
    }
}
