package io.daybook.suite;

import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.JavaAnnotation;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaCodeUnitAccess;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.properties.HasAnnotations;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds violations of the rules for tests in compiled test classes. Each method returns one message per violation. */
final class SuiteRules {
    /** The tag of tests that are too slow for the default run, but follow its rules. */
    private static final String EXTENDED = "extended";

    /**
     * The tags that move a test from the default run to a suite. {@code tests.excluded} in the parent POM lists the
     * same tags.
     */
    static final Set<String> TAGS =
            Set.of(EXTENDED, "cli", "process", "interop", "kafka", "deploy", "soak", "benchmark");

    private static final Set<String> TEST_ANNOTATIONS = Set.of(
            "org.junit.jupiter.api.Test",
            "org.junit.jupiter.api.TestFactory",
            "org.junit.jupiter.api.TestTemplate",
            "org.junit.jupiter.api.RepeatedTest",
            "org.junit.jupiter.params.ParameterizedTest",
            "net.jqwik.api.Property",
            "net.jqwik.api.Example",
            "com.tngtech.archunit.junit.ArchTest");

    private static final String JUPITER = "org.junit.jupiter";
    private static final String JQWIK = "net.jqwik";
    private static final String ARCHUNIT = "com.tngtech.archunit";
    private static final String NESTED = "org.junit.jupiter.api.Nested";
    private static final String GROUP = "net.jqwik.api.Group";

    private static final String TIMING = "wait for a condition with Awaiting.until, or tag the test \"benchmark\"";
    private static final String SEED = "use a Random with a fixed seed";
    private static final String TOOL = "move the test to a suite, and add the tool to .ci/run";

    /** Calls that make a result depend on the machine, each with its remedy. */
    private static final Map<String, String> MACHINE_DEPENDENT = Map.of(
            "java.lang.System.nanoTime()", TIMING,
            "java.lang.System.currentTimeMillis()", TIMING,
            "io.daybook.base.time.SystemClock.nanos()", TIMING,
            "java.util.Random.<init>()", SEED,
            "java.util.SplittableRandom.<init>()", SEED,
            "java.util.concurrent.ThreadLocalRandom.current()", SEED,
            "java.util.Collections.shuffle(java.util.List)", SEED,
            "java.lang.Math.random()", SEED,
            "io.daybook.suite.Programs.installed(java.lang.String)", TOOL);

