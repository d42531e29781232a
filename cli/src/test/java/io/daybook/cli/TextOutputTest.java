package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

final class TextOutputTest {
    private static final String DATABIND = "com.fasterxml.jackson.databind.";

    /** Loads its own copy of the command classes, and records every class that they ask for. */
    private static final class RecordingLoader extends ClassLoader {
        private final List<String> requested = new CopyOnWriteArrayList<>();

        RecordingLoader() {
            super(Main.class.getClassLoader());
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            requested.add(name);
            if (!name.startsWith("io.daybook.cli.")) {
                return super.loadClass(name, resolve);
            }
            try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
                if (in == null) {
                    throw new ClassNotFoundException(name);
                }
                byte[] bytes = in.readAllBytes();
                return Objects.requireNonNullElseGet(
                        findLoadedClass(name), () -> defineClass(name, bytes, 0, bytes.length));
            } catch (IOException failure) {
                throw new ClassNotFoundException(name, failure);
            }
        }

        void run(String... arguments) throws ReflectiveOperationException {
            PrintStream oldOut = System.out;
            System.setOut(new PrintStream(OutputStream.nullOutputStream(), true, StandardCharsets.UTF_8));
            try {
                Object exitCode = loadClass(Main.class.getName())
                        .getMethod("execute", String[].class)
                        .invoke(null, (Object) arguments);
                assertThat(exitCode).isEqualTo(0);
            } finally {
                System.setOut(oldOut);
            }
        }
    }

    @Test
    void onlyJsonOutputLoadsDatabind() throws ReflectiveOperationException {
        RecordingLoader loader = new RecordingLoader();

        loader.run("config", "show");
        loader.run("--help");
        assertThat(loader.requested).noneMatch(name -> name.startsWith(DATABIND));

        loader.run("config", "show", "-o", "json");
        assertThat(loader.requested).anyMatch(name -> name.startsWith(DATABIND));
    }

    @Test
    void tablesAlignTheirColumnsUnderTheJsonFieldNames() {
        List<String> lines =
                CommandOutcome.daybook("config", "show").assertSucceeded(0).lines();

        assertThat(lines.get(0)).matches("key +value +from +default +bounds");
        assertThat(lines)
                .filteredOn(line -> line.startsWith("bookie.port "))
                .singleElement()
                .satisfies(line ->
                        assertThat(line.indexOf("3181")).isEqualTo(lines.get(0).indexOf("value")));
    }

    @Test
    void helpDoesNotWrapInsideUrisTimestampsOrExamples() {
        assertThat(CommandOutcome.daybook("stream", "read", "--help")
                        .assertSucceeded(0)
                        .text())
                .contains("zk+hierarchical://127.0.0.1:2181/ledgers", "2026-12-18T02:37:00Z")
                .contains("daybook stream read orders --cursor billing --count 100 --format ndjson");
    }
}
