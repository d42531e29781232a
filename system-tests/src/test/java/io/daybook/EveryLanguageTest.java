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
 * Checks that machine-readable output, including file names, does not depend on the JVM's default locale, charset or
 * time zone. The process that reads the output may have different defaults.
 */
@AnalyzeClasses(packages = "io.daybook", importOptions = ArchitectureTest.MainClasses.class)
final class EveryLanguageTest {

    /**
     * JDK methods that use the default locale, charset or time zone. Each has an alternative that takes it explicitly.
     */
    private static final Set<String> METHODS_USING_JVM_DEFAULTS = Set.of(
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
     * Matches a format call without a locale whose format string contains a numeric conversion and no spaces. Such a
     * string is assumed to be a name or other machine-readable text. Numeric conversions use the digits of the default
     * locale, whereas {@code %s} always produces ASCII digits.
     */
    private static final Pattern NUMBER_IN_A_NAME = Pattern.compile(
            "(?:String\\.format|printf)\\(\\s*(\"[^\"\\s]*%[-#+0,(]*[0-9]*(?:\\.[0-9]+)?[deEfgG][^\"\\s]*\")"
                    + "|(\"[^\"\\s]*%[-#+0,(]*[0-9]*(?:\\.[0-9]+)?[deEfgG][^\"\\s]*\")\\s*\\.formatted\\(");

    @ArchTest
    static void noCodeUsesTheDefaultLocaleCharsetOrTimeZone(JavaClasses classes) {
        Set<String> found = new TreeSet<>();
        for (JavaClass each : classes) {
            each.getAccessesFromSelf().stream()
                    .filter(access -> METHODS_USING_JVM_DEFAULTS.contains(
                            access.getTarget().getFullName()))
                    .forEach(access -> found.add(access.getDescription()));
        }

        assertThat(found).isEmpty();
    }

    @ArchTest
    static void noNameIsFormattedWithLocalizedDigits(JavaClasses ignored) throws IOException, URISyntaxException {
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

    private static Stream<Path> javaFiles(Path directory) {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.filter(file -> file.toString().endsWith(".java")).toList().stream();
        } catch (IOException unreadable) {
            throw new java.io.UncheckedIOException(unreadable);
        }
    }
}
