package io.daybook.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class JarContentsTest {
    private static final long PROXY_CLIENT_BYTES_MAX = 25_000_000;

    @Test
    void everyClassIsInADaybookPackage() throws IOException {
        for (Path jar : List.of(Jars.PROXY_CLIENT, Jars.DIRECT_CLIENT, Jars.TESTKIT)) {
            assertThat(classFiles(jar))
                    .as("%s", jar)
                    .isNotEmpty()
                    .filteredOn(name -> !name.startsWith("io/daybook/"))
                    .isEmpty();
        }
    }

    @Test
    void theProxyClientContainsNoServerAndNoZooKeeper() throws IOException {
        assertThat(classFiles(Jars.PROXY_CLIENT))
                .filteredOn(name -> name.matches("(?i).*(zookeeper|armeria|/bookie/|/admin/|proxy/(server|http)/).*"))
                .isEmpty();
    }

    @Test
    void theProxyClientAndItsDependenciesStayUnder25Megabytes() throws IOException {
        long bytes = Files.size(Jars.PROXY_CLIENT);
        for (Path jar : Jars.clientDependencies()) {
            bytes += Files.size(jar);
        }
        assertThat(bytes).isLessThan(PROXY_CLIENT_BYTES_MAX);
    }

    /** The jar selects Daybook's classes by package, so a new import can refer to a class that is left out. */
    @Test
    void theProxyClientContainsTheDaybookClassesThatItUses() throws IOException {
        Set<String> present = classFiles(Jars.PROXY_CLIENT);

        assertThat(ownClasses(Jars.PROXY_CLIENT).stream()
                        .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                        .filter(use -> {
                            String name =
                                    use.getTargetClass().getBaseComponentType().getName();
                            return name.startsWith("io.daybook.")
                                    && !present.contains(name.replace('.', '/') + ".class");
                        })
                        .map(Object::toString))
                .isEmpty();
    }

    /**
     * A shared class that used a shaded class would differ from its copy in the direct client, and would break an
     * application that has both jars.
     */
    @Test
    void theClassesThatTheProxyClientSharesWithOtherArtifactsUseNoShadedClass() throws IOException {
        assertThat(ownClasses(Jars.PROXY_CLIENT).stream()
                        .filter(type -> !type.getName().matches("io\\.daybook\\.(shaded|proxy)\\..*"))
                        .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                        .filter(use -> use.getTargetClass().getName().contains("io.daybook.shaded."))
                        .map(Object::toString))
                .isEmpty();
    }

    private static Set<String> classFiles(Path jar) throws IOException {
        try (JarFile file = new JarFile(jar.toFile())) {
            return file.stream()
                    .map(JarEntry::getName)
                    .filter(name -> name.endsWith(".class"))
                    .collect(Collectors.toSet());
        }
    }

    /** Imports Daybook's handwritten classes, without the included libraries. */
    private static JavaClasses ownClasses(Path jar) throws IOException {
        try (JarFile file = new JarFile(jar.toFile())) {
            JavaClasses classes = ArchConfiguration.withThreadLocalScope(configuration -> {
                configuration.setResolveMissingDependenciesFromClassPath(false);
                return new ClassFileImporter()
                        .withImportOption(location -> !location.contains("/shaded/io/")
                                && !location.contains("/shaded/com/")
                                && !location.contains("/proto/"))
                        .importJar(file);
            });
            assertThat(classes.stream().map(JavaClass::getSimpleName)).contains("Daybook", "ProxyClient");
            return classes;
        }
    }
}
