package io.daybook.cli.prepare;

import io.daybook.base.error.FileReason;
import io.daybook.base.error.ShellQuoting;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.tls.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook cluster prepare}: writes the files of a secure cluster. */
@Command(
        name = "prepare",
        description = {
            "Writes the configuration, certificates and service units of a secure cluster: a directory for each host, for the administrator and for an application. It contacts no host.",
            "Every host runs a bookie and a proxy, and the first three also run ZooKeeper. Run the command again to add hosts or an application. It keeps existing files, and writes missing ones again."
        },
        footer = {
            "",
            "Example: daybook cluster prepare prod 10.0.0.11 10.0.0.12 10.0.0.13 10.0.0.14 --application orders"
        })
public final class PrepareCommand implements Callable<Integer> {
    private static final String DEFAULT_APPLICATION = "app";

    @Parameters(index = "0", paramLabel = "DIR", description = "directory for the cluster's files; created if missing")
    private Path directory = Path.of("");

    @Parameters(
            index = "1..*",
            arity = "0..*",
            split = ",",
            paramLabel = "HOST",
            description =
                    "host name or IPv4 address at which clients reach a host (behind NAT, a name); a new cluster needs at least three")
    private List<String> hosts = new ArrayList<>();

    @Option(
            names = "--application",
            paramLabel = "NAME",
            description =
                    "write a certificate and client settings for this application. The first one may use the stream, topic and consumer group NAME, and the streams below NAME (default for a new cluster: app)")
    private @Nullable String application;

    @Option(
            names = "--days",
            paramLabel = "N",
            defaultValue = "365",
            description = "validity of new certificates in days, 1 to 3650 (default: ${DEFAULT-VALUE})")
    private int days;

    @Mixin
    private final OutputOptions output = new OutputOptions();

    record DirectoryRow(String directory, String contents, long newFiles) {}

    @Override
    public Integer call() {
        Duration validity = CertificateAuthority.validity(days);
        List<String> named = namedHosts();
        List<String> namedApplications = Stream.ofNullable(application).toList();
        PrivateDirectory root = new PrivateDirectory(directory.toString().isEmpty() ? Path.of(".") : directory);
        ClusterPlan before = read(root, named);
        ClusterPlan plan = CommandFailure.checkUsage(() -> before == null
                ? ClusterPlan.create(named, Objects.requireNonNullElse(application, DEFAULT_APPLICATION))
                : before.with(named, namedApplications));
        ClusterFiles.checkSecrets(root.path());
        if (!plan.equals(before)) {
            root.replace(ClusterPlan.FILE, plan.format());
        }

        // The directory of a host or application that the operator has removed is written again only on request.
        List<String> current = plan.hosts().stream()
                .distinct()
                .filter(host -> named.contains(host) || Files.exists(ClusterFiles.hostDirectory(root.path(), host)))
                .toList();
        List<String> entryPoints = current.isEmpty() ? plan.members() : current;
        boolean isNew = !root.has("applications");
        ClusterFiles files = new ClusterFiles(root.path(), plan, validity);
        Table<DirectoryRow> table = new Table<>(DirectoryRow.class);
        List<String> changedHosts = new ArrayList<>();
        for (String host : current) {
            PrivateDirectory written = files.writeHost(host);
            table.add(row(
                    written,
                    "%sbookie %s, proxy"
                            .formatted(plan.members().contains(host) ? "ZooKeeper, " : "", plan.bookie(host))));
            if (!written.written().isEmpty()) {
                changedHosts.add(host);
            }
        }
        for (String name : plan.applications()) {
            if (isNew
                    || namedApplications.contains(name)
                    || Files.exists(ClusterFiles.applicationDirectory(root.path(), name))) {
                table.add(row(files.writeApplication(name, entryPoints), "application client/" + name));
            }
        }
        table.add(row(files.writeAdmin(entryPoints), "administrator client/" + ClusterFiles.ADMIN));
        output.print(table);
        printNextSteps(root.path(), before, plan, changedHosts);
        return ExitCode.OK;
    }

    private List<String> namedHosts() {
        Set<String> named = new LinkedHashSet<>();
        for (String host : hosts) {
            if (!named.add(host.strip().toLowerCase(Locale.ROOT))) {
                throw new CommandFailure(
                        ExitCode.USAGE, "host %s is listed twice; list each host once".formatted(host));
            }
        }
        return List.copyOf(named);
    }

    /** Returns the plan in {@code root}, or null if a new cluster can be prepared there. */
    private static @Nullable ClusterPlan read(PrivateDirectory root, List<String> hosts) {
        Path path = root.path();
        try {
            if (root.has(ClusterPlan.FILE)) {
                return ClusterPlan.parse(root.read(ClusterPlan.FILE));
            }
            if (!Files.exists(path) && looksLikeHost(path.toString(), hosts)) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "the first argument is a directory, but %1$s looks like a host; put a directory before the hosts, or write ./%1$s"
                                .formatted(path));
            }
            if (Files.exists(path) && !isEmptyDirectory(path)) {
                throw new CommandFailure(
                        ExitCode.CONFLICT,
                        "%s is neither an empty directory nor that of a prepared cluster, which has the file %s; choose another directory"
                                .formatted(path, ClusterPlan.FILE));
            }
            return null;
        } catch (IOException unreadable) {
            throw new CommandFailure(
                    ExitCode.FAILED, "cannot read %s: %s".formatted(path, FileReason.of(unreadable)), unreadable);
        } catch (IllegalArgumentException invalid) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "%s is not valid: %s".formatted(path.resolve(ClusterPlan.FILE), invalid.getMessage()),
                    invalid);
        }
    }

    /** Returns whether {@code name} is an address, has the domain of a host, or differs from one only in digits. */
    private static boolean looksLikeHost(String name, List<String> hosts) {
        UnaryOperator<String> shape =
                host -> host.contains(".") ? host.substring(host.indexOf('.')) : host.replaceAll("[0-9]+", "0");
        return ClusterPlan.isAddress(name)
                || (!name.contains("/") && hosts.stream().map(shape).anyMatch(shape.apply(name)::equals));
    }

    private static boolean isEmptyDirectory(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            return false;
        }
        try (Stream<Path> entries = Files.list(path)) {
            return entries.findAny().isEmpty();
        }
    }

    private static DirectoryRow row(PrivateDirectory written, String contents) {
        return new DirectoryRow(
                written.path().toString(), contents, written.written().size());
    }

    private void printNextSteps(Path root, @Nullable ClusterPlan before, ClusterPlan plan, List<String> changedHosts) {
        if (plan.hosts().size() == ClusterPlan.HOSTS_MIN) {
            System.err.println("warning: with three hosts, no bookie can replace one that fails; add a fourth host");
        }
        if (!changedHosts.isEmpty()) {
            System.err.printf(
                    "next: copy each host's directory to it, and run its install.sh there as root: %s%n",
                    String.join(" ", changedHosts));
        }
        Path admin = root.resolve(ClusterFiles.ADMIN).toAbsolutePath().normalize();
        if (before == null) {
            System.err.printf(
                    "then: %s%n",
                    ShellQuoting.join(List.of(admin.resolve("init.sh").toString())));
            System.err.printf(
                    "      export DAYBOOK_CONFIG=%s%n",
                    ShellQuoting.join(List.of(admin.resolve("daybook.yaml").toString())));
        } else if (application != null && !before.applications().contains(application)) {
            System.err.printf(
                    "next: give the application its permissions, as in 'daybook access allow client/%1$s --streams %1$s --to append,read'%n",
                    application);
        }
    }
}
