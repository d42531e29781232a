package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** No token reaches the log of an application, at any level. */
@Tag("process")
@Timeout(120)
class TokenLogProcessTest {
    private static final String TOKEN = "header.claims-of-the-test.signature";

    /** Appends a record through a proxy, with all loggers at their most verbose level. */
    static final class VerboseApplication {
        private VerboseApplication() {}

        public static void main(String[] args) {
            System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "trace");
            InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
            Logger root = Logger.getLogger("");
            root.setLevel(Level.ALL);
            root.getHandlers()[0].setLevel(Level.ALL);
            try (Daybook daybook = Daybook.connect(args[0], Map.of("client.proxy.token-file", args[1]))) {
                daybook.create("s");
                try (LogWriter writer = daybook.openWriter("s")) {
                    writer.append("a");
                }
            }
        }
    }

    @Test
    void logsFramesWithoutToken(@TempDir Path directory) throws Exception {
        Path token = Files.writeString(directory.resolve("token"), TOKEN);
        Files.setPosixFilePermissions(token, PosixFilePermissions.fromString("rw-------"));
        List<String> arguments = DaybookProcess.devOnFreePorts(
                "--data", directory.resolve("data").toString());
        try (DaybookProcess dev = DaybookProcess.start(directory.resolve("dev.log"), arguments)) {
            String uri = dev.awaitReady().replaceAll(".* http=(\\S+).*", "daybook://$1");
            try (DaybookProcess application = DaybookProcess.startProgram(
                    VerboseApplication.class, directory.resolve("application.log"), uri, token.toString())) {
                assertThat(application.exitCode()).as(application.errors()).isZero();
                assertThat(application.errors())
                        .contains("authorization: Bearer <redacted>")
                        .doesNotContain("claims-of");
            }
        }
    }
}
