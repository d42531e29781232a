package io.daybook.cli;

import java.util.ArrayList;
import java.util.List;

/**
 * Lets {@code --output} stand before or between the words of a command. The option belongs to the last of these words,
 * so it is moved behind them before the command line is parsed. The launcher script skips the same forms.
 */
final class ArgumentOrder {
    private ArgumentOrder() {}

    /** Returns the arguments with any leading {@code --output} moved to just before the first other option. */
    static List<String> withOutputAfterCommand(List<String> arguments) {
        List<String> words = new ArrayList<>();
        List<String> output = new ArrayList<>();
        int next = 0;
        while (next < arguments.size()) {
            String argument = arguments.get(next);
            if (!argument.startsWith("-")) {
                words.add(argument);
            } else if (argument.equals("-o") || argument.equals("--output")) {
                if (next + 1 == arguments.size() || arguments.get(next + 1).startsWith("-")) {
                    break;
                }
                output.add(argument);
                output.add(arguments.get(++next));
            } else if (argument.startsWith("-o") || argument.startsWith("--output=")) {
                output.add(argument);
            } else {
                break;
            }
            next++;
        }
        words.addAll(output);
        words.addAll(arguments.subList(next, arguments.size()));
        return words;
    }
}
