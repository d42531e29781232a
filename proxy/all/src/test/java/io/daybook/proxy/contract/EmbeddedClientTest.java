package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.proxy.ProxyClient;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The proxy client inside an application that has none of the server's libraries. */
@Tag("process")
class EmbeddedClientTest {

    /** Leaves one client open, and uses it and a new one from a shutdown hook. */
    static final class Application {
        public static void main(String[] args) {
            Daybook open =
                    Daybook.of(new ProxyClient().connect(args[0], Map.of()).join());
            open.createIfMissing(args[1]);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                append(open, args[1], "old client");
                append(Daybook.connect(args[0]), args[1], "new client");
            }));
        }

        private static void append(Daybook daybook, String stream, String text) {
            try (daybook;
                    LogWriter writer = daybook.openWriter(stream)) {
                writer.append(text);
            }
        }
    }

    @Test
    void allowsJvmExitAndWorksInShutdownHook(@TempDir Path directory) throws Exception {
        String name = ClientContract.newName();
        String classPath = Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !entry.matches(".*(armeria|jackson|zookeeper|curator|epoll)[^/]*\\.jar"))
                .collect(Collectors.joining(File.pathSeparator));
        Path output = directory.resolve("output");
        Process application = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        classPath,
                        Application.class.getName(),
                        ClientKind.uriOf(ClientKind.proxyUrl()).replace("127.0.0.1", "localhost"),
                        name)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(application.waitFor(1, TimeUnit.MINUTES)).isTrue();
        } finally {
            application.destroyForcibly();
        }

        assertThat(Files.readString(output)).isEmpty();
        try (Daybook daybook = ClientKind.PROXY.connect();
                LogReader reader = daybook.openReader(name)) {
            assertThat(ClientContract.texts(reader.toTail())).containsExactly("old client", "new client");
        }
    }
}
