package io.daybook.cli.access;

import io.daybook.base.config.Durations;
import io.daybook.base.config.Secret;
import io.daybook.base.error.FileReason;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.CommandGroup;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules;
import io.daybook.namespace.access.StreamRules.Revoked;
import io.daybook.namespace.access.StreamRules.Rule;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.token.KeyFiles;
import io.daybook.proxy.token.Token;
import io.daybook.proxy.token.TokenKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook access …}: tokens and access rules for proxies. */
@Command(
        name = "access",
        description = "Manages the tokens and access rules for clients of proxies.",
        subcommands = {
            AccessCommand.Keys.class,
            AccessCommand.Issue.class,
            AccessCommand.ListAll.class,
            AccessCommand.Allow.class,
            AccessCommand.Deny.class,
            AccessCommand.Revoke.class
        })
public final class AccessCommand extends CommandGroup {

    @Command(
            name = "key",
            description =
                    "Generates a key pair: FILE signs tokens ('access token'), and FILE.pub verifies them (proxy.tokens.keys).",
            footer = {"", "Example: daybook access key tokens.key"})
    static final class Keys implements Callable<Integer> {
        @Parameters(index = "0", paramLabel = "FILE", description = "the private key file, which must not exist yet")
        private Path file = Path.of("");

        @Override
        public Integer call() {
            TokenKey.Pair pair = TokenKey.newPair();
            Path publicFile = Path.of(file + ".pub");
            for (Path each : List.of(file, publicFile)) {
                if (Files.exists(each)) {
                    throw exists(each, null);
                }
            }
            write(publicFile, pair.publicKey(), "rw-r--r--");
            write(file, pair.privateKey().reveal(), "rw-------");
            return ExitCode.OK;
        }

        private static CommandFailure exists(Path file, @Nullable Throwable cause) {
            return new CommandFailure(
                    ExitCode.CONFLICT,
                    "%s already exists; choose another file name, or remove the file".formatted(file),
                    cause);
        }