    private static final Set<String> SLEEPS = Set.of(
            "java.lang.Thread.sleep",
            "java.util.concurrent.TimeUnit.sleep",
            "java.util.concurrent.locks.LockSupport.parkNanos");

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
            found.add("the tests of %s may never run: %s".formatted(type.getName(), remedy));
        }
        return found;
    }

    /** Finds test methods that their engine skips, in most cases silently. */
    Set<String> methodsThatNeverRun() {
        Set<String> found = new TreeSet<>();
        for (JavaClass type : classes) {
            for (JavaMethod method : type.getMethods()) {
                boolean jqwik = isTestOf(method, JQWIK);
                boolean jupiter = isTestOf(method, JUPITER);
                String remedy = null;
                if ((jqwik || jupiter)
                        && !Collections.disjoint(
                                method.getModifiers(), Set.of(JavaModifier.PRIVATE, JavaModifier.STATIC))) {
                    remedy = "make it neither private nor static";
                } else if (type.isInnerClass() && (jqwik || jupiter) && !type.isAnnotatedWith(jqwik ? GROUP : NESTED)) {
                    remedy = "put a property into a @Group and a Jupiter test into a @Nested class";
                } else if (!jqwik && !jupiter && overridesATest(method)) {
                    remedy = "repeat the annotation of the test that it overrides";
                }
                if (remedy != null) {
                    found.add("%s never runs: %s".formatted(method.getFullName(), remedy));
                }
            }
        }
        return found;
    }

    /** Finds tests with the tag annotation of another engine, which their own engine ignores. */
    Set<String> ignoredTags() {
        Set<String> found = new TreeSet<>();
        for (JavaClass type : classes) {
            tests(type).forEach(test -> {
                String engine = Stream.of(JUPITER, JQWIK)
                        .filter(each -> isTestOf(test, each))
                        .findAny()
                        .orElse(ARCHUNIT);
                List<JavaAnnotation<?>> annotations = new ArrayList<>(test.getAnnotations());
                annotations.addAll(type.getAnnotations());
                Set<String> honored = annotations.stream()
                        .filter(annotation -> annotation.getRawType().getName().startsWith(engine))
                        .flatMap(SuiteRules::tagValues)
                        .collect(Collectors.toSet());
                if (!annotations.stream().flatMap(SuiteRules::tagValues).allMatch(honored::contains)) {
                    found.add("a tag of %s is ignored: use the tag annotation of %s"
                            .formatted(test.getFullName(), engine));
                }
            });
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

    /** Finds tests that have the tags of several suites, including those of their classes. */
    Set<String> testsInSeveralSuites() {
        Set<String> found = new TreeSet<>();
        for (JavaClass type : classes) {
            tests(type).forEach(test -> {
                List<String> suites = Stream.concat(tags(test), inheritedTags(type))
                        .distinct()
                        .sorted()
                        .toList();
                if (suites.size() > 1) {
                    found.add("%s.%s is in the suites %s: keep one tag"
                            .formatted(type.getName(), test.getName(), suites));
                }
            });
        }
        return found;
    }

    /** Finds calls of {@code sleep}, in tests of any suite. */
    Set<String> sleeps() {
        Set<String> found = new TreeSet<>();
        classes.stream()
                .flatMap(type -> type.getCodeUnitAccessesFromSelf().stream())
                .filter(call -> SLEEPS.contains(call.getTargetOwner().getName() + "." + call.getName()))
                .forEach(call -> found.add(call.getDescription() + ": wait for a condition with Awaiting.until"));
        return found;
    }

    /** Finds clocks, unseeded random numbers and external tools in the code of default and extended tests. */
    Set<String> machineDependenciesOfTheDefaultRun() {
        Deque<JavaCodeUnit> pending = new ArrayDeque<>();
        classes.stream().filter(type -> !isAbstract(type)).forEach(type -> pending.addAll(defaultEntryPoints(type)));
        Set<JavaCodeUnit> visited = new HashSet<>(pending);
        Set<String> found = new TreeSet<>();
        while (!pending.isEmpty()) {
            for (JavaCodeUnitAccess<?> call : calls(pending.remove())) {
                AccessTarget.CodeUnitAccessTarget target = call.getTarget();
                String remedy = target.getName().startsWith("assertTimeout")
                        ? TIMING
                        : MACHINE_DEPENDENT.get(target.getFullName());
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

    /**
     * Returns the default and extended tests of a class and, if there are any, its initializers and lifecycle methods.
     */
    private static List<JavaCodeUnit> defaultEntryPoints(JavaClass type) {
        if (!inheritedTags(type).allMatch(EXTENDED::equals)
                || tests(type).noneMatch(test -> tags(test).allMatch(EXTENDED::equals))) {
            return List.of();
        }
        return type.getAllMembers().stream()
                .filter(JavaCodeUnit.class::isInstance)
                .map(JavaCodeUnit.class::cast)
                .filter(unit -> !unit.isMethod()
                        || (!unit.getAnnotations().isEmpty() && tags(unit).allMatch(EXTENDED::equals)))
                .toList();
    }

    private static List<JavaCodeUnitAccess<?>> calls(JavaCodeUnit caller) {
        return Stream.<JavaCodeUnitAccess<?>>concat(
                        caller.getCallsFromSelf().stream(), caller.getCodeUnitReferencesFromSelf().stream())
                .toList();
    }

    /** Returns the tags of a class, its supertypes and its enclosing classes. */
    private static Stream<String> inheritedTags(JavaClass type) {
        Stream<JavaClass> parents = Stream.of(
                        type.getRawSuperclass().stream(),
                        type.getRawInterfaces().stream(),
                        type.getEnclosingClass().stream())
                .flatMap(each -> each);
        return Stream.concat(
                tags(type),
                parents.filter(parent -> parent.getName().startsWith("io.daybook."))
                        .flatMap(SuiteRules::inheritedTags));
    }

    private boolean runs(JavaClass type) {
        if (isAbstract(type)) {
            return type.getAllSubclasses().stream().filter(classes::contains).anyMatch(this::runs);
        }
        if (type.isTopLevelClass()) {
            return type.getSimpleName().endsWith("Test");
        }
        return type.isInnerClass()
                && Stream.of(NESTED, GROUP).anyMatch(type::isAnnotatedWith)
                && runs(type.getEnclosingClass().orElseThrow());
    }

    /** Returns the tests that a class declares or inherits. */
    private static Stream<JavaMember> tests(JavaClass type) {
        return type.getAllMembers().stream()
                .filter(member -> TEST_ANNOTATIONS.stream().anyMatch(member::isMetaAnnotatedWith));
    }

    private static boolean isTestOf(JavaMember member, String engine) {
        return TEST_ANNOTATIONS.stream().filter(name -> name.startsWith(engine)).anyMatch(member::isMetaAnnotatedWith);
    }

    private static boolean overridesATest(JavaMethod method) {
        return tests(method.getOwner())
                .anyMatch(test -> test instanceof JavaMethod inherited
                        && !inherited.equals(method)
                        && inherited.getName().equals(method.getName())
                        && inherited.getRawParameterTypes().equals(method.getRawParameterTypes()));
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
