package io.daybook.cli.access;

import io.daybook.base.config.Durations;
import io.daybook.base.config.Secret;
import io.daybook.base.error.FileReason;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.CommandGroup;
import io.daybook.cli.support.ExitCode;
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
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook access …}: tokens, users and access rules for proxies. */
@Command(
        name = "access",
        description = "Manages the tokens, users and access rules for clients of proxies.",
        subcommands = {
            AccessCommand.Keys.class,
            AccessCommand.Issue.class,
            RuleCommands.ListAll.class,
            RuleCommands.Allow.class,
            RuleCommands.Deny.class,
            RuleCommands.Revoke.class,
            RuleCommands.DeleteAcls.class,
            UserCommand.class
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
}
