package io.daybook.backup;

/** Tells the operator about the course of a backup or restore. Called on the operation's loop. */
@FunctionalInterface
public interface Reporter {
    void message(String text);

    /** Starts to count the steps of a long task. {@code total} is 0 if it is unknown. */
    default Task begin(String task, String unit, long total) {
        return new Task(() -> {}, () -> {});
    }

    /** The callbacks for each step of a task, and for its end. */
    record Task(Runnable step, Runnable end) {}
}
