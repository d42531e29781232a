package io.daybook.benchmarks.child;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A child process started by {@link Children}.
 *
 * <p>Thread safety: only one thread at a time may read {@link #output}. The other methods may be called from any
 * thread.
 */
public final class Child {
    private static final long STOP_TIMEOUT_SECONDS = 30;

    /**
     * Suspends a process until the script's input ends, which also happens if the parent is killed. A suspended process
     * cannot notice that itself.
     */
    private static final String SUSPEND_SCRIPT =
            "trap '' HUP INT PIPE TERM; kill -STOP $1 || exit; echo; read line; kill -CONT $1";

    private final String name;
    private final Process process;
    private final Path log;
    private final BufferedReader output;
    // The shell that runs SUSPEND_SCRIPT. Guarded by this.
    private @Nullable Process suspender;

    Child(String name, Process process, Path log) {
        this.name = name;
        this.process = process;
        this.log = log;
        this.output = new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
    }

    public String name() {
        return name;
    }

    public long pid() {
        return process.pid();
    }

    /** Returns the standard output of the process, which is empty if it is redirected to the log file. */
    public BufferedReader output() {
        return output;
    }

    /** Returns the lines of the log file, which receives the standard error of the process. */
    public List<String> log() throws IOException {
        return Files.readAllLines(log, StandardCharsets.UTF_8);
    }

    /** Returns the last line of the log file, for use in error messages. */
    public String lastLogLine() throws IOException {
        List<String> lines = log();
        return lines.isEmpty() ? "its log is empty" : lines.getLast().replaceFirst("^daybook: ", "");
    }

    /** Returns the first line of the log file that names an exception or an error, or else its last line. */
    public String errorLine() throws IOException {
        for (String line : log()) {
            if (line.contains("Exception") || line.contains("Error")) {
                return line;
            }
        }
        return lastLogLine();
    }

    /** Waits up to {@code millis} for the process to exit, and returns whether it has exited. */
    public boolean waitForExit(long millis) throws IOException {
        try {
            return process.waitFor(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            throw new IOException("interrupted while waiting for " + name, e);
        }
    }

    /** Waits for the process to exit and returns its exit code. */
    public int exitCode() throws IOException {
        try {
            return process.waitFor();
        } catch (InterruptedException e) {
            throw new IOException("interrupted while waiting for " + name, e);
        }
    }

    /**
     * Asks the process to shut down gracefully. {@link Process#destroy} is not used because it also closes the child's
     * standard input, which makes {@link ExitWithParent} halt the child immediately.
     */
    void requestStop() {
        process.toHandle().destroy();
    }

    /** Suspends the process with SIGSTOP, until {@link #resume} is called or this process exits. */
    public synchronized void suspend() throws IOException {
        // The id of a process that has exited may belong to another one.
        if (!process.isAlive()) {
            throw new IOException("%s has exited: %s".formatted(name, lastLogLine()));
        }
        if (suspender == null) {
            Process shell = new ProcessBuilder("/bin/sh", "-c", SUSPEND_SCRIPT, "sh", Long.toString(pid())).start();
            if (shell.getInputStream().read() < 0) {
                throw new IOException("cannot send SIGSTOP to " + name);
            }
            suspender = shell;
        }
    }

    /** Resumes the process with SIGCONT, if it is suspended. */
    public synchronized void resume() throws IOException {
        Process shell = suspender;
        suspender = null;
        if (shell != null) {
            shell.getOutputStream().close();
            if (shell.onExit().join().exitValue() != 0) {
                throw new IOException("cannot send SIGCONT to " + name);
            }
        }
    }

    /** Stops the process gracefully with SIGTERM, and waits for it to exit. */
    public void stop() {
        requestStop();
        awaitExitOrKill();
    }

    /** Kills the process without waiting for it to exit. */
    public void kill() {
        process.toHandle().destroyForcibly();
    }

    /** Waits for the process to exit after {@link #requestStop}, and kills it if that takes longer than 30 seconds. */
    void awaitExitOrKill() {
        boolean exited = false;
        try {
            exited = process.waitFor(STOP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            System.err.println("daybook: interrupted while waiting for " + name + " to stop; killing it");
        }
        if (!exited) {
            process.destroyForcibly().onExit().join();
        }
    }
}
