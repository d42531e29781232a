package io.daybook.manual;

import static io.daybook.manual.ManualProblems.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.InputSource;

/** Compiles Java fragments, and checks the dependencies in Maven and Gradle examples. */
final class JavaCheck {
    private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();

    /** Shared by all fragments, because opening the jars takes longer than compiling. */
    private static final StandardJavaFileManager JARS = COMPILER.getStandardFileManager(null, Locale.ROOT, UTF_8);

    private static final Pattern GRADLE_DEPENDENCY = Pattern.compile("\"([\\w.]+):([\\w-]+):?([^\"]*)\"");

    private JavaCheck() {}

    /** Compiles statements, or annotated methods, with the imports and variables of the template. */
    static void compile(String fragment, Path directory) throws IOException {
        String members = fragment.startsWith("@") ? fragment : "void example() throws Exception {\n" + fragment + "}";
        String source = Manual.read(Manual.find("manual/Example.java.template")).replace("// EXAMPLE", members);
        Path file = Files.writeString(Files.createTempFile(directory, "Example", ".java"), source);
        StringWriter errors = new StringWriter();
        List<String> options = List.of("-proc:none", "-d", directory.toString());
        boolean compiled = COMPILER.getTask(errors, JARS, null, options, null, JARS.getJavaFileObjects(file))
                .call();
        require(compiled, errors.toString());
    }

    static void checkMaven(String xml) throws Exception {
        NodeList dependencies = parse("<project>" + xml + "</project>").getElementsByTagName("dependency");
        for (int i = 0; i < dependencies.getLength(); i++) {
            Element dependency = (Element) dependencies.item(i);
            checkArtifact(text(dependency, "groupId"), text(dependency, "artifactId"), text(dependency, "version"));
        }
    }

    static void checkGradle(String script) throws Exception {
        List<MatchResult> dependencies =
                GRADLE_DEPENDENCY.matcher(script).results().toList();
        require(!dependencies.isEmpty(), "only Gradle dependencies can be checked in Kotlin");
        for (MatchResult dependency : dependencies) {
            checkArtifact(dependency.group(1), dependency.group(2), dependency.group(3));
        }
    }

    private static void checkArtifact(String group, String artifact, String version) throws Exception {
        String bom = Manual.read("bom/pom.xml");
        require(
                group.equals("io.daybook") && bom.contains("<artifactId>" + artifact + "</artifactId>"),
                "the BOM does not list " + group + ":" + artifact);
        require(
                version.isEmpty() || version.equals(text(parse(bom), "(version | parent/version)")),
                version + " is not the current version");
    }

    private static Element parse(String xml) throws Exception {
        return DocumentBuilderFactory.newInstance()
                .newDocumentBuilder()
                .parse(new InputSource(new StringReader(xml)))
                .getDocumentElement();
    }

    private static String text(Element element, String path) throws Exception {
        return XPathFactory.newInstance().newXPath().evaluate(path, element);
    }
}
