package io.daybook.compatibility;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Compares Java types with two lists, by the rules of docs/reference/compatibility.md: the API types, and the frozen
 * types, which are internal but must keep working.
 */
final class ApiGuard {
    private static final Pattern CONFIGURATION = Pattern.compile(".*(Config|Options|Settings|Limits|Retention)");

    private final PromiseList api;
    private final PromiseList frozen;
    private final Map<String, PublicType> apiTypes = new TreeMap<>();
    private final Map<String, PublicType> frozenTypes = new TreeMap<>();

    /**
     * Finds the API types: the candidates, the listed types and the types nested in either, unless they are internal.
     * A type does not become API by appearing in a signature.
     *
     * @param candidates the types of the API packages
     */
    ApiGuard(Collection<Class<?>> candidates, PromiseList api, PromiseList frozen) {
        this.api = api;
        this.frozen = frozen;
        frozen.headings().forEach(name -> load(name).ifPresent(type -> frozenTypes.put(name, new PublicType(type))));

        Deque<Class<?>> open = new ArrayDeque<>(candidates);
        api.headings().forEach(name -> load(name).ifPresent(open::add));
        while (!open.isEmpty()) {
            Class<?> next = open.remove();
            PublicType type = new PublicType(next);
            boolean isApi = api.headings().contains(next.getName())
                    || !(type.isMarkedInternal() || frozenTypes.containsKey(next.getName()));
            if (isApi && PublicType.isPublicDaybookType(next) && apiTypes.putIfAbsent(next.getName(), type) == null) {
                open.addAll(List.of(next.getDeclaredClasses()));
            }
        }
    }

    /** Returns everything that compiled programs can refer to in API and frozen types, inherited members included. */
    PromiseList available() {
        PromiseList available = new PromiseList();
        promisedTypes().forEach((name, type) -> available.section(name).addAll(type.all()));
        return available;
    }

    /** Returns the lines that belong in the API list. Members that another rule rejects are left out. */
    PromiseList expectedApi() {
        PromiseList expected = new PromiseList();
        apiTypes.forEach((name, type) -> type.signatures().forEach((line, mentioned) -> {
            if (mentioned.stream().allMatch(this::isApi)
                    && !newAbstractMethods(name, type).contains(line)) {
                expected.section(name).add(line);
            }
        }));
        return expected;
    }

    /** Returns each mention of an internal type in an API signature, as {@code signature -> type}. */
    PromiseList leaks() {
        PromiseList leaks = new PromiseList();
        apiTypes.forEach((name, type) -> type.signatures()
                .forEach((line, mentioned) -> mentioned.stream()
                        .filter(each -> !isApi(each))
                        .forEach(internal -> leaks.section(name).add(line + " -> " + internal.getName()))));
        return leaks;
    }

    /** Returns the new abstract methods of listed interfaces, which existing implementations would lack. */
    List<String> newAbstractMethods() {
        List<String> found = new ArrayList<>();
        promisedTypes()
                .forEach((name, type) -> newAbstractMethods(name, type).forEach(line -> found.add(name + ": " + line)));
        return found;
    }

    /** Returns the types whose annotation contradicts their list. */
    List<String> wrongMarks() {
        List<String> wrong = new ArrayList<>();
        frozenTypes.forEach((name, type) -> {
            if (!type.isMarkedInternal()) {
                wrong.add(name + " is frozen but not marked @Internal");
            }
        });
        apiTypes.forEach((name, type) -> {
            if (type.isMarkedInternal()) {
                wrong.add(name + " is API but marked @Internal");
            }
        });
        return wrong;
    }

    /**
     * Returns the configuration records that have too many public constructors. A canonical constructor that is marked
     * internal and was never promised does not count.
     *
     * @param allowed the number of constructors by type name without its package; other records may have none
     */
    List<String> extraConstructors(Map<String, Integer> allowed) {
        List<String> extra = new ArrayList<>();
        promisedTypes().forEach((name, type) -> {
            if (type.type().isRecord() && CONFIGURATION.matcher(name).matches()) {
                Set<String> constructors = type.constructorsExceptInternalCanonical();
                listed(name).stream().filter(line -> line.startsWith("new(")).forEach(constructors::add);
                int limit = allowed.getOrDefault(PublicType.name(type.type()), 0);
                if (constructors.size() > limit) {
                    extra.add("%s may have %d public constructors but has %s".formatted(name, limit, constructors));
                }
            }
        });
        return extra;
    }

    /** Returns the frozen types that still exist. */
    Collection<PublicType> frozenTypes() {
        return frozenTypes.values();
    }

    private Set<String> newAbstractMethods(String name, PublicType type) {
        Set<String> listed = listed(name);
        Set<String> methods = listed.isEmpty() ? new TreeSet<>() : type.abstractMethods();
        methods.removeAll(listed);
        return methods;
    }

    private boolean isApi(Class<?> type) {
        return apiTypes.containsKey(type.getName());
    }

    private Set<String> listed(String name) {
        return frozenTypes.containsKey(name) ? frozen.lines(name) : api.lines(name);
    }

    private Map<String, PublicType> promisedTypes() {
        Map<String, PublicType> all = new TreeMap<>(apiTypes);
        all.putAll(frozenTypes);
        return all;
    }

    /**
     * Loads the type that a heading names. Returns empty if the type was removed or is no longer public, so that it is
     * missing from {@link #available}.
     */
    private static Optional<Class<?>> load(String heading) {
        try {
            return Optional.<Class<?>>of(Class.forName(heading, false, ApiGuard.class.getClassLoader()))
                    .filter(PublicType::isPublicDaybookType);
        } catch (ClassNotFoundException notAType) {
            return Optional.empty();
        }
    }
}
