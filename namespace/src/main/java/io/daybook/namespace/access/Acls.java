package io.daybook.namespace.access;

import io.daybook.base.Internal;
import io.daybook.namespace.access.Acl.Operation;
import io.daybook.namespace.access.Acl.Resource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The ACLs of a namespace, with the decisions of Kafka's authorizer. They are indexed by principal and resource, so the
 * cost of a decision does not grow with their number. Immutable.
 *
 * @hidden
 */
@Internal
public final class Acls {
    static final Acls NONE = new Acls(List.of());

    /**
     * What the ACLs say about an operation, in ascending order of precedence.
     *
     * @hidden
     */
    public enum Decision {
        UNDECIDED,
        ALLOWED,
        DENIED;

        private Decision or(Decision other) {
            return compareTo(other) >= 0 ? this : other;
        }
    }

    private record Key(String principal, Resource resource) {}

    /** The entries of one principal for one type of resource. */
    private static final class Entries {
        final String principal;
        final boolean ofCertificate;
        final List<Acl> all = new ArrayList<>();
        final List<Acl> denials = new ArrayList<>();
        final Map<String, List<Acl>> byName = new LinkedHashMap<>();
        final SortedSet<Integer> prefixLengths = new TreeSet<>();

        Entries(String principal) {
            this.principal = principal;
            this.ofCertificate = Acl.isDistinguishedName(principal);
        }

        void add(Acl acl) {
            all.add(acl);
            if (acl.deny()) {
                denials.add(acl);
            }
            if (acl.prefixed()) {
                prefixLengths.add(acl.name().length());
            }
            byName.computeIfAbsent(acl.name(), name -> new ArrayList<>(1)).add(acl);
        }

        /** @param literal false to ignore the entries for exactly this name, and so to decide about a prefix */
        Decision decide(String name, boolean literal, Operation operation) {
            Decision decision = match(Acl.WILDCARD, false, operation);
            if (literal) {
                decision = decision.or(match(name, false, operation));
            }
            for (int length : prefixLengths) {
                if (length > name.length()) {
                    break;
                }
                decision = decision.or(match(name.substring(0, length), true, operation));
            }
            return decision;
        }

        private Decision match(String name, boolean prefixed, Operation operation) {
            Decision decision = Decision.UNDECIDED;
            for (Acl acl : byName.getOrDefault(name, List.of())) {
                if (acl.prefixed() != prefixed) {
                    continue;
                }
                if (acl.deny() && acl.operation().overlaps(operation)) {
                    return Decision.DENIED;
                }
                if (!acl.deny() && acl.operation().implies(operation)) {
                    decision = Decision.ALLOWED;
                }
            }
            return decision;
        }
    }

    private final List<Acl> all;
    private final Map<Key, Entries> index = new LinkedHashMap<>();

    Acls(Collection<Acl> acls) {
        this.all = acls.stream().sorted().distinct().toList();
        for (Acl acl : all) {
            index.computeIfAbsent(new Key(acl.principal(), acl.resource()), key -> new Entries(key.principal()))
                    .add(acl);
        }
    }

    /** Returns all entries, sorted and without duplicates. */
    public List<Acl> all() {
        return all;
    }

    List<Acl> denials() {
        return all.stream().filter(Acl::deny).toList();
    }

    /**
     * Decides about an operation on one resource.
     *
     * @param operation {@link Operation#ALL} is denied if any operation is
     */
    public Decision decide(Identity identity, Resource resource, String name, Operation operation) {
        return decide(identity, resource, name, true, operation);
    }

    private Decision decide(Identity identity, Resource resource, String name, boolean literal, Operation operation) {
        if (all.isEmpty()) {
            return Decision.UNDECIDED;
        }
        Decision decision = Decision.UNDECIDED;
        for (Entries entries : entriesOf(identity, resource)) {
            Decision own = entries.decide(name, literal, operation);
            // A token can have any subject, so one that looks like a certificate's must not get what that is allowed.
            if (own == Decision.DENIED || !entries.ofCertificate || entries.principal.equals(identity.subject())) {
                decision = decision.or(own);
            }
        }
        return decision;
    }

    /** Returns whether an operation is allowed on at least one possible topic. */
    public boolean allowsOnSomeTopic(Identity identity, Operation operation) {
        return entriesOf(identity, Resource.TOPIC).stream()
                .flatMap(entries -> entries.all.stream())
                .filter(acl -> !acl.deny() && acl.operation().implies(operation))
                .anyMatch(acl ->
                        decide(identity, Resource.TOPIC, acl.isWildcard() ? "" : acl.name(), !acl.prefixed(), operation)
                                == Decision.ALLOWED);
    }

    /** Returns whether an operation is denied on a topic whose name, or that of a partition, starts with a prefix. */
    public boolean deniesOnSomeTopic(Identity identity, Operation operation, String prefix) {
        int slash = prefix.indexOf('/');
        if (slash >= 0) {
            return prefix.substring(slash + 1).chars().allMatch(Character::isDigit)
                    && decide(identity, Resource.TOPIC, prefix.substring(0, slash), operation) == Decision.DENIED;
        }
        return entriesOf(identity, Resource.TOPIC).stream()
                .flatMap(entries -> entries.denials.stream())
                .anyMatch(acl -> acl.operation().overlaps(operation)
                        && (acl.isWildcard()
                                || acl.name().startsWith(prefix)
                                || (acl.prefixed() && prefix.startsWith(acl.name()))));
    }

    private List<Entries> entriesOf(Identity identity, Resource resource) {
        List<Entries> found = new ArrayList<>(3);
        for (String principal : List.of(identity.principal(), StreamRules.ANYBODY, identity.subject())) {
            Entries entries = index.get(new Key(principal, resource));
            if (entries != null) {
                found.add(entries);
            }
        }
        return found;
    }
}
