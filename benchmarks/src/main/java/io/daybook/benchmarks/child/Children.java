package io.daybook.benchmarks.child;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A group of child processes that are stopped together. Each child runs under {@link ExitWithParent}, so it exits even
 * if this process is killed.
 *
 * <p>Thread safety: all methods may be called from any thread. After {@link #close}, attempts to start a process fail.
 */
public final class Children implements AutoCloseable {
    private final Map<String, String> environment;
    // Held while processes are stopping, so that a concurrent call to stop() does not return before they have exited.
    private final Object stopLock = new Object();
    // The fields running and closed are guarded by this object's monitor.
    private final List<Child> running = new ArrayList<>();
    private boolean closed;

    public Children() {
        this(Map.of());
    }

    /**
     * Creates an empty group.
     *
     * @param environment default environment variables for the children; variables inherited from this process take
     *     precedence
     */
    public Children(Map<String, String> environment) {
        this.environment = Map.copyOf(environment);
    }

    /**
     * Starts a process. Its standard error is appended to {@code log}, and the caller reads its standard output.
     *
     * @throws IOException if the process cannot be started or the group is closed
     */
    public Child start(String name, JavaCommand command, Path log) throws IOException {
        return start(name, command, log, Redirect.PIPE);
    }

    /** Starts a process whose standard output and standard error are both appended to {@code log}. */
    public Child startLogged(String name, JavaCommand command, Path log) throws IOException {
        return start(name, command, log, Redirect.appendTo(log.toFile()));
    }

    private synchronized Child start(String name, JavaCommand command, Path log, Redirect output) throws IOException {
        if (closed) {
            throw new IOException("%s was closed while it started".formatted(name));
        }
        ProcessBuilder builder = new ProcessBuilder(command.line())
                .redirectError(Redirect.appendTo(log.toFile()))
                .redirectOutput(output);
        // That file configures connections to the user's cluster, and the children form a cluster of their own.
        builder.environment().remove("DAYBOOK_CONFIG");
        environment.forEach(builder.environment()::putIfAbsent);
        Process process = builder.start();
        Child child = new Child(name, process, log);
        running.add(child);
        return child;
    }

    /** Returns the processes that have been started and not yet stopped, in start order. */
    public synchronized List<Child> all() {
        return List.copyOf(running);
    }

    public List<Long> pids() {
        return all().stream().map(Child::pid).toList();
    }

    /**
     * Stops all processes and waits for them to exit, even if another thread began stopping them first. New processes
     * can be started afterwards.
     */
    public void stop() {
        synchronized (stopLock) {
            List<Child> stopping;
            synchronized (this) {
                stopping = List.copyOf(running);
                running.clear();
            }
            stopping.forEach(Child::requestStop);
            stopping.forEach(Child::awaitExitOrKill);
        }
    }

    /** Stops one process gracefully and waits for it to exit. The other processes keep running. */
    public void stop(Child child) {
        child.stop();
        synchronized (this) {
            running.remove(child);
        }
    }

    /** Closes the group like {@link #close}, but kills the processes, which skips their graceful shutdown. */
    public void kill() {
        synchronized (this) {
            closed = true;
            running.forEach(Child::kill);
        }
        stop();
    }

    /** Stops all processes like {@link #stop}, and prevents new ones from being started. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        stop();
    }
}
