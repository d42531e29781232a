package io.daybook.cli.access;

import io.daybook.base.config.Secret;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.CommandGroup;
import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.access.ScramKeys;
import io.daybook.namespace.access.User;
import io.daybook.proxy.kafka.security.Scram;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook access user …}: the users who log in to the Kafka port with a password. */
@Command(
        name = "user",
        description = "Manages the users who log in to the Kafka port with a password.",
        subcommands = {UserCommand.SetPassword.class, UserCommand.ListAll.class, UserCommand.Delete.class})
final class UserCommand extends CommandGroup {

    /** {@code changed} is when the password was last set. */
    record UserRow(String name, String mechanisms, String changed) {}

    private static Table<UserRow> tableOf(Collection<User> users) {
        Table<UserRow> table = new Table<>(UserRow.class);
        for (User user : users) {
            table.add(new UserRow(
                    user.name(),
                    user.keys().stream().map(keys -> keys.hash().mechanism()).collect(Collectors.joining(",")),
                    Instant.ofEpochMilli(user.keys().stream()
                                    .mapToLong(ScramKeys::changedMillis)
                                    .reduce(0, Math::max))
                            .toString()));
        }
        return table;
    }

    @Command(
            name = "set",
            description =
                    "Creates a user, or changes its password, for SCRAM-SHA-256, SCRAM-SHA-512 and PLAIN. Only salted keys are stored. Open connections stay open.",
            footer = {"", "Example: daybook access user set alice --password-file alice.password"})
    static final class SetPassword extends AccessStoreCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "the user, which is also its principal")
        private String name = "";

        @Option(
                names = "--password-file",
                paramLabel = "FILE",
                description =
                        "a file with the password on one line, or - for standard input (default: ask on the terminal)")
        private @Nullable Path file;

        private Secret password = Secret.of("");

        @Override
        protected void check() {
            super.check();
            CommandFailure.checkUsage(() -> {
                User.checkName(name);
                return name;
            });
            password = file == null ? PasswordInput.prompt(name) : PasswordInput.read(file);
        }

        @Override
        void runAndPrint(AccessStore store) {
            long now = SystemClock.INSTANCE.millis();
            List<ScramKeys> keys = Arrays.stream(ScramKeys.Hash.values())
                    .map(hash -> Scram.derive(hash, password, now))
                    .toList();
            store.changeUsers(Map.of(name, user -> new User(name, user.createdMillis(), keys)))
                    .join();
            output.print(tableOf(List.of(new User(name, now, keys))));
        }
    }

    @Command(
            name = "list",
            description = "Lists the users.",
            footer = {"", "Example: daybook access user list"})
    static final class ListAll extends AccessStoreCommand {
        @Override
        void runAndPrint(AccessStore store) {
            output.print(tableOf(store.read().join().users().values()));
        }
    }

    @Command(
            name = "delete",
            description = "Deletes a user, and ends its connections. Its rules, ACLs and tokens remain.",
            footer = {"", "Example: daybook access user delete alice --yes"})
    static final class Delete extends AccessStoreCommand {
        @Parameters(index = "0", paramLabel = "NAME", description = "the user")
        private String name = "";

        @Mixin
        private final ConfirmOptions confirm = new ConfirmOptions();

        @Override
        void runAndPrint(AccessStore store) {
            User found = store.read().join().users().get(name);
            if (found == null) {
                throw new CommandFailure(
                        ExitCode.NOT_FOUND, "there is no user '%s'; see 'daybook access user list'".formatted(name));
            }
            if (confirm.proceed("delete user '%s'".formatted(name))) {
                store.changeUsers(Map.of(name, user -> new User(name, user.createdMillis(), List.of())))
                        .join();
            }
            output.print(tableOf(List.of(found)));
        }
    }
}
