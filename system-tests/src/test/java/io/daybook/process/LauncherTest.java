package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the launcher script in a fake source checkout. The checkout looks already built, and its only jar refers to the
 * tests' class path. Test scripts run in its parent directory.
 */
@Tag("cli")
class LauncherTest {

    @TempDir
    private Path directory;

    @BeforeEach
    void build() throws IOException {
        build(directory.resolve("checkout"));
    }

    /** Creates a checkout that looks as if it was built after its sources last changed. */
    static void build(Path checkout) throws IOException {
        Path jars = Files.createDirectories(checkout.resolve("dist/target/app/lib.1"));
        Files.createDirectory(checkout.resolve(".mvn"));
        Files.writeString(checkout.resolve("pom.xml"), "");
        Files.writeString(checkout.resolve("dist/target/app/stamp"), "lib.1\n");
        for (String source : new String[] {".mvn", "pom.xml"}) {
            Files.setLastModifiedTime(checkout.resolve(source), FileTime.fromMillis(0));
        }
        for (String script : new String[] {"daybook", "dist/build.sh"}) {
            // Tests run in their module's directory.
            Files.copy(Path.of("..", script), checkout.resolve(script));
        }
        copyJvmOptions(checkout.resolve("deploy/conf"));
        program(jars.resolve("daybook-tests.jar"));
    }

    static void copyJvmOptions(Path conf) throws IOException {
        Files.createDirectories(conf);
        for (String file : new String[] {"jvm.options", "bookie.options"}) {
            Files.copy(Path.of("../deploy/conf", file), conf.resolve(file));
        }
    }

    /** Creates a jar whose manifest refers to the tests' class path. */
    static void program(Path jar) throws IOException {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes()
                .put(
                        Attributes.Name.CLASS_PATH,
                        Arrays.stream(System.getProperty(
                                                "surefire.test.class.path", System.getProperty("java.class.path"))
                                        .split(":"))
                                .map(entry -> Path.of(entry).toUri().toString())
                                .collect(Collectors.joining(" ")));
        try (OutputStream file = Files.newOutputStream(jar)) {
            new JarOutputStream(file, manifest).close();
        }
    }

    @Test
    void runsFromAnyPathAndInAnyShellEnvironment() throws Exception {
        ScriptResult ran = run("""
                name="-a 'b' \\"c\\" \\$d %20 #e $(printf '\\303\\251')"
                mv ./checkout "./$name"
                mkdir other && CDPATH=other:. && IFS=abcde && export CDPATH IFS
                LC_ALL=C "$name/daybook" config show -o json --set bookie.folder="/$(printf '\\303\\251')"
                """);

        assertThat(ran.errors()).isEmpty();
        assertThat(ran.output()).contains("\"key\":\"bookie.folder\",\"value\":\"/\u00e9\"");
    }

    @Test
    void rejectsArgumentsThatAreNotUtf8() throws Exception {
        ScriptResult ran = run("LC_ALL=C exec checkout/daybook stream create \"$(printf 'caf\\351')\"");

        assertThat(ran.errors()).contains("is not UTF-8 text").hasLineCount(1);
        assertThat(ran.code()).isEqualTo(2);
    }

    @Test
    void doesNotWriteToFilesWhenStandardOutputsAreClosed() throws Exception {
        ScriptResult ran =
                run("checkout/daybook config show <&- >&- 2>&-; echo $?; checkout/daybook nosuch <&- >&-; echo $?");

        assertThat(ran.output()).isEqualTo("0\n2\n");
        assertThat(ran.errors()).contains("nosuch").hasLineCount(1);
    }

    @Test
    void runsThePreviousBuildIfItCannotRebuild() throws Exception {
        ScriptResult ran = run("""
                touch checkout/pom.xml && touch -d 2001-01-01 checkout/dist/target/app/stamp
                mkdir bin && printf '#!/bin/sh\\nexit 1\\n' >bin/mvn && chmod +x bin/mvn
                PATH=$PWD/bin:$PATH exec checkout/daybook --version
                """);

        assertThat(ran.output()).startsWith("daybook ");
        assertThat(ran.errors()).contains("older than its sources", "Maven").hasLineCount(1);
    }

    @Test
    void refusesAnOlderJava() throws Exception {
        ScriptResult ran = run("""
                mkdir -p jdk/bin && echo 'JAVA_VERSION="21.0.1"' >jdk/release
                printf '#!/bin/sh\\necho "$@"\\n' >jdk/bin/java && chmod +x jdk/bin/java
                JAVA_HOME=$PWD/jdk exec checkout/daybook --version
                """);

        assertThat(ran.output()).isEmpty();
        assertThat(ran.errors()).contains("Java 25 or later is needed", "is 21.0.1", "JAVA_HOME");
    }

