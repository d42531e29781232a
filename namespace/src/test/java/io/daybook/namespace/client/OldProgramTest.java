package io.daybook.namespace.client;

import io.daybook.bookie.embedded.EmbeddedBookies;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a program compiled against an earlier commit runs on the current classes without recompilation.
 * {@code program-of-49a57d6.jar} holds the classes of {@code program-of-49a57d6.java}.
 */
final class OldProgramTest {

    @Test
    @Timeout(60)
    void runsProgramCompiledAgainstCommit49a57d6(@TempDir Path directory) throws Exception {
        // A class loader cannot read a jar inside the test jar of this module, so the program is copied.
        Path jar = directory.resolve("program.jar");
        try (InputStream program = OldProgramTest.class.getResourceAsStream("program-of-49a57d6.jar")) {
            Files.copy(program, jar);
        }
        URL classes = jar.toUri().toURL();

        try (EmbeddedBookies cluster = EmbeddedBookies.start(EmbeddedBookies.Options.of(3));
                URLClassLoader loader =
                        new URLClassLoader(new URL[] {classes}, OldProgramTest.class.getClassLoader())) {
            Method main = loader.loadClass("OldProgram").getMethod("main", String[].class);

            // The program throws if the API no longer behaves as it did.
            main.invoke(null, (Object) new String[] {cluster.uri().toString()});
        }
    }
}
