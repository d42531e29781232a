package io.daybook.namespace.client;

import io.daybook.bookie.embedded.EmbeddedBookies;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that a program compiled against an earlier commit runs on the current classes without recompilation.
 * {@code program-of-49a57d6.jar} holds the classes of {@code program-of-49a57d6.java}.
 */
final class OldProgramTest {

    @Test
    @Timeout(60)
    void runsProgramCompiledAgainstCommit49a57d6() throws Exception {
        URL classes = OldProgramTest.class.getResource("program-of-49a57d6.jar");

        try (EmbeddedBookies cluster = EmbeddedBookies.start(EmbeddedBookies.Options.of(3));
                URLClassLoader loader =
                        new URLClassLoader(new URL[] {classes}, OldProgramTest.class.getClassLoader())) {
            Method main = loader.loadClass("OldProgram").getMethod("main", String[].class);

            // The program throws if the API no longer behaves as it did.
            main.invoke(null, (Object) new String[] {cluster.uri().toString()});
        }
    }
}
