package io.daybook.suite;

import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaAnnotation;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.properties.HasAnnotations;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Finds violations of the rules for tests in compiled test classes. Each method returns one message per violation. */
final class SuiteRules {
    /** The tags that exclude a test from the default run; {@code tests.excluded} in the parent POM has the same. */
    static final Set<String> TAGS = Set.of("long", "external", "benchmark");

    private static final Set<String> TEST_ANNOTATIONS = Set.of(
            "org.junit.jupiter.api.Test",
            "org.junit.jupiter.api.TestFactory",
            "org.junit.jupiter.api.TestTemplate",
            "org.junit.jupiter.api.RepeatedTest",
            "org.junit.jupiter.params.ParameterizedTest",
            "net.jqwik.api.Property",
            "net.jqwik.api.Example",
            "com.tngtech.archunit.junit.ArchTest");

    private static final Set<String> NESTING_ANNOTATIONS =
            Set.of("org.junit.jupiter.api.Nested", "net.jqwik.api.Group");

    private static final String TIMING = "wait for a condition with Awaiting.until, or tag the test \"benchmark\"";
    private static final String SEED = "use a Random with a fixed seed";
    private static final String TOOL = "tag the test \"external\"";

    /** Calls that make a result depend on the machine, each with its remedy. */
    private static final Map<String, String> MACHINE_DEPENDENT = Map.of(
            "java.lang.System.nanoTime()", TIMING,
            "java.lang.System.currentTimeMillis()", TIMING,
            "io.daybook.base.time.SystemClock.nanos()", TIMING,
            "java.util.Random.<init>()", SEED,
            "java.util.SplittableRandom.<init>()", SEED,
            "java.util.concurrent.ThreadLocalRandom.current()", SEED,
            "java.lang.Math.random()", SEED,
            "io.daybook.process.Programs.installed(java.lang.String)", TOOL);

    private final Set<JavaClass> classes;

    SuiteRules(Collection<JavaClass> classes) {
        this.classes = Set.copyOf(classes);
    }

    /** Finds classes whose tests Surefire does not run. */
    Set<String> testsThatNeverRun() {
        Set<String> found = new TreeSet<>();
        for (JavaClass type : classes) {
            if (tests(type).findAny().isEmpty() || runs(type)) {
                continue;
            }
            String remedy;
            if (isAbstract(type)) {
                remedy = "add a subclass whose name ends in Test";
            } else if (type.isTopLevelClass()) {
                remedy = "rename the class so that it ends in Test";
            } else {
                remedy = "make it a @Nested inner class of a class whose name ends in Test";
            }
            found.add("the tests of %s never run: %s".formatted(type.getName(), remedy));
        }
        return found;
    }

    /** Finds tags that the build does not know, such as misspelled ones. */
    Set<String> unknownTags() {
        Set<String> found = new TreeSet<>();
        for (JavaClass type : classes) {
            Stream.concat(tags(type), type.getMembers().stream().flatMap(SuiteRules::tags))
                    .filter(tag -> !TAGS.contains(tag))
                    .forEach(tag -> found.add("%s has the unknown tag \"%s\": use one of %s"
                            .formatted(type.getName(), tag, new TreeSet<>(TAGS))));
        }
        return found;
    }

    /** Finds calls of {@code sleep}, in tests of any tier. */
    Set<String> sleeps() {
        Set<String> found = new TreeSet<>();
        classes.stream()
                .flatMap(type -> type.getCodeUnitAccessesFromSelf().stream())
                .filter(call -> call.getName().equals("sleep")
                        && Set.of("java.lang.Thread", "java.util.concurrent.TimeUnit")
                                .contains(call.getTargetOwner().getName()))
                .forEach(call -> found.add(call.getDescription() + ": wait for a condition with Awaiting.until"));
        return found;
    }

    /** Finds clocks, unseeded random numbers and external tools in the test code that the default run reaches. */
    Set<String> machineDependenciesOfTheDefaultRun() {
        Deque<JavaCodeUnit> pending = new ArrayDeque<>();
        classes.stream().filter(type -> !isAbstract(type)).forEach(type -> pending.addAll(defaultEntryPoints(type)));
        Set<JavaCodeUnit> visited = new HashSet<>(pending);
        Set<String> found = new TreeSet<>();
        while (!pending.isEmpty()) {
            for (JavaCodeUnitAccess<?> call : calls(pending.remove())) {
                AccessTarget.CodeUnitAccessTarget target = call.getTarget();
                String remedy = MACHINE_DEPENDENT.get(target.getFullName());
                if (remedy != null) {
                    found.add(call.getDescription() + ": " + remedy);
                } else {
                    target.resolveMember()
                            .filter(callee -> classes.contains(callee.getOwner()) && visited.add(callee))
                            .ifPresent(pending::add);
                }
            }
        }
        return found;
    }

    /** Returns the untagged tests of a class and, if there are any, its initializers and lifecycle methods. */
    private static List<JavaCodeUnit> defaultEntryPoints(JavaClass type) {
        if (isExcluded(type)
                || tests(type).allMatch(test -> tags(test).findAny().isPresent())) {
            return List.of();
        }
        return type.getAllMembers().stream()
                .filter(JavaCodeUnit.class::isInstance)
                .map(JavaCodeUnit.class::cast)
                .filter(unit -> !unit.isMethod()
                        || !unit.getAnnotations().isEmpty()
                                && tags(unit).findAny().isEmpty())
                .toList();
    }

    private static List<JavaCodeUnitAccess<?>> calls(JavaCodeUnit caller) {
        return Stream.<JavaCodeUnitAccess<?>>concat(
                        caller.getCallsFromSelf().stream(), caller.getCodeUnitReferencesFromSelf().stream())
                .toList();
    }

    private static boolean isExcluded(JavaClass type) {
        return tags(type).findAny().isPresent()
                || type.getRawSuperclass().filter(SuiteRules::isExcluded).isPresent()
                || type.getEnclosingClass().filter(SuiteRules::isExcluded).isPresent();
    }

    private boolean runs(JavaClass type) {
        if (isAbstract(type)) {
            return type.getAllSubclasses().stream().filter(classes::contains).anyMatch(this::runs);
        }
        if (type.isTopLevelClass()) {
            return type.getSimpleName().endsWith("Test");
        }
        return type.isInnerClass()
                && NESTING_ANNOTATIONS.stream().anyMatch(type::isAnnotatedWith)
                && runs(type.getEnclosingClass().orElseThrow());
    }

    /** Returns the tests that a class declares or inherits. */
    private static Stream<JavaMember> tests(JavaClass type) {
        return type.getAllMembers().stream()
                .filter(member -> TEST_ANNOTATIONS.stream().anyMatch(member::isMetaAnnotatedWith));
    }

    private static Stream<String> tags(HasAnnotations<?> element) {
        return element.getAnnotations().stream().flatMap(SuiteRules::tagValues);
    }

    private static Stream<String> tagValues(JavaAnnotation<?> annotation) {
        return switch (annotation.getRawType().getSimpleName()) {
            case "Tag", "ArchTag" -> Stream.of((String) annotation.get("value").orElseThrow());
            case "Tags", "TagList", "ArchTags" ->
                Stream.of((JavaAnnotation<?>[]) annotation.get("value").orElseThrow())
                        .flatMap(SuiteRules::tagValues);
            default -> Stream.empty();
        };
    }

    private static boolean isAbstract(JavaClass type) {
        return type.getModifiers().contains(JavaModifier.ABSTRACT);
    }
}
