package io.daybook.manual;

import static io.daybook.manual.ManualProblems.require;
import static io.daybook.manual.ShellWords.after;
import static io.daybook.manual.ShellWords.matching;
import static io.daybook.manual.ShellWords.values;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.assertj.core.api.ThrowingConsumer;
import org.jspecify.annotations.Nullable;

/** Checks the shell examples of one page, which share their variables. It runs none of their commands. */
final class ShellCheck {
    /** Programs of other projects, whose options are not checked. Any other unknown program is an error. */
    private static final Pattern OTHER_PROGRAMS = Pattern.compile(
            "\\[|apt|awk|cat|cd|cmp|cp|cut|diff|echo|editor|git|grep|gzip|head|jq|kill|ln|mkdir|mv|openssl|printf|read|rm|rmdir|scp|sed|seq|sleep|sort"
                    + "|source|ssh|init\\.sh|tail|tar|touch|tr|umask|unset|wc|kcat|openapi-generator-cli|(kafka|connect)-[a-z-]+\\.sh|bookkeeper|dlog|pulsar(-admin)?");

    private final Map<String, String> variables = new HashMap<>();
    private final ConfigurationCheck configuration;
    private final DaybookCommandCheck daybook;

    ShellCheck(ConfigurationCheck configuration) {
        this.configuration = configuration;
        this.daybook = new DaybookCommandCheck(configuration);
    }

    /**
     * Checks a script, or a transcript, in which the lines without a prompt are output.
     *
     * @param executed whether a test runs the script, which may then use any program
     */
    void check(String code, boolean executed) throws Exception {
        String script = code.startsWith("$ ") ? code.replaceAll("(?m)^(\\$ |.*\n)", "") : code;
        checkSyntax(script);
        ShellScript parsed = new ShellScript(script, variables);
        for (List<String> command : parsed.commands) {
            if (!executed || isProgram(command.get(0))) {
                checkCommand(command);
            }
        }
        for (Map.Entry<String, String> document : parsed.documents.entrySet()) {
            if (document.getKey().endsWith(".yaml")) {
                configuration.checkFile(document.getValue());
            }
        }
    }

    /** Checks the {@code daybook} commands in inline code, where the program's name may be left out. */
    void checkInline(String code) {
        String script = DaybookCommandCheck.startsWithGroup(code) ? "daybook " + code : code;
        if (script.matches("([^\"]*[ /])?daybook .*")) {
            for (List<String> command : new ShellScript(script, new HashMap<>(variables)).commands) {
                List<String> words = fromDaybook(command.contains("--") ? after(command, "--") : command);
                if (!words.isEmpty()) {
                    daybook.checkMention(words.subList(1, words.size()));
                }
            }
        }
    }

    boolean isProgram(String word) {
        return checkOf(word) != null;
    }

    private static void checkSyntax(String script) throws IOException, InterruptedException {
        // POSIX has no process substitution, but command substitution has the same grammar.
        Process shell = new ProcessBuilder("sh", "-n", "-c", script.replace(" <(", " $("))
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
        require(shell.waitFor() == 0, "invalid shell syntax: " + output);
    }

    private void checkCommand(List<String> words) {
        ThrowingConsumer<List<String>> check = checkOf(words.get(0));
        require(
                check != null,
                "unknown program '%s'; add it to ShellCheck, or mark output as text".formatted(words.get(0)));
        // For kubectl, deploy/NAME is a deployment.
        if (!words.get(0).equals("kubectl")) {
            matching(words, "(deploy|[\\w-]+/src)/.+").forEach(Manual::requireFile);
        }
        check.accept(words.subList(1, words.size()));
    }

    /** Returns the check for the arguments of a program, or null if the program is unknown. */
    private @Nullable ThrowingConsumer<List<String>> checkOf(String program) {
        String name = program.substring(program.lastIndexOf('/') + 1);
        return switch (name) {
            case "daybook" -> daybook::check;
            case "curl" -> RequestCheck::checkCurl;
            case "grpcurl" -> RequestCheck::checkGrpcurl;
            case "helm" -> arguments -> configuration.checkHelmOptions(values(arguments, "--set"));
            case "docker" -> this::checkDocker;
            case "kubectl" -> this::checkKubectl;
            case "mvn" -> ShellCheck::checkMaven;
            case "java" ->
                arguments -> matching(arguments, "io\\.daybook\\..*")
                        .forEach(main -> Manual.find(main.replace('.', '/') + ".java"));
            case "systemctl" ->
                arguments -> matching(arguments, "daybook.*").forEach(unit -> Manual.find(unit + ".service"));
            case "sh" -> arguments -> check(after(arguments, "-c").get(0), false);
            case "exec" -> this::checkCommand;
            case "sudo" ->
                arguments -> checkCommand(arguments.stream()
                        .dropWhile(argument -> argument.startsWith("--user="))
                        .toList());
            case "systemd-run" -> arguments -> checkCommand(fromDaybook(arguments));
            default ->
                OTHER_PROGRAMS.matcher(name).matches() || (name.endsWith(".sh") && Manual.FILES.contains(program))
                        ? arguments -> {}
                        : null;
        };
    }

    private void checkKubectl(List<String> arguments) {
        if (arguments.contains("exec")) {
            checkCommand(after(arguments, "--"));
        }
    }

    private void checkDocker(List<String> arguments) throws IOException {
        List<String> words = matching(arguments, "[^-].*");
        if (words.get(0).equals("compose") && words.get(1).matches("run|exec")) {
            String service = words.get(2);
            require(
                    new YAMLMapper()
                            .readTree(Manual.read("deploy/compose.yaml"))
                            .get("services")
                            .has(service),
                    "there is no service " + service);
            // The entry point of the image is daybook.
            if (words.get(1).equals("run")) {
                daybook.check(after(arguments, service));
            } else {
                checkCommand(after(arguments, service));
            }
        }
    }

    private static void checkMaven(List<String> arguments) {
        values(arguments, "-pl").forEach(module -> Manual.requireFile(module + "/pom.xml"));
        values(arguments, "-Dtest").forEach(DaybookCommandCheck::checkTestName);
    }

    private static List<String> fromDaybook(List<String> words) {
        return words.stream()
                .dropWhile(word -> !word.matches("(\\./|.*bin/)?daybook"))
                .toList();
    }
}
