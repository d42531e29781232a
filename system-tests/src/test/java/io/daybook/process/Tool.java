package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** An external program with its leading arguments, which a test runs to completion. */
record Tool(List<String> command) {
    /** The exit status, standard output and standard error of one run. */
    record Exit(int status, String output, String errors) {
        /** Asserts that the program succeeded, and returns its output. */
        String succeeded() {
            assertThat(status).as(output + errors).isZero();
            return output;
        }

        /** Asserts that the program failed, and returns its standard error. */
        String failed() {
            assertThat(status).as(output + errors).isNotZero();
            return errors;
        }
    }

    static Tool of(String... command) {
        return new Tool(List.of(command));
    }

    Tool with(String... arguments) {
        return with(List.of(arguments));
    }

    Tool with(List<String> arguments) {
        List<String> all = new ArrayList<>(command);
        all.addAll(arguments);
        return new Tool(all);
    }

    Exit run(String... arguments) throws IOException, InterruptedException {
        Path errors = Files.createTempFile("tool", ".log");
        Process process = new ProcessBuilder(with(arguments).command())
                .redirectError(errors.toFile())
                .start();
        try {
            process.getOutputStream().close();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return new Exit(process.waitFor(), output, Files.readString(errors));
        } finally {
            process.destroyForcibly();
            Files.delete(errors);
        }
    }

    /** Starts the program in the background, and appends all its output to {@code log}. */
    Process start(Path log) throws IOException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
    }
}
