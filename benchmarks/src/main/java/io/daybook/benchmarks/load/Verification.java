package io.daybook.benchmarks.load;

import org.jspecify.annotations.Nullable;

/** The combined results of the {@link Verifier}s of several logs. Thread-safe. */
final class Verification {
    private long verified;
    private long problems;
    private @Nullable String firstProblem;

    synchronized void add(Verifier verifier) {
        verified += verifier.verified();
        problems += verifier.problems();
        if (firstProblem == null) {
            firstProblem = verifier.firstProblem();
        }
    }

    synchronized Verification plus(Verification other) {
        Verification sum = new Verification();
        sum.verified = verified + other.verified();
        sum.problems = problems + other.problems();
        sum.firstProblem = firstProblem != null ? firstProblem : other.firstProblem();
        return sum;
    }

    synchronized long verified() {
        return verified;
    }

    synchronized long problems() {
        return problems;
    }

    synchronized @Nullable String firstProblem() {
        return firstProblem;
    }

    /** Describes the first problem and the total number of problems, or returns null if there were none. */
    @Nullable
    String summary() {
        String first = firstProblem();
        return first == null ? null : problems() == 1 ? first : "%s (%,d problems in all)".formatted(first, problems());
    }
}
