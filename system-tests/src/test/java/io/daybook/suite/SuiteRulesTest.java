package io.daybook.suite;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each rule finds its violation in a sample. The samples are static nested classes, which Surefire does not run. */
final class SuiteRulesTest {
    abstract static class Contract {
        @Property
        void holds(@ForAll int value) {}
    }

    static final class StaticallyNested {
        @Test
        @Tag("lnog")
        void sleeps() throws InterruptedException {
            Thread.sleep(1);
        }
    }

    @SuppressWarnings({"UnusedMethod", "ClassCanBeStatic"})
    static final class Skipped extends Contract {
        @Test
        private void hidden() {}

        @Override
        void holds(int value) {}

        @Nested
        @Tag("soak")
        final class Inner {
            @Property
            void nested() {}
        }
    }

    @Tag("kafka")
    abstract static class Tagged {}

    static final class TaggedTwice extends Tagged {
        @Test
        void once() {}

        @Test
        @Tag("soak")
        void twice() {}
    }

    static final class Mixed {
        @BeforeEach
        void seed() {
            assertThat(new Random()).isNotNull();
        }

        @Test
        @Tag("extended")
        void readsTheClockInAHelper() {
            Runnable helper = () -> assertThat(now()).isPositive();
            helper.run();
        }

        @Test
        @Tag("benchmark")
        void measures() {
            assertThat(System.currentTimeMillis()).isPositive();
        }

        private static long now() {
            return System.nanoTime();
        }
    }

    @Test
    void findsAClassWhoseNameDoesNotEndInTest() {
        assertThat(rulesFor(MisnamedSample.class, Contract.class).testsThatNeverRun())
                .contains("the tests of io.daybook.suite.MisnamedSample may never run:"
                        + " rename the class so that it ends in Test");
    }

    @Test
    void findsAContractWithoutAnImplementation() {
        assertThat(rulesFor(Contract.class).testsThatNeverRun())
                .singleElement()
                .asString()
                .contains("Contract may never run: add a subclass");
    }

    @Test
    void findsTestsInAStaticNestedClass() {
        assertThat(rulesFor(StaticallyNested.class, SuiteRulesTest.class).testsThatNeverRun())
                .singleElement()
                .asString()
                .contains("StaticallyNested may never run: make it a @Nested inner class");
    }

    @Test
    void findsMethodsThatTheirEngineSkips() {
        assertThat(rulesFor(Skipped.class, Skipped.Inner.class, Contract.class).methodsThatNeverRun())
                .satisfiesExactlyInAnyOrder(
                        method -> assertThat(method).contains("hidden()", "neither private nor static"),
                        method -> assertThat(method).contains("holds(int)", "repeat the annotation"),
                        method -> assertThat(method).contains("nested()", "@Group"));
    }

    @Test
    void findsATagOfAnotherEngine() {
        assertThat(rulesFor(Skipped.Inner.class, Mixed.class).ignoredTags())
                .singleElement()
                .asString()
                .contains("nested()", "net.jqwik");
    }

    @Test
    void findsAMisspelledTag() {
        assertThat(rulesFor(StaticallyNested.class, Mixed.class).unknownTags())
                .singleElement()
                .asString()
                .contains("unknown tag \"lnog\"");
    }

    @Test
    void findsATestInTwoSuites() {
        assertThat(rulesFor(TaggedTwice.class, Tagged.class, Mixed.class).testsInSeveralSuites())
                .singleElement()
                .asString()
                .contains("twice is in the suites [kafka, soak]");
    }

    @Test
    void findsASleep() {
        assertThat(rulesFor(StaticallyNested.class, Mixed.class).sleeps())
                .singleElement()
                .asString()
                .contains("StaticallyNested.sleeps()");
    }

    @Test
    void findsMachineDependenciesOnlyWhereTheDefaultRunReachesThem() {
        assertThat(rulesFor(Mixed.class).machineDependenciesOfTheDefaultRun())
                .satisfiesExactlyInAnyOrder(
                        clock -> assertThat(clock).contains("Mixed.now()", "System.nanoTime()"),
                        seed -> assertThat(seed).contains("Mixed.seed()", "fixed seed"));
    }

    private static SuiteRules rulesFor(Class<?>... samples) {
        return new SuiteRules(new ClassFileImporter().importClasses(samples));
    }
}
