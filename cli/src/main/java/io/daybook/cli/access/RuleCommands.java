package io.daybook.cli.access;

import io.daybook.base.error.ShellQuoting;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.access.Acl;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules;
import io.daybook.namespace.access.StreamRules.Revoked;
import io.daybook.namespace.access.StreamRules.Rule;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code daybook access} that read and change rules. */
final class RuleCommands {
    private static final String ACL_PRINCIPAL = "User:";

    private RuleCommands() {}

    record RuleRow(String principal, String streams, String permissions) {
        static RuleRow of(Acl acl) {
            return new RuleRow(
                    ACL_PRINCIPAL + acl.principal(),
                    acl.resources(),
                    (acl.deny() ? "deny " : "allow ") + acl.operation().word());
        }
    }

    private static String streamsOf(Rule rule) {
        if (rule.match() == Rule.Match.PREFIX) {
            return "prefix " + rule.prefix();
        }
        return rule.prefix().isEmpty() ? "all" : rule.prefix();
    }

    /** Base class of the commands that print the rules when they have finished. */
    abstract static class RulesCommand extends AccessStoreCommand {

        /** Runs the command and returns the resulting rules. */
        abstract StreamRules run(AccessStore store);

        /** Returns the ACLs to print. There can be thousands, so a change of a rule prints none. */
        List<Acl> printedAcls(StreamRules rules) {
            return List.of();
        }

        @Override
        final void runAndPrint(AccessStore store) {
            StreamRules rules = run(store);
            Table<RuleRow> table = new Table<>(RuleRow.class);
            for (Rule rule : rules.rules()) {
                table.add(new RuleRow(rule.principal(), streamsOf(rule), permissionList(rule)));
            }
            rules.securityPrincipals().forEach(principal -> table.add(new RuleRow(principal, "none", "security")));
            printedAcls(rules).forEach(acl -> table.add(RuleRow.of(acl)));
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
            description = "Lists the rules, Kafka's ACLs and the revocations. Anything that none permits is denied.",
            footer = {"", "Example: daybook access list -o json"})
    static final class ListAll extends RulesCommand {
        @Override
        StreamRules run(AccessStore store) {
            return store.read().join();
        }

        @Override
        List<Acl> printedAcls(StreamRules rules) {
            return rules.acls().all();
        }
    }

    /** The values of {@code --to}: each {@link Permission} on streams, and the one to manage ACLs and users. */
    enum Grant {
        APPEND,
        READ,
        TRUNCATE,
        CREATE,
        DELETE,
        OWN,
        DESCRIBE,
        CURSOR,
        SECURITY
    }

    /** Base class of the commands that change one rule. */
    abstract static class SingleRuleCommand extends RulesCommand {
        @Parameters(
                index = "0",
                paramLabel = "PRINCIPAL",
                description = "a token's subject, a user or a certificate's name; '*' for every authenticated caller")
        String principal = "";

        @Option(
                names = "--streams",
                paramLabel = "NAME",
                description =
                        "apply the rule to this stream and the streams below it, such as orders and orders/eu (default: all streams)")
        String streams = "";

        @Option(
                names = "--prefix",
                paramLabel = "TEXT",
                description = "apply the rule to all streams whose names start with this text, such as billing-")
        @Nullable
        String prefix;

        @Option(
                names = "--to",
                split = ",",
                paramLabel = "PERMISSION",
                description =
                        "comma-separated permissions: ${COMPLETION-CANDIDATES} (default: all on streams, which excludes security)")
        @Nullable
        Set<Grant> grants;

        boolean namesSecurity() {
            return grants != null && grants.contains(Grant.SECURITY);
        }

        /** Returns the rule, or null if the command names only the permission {@code security}. */
        @Nullable
        Rule rule() {
            Set<Permission> permissions = EnumSet.allOf(Permission.class);
            if (grants != null) {
                Set<Grant> named = grants;
                permissions.removeIf(permission -> !named.contains(Grant.valueOf(permission.name())));
            }
            return permissions.isEmpty() && namesSecurity()
                    ? null
                    : CommandFailure.checkUsage(() -> prefix == null
                            ? new Rule(principal, streams, permissions)
                            : new Rule(principal, prefix, permissions, Rule.Match.PREFIX));
        }

