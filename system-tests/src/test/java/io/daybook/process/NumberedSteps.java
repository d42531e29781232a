package io.daybook.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The shell scripts in those sections of a page whose headings are numbered. */
record NumberedSteps(Path page) {
    private static final Pattern SCRIPT = Pattern.compile("(?m)(?<=\n\n)(?: {4}.*\n)+");

    /** Returns the indented code blocks of the section with the number {@code step}. */
    List<String> scripts(int step) throws IOException {
        String section = Stream.of(Files.readString(page).split("\n## ", -1))
                .filter(text -> text.startsWith(step + ". "))
                .findFirst()
                .orElseThrow();
        return SCRIPT.matcher(section)
                .results()
                .map(block -> block.group().stripTrailing().stripIndent() + "\n")
                .toList();
    }
}
