package io.daybook.cli.prepare;

import io.daybook.base.seam.SecureEntropy;
import java.io.IOException;
import java.io.StringReader;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The hosts and applications of a prepared cluster. The list of hosts only grows, because a host's position is the id of
 * its bookie.
 *
 * @param id a random id, by which a host recognizes the files of another cluster
 * @param hosts host names or IPv4 addresses; a host that is listed again has a new bookie
 * @param members the hosts of the ZooKeeper servers, in the order of their ids
 */
record ClusterPlan(String id, List<String> hosts, List<String> members, List<String> applications) {
    static final String FILE = "cluster.properties";

    /** The size of the ZooKeeper ensemble, which is also the number of bookies that a stream needs by default. */
    static final int HOSTS_MIN = 3;

    // More copies would only add load on ZooKeeper.
    private static final int BACKUP_HOSTS = 5;
    private static final String LABEL = "[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?";
    private static final Pattern HOST_NAME = Pattern.compile("(?=.{1,253}$)(" + LABEL + "\\.)*(?![0-9]+$)" + LABEL);
    private static final String OCTET = "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])";
    private static final Pattern ADDRESS = Pattern.compile("(?!0\\.)" + OCTET + "(\\." + OCTET + "){3}");
    private static final Pattern APPLICATION = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");

    ClusterPlan {
        if (!id.matches("[0-9a-f]{16}")) {
            throw new IllegalArgumentException("'%s' is not the id of a cluster".formatted(id));
        }
        hosts.forEach(ClusterPlan::checkHost);
        applications.forEach(ClusterPlan::checkApplication);
        if (Set.copyOf(hosts).size() < HOSTS_MIN) {
            throw new IllegalArgumentException(
                    "a new cluster needs at least %d hosts, but has %d; for a cluster on one machine, use 'daybook dev'"
                            .formatted(HOSTS_MIN, Set.copyOf(hosts).size()));
        }
        if (!hosts.containsAll(members) || Set.copyOf(members).size() < members.size()) {
            throw new IllegalArgumentException(
                    "the ZooKeeper servers %s must be different hosts of the cluster".formatted(members));
        }
    }

    private static void checkHost(String host) {
        if (!isAddress(host) && !HOST_NAME.matcher(host).matches()) {
            throw new IllegalArgumentException(
                    "'%s' is not a valid host; give the host name or IPv4 address at which clients reach it, without a user or port"
                            .formatted(host));
        }
    }

    private static void checkApplication(String name) {
        if (!APPLICATION.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "'%s' is not a valid name for an application; use up to 64 letters, digits, '.', '_' and '-', starting with a letter or digit"
                            .formatted(name));
        }
        if (name.equalsIgnoreCase(ClusterFiles.ADMIN)) {
            throw new IllegalArgumentException(
                    "'%s' is the name of the administrator; choose another name for the application".formatted(name));
        }
    }

    static boolean isAddress(String host) {
        return ADDRESS.matcher(host).matches();
    }

    static ClusterPlan create(List<String> hosts, String application) {
        return new ClusterPlan(
                "%016x".formatted(new SecureEntropy().nextLong()),
                hosts,
                hosts.stream().limit(HOSTS_MIN).toList(),
                List.of(application));
    }

    /** Parses the result of {@link #format}. */
    static ClusterPlan parse(String text) throws IOException {
        Properties properties = new Properties();
        properties.load(new StringReader(text));
        return new ClusterPlan(
                properties.getProperty("id", "").strip(),
                list(properties, "hosts"),
                list(properties, "zookeeper"),
                list(properties, "applications"));
    }

    private static List<String> list(Properties properties, String key) {
        return Stream.of(properties.getProperty(key, "").split(",", -1))
                .map(String::strip)
                .toList();
    }

    String format() {
        return """
                # Written by 'cluster prepare'. Keep the order of the hosts: it gives their servers' ids.
                id=%s
                hosts=%s
                zookeeper=%s
                applications=%s
                """.formatted(id, String.join(",", hosts), String.join(",", members), String.join(",", applications));
    }

    /** Returns this plan with those hosts and applications that it lacks. */
    ClusterPlan with(List<String> moreHosts, List<String> moreApplications) {
        return new ClusterPlan(id, extend(hosts, moreHosts), members, extend(applications, moreApplications));
    }

    private static List<String> extend(List<String> present, List<String> more) {
        return Stream.concat(present.stream(), more.stream().filter(each -> !present.contains(each)))
                .toList();
    }

    /** Returns the id of the host's ZooKeeper server, or 0 if it has none. */
    int member(String host) {
        return members.indexOf(host) + 1;
    }

    /** Returns the number in the name of the host's proxy. */
    int number(String host) {
        return hosts.indexOf(host) + 1;
    }

    String bookie(String host) {
        return "b" + (hosts.lastIndexOf(host) + 1);
    }

    boolean takesBackups(String host) {
        return number(host) <= BACKUP_HOSTS;
    }
}