        @Override
        protected void check() {
            super.check();
            if (prefix != null && !streams.isEmpty()) {
                throw new CommandFailure(ExitCode.USAGE, "--streams and --prefix exclude each other; give one of them");
            }
            if (namesSecurity() && (prefix != null || !streams.isEmpty())) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "the permission security applies to the whole namespace; omit --streams and --prefix");
            }
            CommandFailure.checkUsage(() -> {
                StreamRules.checkPrincipal(principal);
                return principal;
            });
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
            String name = prefix == null ? streams : prefix;
            if (name.endsWith("*")) {
                String start = name.substring(0, name.length() - 1);
                System.err.printf(
                        "warning: '*' is not a wildcard here; %s%n",
                        start.isEmpty()
                                ? "omit the option to select all streams"
                                : "use --prefix %s to select the streams that start with it"
                                        .formatted(ShellQuoting.quote(start)));
            }
            if (principal.startsWith(ACL_PRINCIPAL)) {
                System.err.printf(
                        "warning: unlike an ACL, this rule does not apply to '%s'; omit '%s' for that%n",
                        principal.substring(ACL_PRINCIPAL.length()), ACL_PRINCIPAL);
            } else if (Acl.isDistinguishedName(principal)) {
                System.err.println(
                        "warning: this rule applies only to tokens with that subject; for a certificate, name subject/COMMON-NAME, or create an ACL");
            }
            if (namesSecurity()) {
                store.setSecurity(principal, true).join();
            }
            Rule added = rule();
            return (added == null ? store.read() : store.allow(added)).join();
        }
    }

    @Command(
            name = "deny",
            description =
                    "Removes permissions from the rule for this principal and these streams. With only a principal, it also removes the permission security. The change takes effect within seconds, also on open sessions.",
            footer = {"", "Example: daybook access deny alice --streams orders --to append"})
    static final class Deny extends SingleRuleCommand {
        @Override
        StreamRules run(AccessStore store) {
            StreamRules rules = store.read().join();
            Rule removed = rule();
            boolean hasRule = removed != null && rules.rules().stream().anyMatch(removed::hasSameScope);
            boolean hasSecurity = (namesSecurity() || (grants == null && prefix == null && streams.isEmpty()))
                    && rules.securityPrincipals().contains(principal);
            if (!hasRule && !hasSecurity) {
                throw new CommandFailure(
                        ExitCode.NOT_FOUND,
                        "there is no rule for principal %s and %s; see 'daybook access list'"
                                .formatted(principal, describe(removed)));
            }
            if (hasSecurity) {
                rules = store.setSecurity(principal, false).join();
            }
            return removed == null || !hasRule ? rules : store.deny(removed).join();
        }

        private static String describe(@Nullable Rule rule) {
            if (rule == null) {
                return "the permission security";
            }
            if (rule.match() == Rule.Match.PREFIX) {
                return streamsOf(rule);
            }
            return rule.prefix().isEmpty() ? "all streams" : "streams " + rule.prefix();
        }
    }

    @Command(
            name = "delete-acls",
            description =
                    "Deletes all of Kafka's ACLs for one principal, for example after a denial has locked the administrators out. Otherwise, manage ACLs with Kafka's tools.",
            footer = {"", "Example: daybook access delete-acls User:alice --yes"})
    static final class DeleteAcls extends AccessStoreCommand {
        @Parameters(
                index = "0",
                paramLabel = "PRINCIPAL",
                description =
                        "the principal, as 'access list' prints it; 'User:*' selects only the ACLs for all principals")
        private String principal = "";

        @Mixin
        private final ConfirmOptions confirm = new ConfirmOptions();

        @Override
        void runAndPrint(AccessStore store) {
            Predicate<Acl> selected = acl -> principal.equals(ACL_PRINCIPAL + acl.principal());
            List<Acl> acls =
                    store.read().join().acls().all().stream().filter(selected).toList();
            if (acls.isEmpty()) {
                throw new CommandFailure(
                        ExitCode.NOT_FOUND,
                        "there is no ACL for '%s'; give a principal such as User:alice from 'daybook access list'"
                                .formatted(principal));
            }
            if (confirm.proceed("delete %d ACLs of %s".formatted(acls.size(), principal))) {
                acls = store.removeAcls(selected).join();
            }
            Table<RuleRow> table = new Table<>(RuleRow.class);
            acls.forEach(acl -> table.add(RuleRow.of(acl)));
            output.print(table);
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
                    description = "revoke all tokens, certificates and passwords issued to this principal so far")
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
