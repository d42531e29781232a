package io.daybook.tutorials;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Keeps the code in the manual equal to the sources that the build compiles and runs.
 *
 * <p>A page names a file, relative to the repository, in a line {@code <!-- source: PATH -->} directly above a code
 * block. The block must contain that file without its package declaration. With {@code PATH#NAME}, it must contain the
 * lines between the comments {@code // region NAME} and {@code // endregion}. Run this test with {@code
 * -Dpages.update=true} to copy the sources into the pages.
 */
class PageSourcesTest {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final String MARKER = "<!-- source:";
    private static final Pattern BLOCK = Pattern.compile(
            "(<!-- source: ([^#\\s]+)(?:#(\\S+))? -->\n```java\n).*?^```", Pattern.DOTALL | Pattern.MULTILINE);

    @Test
    void everyCodeBlockEqualsItsSource() throws IOException {
        int blocks = 0;
        for (Path page : pages()) {
            String text = Files.readString(page);
            String expected = BLOCK.matcher(text)
                    .replaceAll(block -> Matcher.quoteReplacement(
                            block.group(1) + excerpt(ROOT.resolve(block.group(2)), block.group(3)) + "```"));
            if (Boolean.getBoolean("pages.update") && !text.equals(expected)) {
                Files.writeString(page, expected);
            }
            int matched = (int) BLOCK.matcher(text).results().count();
            blocks += matched;

            assertThat(Files.readString(page))
                    .as("%s; run this test with -Dpages.update=true", ROOT.relativize(page))
                    .isEqualTo(expected);
            assertThat(text.lines().filter(line -> line.strip().startsWith(MARKER)))
                    .as("the source markers of %s, each of which needs a Java block below it", ROOT.relativize(page))
                    .hasSize(matched);
        }
        assertThat(blocks).isPositive();
    }

    private static String excerpt(Path file, String region) {
        String source;
        try {
            source = Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (region == null) {
            return source.replaceFirst("^package .*\n\n", "").replaceAll("(?m)^ *// (end)?region\\b.*\n", "");
        }
        Matcher lines = Pattern.compile(
                        "// region " + Pattern.quote(region) + "\n(.*?)\n *// endregion", Pattern.DOTALL)
                .matcher(source);
        assertThat(lines.find()).as("region %s exists in %s", region, file).isTrue();
        return lines.group(1).stripIndent() + "\n";
    }

    private static List<Path> pages() throws IOException {
        try (Stream<Path> files = Files.walk(ROOT.resolve("docs"))) {
            return Stream.concat(
                            Stream.of(ROOT.resolve("README.md"), ROOT.resolve("CONTRIBUTING.md")),
                            files.filter(file -> file.toString().endsWith(".md")))
                    .toList();
        }
    }
}
