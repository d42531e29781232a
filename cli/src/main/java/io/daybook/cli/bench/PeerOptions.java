package io.daybook.cli.bench;

import io.daybook.benchmarks.compare.ComparisonCase;
import io.daybook.benchmarks.compare.Peer;
import io.daybook.benchmarks.compare.StockRelease;
import io.daybook.benchmarks.compare.StockRelease.Product;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.DefaultRelease;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code bench compare} that select the peers, their releases and their settings. */
final class PeerOptions {
    @Option(
            names = "--with",
            paramLabel = "PEER,…",
            split = ",",
            description =
                    "the systems to compare with. For ledgers: bookkeeper (default), bookkeeper-tuned, floor. For streams: distributedlog (default), distributedlog-tuned, kafka, kafka-tuned, kafka-fsync, floor, and floor-relay for catching up through a proxy")
    private List<String> names = List.of();

    @Option(
            names = "--stock-class-path",
            paramLabel = "PATH",
            description =
                    "class path of another release of the peer, with its dependencies, such as '/opt/bookkeeper/lib/*'")
    private @Nullable String classPath;

    @Option(
            names = "--stock-set",
            paramLabel = "KEY=VALUE",
            description = "a setting of the peer's servers, such as journalMaxGroupWaitMSec=1; may be repeated")
    private Map<String, String> serverSettings = new LinkedHashMap<>();

    @Option(
            names = "--stock-client-set",
            paramLabel = "KEY=VALUE",
            description = "a setting of the peer's client, such as useV2WireProtocol=true; may be repeated")
    private Map<String, String> clientSettings = new LinkedHashMap<>();

    /** Returns whether peers are selected and all of them are Kafka. */
    boolean selectsOnlyKafka() {
        return !names.isEmpty()
                && Set.of(Peer.KAFKA.toString(), Peer.KAFKA_FSYNC.toString()).containsAll(names);
    }

    /** Returns the selected peers, or fails the command if one of them cannot run {@code workload}. */
    List<Peer> peers(ComparisonCase workload) {
        boolean streams = workload.logNoun().equals("stream");
        List<Peer> peers = new ArrayList<>();
        try {
            names.forEach(name -> peers.add(Peer.named(name)));
            if (peers.isEmpty()) {
                peers.add(streams ? Peer.DISTRIBUTEDLOG : Peer.BOOKKEEPER);
            }
            peers.forEach(peer -> peer.checkLoad(streams, workload.catchUp() != null));
            peers.forEach(peer -> peer.checkWorkload(streams, workload.plan(), workload.replication()));
        } catch (IllegalArgumentException unsuitable) {
            throw new CommandFailure(ExitCode.USAGE, String.valueOf(unsuitable.getMessage()), unsuitable);
        }
        if (peers.stream().distinct().count() < peers.size()) {
            throw new CommandFailure(ExitCode.USAGE, "--with names a peer twice; use --reps for more runs");
        }
        if ((classPath != null || !serverSettings.isEmpty() || !clientSettings.isEmpty())
                && products(peers).size() != 1) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "the --stock options apply to one product, but --with selects %s; compare with only one of BookKeeper, DistributedLog and Kafka, or omit these options"
                            .formatted(String.join(",", names)));
        }
        return peers;
    }

    private static List<Product> products(List<Peer> peers) {
        return peers.stream()
                .map(Peer::product)
                .filter(Objects::nonNull)
                .distinct()
                .toList();
    }

    /** Returns the releases that {@code peers} run, and downloads them if necessary. */
    Map<Product, StockRelease> releases(List<Peer> peers) throws IOException {
        Map<Product, StockRelease> releases = new EnumMap<>(Product.class);
        for (Product product : products(peers)) {
            releases.put(product, release(product, classPath));
        }
        return releases;
    }

    /** Returns the release on {@code classPath}, or downloads the default release if that is null. */
    static StockRelease release(Product product, @Nullable String classPath) throws IOException {
        return classPath == null ? DefaultRelease.of(product, "--stock-class-path") : parse(product, classPath);
    }

    private static StockRelease parse(Product product, String classPath) {
        try {
            return StockRelease.fromClassPath(product, classPath);
        } catch (IllegalArgumentException notFound) {
            throw new CommandFailure(ExitCode.USAGE, notFound.getMessage() + "; correct --stock-class-path", notFound);
        }
    }

    Map<String, String> serverSettings() {
        return serverSettings;
    }

    Map<String, String> clientSettings() {
        return clientSettings;
    }
}
