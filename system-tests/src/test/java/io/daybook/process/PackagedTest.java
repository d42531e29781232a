package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.daybook.base.config.Release;
import io.daybook.manual.Manual;
import io.daybook.process.LauncherTest.ScriptResult;
import io.daybook.suite.TestPorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the launcher script as it is installed from a package: next to the jars, and without a source tree. */
class PackagedTest {
    // Tests run in their module's directory.
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final String COMMIT = "0123456789ab";
    private static final Instant COMMIT_TIME = Instant.parse("2020-02-02T02:02:02Z");

    @TempDir
    private Path directory;

    @BeforeEach
    void unpack() throws IOException {
        Path home = directory.resolve("opt/daybook 1.0");
        Files.createDirectories(home.resolve("bin"));
        Files.createDirectories(home.resolve("lib"));
        Files.copy(ROOT.resolve("daybook"), home.resolve("bin/daybook"));
        LauncherTest.copyJvmOptions(home.resolve("conf"));
        LauncherTest.program(home.resolve("lib/daybook-tests.jar"));
    }

    @Test
    void startsThroughASymlinkDisablesAttachAndRejectsSourceTreeCommands() throws Exception {
        ScriptResult ran = LauncherTest.run(directory, """
                mkdir bin && ln -s '../opt/daybook 1.0/bin/daybook' bin/daybook
                export DAYBOOK_JAVA_OPTS="$DAYBOOK_JAVA_OPTS -XX:+PrintFlagsFinal"
                PATH=$PWD/bin:$PATH && cd / && exec daybook test
                """);

        assertThat(ran.code()).isEqualTo(2);
        assertThat(ran.errors()).contains("need the source tree").hasLineCount(1);
        assertThat(ran.output()).containsPattern("DisableAttachMechanism += true");
    }

    /** Runs the commands of docs/operate/install.md, but on free ports, and waits for each server's ready line. */
    @Test
    @Tag("deploy")
    void installGuideProducesWorkingCluster() throws Exception {
        // Build from a copy of the tree that looks like the export of a commit.
        ScriptResult built =
                LauncherTest.run(directory, """
                umask 077 && mkdir tree &&
                tar -C '%s' --exclude=target --exclude=.git -c . | tar -x --no-same-permissions -C tree &&
                echo '%s %d' >tree/dist/archived-commit && unset SOURCE_DATE_EPOCH && exec tree/daybook package
                """.formatted(ROOT.toRealPath(), COMMIT, COMMIT_TIME.getEpochSecond()));
        assertThat(built.code()).as(built.errors()).isZero();
        String commands = Manual.exampleRunBy(PackagedTest.class, "cluster init")
                .replaceAll("(?m)^(.*) &$", "start $1")
                .replace("2181", "ZOOKEEPER_PORT")
                .replace("318", Integer.toString(TestPorts.reservePrefix()))
                .replace("ZOOKEEPER_PORT", Integer.toString(TestPorts.reserve()));

        ScriptResult ran =
                LauncherTest.run(directory, """
                export DAYBOOK_JAVA_OPTS="$DAYBOOK_JAVA_OPTS -XX:MaxDirectMemorySize=300m"
                servers=
                start() {
                    : >ready
                    "$@" >ready 2>>servers.log & servers="$servers $!"
                    until grep -q ^ready ready || ! kill -0 $!; do sleep 0.1; done
                }
                trap 'kill $servers; wait' EXIT
                mkdir empty && tar xzf '%s'/daybook-*.tar.gz -C empty && cd empty/daybook-*
                """.formatted(built.output().strip()) + commands + """
                bin/daybook --version
                start bin/daybook proxy start --port 0
                bin/daybook cluster status
                admin=$(bin/daybook bookie list -o json | sed -n 's/.*"admin":"\\([^"]*\\)".*/\\1/p' | head -n 1)
                curl --fail --silent "http://$admin/console/"
                """);

        assertThat(ran.code()).as(ran.errors()).isZero();
        assertThat(ran.output().lines().filter(line -> line.matches("\\d+")))
                .as(ran.errors())
                .hasSize(1000)
                .endsWith("1000");
        assertThat(ran.output()).contains("<title>");
        String build = Release.VERSION + "+" + COMMIT;
        assertThat(ran.output())
                .contains("daybook " + build + "\n", "version  " + build + "\n")
                .containsPattern("proxy +\\S+ +UP +" + Pattern.quote(build));

        ScriptResult protos =
                LauncherTest.run(directory, """
                dpkg-deb -x '%s'/daybook_*.deb installed &&
                cmp tree/proxy/protocol/src/main/protobuf/daybook.proto empty/daybook-*/proto/daybook.proto &&
                cmp tree/proxy/protocol/src/main/protobuf/daybook.proto installed/usr/share/daybook/proto/daybook.proto &&
                empty/daybook-*/bin/daybook completion bash | cmp - empty/daybook-*/completions/daybook.bash &&
                cmp empty/daybook-*/completions/daybook.bash installed/usr/share/bash-completion/completions/daybook
                """.formatted(built.output().strip()));
        assertThat(protos.code()).as(protos.errors()).isZero();

        checkBillOfMaterials();
        checkChecksumsTimesAndPermissions(built.output().strip());
        checkClassListIsCurrent();
    }

