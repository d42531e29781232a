package io.daybook.packaging;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Locates the jars that the tests combine into class paths. */
final class Jars {
    /** The build directory of this module, such as {@code shaded/tests/target}. */
    private static final Path BUILD = of(Jars.class).getParent();

    private static final Path MODULE = Path.of(System.getProperty("basedir"));

    static final Path PROXY_CLIENT = shaded("proxy-client", "daybook-proxy-client");
    static final Path DIRECT_CLIENT = shaded("namespace", "daybook-namespace-shaded");
    static final Path TESTKIT = shaded("testkit", "daybook-testkit-shaded");

    private Jars() {}

    /** Returns the dependencies that an application inherits from a shaded client. */
    static List<Path> clientDependencies() {
        return containing(
                "org.slf4j.Logger",
                "net.jpountz.lz4.LZ4Factory",
                "com.github.luben.zstd.Zstd",
                "org.xerial.snappy.Snappy");
    }

    /** Returns the unshaded direct client, without Netty. */
    static List<Path> plainClient() {
        return containing(
                "io.daybook.base.exec.Loop",
                "io.daybook.ledger.client.Cluster",
                "io.daybook.stream.LogRecord",
                "io.daybook.namespace.Daybook",
                "com.google.protobuf.Message",
                "com.github.benmanes.caffeine.cache.Caffeine",
                "com.google.common.collect.ImmutableList",
                "org.apache.curator.RetryPolicy",
                "org.apache.curator.framework.CuratorFramework",
                "org.apache.zookeeper.ZooKeeper",
                "org.apache.jute.Record");
    }

    /** Returns the S3 store and the AWS SDK, without Netty. */
    static List<Path> s3Store() {
        Stream<Path> sdk = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(jar -> jar.contains("awssdk"))
                .map(Path::of);
        return Stream.concat(containing("io.daybook.s3.S3Provider", "org.reactivestreams.Publisher").stream(), sdk)
                .toList();
    }

    static List<Path> netty41() {
        try (Stream<Path> jars = Files.list(BUILD.resolve("jars/netty-4.1"))) {
            return jars.toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static List<Path> netty42() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(Path::of)
                .filter(jar -> jar.getFileName().toString().startsWith("netty-"))
                .toList();
    }

    /** Returns the jars of this JVM's class path that contain the named classes. */
    static List<Path> containing(String... classNames) {
        return Stream.of(classNames)
                .map(name -> {
                    try {
                        return of(Class.forName(name, false, Jars.class.getClassLoader()));
                    } catch (ClassNotFoundException e) {
                        throw new IllegalStateException(e);
                    }
                })
                .toList();
    }

    static Path of(Class<?> type) {
        try {
            return Path.of(
                    type.getProtectionDomain().getCodeSource().getLocation().toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Path shaded(String module, String artifact) {
        return MODULE.resolveSibling(module)
                .resolve(MODULE.relativize(BUILD))
                .resolve("%s-%s.jar".formatted(artifact, System.getProperty("daybook.version")));
    }
}
