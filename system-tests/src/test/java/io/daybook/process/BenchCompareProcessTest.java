package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs short comparisons against the BookKeeper release that the build of the bookie module has downloaded. */
@Tag("interop")
final class BenchCompareProcessTest {
    private static final Path STOCK = Path.of(System.getProperty("basedir", ""), "..", "bookie", "target", "stock-lib");

    @TempDir
    private Path directory;

    @Test
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    void runsSameLoadOnBothSystemsAndPrintsRatios() throws Exception {
        List<String> lines = compare("--window", "20");

        assertThat(lines).hasSize(3);
        assertThat(lines.get(0))
                .contains("\"peer\":\"daybook\"", "\"case\":\"ledger/write/1024B/w20/l1\"", "\"P99us\":");
        assertThat(lines.get(1))
                .contains("\"peer\":\"bookkeeper-4.17.3\"", "\"case\":\"ledger/write/1024B/w20/l1\"", "\"P99us\":");
        assertThat(lines.get(2))
                .contains("\"entriesPerS\":{\"daybook\":", "\"P50us\":{", "\"P99us\":{")
                .doesNotContain("maxEntriesPerS");
    }

    @Test
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    void runsEachSystemAtHalfItsMaximumRate() throws Exception {
        List<String> lines = compare("--rate", "half");

        assertThat(lines).hasSize(3);
        for (String line : lines.subList(0, 2)) {
            long maxRate = number(line, "maxEntriesPerS");

            assertThat(line).contains("\"case\":\"ledger/write/1024B/r" + maxRate / 2 + "/l1\"");
        }
        assertThat(number(lines.get(0), "maxEntriesPerS")).isNotEqualTo(number(lines.get(1), "maxEntriesPerS"));
        assertThat(lines.get(2))
                .contains("\"case\":\"ledger/write/1024B/w1000/l1/half\"", "\"maxEntriesPerS\":{\"daybook\":");
    }

    @Test
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    void runsSeveralPeersInEachRoundAndVerifiesThoseThatCanRead() throws Exception {
        List<String> lines = compare("--with", "floor,bookkeeper-tuned", "--ledgers", "4", "--verify-last", "4KiB");

        assertThat(lines).hasSize(4);
        assertThat(lines.subList(0, 3))
                .allSatisfy(line -> assertThat(line).contains("\"timeline\":[", "\"diskBytesPerByte\":"))
                .extracting(line -> number(line, "verified"))
                .containsExactly(4L, 0L, 4L);
        assertThat(lines.get(3)).contains("{\"name\":\"floor\"", "{\"name\":\"bookkeeper-tuned\"", "\"diskMBs\":");
    }

    @Test
    @Timeout(value = 5, unit = TimeUnit.MINUTES)
    void verifiesEveryPassOfAReaderThatCatchesUp() throws Exception {
        List<String> lines = compare("--only", "catch-up", "--volume", "4MiB", "--with", "floor,bookkeeper-tuned");

        assertThat(lines).hasSize(4);
        for (String line : lines.subList(0, 3)) {
            assertThat(line).contains("\"case\":\"ledger/catch-up/1024B/w1000/l1\"", "\"diskReadPerByte\":");
            assertThat(number(line, "verified")).isGreaterThan(number(line, "passes") * number(line, "acknowledged"));
        }
        assertThat(lines.get(3)).contains("\"readMBs\":{\"daybook\":", "\"diskReadPerByte\":{\"daybook\":");
    }

    private static long number(String line, String name) {
        Matcher found = Pattern.compile("\"" + name + "\":(\\d+)").matcher(line);
        assertThat(found.find()).as(line).isTrue();
        return Long.parseLong(found.group(1));
    }

    /** Runs a short comparison, checks that it leaves no files behind, and returns its output. */
    private List<String> compare(String... pace) throws Exception {
        Path data = Files.createDirectory(directory.resolve("data"));
        List<String> arguments = new ArrayList<>(List.of("bench", "compare", "-o", "json", "--reps", "1"));
        arguments.addAll(List.of(pace));
        arguments.addAll(List.of("--warmup", "500ms", "--duration", "1s", "--data", data.toString()));
        arguments.addAll(List.of("--stock-class-path", STOCK + "/*"));
        List<String> lines;
        try (DaybookProcess compare = DaybookProcess.start(directory.resolve("errors"), arguments)) {
            lines = compare.output().lines().toList();

            assertThat(compare.exitCode()).as(compare.errors()).isZero();
        }
        try (Stream<Path> left = Files.list(data)) {
            assertThat(left).as("nothing is left behind").isEmpty();
        }
        return lines;
    }
}