    @Test
    void appliesTheBookieOptionsUnlessTheUserChoosesAHeap() throws Exception {
        ScriptResult ran = run("""
                mkdir -p jdk/bin && echo 'JAVA_VERSION="25.0.1"' >jdk/release
                printf '#!/bin/sh\\necho "$@"\\n' >jdk/bin/java && chmod +x jdk/bin/java
                export JAVA_HOME=$PWD/jdk
                DAYBOOK_JAVA_OPTS= checkout/daybook bookie start
                DAYBOOK_JAVA_OPTS=-Xmx1g checkout/daybook bookie start
                echo -XX:+UseG1GC >>checkout/deploy/conf/jvm.options
                DAYBOOK_JAVA_OPTS= checkout/daybook bookie start
                """);

        assertThat(ran.output().lines())
                .satisfiesExactly(
                        line -> assertThat(line).contains("conf/jvm.options", "conf/bookie.options"),
                        line -> assertThat(line).contains("conf/jvm.options").doesNotContain("bookie.options"),
                        line -> assertThat(line).contains("conf/jvm.options").doesNotContain("bookie.options"));
    }

    @Test
    void tunesTheJvmOnlyForShortCommandsAndKeepsTheUsersChoice() throws Exception {
        ScriptResult ran = run("""
                mkdir -p jdk/bin && echo 'JAVA_VERSION="25.0.1"' >jdk/release
                printf '#!/bin/sh\\necho "$@"\\n' >jdk/bin/java && chmod +x jdk/bin/java
                export JAVA_HOME=$PWD/jdk DAYBOOK_JAVA_OPTS=
                for command in '' --version 'stream list' 'stream read --help'; do checkout/daybook $command; done
                for command in 'stream read a' 'stream append a' dev 'proxy start' 'bench write'; do
                    checkout/daybook $command
                done
                JAVA_TOOL_OPTIONS='-XX:+UseZGC -XX:-TieredCompilation' checkout/daybook --version
                DAYBOOK_JAVA_OPTS='@more.options -XX:-TieredCompilation' checkout/daybook --version
                """);

        assertThat(ran.output().lines().limit(4))
                .allSatisfy(line -> assertThat(line).contains("TieredStopAtLevel=1", "UseSerialGC"));
        assertThat(ran.output().lines().skip(4))
                .hasSize(7)
                .allSatisfy(line -> assertThat(line).doesNotContain("TieredStopAtLevel", "UseSerialGC"));
    }

    @Test
    void choosesTheSameJvmOptionsWhereverTheOutputOptionStands() throws Exception {
        ScriptResult ran = run("""
                mkdir -p jdk/bin && echo 'JAVA_VERSION="25.0.1"' >jdk/release
                printf '#!/bin/sh\\necho "$@"\\n' >jdk/bin/java && chmod +x jdk/bin/java
                export JAVA_HOME=$PWD/jdk DAYBOOK_JAVA_OPTS=
                for command in '-o json stream list' 'stream --output=json ls' '-ojson stream append a' \\
                        '--output json bookie start'; do
                    checkout/daybook $command
                done
                """);

        assertThat(ran.output().lines())
                .satisfiesExactly(
                        line -> assertThat(line).contains("UseSerialGC").endsWith("Main -o json stream list"),
                        line -> assertThat(line).contains("UseSerialGC"),
                        line -> assertThat(line).doesNotContain("UseSerialGC"),
                        line -> assertThat(line).contains("conf/bookie.options"));
    }

    @Test
    void namesAMissingOptionsFile() throws Exception {
        ScriptResult ran = run("rm checkout/deploy/conf/jvm.options && exec checkout/daybook --version");

        assertThat(ran.errors()).contains("conf/jvm.options", "restore").hasLineCount(1);
        assertThat(ran.code()).isEqualTo(1);
    }

    @Test
    void lowersTheDefaultMemoryToTheJvmLimit() throws Exception {
        ScriptResult ran =
                run("DAYBOOK_JAVA_OPTS=-XX:MaxDirectMemorySize=100m exec checkout/daybook config show -o json");

        assertThat(ran.output()).contains("\"key\":\"memory\",\"value\":\"100MiB\"");
    }

    /** The exit code and the output of a script. */
    record ScriptResult(int code, String output, String errors) {}

    private ScriptResult run(String script) throws IOException, InterruptedException {
        return run(directory, script);
    }

    /** Runs {@code script} in {@code directory}, with nothing on standard input. */
    static ScriptResult run(Path directory, String script) throws IOException, InterruptedException {
        Path errors = directory.resolve("errors");
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", script)
                .directory(directory.toFile())
                .redirectError(errors.toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("DAYBOOK_JAVA_OPTS", "-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1");
        Process process = builder.start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new ScriptResult(process.waitFor(), output, Files.readString(errors));
    }
}