    /** Checks that both packages have the same bill of materials, and that it lists exactly their jars. */
    private void checkBillOfMaterials() throws Exception {
        Path archive = directory.resolve("empty/daybook-" + Release.VERSION);
        Path documents = directory.resolve("installed/usr/share/doc/daybook");
        for (Path home : List.of(archive, documents)) {
            assertThat(home.resolve("SECURITY.md")).hasSameBinaryContentAs(ROOT.resolve("SECURITY.md"));
        }
        assertThat(documents.resolve("daybook.cdx.json")).hasSameBinaryContentAs(archive.resolve("daybook.cdx.json"));

        String text = Files.readString(archive.resolve("daybook.cdx.json"));
        JsonNode bill = new ObjectMapper().readTree(text);
        assertThat(bill.path("bomFormat").asText()).isEqualTo("CycloneDX");
        assertThat(text).doesNotContain(directory.toString(), "file:", "repository_url", "distribution-intake");
        assertThat(bill.path("metadata").has("timestamp"))
                .as("has the time of the build")
                .isFalse();
        List<String> listed = new ArrayList<>();
        for (JsonNode component : bill.path("components")) {
            Matcher classifier = Pattern.compile("classifier=([^&]+)")
                    .matcher(component.path("purl").asText());
            String jar = "%s-%s%s.jar"
                    .formatted(
                            component.path("name").asText(),
                            component.path("version").asText(),
                            classifier.find() ? "-" + classifier.group(1) : "");
            listed.add(jar + " "
                    + component.path("hashes").findParents("alg").stream()
                            .filter(hash -> hash.path("alg").asText().equals("SHA-256"))
                            .map(hash -> hash.path("content").asText())
                            .findAny()
                            .orElse("without a checksum"));
        }
        for (Path lib : List.of(archive.resolve("lib"), directory.resolve("installed/usr/share/daybook/lib"))) {
            ScriptResult sums = LauncherTest.run(directory, "cd '%s' && sha256sum *.jar".formatted(lib));
            assertThat(sums.output().lines().map(line -> line.replaceFirst("(\\S+) +(.*)", "$2 $1")))
                    .containsExactlyInAnyOrderElementsOf(listed);
        }
    }

