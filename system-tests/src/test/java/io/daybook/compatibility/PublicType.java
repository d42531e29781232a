package io.daybook.compatibility;

import io.daybook.base.Internal;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lists the members of a public Daybook type that a compiled program can refer to, as one line each. */
record PublicType(Class<?> type) {
    private static final String PACKAGE_PREFIX = "io.daybook.";
    private static final Set<Class<?>> IMPLICIT_SUPERTYPES = Set.of(Object.class, Record.class, Enum.class);
    private static final Set<String> OBJECT_METHODS = Set.of("equals", "hashCode", "toString");

    /** Returns whether {@code type} is a public Daybook type that is not generated. */
    static boolean isPublicDaybookType(Class<?> type) {
        boolean accessible = true;
        for (Class<?> each = type; each != null; each = each.getEnclosingClass()) {
            accessible &= Modifier.isPublic(each.getModifiers());
        }
        return accessible
                && type.getName().startsWith(PACKAGE_PREFIX)
                && !type.getName().contains(".proto.");
    }

    /** Whether the type or one that encloses it is marked {@link Internal}. */
    boolean isMarkedInternal() {
        return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getEnclosingClass)
                .anyMatch(each -> each.isAnnotationPresent(Internal.class));
    }

    /** Returns all lines, including inherited and internal members and the bridge methods of covariant overrides. */
    Set<String> all() {
        Set<String> lines = new TreeSet<>(signatures().keySet());
        for (Class<?> supertype : allSupertypes(type)) {
            lines.add("is " + name(supertype));
        }
        Stream.of(type.getConstructors()).forEach(constructor -> lines.add(line(constructor)));
        Stream.of(type.getMethods()).forEach(method -> lines.add(line(method)));
        Stream.of(type.getFields()).forEach(field -> lines.add(line(field)));
        return lines;
    }

    /** Returns the type's own lines, except internal members, each with the Daybook types that it mentions. */
    Map<String, Set<Class<?>>> signatures() {
        Map<String, Set<Class<?>>> lines = new TreeMap<>();
        lines.put(type.isInterface() ? "interface" : "class", mentioned(Stream.of(type.getTypeParameters())));
        Stream.concat(Stream.ofNullable(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces()))
                .filter(parent -> !IMPLICIT_SUPERTYPES.contains(raw(parent)))
                .forEach(parent -> lines.put("is " + name(raw(parent)), mentioned(Stream.of(parent))));
        for (Constructor<?> constructor : type.getConstructors()) {
            if (!constructor.isAnnotationPresent(Internal.class)) {
                lines.put(line(constructor), mentioned(typesOf(constructor)));
            }
        }
        for (Method method : type.getMethods()) {
            if (countsAsDeclaredHere(method.getDeclaringClass())
                    && !OBJECT_METHODS.contains(method.getName())
                    && !method.isAnnotationPresent(Internal.class)) {
                lines.put(
                        line(method),
                        mentioned(Stream.concat(typesOf(method), Stream.of(method.getGenericReturnType()))));
            }
        }
        for (Field field : type.getFields()) {
            if (countsAsDeclaredHere(field.getDeclaringClass()) && !field.isAnnotationPresent(Internal.class)) {
                lines.put(line(field), mentioned(Stream.of(field.getGenericType())));
            }
        }
        return lines;
    }

    /** Returns the lines of a record's public constructors, without the canonical one if that is marked internal. */
    Set<String> constructorsExceptInternalCanonical() {
        Object[] components = Stream.of(type.getRecordComponents())
                .map(RecordComponent::getType)
                .toArray();
        return Stream.of(type.getConstructors())
                .filter(each -> !(each.isAnnotationPresent(Internal.class)
                        && Arrays.equals(each.getParameterTypes(), components)))
                .map(PublicType::line)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the lines of the abstract methods, which an implementation must provide. */
    Set<String> abstractMethods() {
        return Stream.of(type.getMethods())
                .filter(method -> type.isInterface() && !type.isSealed())
                .filter(method -> Modifier.isAbstract(method.getModifiers()) && method.getDeclaringClass() == type)
                .map(PublicType::line)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Stream<Type> typesOf(Executable executable) {
        return Stream.<Type[]>of(
                        executable.getTypeParameters(),
                        executable.getGenericParameterTypes(),
                        executable.getGenericExceptionTypes())
                .flatMap(Stream::of);
    }

    /** Returns the Daybook classes in these types, whether directly or as array elements, type arguments or bounds. */
    private static Set<Class<?>> mentioned(Stream<? extends Type> types) {
        Set<Class<?>> found = new LinkedHashSet<>();
        Set<Type> seen = new HashSet<>();
        Deque<Type> pending = new ArrayDeque<>(types.toList());
        while (!pending.isEmpty()) {
            Type next = pending.remove();
            if (!seen.add(next)) {
                continue;
            }
            if (next instanceof Class<?> plain) {
                if (plain.isArray()) {
                    pending.add(plain.getComponentType());
                } else if (plain.getName().startsWith(PACKAGE_PREFIX)) {
                    found.add(plain);
                }
            } else if (next instanceof ParameterizedType generic) {
                pending.add(generic.getRawType());
                pending.addAll(List.of(generic.getActualTypeArguments()));
            } else if (next instanceof GenericArrayType array) {
                pending.add(array.getGenericComponentType());
            } else if (next instanceof WildcardType wildcard) {
                pending.addAll(List.of(wildcard.getUpperBounds()));
                pending.addAll(List.of(wildcard.getLowerBounds()));
            } else {
                pending.addAll(List.of(((TypeVariable<?>) next).getBounds()));
            }
        }
        return found;
    }

    private static Class<?> raw(Type parent) {
        return (Class<?>) (parent instanceof ParameterizedType generic ? generic.getRawType() : parent);
    }

    /** Members inherited from a type that programs cannot refer to count as this type's own. */
    private boolean countsAsDeclaredHere(Class<?> declaring) {
        return declaring == type || (declaring.getName().startsWith(PACKAGE_PREFIX) && !isPublicDaybookType(declaring));
    }

    private static Set<Class<?>> allSupertypes(Class<?> type) {
        Set<Class<?>> found = new LinkedHashSet<>();
        parents(type).forEach(parent -> {
            found.add(parent);
            found.addAll(allSupertypes(parent));
        });
        return found;
    }

    /** Returns the direct supertypes that matter to a program. */
    private static List<Class<?>> parents(Class<?> type) {
        return Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                .filter(parent -> !IMPLICIT_SUPERTYPES.contains(parent))
                .toList();
    }

    private static String line(Constructor<?> constructor) {
        return "new" + parameters(constructor);
    }

    private static String line(Method method) {
        return staticPrefix(method.getModifiers()) + method.getName() + parameters(method) + " "
                + name(method.getReturnType());
    }

    private static String line(Field field) {
        return staticPrefix(field.getModifiers()) + field.getName() + " " + name(field.getType());
    }

    private static String staticPrefix(int modifiers) {
        return Modifier.isStatic(modifiers) ? "static " : "";
    }

    private static String parameters(Executable executable) {
        return Stream.of(executable.getParameterTypes())
                .map(PublicType::name)
                .collect(Collectors.joining(", ", "(", ")"));
    }

    /**
     * Returns the name without its package. A move to another package is still detected, because the API listing heads
     * each type with its qualified name.
     */
    static String name(Class<?> type) {
        return type.isArray()
                ? name(type.getComponentType()) + "[]"
                : type.getName().substring(type.getName().lastIndexOf('.') + 1);
    }
}
