package io.daybook.manual;

import static io.daybook.manual.ManualProblems.require;

import java.util.ArrayList;
import java.util.List;

/** Finds options and operands among the words of a command. */
final class ShellWords {
    private ShellWords() {}

    /** Returns the values of the options whose name matches a regular expression. */
    static List<String> values(List<String> words, String option) {
        List<String> values = new ArrayList<>();
        for (int i = 0; i < words.size(); i++) {
            String[] parts = words.get(i).split("=", 2);
            if (parts[0].matches(option) && (parts.length == 2 || i + 1 < words.size())) {
                values.add(parts.length == 2 ? parts[1] : words.get(i + 1));
            }
        }
        return values;
    }

    static List<String> matching(List<String> words, String regex) {
        return words.stream().filter(word -> word.matches(regex)).toList();
    }

    static List<String> after(List<String> words, String word) {
        require(words.contains(word), "missing %s in %s".formatted(word, words));
        return words.subList(words.indexOf(word) + 1, words.size());
    }
}
