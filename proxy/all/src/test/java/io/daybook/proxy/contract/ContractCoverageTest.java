package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.daybook.base.Internal;
import io.daybook.base.metrics.Metrics;
import io.daybook.namespace.CursorReader;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.ResolvingNamespace;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the contract tests and both clients cover every method of the API. */
class ContractCoverageTest {
    private static final Map<Class<?>, String> IMPLEMENTATIONS = Map.of(
            Namespace.class, "ProxyNamespace",
            LogStream.class, "ProxyStream",
            StreamWriter.class, "ProxyWriter",
            StreamReader.class, "ProxyReader",
            StreamCursor.class, "ProxyCursor");

    /** Default methods that need no override, because they only call other methods. */
    private static final Set<String> INHERITED = Set.of(
            "Namespace.createIfMissing(String)",
            "Namespace.createIfMissing(String, StreamConfig)",
            "Namespace.createIfMissing(String, UnaryOperator)",
            "Namespace.lead(String)",
            "Namespace.lead(String, LeaderOptions)",
            "StreamWriter.setProperty(String, String)",
            "Namespace.seal(String)",
            "Namespace.txids(String)",
            "StreamWriter.truncate(long)",
            "Namespace.openReader(String)",
            "Namespace.openReader(String, String)",
            "Namespace.openReader(String, String, ReaderOptions)",
            "Namespace.openReader(String, String, ConsumerOptions)",
            "Namespace.openWriter(String)",
            "StreamReader.next()",
            "StreamReader.publisher()",
            "StreamCursor.close()");

    /** The methods that the proxy client does not support. The manual must explain each of them. */
    private static final Set<String> UNSUPPORTED = Set.of("Namespace.find(StreamId)", "Namespace.processes()");

    private static Stream<Method> apiMethods(Class<?> type) {
        return Arrays.stream(type.getDeclaredMethods())
                .filter(method -> Modifier.isPublic(method.getModifiers()))
                .filter(method -> !method.isSynthetic() && !method.isAnnotationPresent(Internal.class));
    }

    private static String signature(Method method) {
        return "%s.%s(%s)"
                .formatted(
                        method.getDeclaringClass().getSimpleName(),
                        method.getName(),
                        Arrays.stream(method.getParameterTypes())
                                .map(Class::getSimpleName)
                                .collect(Collectors.joining(", ")));
    }

    @Test
    void coversEveryApiMethodInContractTests() {
        Set<String> called = new ClassFileImporter()
                .importPackagesOf(ClientContract.class).stream()
                        .filter(type ->
                                type.isAssignableTo(ClientContract.class) || type.isEquivalentTo(ClientKind.class))
                        .flatMap(type -> type.getAccessesFromSelf().stream())
                        .map(JavaAccess::getTarget)
                        .map(target -> target.getFullName()
                                .replaceAll("([a-z]+\\.)+(?=[A-Z])", "")
                                .replace("[B", "byte[]"))
                        .collect(Collectors.toSet());

        assertThat(Stream.concat(
                                IMPLEMENTATIONS.keySet().stream(),
                                Stream.of(Daybook.class, LogWriter.class, LogReader.class, CursorReader.class))
                        .flatMap(ContractCoverageTest::apiMethods)
                        .map(ContractCoverageTest::signature)
                        .filter(method -> !called.contains(method)))
                .as("API methods that no test of the contract calls")
                .isEmpty();
    }

    @Test
    void offersSameMethodsInBlockingAndAsyncApis() {
        assertThat(calls(Daybook.class)).containsExactlyInAnyOrderElementsOf(calls(Namespace.class));
        assertThat(calls(LogWriter.class)).containsAll(calls(StreamWriter.class, "writable", "closed"));
        assertThat(calls(LogReader.class)).containsAll(calls(CursorReader.class, "next", "release"));
    }

    /** Returns the signatures of a type's instance methods, without those that only convert to the other form. */
    private static List<String> calls(Class<?> type, String... asynchronousOnly) {
        return apiMethods(type)
                .filter(method -> !Modifier.isStatic(method.getModifiers()))
                .filter(method -> !Set.of("async", "namespace").contains(method.getName()))
                .filter(method -> !Set.of(asynchronousOnly).contains(method.getName()))
                .map(method -> signature(method).substring(type.getSimpleName().length()))
                .toList();
    }

    @Test
    void documentsEveryMethodThatProxyClientLacks() throws ReflectiveOperationException, IOException {
        String manual = Files.readString(Path.of("../../docs/reference/java-client.md"));
        for (Map.Entry<Class<?>, String> api : IMPLEMENTATIONS.entrySet()) {
            Class<?> implementation = Class.forName("io.daybook.proxy.client." + api.getValue());
            for (Method method : apiMethods(api.getKey()).toList()) {
                if (UNSUPPORTED.contains(signature(method))) {
                    assertThat(manual).contains("`%s.%s`".formatted(api.getKey().getSimpleName(), method.getName()));
                } else if (!INHERITED.contains(signature(method))) {
                    assertThat(implementation
                                    .getMethod(method.getName(), method.getParameterTypes())
                                    .getDeclaringClass())
                            .as(signature(method))
                            .isIn(implementation, ResolvingNamespace.class);
                }
            }
        }
    }

    @Test
    void findsEveryProxyClientMetricInDirectClient() {
        try (Daybook direct = ClientKind.DIRECT.connect();
                Daybook proxied = ClientKind.PROXY.connect()) {
            String stream = ClientContract.newName();
            direct.createIfMissing(stream);
            try (LogWriter writer = direct.openWriter(stream);
                    LogReader reader = direct.openReader(stream)) {
                writer.append("a");
                reader.next();
            }

            assertThat(names(direct.metrics())).containsAll(names(proxied.metrics()));
        }
    }

    private static List<String> names(Metrics metrics) {
        return metrics.series().stream()
                .map(series -> series.kind() + " " + series.name())
                .toList();
    }
}
