package io.daybook;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Checks that Daybook's implementations override every default method that only fails with {@code Unsupported}. A new
 * method of a public interface needs such a default for compatibility, so the compiler cannot report a missing
 * override.
 */
final class UnsupportedDefaultsTest {
    /**
     * The methods that the proxy client lacks (see docs/reference/java-client.md). All but the first two are
     * internal.
     */
    private static final List<String> NOT_THROUGH_PROXIES = List.of(
            "ProxyNamespace.find",
            "ProxyNamespace.processes",
            "ProxyNamespace.stream",
            "ProxyNamespace.createAtVersion",
            "ProxyNamespace.cache",
            "ProxyNamespace.registry",
            "ProxyNamespace.systemStreams",
            "ProxyNamespace.topics",
            "ProxyNamespace.elections",
            "ProxyNamespace.reachesBookies",
            "ProxyNamespace.canOpenSegment",
            "ProxyNamespace.setCutOff",
            "ProxyStream.cursorEpoch",
            "ProxyStream.takeOverCursor",
            "ProxyStream.moveCursor",
            "ProxyStream.resumeCursor");

    @Test
    void ourImplementationsOverrideEveryMethodThatDefaultsToUnsupported() throws NoSuchMethodException {
        JavaClasses classes = new ClassFileImporter()
                .withImportOption(new ArchitectureTest.MainClasses())
                .withImportOption(location -> !location.contains("/proto/"))
                .importPackages("io.daybook.stream", "io.daybook.namespace", "io.daybook.proxy", "io.daybook.testkit");

        assertThat(List.of(Namespace.class, LogStream.class, StreamWriter.class))
                .allSatisfy(type -> {
                    assertThat(unsupportedDefaults(classes.get(type))).isNotEmpty();
                    assertThat(classes.get(type).getAllSubclasses()).isNotEmpty();
                });
        assertThat(notOverridden(classes))

                // These serve only the commands that read an archive without a cluster.
                .filteredOn(method -> !method.startsWith("ArchiveNamespace.") && !method.startsWith("ArchivedStream."))
                .as("methods that fail with Unsupported")
                .containsExactlyInAnyOrderElementsOf(NOT_THROUGH_PROXIES);
    }

    @Test
    void detectsMissingOverride() throws NoSuchMethodException {
        JavaClasses classes = new ClassFileImporter().importClasses(Sample.class, Incomplete.class);

        assertThat(notOverridden(classes)).containsExactlyInAnyOrder("Incomplete.direct", "Incomplete.indirect");
    }

    private static List<String> notOverridden(JavaClasses classes) throws NoSuchMethodException {
        List<String> missing = new ArrayList<>();
        for (JavaClass type : classes) {
            if (type.getModifiers().contains(JavaModifier.ABSTRACT)) {
                continue;
            }
            for (JavaClass implemented : type.getAllRawInterfaces()) {
                for (Method method : unsupportedDefaults(implemented)) {
                    if (type.reflect()
                            .getMethod(method.getName(), method.getParameterTypes())
                            .equals(method)) {
                        missing.add(type.getSimpleName() + "." + method.getName());
                    }
                }
            }
        }
        return missing;
    }

    private static List<Method> unsupportedDefaults(JavaClass type) {
        return type.getMethods().stream()
                .filter(UnsupportedDefaultsTest::createsUnsupported)
                .map(JavaMethod::reflect)
                .filter(Method::isDefault)
                .toList();
    }

    /** Whether the code creates the exception, itself or through a private method of its interface. */
    private static boolean createsUnsupported(JavaCodeUnit code) {
        return code.getConstructorCallsFromSelf().stream()
                        .anyMatch(call -> call.getTargetOwner().isEquivalentTo(StreamException.Unsupported.class))
                || code.getMethodCallsFromSelf().stream()
                        .flatMap(call -> call.getTarget().resolveMember().stream())
                        .filter(called -> called.getModifiers().contains(JavaModifier.PRIVATE) && !called.equals(code))
                        .anyMatch(UnsupportedDefaultsTest::createsUnsupported);
    }

    interface Sample {
        default void direct() {
            throw new StreamException.Unsupported("direct", null);
        }

        default CompletableFuture<Void> indirect() {
            return unsupported();
        }

        default CompletableFuture<Void> overridden() {
            return unsupported();
        }

        default CompletableFuture<Void> delegating() {
            return overridden();
        }

        private static CompletableFuture<Void> unsupported() {
            return CompletableFuture.failedFuture(new StreamException.Unsupported("indirect", null));
        }
    }

    static final class Incomplete implements Sample {
        @Override
        public CompletableFuture<Void> overridden() {
            return CompletableFuture.completedFuture(null);
        }
    }
}
