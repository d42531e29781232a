package io.daybook.base.config;

import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import java.util.List;

/** Thrown when a configuration is invalid. It lists all problems that were found. Nothing has been started. */
public final class ConfigProblems extends DaybookException {
    private static final long serialVersionUID = 1;

    private final transient List<String> problems;

    /** Creates an exception for one or more problems. */
    public ConfigProblems(List<String> problems) {
        super(Advice.GIVE_UP, join(problems), null);
        this.problems = List.copyOf(problems);
    }

    /** Returns one message per problem. Each begins with the origin of the value, such as a file and line, if known. */
    public List<String> problems() {
        return problems;
    }

    private static String join(List<String> problems) {
        if (problems.size() == 1) {
            return problems.get(0);
        }
        return "the configuration has %d problems:\n  %s".formatted(problems.size(), String.join("\n  ", problems));
    }
}