    /** Checks what reproducibility depends on. The release workflow also compares two whole builds. */
    private void checkChecksumsTimesAndPermissions(String packages) throws Exception {
        ScriptResult sums = LauncherTest.run(directory, "cd '%s' && sha256sum -c SHA256SUMS".formatted(packages));
        assertThat(sums.code()).as(sums.errors()).isZero();
        assertThat(sums.output()).contains(".tar.gz: ", ".deb: ");

        ScriptResult files = LauncherTest.run(
                directory, "cd '%s' && export TZ=UTC && tar -tvf *.tar.gz && dpkg-deb -c *.deb".formatted(packages));
        assertThat(files.code()).as(files.errors()).isZero();
        assertThat(files.output().lines()).allMatch(line -> line.matches(".rw.r..r.. .* 2020-02-02 02:02 .*"));

        try (Stream<Path> repository = Files.walk(Path.of(packages, "repository"))) {
            assertThat(repository.filter(file -> file.toString().matches(".*/daybook-namespace/.*\\.jar")))
                    .isNotEmpty()
                    .allSatisfy(this::checkJarHasNoBuildTimeOrPath);
        }
    }

    private void checkJarHasNoBuildTimeOrPath(Path file) throws IOException {
        try (ZipFile jar = new ZipFile(file.toFile())) {
            for (ZipEntry entry : jar.stream().toList()) {
                assertThat(entry.getTimeLocal().toInstant(ZoneOffset.UTC)).isEqualTo(COMMIT_TIME);
                assertThat(jar.getInputStream(entry))
                        .asString(StandardCharsets.ISO_8859_1)
                        .doesNotContain(directory.toString());
            }
        }
    }

    /** An outdated list only slows commands down, so a tenth of the classes may be missing. */
    private void checkClassListIsCurrent() throws Exception {
        ScriptResult ran = LauncherTest.run(directory, """
                cd empty/daybook-* && bin/daybook --archive-classes &&
                "$JAVA_HOME/bin/java" @conf/jvm.options -XX:TieredStopAtLevel=1 -XX:DumpLoadedClassList=loaded \\
                    --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \\
                    -cp 'lib/*' io.daybook.cli.ClassArchiveWarmup >&2 &&
                grep -E '^(io|org|com|picocli)/' loaded | cut -d ' ' -f 1
                """);
        assertThat(ran.code()).as(ran.errors()).isZero();
        Set<String> listed = Set.copyOf(Files.readAllLines(ROOT.resolve("dist/src/packages/classes.list")));
        List<String> loaded = ran.output().lines().toList();

        assertThat(loaded.stream().filter(name -> !listed.contains(name)))
                .as("classes that classes.list lacks; docs/internals/releasing.md says how to update it")
                .hasSizeLessThan(loaded.size() / 10);
    }

    @Test
    void theArchiveIsBuiltWithTheProtoFile() throws IOException {
        Matcher source = Pattern.compile("<source>\\$\\{project.basedir}/(.*/daybook.proto)</source>")
                .matcher(Files.readString(Path.of("../dist/src/packages/archive.xml")));

        assertThat(source.find()).isTrue();
        assertThat(Path.of(source.group(1))).content().contains("package daybook.v1;");
    }

    @Test
    void theJavadocSiteCoversExactlyTheApi() throws IOException {
        List<String> sources = Pattern.compile("<sourceFileInclude>.*/src/main/java/(.*)\\.java<")
                .matcher(Files.readString(Path.of("../dist/pom.xml")))
                .results()
                .map(match -> match.group(1).replace('/', '.'))
                .toList();
        List<String> api =
                Files.readAllLines(Path.of("src/test/resources/io/daybook/compatibility/promises.txt")).stream()
                        .filter(line -> line.startsWith("io.daybook.") && !line.contains("$"))
                        .map(type -> {
                            String wholePackage = type.replaceFirst("\\w+$", "*");
                            return sources.contains(wholePackage) ? wholePackage : type;
                        })
                        .distinct()
                        .toList();

        assertThat(sources).as("the sourceFileIncludes in dist/pom.xml").containsExactlyInAnyOrderElementsOf(api);
    }

    @Test
    void reportsAMissingLibDirectory() throws Exception {
        ScriptResult ran = LauncherTest.run(directory, "rm -r opt/*/lib && exec opt/*/bin/daybook --version");

        assertThat(ran.errors()).contains("/lib is missing").hasLineCount(1);
        assertThat(ran.code()).isEqualTo(1);
    }
}
