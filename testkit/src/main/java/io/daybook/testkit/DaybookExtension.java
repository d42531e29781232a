package io.daybook.testkit;

import io.daybook.namespace.Daybook;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ExtensionContext.Store.CloseableResource;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * The JUnit extension behind {@link DaybookTest}. It starts one cluster for each requested number of bookies, and opens
 * one connection for each test.
 */
// JUnit 5 lacks Store.computeIfAbsent, and before 5.13 it closes only a CloseableResource, not an AutoCloseable.
@SuppressWarnings("deprecation")
final class DaybookExtension implements ParameterResolver, AfterEachCallback, TestExecutionExceptionHandler {
    private static final Namespace STORE = Namespace.create(DaybookExtension.class);
    private static final AtomicInteger NAMESPACES = new AtomicInteger();

    private record RunningCluster(TestCluster cluster) implements CloseableResource, AutoCloseable {
        @Override
        public void close() {
            cluster.close();
        }
    }

    private record Connection(Daybook daybook) implements CloseableResource, AutoCloseable {
        @Override
        public void close() {
            daybook.close();
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == Daybook.class || type == TestCluster.class;
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        TestCluster cluster = cluster(context);
        if (parameter.getParameter().getType() == TestCluster.class) {
            return cluster;
        }
        Connection connection = context.getStore(STORE)
                .getOrComputeIfAbsent(
                        Connection.class,
                        none -> new Connection(cluster.connect("test-" + NAMESPACES.incrementAndGet())),
                        Connection.class);
        return Objects.requireNonNull(connection).daybook();
    }

    /** Returns the cluster of the test's class, and starts it on first use. */
    private static TestCluster cluster(ExtensionContext context) {
        int bookies = findAnnotation(context)
                .orElseThrow(() -> new IllegalStateException("a test needs @DaybookTest on its class to get a cluster"))
                .bookies();
        RunningCluster running = context.getRoot()
                .getStore(STORE)
                .getOrComputeIfAbsent(bookies, n -> new RunningCluster(TestCluster.start(n)), RunningCluster.class);
        return Objects.requireNonNull(running).cluster();
    }

    /**
     * Finds the annotation on the test's class or on an enclosing class, so that {@code @Nested} classes inherit it.
     */
    private static Optional<DaybookTest> findAnnotation(ExtensionContext context) {
        Optional<DaybookTest> here = AnnotationSupport.findAnnotation(context.getTestClass(), DaybookTest.class);
        return here.isPresent() ? here : context.getParent().flatMap(DaybookExtension::findAnnotation);
    }

    /** Returns the cluster of the test's class if it has been started, and otherwise null. */
    private static @Nullable TestCluster startedCluster(ExtensionContext context) {
        Store all = context.getRoot().getStore(STORE);
        return findAnnotation(context)
                .map(test -> all.get(test.bookies(), RunningCluster.class))
                .map(RunningCluster::cluster)
                .orElse(null);
    }

    @Override
    public void afterEach(ExtensionContext context) {
        TestCluster cluster = startedCluster(context);
        if (cluster != null) {
            cluster.heal();
        }
    }

    /** Adds the injected faults to a test's failure, because they often explain it. */
    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
        TestCluster cluster = startedCluster(context);
        if (cluster != null && cluster.hasFaults()) {
            failure.addSuppressed(new ClusterStateNote(cluster.toString()));
        }
        throw failure;
    }

    /** A description of the cluster's state that is printed with a failure. It has no stack trace. */
    private static final class ClusterStateNote extends Exception {
        private static final long serialVersionUID = 1;

        ClusterStateNote(String description) {
            super(description, null, false, false);
        }

        @Override
        public String toString() {
            return String.valueOf(getMessage());
        }
    }
}
