package io.daybook.cli;

import io.daybook.base.config.ConfigSetting;
import io.daybook.base.error.ShellQuoting;
import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.config.ConfigFile;
import io.daybook.cli.config.ConfigOptions;
import io.daybook.cli.support.CommandFailure;
import java.lang.reflect.Member;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Appends the connection options of the running command to each command that a message recommends (a remedy). A pasted
 * remedy then reaches the same cluster and namespace with the same credentials.
 *
 * <p>A message recommends a command by putting it in single quotes, or on a line of its own, with the program's name.
 * A command that already has {@code --config}, or that reads the configuration of a bookie or proxy, is meant for
 * another machine and stays as it is. No secret is repeated: options and settings only name the files that hold them.
 *
 * <p>Thread-safe.
 */
final class Remedies {
    private static final String IN_DOUBLE_QUOTES = "\"(?:\\\\.|[^\"\\\\\\n])*+\"";
    private static final Pattern COMMAND = Pattern.compile(
            "(?<=')daybook [a-z](?:" + IN_DOUBLE_QUOTES + "|[^'\\n])*+(?=')|(?<=^ {0,8})daybook [a-z].*$",
            Pattern.MULTILINE);

    private static final List<String> SELECTORS = List.of("--metadata", "--proxy", "--stream-root", "--namespace");
    private static final String BOOKIE_TLS = "bookie.tls.";
    private static final String CLIENT_TLS = "client.tls.";

    private final ParseResult invoked;
    private final Function<List<String>, CommandLine> model;

    /**
     * @param parsed the command line of the running command
     * @param model returns a picocli model of the program that includes the subcommand with the given arguments
     */
    Remedies(ParseResult parsed, Function<List<String>, CommandLine> model) {
        ParseResult last = parsed;
        while (last.hasSubcommand()) {
            last = last.subcommand();
        }
        this.invoked = last;
        this.model = model;
    }

    /** Returns {@code text} with its recommended commands completed. */
    String complete(String text) {
        if (!text.contains("daybook ") || invoked.commandSpec().findOption("--config") == null) {
            return text;
        }
        return COMMAND.matcher(text).replaceAll(match -> {
            List<String> options = optionsFor(List.of(match.group().split(" ")));
            return Matcher.quoteReplacement(
                    match.group() + (options.isEmpty() ? "" : " " + ShellQuoting.join(options)));
        });
    }

    private List<String> optionsFor(List<String> words) {
        CommandSpec target = find(words.subList(1, words.size()));
        // A bookie's commands take no client settings. 'rejoin --off' is still completed: it needs only the metadata.
        boolean metadataOnly = target.name().equals("rejoin") && words.contains("--off");
        if (!(isClient(target) || metadataOnly) || words.contains("--config") || words.contains("--help")) {
            return List.of();
        }
        List<String> options = new ArrayList<>();
        String file = configFile();
        if (file != null) {
            options.addAll(List.of("--config", file));
        }
        for (String name : SELECTORS) {
            OptionSpec accepted = target.findOption(name);
            List<String> values = values(name);
            if (accepted != null && (values.size() == 1 || accepted.isMultiValue()) && applies(name, target, words)) {
                values.forEach(value -> options.addAll(List.of(name, value)));
            }
        }
        Map<String, String> given = givenSettings();
        List<ConfigSetting> effective = effectiveSettings(file, given);
        boolean direct = target.findOption("--metadata") != null && !options.contains("--proxy");
        clientSettings(given, effective).forEach((key, value) -> {
            boolean unused = direct && key.startsWith(metadataOnly ? "client." : "client.proxy.");
            if (!unused && words.stream().noneMatch(word -> word.startsWith(key + "="))) {
                options.addAll(List.of("--set", key + "=" + value));
            }
        });
        // The metadata URI is unknown. Without a placeholder for it, the remedy would go to a local dev cluster.
        if (direct && knowsOnlyProxy(effective)) {
            options.addAll(List.of("--metadata", "URI"));
        }
        return options;
    }

    private CommandSpec find(List<String> arguments) {
        CommandLine command = model.apply(arguments);
        for (String argument : arguments) {
            CommandLine subcommand = command.getSubcommands().get(argument);
            if (subcommand == null) {
                break;
            }
            command = subcommand;
        }
        return command.getCommandSpec();
    }

    /** Returns whether a command can run with any client's settings. A janitor can, as it has no own identity. */
    private static boolean isClient(CommandSpec command) {
        return command.name().equals("janitor") || isDeclaredIn(ClientOptions.class, command.findOption("--config"));
    }

    private static boolean isDeclaredIn(Class<?> type, @Nullable ArgSpec argument) {
        return argument != null && argument.userObject() instanceof Member member && member.getDeclaringClass() == type;
    }

    private static boolean applies(String option, CommandSpec target, List<String> words) {
        boolean needsAcl = option.equals("--stream-root") && target.findOption("--acl") != null;
        return !words.contains(option) && (!needsAcl || words.contains("--acl"));
    }

    private List<String> values(String option) {
        OptionSpec matched = invoked.matchedOption(option);
        return matched == null ? List.of() : matched.originalStringValues();
    }

    private @Nullable String configFile() {
        List<String> files = new ArrayList<>(values("--config"));
        invoked.matchedPositionals().stream()
                .filter(argument -> isDeclaredIn(ConfigOptions.class, argument))
                .forEach(argument -> files.addAll(argument.originalStringValues()));
        return files.isEmpty() ? null : files.get(0);
    }

    private Map<String, String> givenSettings() {
        return invoked.matchedOptionValue("--set", Map.of());
    }

    private static List<ConfigSetting> effectiveSettings(@Nullable String file, Map<String, String> given) {
        try {
            return ConfigFile.settings(
                    ConfigFile.open(file == null ? ClientOptions.fileOfVariable() : Path.of(file), given)
                            .tree());
        } catch (CommandFailure unreadable) {
            // The running command reports the unreadable configuration itself.
            return List.of();
        }
    }

    /**
     * Returns the settings to pass to the remedy with {@code --set}. If the running command connects with a bookie's
     * certificate, its {@code bookie.tls.*} settings become {@code client.tls.*}, which a client command reads.
     */
    private Map<String, String> clientSettings(Map<String, String> given, List<ConfigSetting> effective) {
        boolean asBookie = invoked.commandSpec().findOption("--journal") != null
                && effective.stream().noneMatch(setting -> isSet(setting, CLIENT_TLS));
        Map<String, String> settings = new LinkedHashMap<>();
        for (ConfigSetting setting : effective) {
            String key = setting.path();
            String value = given.get(key);
            if (value != null && (ConfigOptions.isClientSetting(key) || key.startsWith("metadata."))) {
                settings.put(key, value);
            } else if (asBookie && isSet(setting, BOOKIE_TLS)) {
                settings.put(CLIENT_TLS + key.substring(BOOKIE_TLS.length()), String.valueOf(setting.value()));
            }
        }
        return settings;
    }

    private static boolean isSet(ConfigSetting setting, String prefix) {
        return setting.path().startsWith(prefix) && !setting.origin().equals("default");
    }

    private boolean knowsOnlyProxy(List<ConfigSetting> effective) {
        boolean throughProxy =
                invoked.hasMatchedOption("--proxy") || invoked.commandSpec().findOption("--metadata") == null;
        return throughProxy
                && ClientOptions.cluster(effective) == null
                && System.getenv().getOrDefault("DAYBOOK_METADATA", "").isBlank();
    }
}