        private static void write(Path file, String text, String mode) {
            try {
                FileAttribute<?>[] attributes =
                        file.getFileSystem().supportedFileAttributeViews().contains("posix")
                                ? new FileAttribute<?>[] {
                                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))
                                }
                                : new FileAttribute<?>[0];
                try (var out = Files.newByteChannel(
                        file, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), attributes)) {
                    out.write(StandardCharsets.US_ASCII.encode(text));
                }
            } catch (FileAlreadyExistsException existing) {
                throw exists(file, existing);
            } catch (IOException e) {
                throw new CommandFailure(ExitCode.FAILED, "cannot write %s: %s".formatted(file, FileReason.of(e)), e);
            }
        }
    }

    @Command(
            name = "token",
            description =
                    "Prints a signed token (JWT) for a principal. The token's id, which 'access revoke' needs, goes to standard error.",
            footer = {"", "Example: daybook access token alice --key tokens.key --for 1h > alice.token"})
    static final class Issue implements Callable<Integer> {
        @Parameters(index = "0", paramLabel = "PRINCIPAL", description = "the subject of the token")
        private String principal = "";

        @Option(
                names = "--key",
                required = true,
                paramLabel = "FILE",
                description = "file with the private key or the shared secret")
        private Path key = Path.of("");

        @Option(
                names = "--for",
                defaultValue = "1h",
                paramLabel = "TIME",
                description = "how long the token is valid (default: ${DEFAULT-VALUE})")
        private Duration lifetime = Duration.ofHours(1);

        @Option(
                names = "--audience",
                paramLabel = "NAME",
                description = "the aud claim, which must match proxy.tokens.audience (default: daybook)")
        private String audience = AccessConfig.NONE.audience();

        @Option(
                names = "--issuer",
                paramLabel = "NAME",
                description = "the iss claim, for proxies that set proxy.tokens.issuer (default: none)")
        private String issuer = "";

        @Mixin
        private final OutputOptions output = new OutputOptions();

        /** The JSON result. {@code ends} is the expiry time. */
        record IssuedToken(String token, String id, String principal, String ends) {}

        @Override
        public Integer call() {
            long now = SystemClock.INSTANCE.millis();
            SecureEntropy entropy = new SecureEntropy();
            String id = "%016x%016x".formatted(entropy.nextLong(), entropy.nextLong());
            Token token;
            Secret text;
            try {
                token = new Token(id, principal, audience, now, now + lifetime.toMillis());
                text = token.signed(KeyFiles.signingKey(key), issuer.isEmpty() ? Map.of() : Map.of("iss", issuer));
            } catch (IllegalArgumentException invalid) {
                throw new CommandFailure(ExitCode.USAGE, String.valueOf(invalid.getMessage()), invalid);
            }
            String expiry = Instant.ofEpochSecond(token.expiresMillis() / 1_000).toString();
            if (output.json()) {
                JsonOutput.print(new IssuedToken(text.reveal(), id, principal, expiry));
            } else {
                System.out.println(text.reveal());
                System.err.println(
                        "token %s is valid for %s, until %s".formatted(id, Durations.format(lifetime), expiry));
            }
            return ExitCode.OK;
        }
    }

    /** Base class of the commands that read or change the access rules of a namespace, and then print them. */
    abstract static class RulesCommand extends ConnectedCommand {
        @Mixin
        private final NamespaceOptions namespace = new NamespaceOptions();

        @Override
        protected void check() {
            namespace.check();
        }

        @Override
        protected final int run(Connection connection) {
            print(run(connection.access(namespace.root, namespace.name)));
            return ExitCode.OK;
        }

        /** Runs the command and returns the resulting rules. */
        abstract StreamRules run(AccessStore store);

        record RuleRow(String principal, String streams, String permissions) {}

        private void print(StreamRules rules) {
            Table<RuleRow> table = new Table<>(RuleRow.class);
            for (Rule rule : rules.rules()) {
                table.add(new RuleRow(
                        rule.principal(), rule.prefix().isEmpty() ? "all" : rule.prefix(), permissionList(rule)));
            }
            for (Revoked revoked : rules.revoked()) {
                Instant time = Instant.ofEpochMilli(revoked.millis());
                table.add(
                        revoked.token().isEmpty()
                                ? new RuleRow(revoked.principal(), "all", "none for credentials issued until " + time)
                                : new RuleRow("token " + revoked.token(), "all", "none since " + time));
            }
            output.print(table);
        }

        private static String permissionList(Rule rule) {
            return Arrays.stream(Permission.values())
                    .filter(rule.permissions()::contains)
                    .map(Permission::word)
                    .collect(Collectors.joining(","));
        }
    }

    @Command(
            name = "list",
            description = "Lists the rules and revocations. Anything that no rule permits is denied.",
            footer = {"", "Example: daybook access list -o json"})
    static final class ListAll extends RulesCommand {
        @Override
        StreamRules run(AccessStore store) {
            return store.read().join();
        }
    }

    /** Base class of the commands that change one rule. */
    abstract static class SingleRuleCommand extends RulesCommand {
        @Parameters(
                index = "0",
                paramLabel = "PRINCIPAL",
                description = "a token's subject or a certificate's name; '*' for every authenticated caller")
        private String principal = "";

        @Option(
                names = "--streams",
                paramLabel = "NAME",
                description =
                        "apply the rule to this stream and the streams below it, such as orders and orders/eu (default: all streams)")
        private String prefix = "";

        @Option(
                names = "--to",
                split = ",",
                paramLabel = "PERMISSION",
                description = "comma-separated permissions: ${COMPLETION-CANDIDATES} (default: all)")
        private Set<Permission> permissions = EnumSet.allOf(Permission.class);

        Rule rule() {
            return CommandFailure.checkUsage(() -> new Rule(principal, prefix, permissions));
        }

        @Override
        protected void check() {
            super.check();
            rule();
        }
    }

    @Command(
            name = "allow",
            description = "Grants permissions to a principal.",
            footer = {"", "Example: daybook access allow alice --streams orders --to append,read"})
    static final class Allow extends SingleRuleCommand {
        @Override
        StreamRules run(AccessStore store) {
            return store.allow(rule()).join();
        }
    }

    @Command(
            name = "deny",
            description =
                    "Removes permissions from the rule for this principal and these streams. The change takes effect within seconds, also on open sessions.",
            footer = {"", "Example: daybook access deny alice --streams orders --to append"})
    static final class Deny extends SingleRuleCommand {
        @Override
        StreamRules run(AccessStore store) {
            Rule removed = rule();
            if (store.read().join().rules().stream()
                    .noneMatch(rule -> rule.principal().equals(removed.principal())
                            && rule.prefix().equals(removed.prefix()))) {
                throw new CommandFailure(
                        ExitCode.NOT_FOUND,
                        "there is no rule for principal %s and %s; see 'daybook access list'"
                                .formatted(
                                        removed.principal(),
                                        removed.prefix().isEmpty() ? "all streams" : "streams " + removed.prefix()));
            }
            return store.deny(removed).join();
        }
    }

    @Command(
            name = "revoke",
            description = "Revokes tokens. The revocation takes effect within seconds, also on open sessions.",
            footer = {"", "Example: daybook access revoke --principal alice"})
    static final class Revoke extends RulesCommand {
        @ArgGroup(multiplicity = "1")
        private Selection selection = new Selection();

        /** The tokens to revoke. Exactly one of the options is given. */
        static final class Selection {
            @Option(names = "--token", paramLabel = "ID", description = "revoke the token with this id")
            private @Nullable String token;

            @Option(
                    names = "--principal",
                    paramLabel = "NAME",
                    description = "revoke all tokens and certificates issued to this principal so far")
            private @Nullable String principal;
        }

        @Override
        protected void check() {
            super.check();
            if (selection.token != null && selection.token.isBlank()
                    || selection.principal != null && selection.principal.isBlank()) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "%s is empty; specify what to revoke"
                                .formatted(selection.token == null ? "--principal" : "--token"));
            }
        }

        @Override
        StreamRules run(AccessStore store) {
            return store.revoke(new Revoked(
                            selection.token == null ? "" : selection.token,
                            selection.principal == null ? "" : selection.principal,
                            SystemClock.INSTANCE.millis()))
                    .join();
        }
    }
}
