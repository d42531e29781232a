package io.daybook.cli;

import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.ParseResult;

/** Lets tests in other packages parse a command line as {@link Main} does, without running the command. */
public final class ArgumentParser {
    private ArgumentParser() {}

    public static ParseResult parse(CommandLine program, List<String> arguments) {
        return program.parseArgs(ArgumentOrder.withOutputAfterCommand(arguments).toArray(String[]::new));
    }
}
