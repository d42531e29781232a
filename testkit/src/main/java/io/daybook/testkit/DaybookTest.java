package io.daybook.testkit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Gives the tests of a class a Daybook cluster that runs in the same JVM. Test methods, and {@code @BeforeEach} and
 * {@code @AfterEach} methods, may declare these parameters:
 *
 * <ul>
 *   <li>{@link io.daybook.namespace.Daybook}: a connection to a new namespace that only this test uses;
 *   <li>{@link TestCluster}: the cluster, for injecting faults.
 * </ul>
 *
 * <p>A {@code @BeforeAll} method may declare the same parameters. All tests of the class then share its namespace.
 * {@code @Nested} classes use the cluster of their enclosing class.
 *
 * <p>The cluster starts on first use, and is shared by all tests in the JVM that request the same number of bookies.
 * Faults are removed after each test. Annotated classes do not run in parallel with each other, because they would see
 * each other's faults.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(DaybookExtension.class)
@ResourceLock("io.daybook.testkit.TestCluster")
public @interface DaybookTest {

    /**
     * The number of bookies, from 1 to 100. A stream with the default configuration needs three. With four, it can
     * still store three copies while one bookie is down.
     *
     * @return the number of bookies
     */
    int bookies() default 3;
}
