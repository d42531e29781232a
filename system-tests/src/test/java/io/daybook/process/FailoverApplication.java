package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Duration;

/** A {@link FailoverLoad} that runs on a workstation, with the jars of the tarball that is unpacked there. */
final class FailoverApplication implements AutoCloseable {
    private final Path log;
    private final Process process;
    private final Writer commands;
    private final BufferedReader responses;

    /** @param arguments the arguments of the program, as words of the shell */
    FailoverApplication(ProductionHost workstation, String arguments) throws Exception {
        Path classes = Path.of(FailoverLoad.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        log = workstation.home().resolve("application.log");
        process = workstation
                .command("exec \"$JAVA_HOME/bin/java\" $DAYBOOK_JAVA_OPTS -cp 'lib/*:%s' %s %s"
                        .formatted(classes, FailoverLoad.class.getName(), arguments))
                .redirectError(log.toFile())
                .start();
        commands = process.outputWriter();
        responses = process.inputReader();
    }

    /** Returns the duration of the longest append since the previous call. */
    Duration awaitRounds(int rounds) throws IOException {
        return Duration.ofMillis(send(Integer.toString(rounds)));
    }

    /** Returns the number of records. */
    long verify() throws IOException {
        return send("verify");
    }

    private long send(String command) throws IOException {
        assertThat(process.isAlive())
                .as("the application is running; see %s", log)
                .isTrue();
        commands.write(command + "\n");
        commands.flush();
        String response = responses.readLine();
        assertThat(response).as("the application's response; see %s", log).isNotNull();
        return Long.parseLong(response);
    }

    @Override
    public void close() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }
}
