package io.daybook.bookie.access;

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

    private static final String IN = "in:";

    private final List<Rule> rules;

    /** One line. {@code namespace} is null if the rule applies to all ledgers. */
    private record Rule(
            String identity,
            boolean prefix,
            Set<Role> roles,
            @Nullable String namespace) {

        boolean fits(String who) {
            return prefix ? who.startsWith(identity) : who.equals(identity);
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
        for (String line : text.lines().toList()) {
            number++;
            int comment = line.indexOf('#');
            String said = (comment < 0 ? line : line.substring(0, comment)).strip();
            if (said.isEmpty()) {
                continue;
            }
            String[] words = said.split("\\s+");
            Set<Role> roles = EnumSet.noneOf(Role.class);
            String namespace = null;
            for (String word : Arrays.copyOfRange(words, 1, words.length)) {
                if (word.startsWith(IN) && word.length() > IN.length() && namespace == null) {
                    namespace = word.substring(IN.length());
                    continue;
                }
                Role role = role(word);
                if (role == null) {
                    throw wrong(source, number, "'%s' is not a role".formatted(word));
                }
                roles.add(role);
            }
            if (roles.isEmpty()) {
                throw wrong(source, number, "'%s' has no roles".formatted(words[0]));
            }
            boolean prefix = words[0].endsWith("*");
            String identity = prefix ? words[0].substring(0, words[0].length() - 1) : words[0];
            if (identity.indexOf('*') >= 0) {
                throw wrong(source, number, "'%s' has a * that is not at its end".formatted(words[0]));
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

    private static BookieException.Refused wrong(String source, int line, String what) {
        return new BookieException.Refused(
                "%s, line %d: %s; a line has an identity such as client/app, then roles (write, read, recover, replicate, admin), and optionally in:NAMESPACE to limit them to one namespace"
                        .formatted(source, line, what));
    }

    /** Returns the roles that {@code identity} has for all ledgers, which may be none. */
    public Set<Role> roles(String identity) {
        return roles(identity, null);
    }

    /** Returns whether any rule for {@code identity} is limited to a namespace. */
    public boolean differ(String identity) {
        return rules.stream().anyMatch(rule -> rule.namespace != null && rule.fits(identity));
    }

    /** Returns the roles that {@code identity} has for the ledgers of {@code namespace}, including its global roles. */
    public Set<Role> roles(String identity, @Nullable String namespace) {
        Set<Role> roles = EnumSet.noneOf(Role.class);
        for (Rule rule : rules) {
            if (rule.fits(identity) && (rule.namespace == null || rule.namespace.equals(namespace))) {
                roles.addAll(rule.roles);
            }
        }
        return roles;
    }
}
