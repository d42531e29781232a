package io.daybook.manual;

import static io.daybook.manual.ManualProblems.require;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the commands of a shell script without running it. It understands quotes, variables, command substitution,
 * redirection and here-documents. It reads the body of a loop once, with the first value.
 */
final class ShellScript {
    /** The value of a command substitution or an unset variable. It is valid as a name, a path and a number. */
    private static final String UNKNOWN = "1";

    private static final Pattern BLANK = Pattern.compile("[ \t]+|\\\\\n|#.*");
    private static final Pattern SEPARATOR = Pattern.compile("[\n;&|]");
    private static final Pattern SUBSHELL = Pattern.compile("[<>]?\\(");
    private static final Pattern HERE_DOCUMENT = Pattern.compile("<<-? *['\"]?(\\w+)['\"]?");
    private static final Pattern REDIRECTION = Pattern.compile("\\d?[<>][>&]? *");
    private static final Pattern SINGLE_QUOTED = Pattern.compile("'([^']*)'");
    private static final Pattern ESCAPED = Pattern.compile("\\\\\n?(.)");
    private static final Pattern ARITHMETIC = Pattern.compile("\\$\\(\\(.*?\\)\\)");
    private static final Pattern VARIABLE = Pattern.compile("\\$(\\w+)|\\$\\{(\\w+)[^}]*}");
    private static final Pattern ASSIGNMENT = Pattern.compile("(?s)(\\w+)=(.*)");
    private static final Pattern PREFIX = Pattern.compile("if|then|elif|else|fi|while|until|do|done|export|[!{}]");

    /** The words of each simple command, after expansion. */
    final List<List<String>> commands = new ArrayList<>();

    /** The here-documents, by the file to which each is redirected. */
    final Map<String, String> documents = new LinkedHashMap<>();

    private final Map<String, String> variables;
    private String rest;
    private MatchResult token;

    /** Reads a script, and adds its assignments to {@code variables}. */
    ShellScript(String script, Map<String, String> variables) {
        this.variables = variables;
        this.rest = script;
        readCommands();
        require(rest.isBlank(), "cannot read the script from: " + rest);
    }

    /** Reads up to the end of the script or of the current subshell. */
    private void readCommands() {
        List<String> words = new ArrayList<>();
        String file = "";
        String delimiter = "";
        while (!rest.isEmpty() && !accept(")")) {
            if (accept(SEPARATOR)) {
                addCommand(words);
                words = new ArrayList<>();
                if (token.group().equals("\n") && !delimiter.isEmpty()) {
                    require(accept(Pattern.compile("(?sm)(.*?)^\t*" + delimiter + "$")), "missing " + delimiter);
                    documents.put(
                            file,
                            VARIABLE.matcher(token.group(1)).replaceAll(name -> Matcher.quoteReplacement(value(name))));
                    delimiter = "";
                }
            } else if (accept(SUBSHELL)) {
                readCommands();
            } else if (accept(HERE_DOCUMENT)) {
                delimiter = token.group(1);
            } else if (accept(REDIRECTION)) {
                file = readWord();
            } else if (!accept(BLANK)) {
                boolean split = VARIABLE.matcher(rest).lookingAt();
                String word = readWord();
                words.addAll(split ? List.of(word.split(" +")) : List.of(word));
            }
        }
        addCommand(words);
    }

    private String readWord() {
        StringBuilder word = new StringBuilder();
        boolean quoted = false;
        while (!rest.isEmpty() && (quoted || " \t\n;&|<>()".indexOf(rest.charAt(0)) < 0)) {
            if (accept("\"")) {
                quoted = !quoted;
            } else if ((!quoted && accept(SINGLE_QUOTED)) || accept(ESCAPED)) {
                word.append(token.group(1));
            } else if (accept(VARIABLE)) {
                word.append(value(token));
            } else if (accept(ARITHMETIC)) {
                word.append(UNKNOWN);
            } else if (accept("$(")) {
                readCommands();
                word.append(UNKNOWN);
            } else {
                require(!rest.startsWith("`"), "use $(...) instead of backquotes");
                word.append(rest.charAt(0));
                rest = rest.substring(1);
            }
        }
        return word.toString();
    }

    private void addCommand(List<String> words) {
        if (words.isEmpty()) {
            return;
        }
        Matcher assignment = ASSIGNMENT.matcher(words.get(0));
        if (assignment.matches()) {
            variables.put(assignment.group(1), assignment.group(2));
            addCommand(words.subList(1, words.size()));
        } else if (PREFIX.matcher(words.get(0)).matches()) {
            addCommand(words.subList(1, words.size()));
        } else if (words.get(0).equals("for")) {
            variables.put(words.get(1), words.get(3));
        } else {
            commands.add(words);
        }
    }

    private String value(MatchResult variable) {
        return variables.getOrDefault(Objects.requireNonNullElse(variable.group(1), variable.group(2)), UNKNOWN);
    }

    private boolean accept(String text) {
        return rest.startsWith(text) && accept(Pattern.compile(text, Pattern.LITERAL));
    }

    /** Consumes the pattern into {@link #token} if the rest of the script starts with it. */
    private boolean accept(Pattern pattern) {
        Matcher matcher = pattern.matcher(rest);
        if (!matcher.lookingAt()) {
            return false;
        }
        token = matcher;
        rest = rest.substring(matcher.end());
        return true;
    }
}
