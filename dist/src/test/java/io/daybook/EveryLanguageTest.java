package io.daybook;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What Daybook writes for machines, names of files among it, does not depend on the language, character set or time zone of the process: the next one may have
 * another.
 */
@AnalyzeClasses(packages = "io.daybook", importOptions = ArchitectureTest.MainClasses.class)
final class EveryLanguageTest {

    /** What there is a form of that names the locale, character set or time zone. */
    private static final Set<String> AS_THE_PROCESS_HAS_IT = Set.of(
            "java.lang.String.toLowerCase()",
            "java.lang.String.toUpperCase()",
            "java.lang.String.getBytes()",
            "java.lang.String.<init>([B)",
            "java.lang.String.<init>([B, int, int)",
            "java.io.ByteArrayOutputStream.toString()",
            "java.io.FileReader.<init>(java.io.File)",
            "java.io.FileReader.<init>(java.lang.String)",
            "java.io.FileWriter.<init>(java.io.File)",
            "java.io.FileWriter.<init>(java.lang.String)",
            "java.io.InputStreamReader.<init>(java.io.InputStream)",
            "java.io.OutputStreamWriter.<init>(java.io.OutputStream)",
            "java.io.PrintStream.<init>(java.io.OutputStream)",
            "java.io.PrintStream.<init>(java.io.OutputStream, boolean)",
            "java.io.PrintWriter.<init>(java.io.OutputStream)",
            "java.io.PrintWriter.<init>(java.io.OutputStream, boolean)",
            "java.lang.Process.errorReader()",
            "java.lang.Process.inputReader()",
            "java.lang.Process.outputWriter()",
            "java.nio.charset.Charset.defaultCharset()",
            "java.text.DecimalFormat.<init>(java.lang.String)",
            "java.text.NumberFormat.getInstance()",
            "java.text.SimpleDateFormat.<init>(java.lang.String)",
            "java.time.LocalDate.now()",
            "java.time.LocalDateTime.now()",
            "java.time.ZoneId.systemDefault()",
            "java.time.ZonedDateTime.now()",
            "java.time.format.DateTimeFormatter.ofPattern(java.lang.String)",
            "java.util.Formatter.<init>()",
            "java.util.Scanner.<init>(java.io.InputStream)",
            "java.util.TimeZone.getDefault()");

    /**
     * A number in a format without a blank, which is a name or another text for machines, and no locale for it: such a number has the digits of the user. With
     * {@code %s} it has those from 0 to 9.
     */
    private static final Pattern NUMBER_IN_A_NAME = Pattern.compile(
            "(?:String\\.format|printf)\\(\\s*(\"[^\"\\s]*%[-#+0,(]*[0-9]*(?:\\.[0-9]+)?[deEfgG][^\"\\s]*\")"
                    + "|(\"[^\"\\s]*%[-#+0,(]*[0-9]*(?:\\.[0-9]+)?[deEfgG][^\"\\s]*\")\\s*\\.formatted\\(");

    @ArchTest
    static void nothingIsEncodedAsTheProcessHasIt(JavaClasses classes) {
        Set<String> found = new TreeSet<>();
        for (JavaClass each : classes) {
            each.getAccessesFromSelf().stream()
                    .filter(access ->
                            AS_THE_PROCESS_HAS_IT.contains(access.getTarget().getFullName()))
                    .forEach(access -> found.add(access.getDescription()));
        }

        assertThat(found).isEmpty();
    }

    @ArchTest
    static void noNameHasTheDigitsOfTheUser(JavaClasses ignored) throws IOException, URISyntaxException {
        Set<String> found = new TreeSet<>();
        int files = 0;
        for (Path file : sources()) {
            NUMBER_IN_A_NAME
                    .matcher(Files.readString(file))
                    .results()
                    .forEach(format -> found.add(file.getFileName() + ": " + format.group()));
            files++;
        }

        assertThat(files).isPositive();
        assertThat(found).isEmpty();
    }

    private static List<Path> sources() throws IOException, URISyntaxException {
        Path root = Path.of(EveryLanguageTest.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
        while (!Files.exists(root.resolve("docs")) || !Files.exists(root.resolve("pom.xml"))) {
            root = root.getParent();
        }
        try (Stream<Path> modules = Files.walk(root, 2)) {
            return modules.map(module -> module.resolve("src/main/java"))
                    .filter(Files::exists)
                    .flatMap(EveryLanguageTest::javaFiles)
                    .toList();
        }
    }

    private static Stream<Path> javaFiles(Path folder) {
        try (Stream<Path> all = Files.walk(folder)) {
            return all.filter(file -> file.toString().endsWith(".java")).toList().stream();
        } catch (IOException unreadable) {
            throw new java.io.UncheckedIOException(unreadable);
        }
    }
}
