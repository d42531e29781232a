package io.daybook;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.AccessTarget;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.PackageMatcher;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.core.importer.Location;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import io.daybook.base.Internal;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Enforces the allowed dependencies between packages, and forbids certain APIs. Each exception to a rule is declared
 * here, together with its reason.
 */
@AnalyzeClasses(packages = "io.daybook", importOptions = ArchitectureTest.MainClasses.class)
final class ArchitectureTest {

    /** Excludes tests and the simulator, which drives production code from outside. */
    static final class MainClasses implements ImportOption {
        @Override
        public boolean includes(Location location) {
            return !location.contains("/test-classes/")
                    && !location.contains("-tests.jar")
                    && !location.contains("/io/daybook/sim/")
                    && !location.contains("/ClientAccess.class");
        }
    }

    /**
     * The packages that run in the simulator and must therefore be deterministic. A name that ends in two dots includes
     * its subpackages. Generated protobuf classes are exempt, because we do not control what they call.
     */
    private static final String[] SIMULATED = {
        "io.daybook.base.exec",
        "io.daybook.base.error",
        "io.daybook.ledger.digest",
        "io.daybook.ledger.protocol",
        "io.daybook.ledger.metadata",
        "io.daybook.ledger.metadata.identity",
        "io.daybook.ledger.metadata.repair",
        "io.daybook.ledger.placement",
        "io.daybook.ledger.session",
        "io.daybook.ledger.write",
        "io.daybook.ledger.read",
        "io.daybook.ledger.recover",
        "io.daybook.ledger.client",
        "io.daybook.bookie.journal",
        "io.daybook.bookie.entrylog",
        "io.daybook.bookie.storage",
        "io.daybook.bookie.ledger",
        "io.daybook.bookie.membership",
        "io.daybook.bookie.repair",
        "io.daybook.bookie.gc",
        "io.daybook.bookie.server",
        "io.daybook.stream..",
        "io.daybook.namespace",
        "io.daybook.namespace.ownership",
        "io.daybook.namespace.retention",
        "io.daybook.namespace.metadata",
        "io.daybook.namespace.archive",
        "io.daybook.namespace.summary",
        "io.daybook.proxy.owned",
        "io.daybook.proxy.ends",
        "io.daybook.proxy.follow",
        "io.daybook.proxy.grouplog"
    };

    private static final String[] SOCKETS = {"io.netty.channel..", "io.netty.bootstrap..", "io.netty.handler.."};

    private static final DescribedPredicate<JavaClass> BELOW_LEDGER =
            describe("a package below ledger", type -> type.getPackageName().startsWith("io.daybook.ledger."));

    private static final String[] LEDGER_CLIENT = {
        "io.daybook.ledger.session..",
        "io.daybook.ledger.write..",
        "io.daybook.ledger.read..",
        "io.daybook.ledger.recover..",
        "io.daybook.ledger.client.."
    };

    /**
     * The layers of packages, lowest first. A package may import packages from earlier lines, but not from its own line
     * or from later lines.
     */
    @ArchTest
    static final ArchRule eachPackageImportsOnlyLowerLayers = inThisOrder(
            "base..",
            "s3",
            // ledger-core
            "ledger",
            "ledger.digest.. ledger.protocol.. ledger.metadata..",
            "ledger.transport.. ledger.placement..",
            "ledger.session..",
            "ledger.write..",
            "ledger.read..",
            "ledger.recover..",
            "ledger.client..",
            "zookeeper..",
            // bookie
            "bookie",
            "bookie.disk.. bookie.access..",
            "bookie.journal.. bookie.entrylog..",
            "bookie.index..",
            "bookie.storage..",
            "bookie.ledger.. bookie.membership.. bookie.repair.. bookie.memory..",
            "bookie.gc..",
            "bookie.server..",
            "bookie.embedded.. bookie.tools..",
            // stream-api
            "stream",
            "stream.memory..",
            "stream.record..",
            "stream.metadata.proto",
            "stream.archive",
            "stream.metadata",
            "stream.source",
            "stream.writer.. stream.reader..",
            "stream.rewrite",
            // namespace
            "namespace",
            "namespace.metadata..",
            "namespace.archive",
            "namespace.summary..",
            "namespace.ownership.. namespace.retention.. namespace.access..",
            "namespace.client.. replica",
            "backup",
            "backup.reconcile.. backup.archive..",
            "migrate.source",
            "migrate.copy migrate.reader",
            // metrics and administration
            "micrometer..",
            "admin",
            "admin.cluster..",
            "admin.bookie..",
            // applications built on the layers above
            "proxy..",
            "benchmarks.. tutorials.. testkit..",
            "cli..");

    @ArchTest
    static final ArchRule packagesFormNoCycle =
            slices().matching("io.daybook.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule theReplicaUsesOnlyTheApi = in("io.daybook.replica")
            .mayNotImport(describe(
                    "an internal class",
                    type -> type.isAnnotatedWith(Internal.class)
                            || (type.getPackageName().startsWith("io.daybook.")
                                    && !type.getSimpleName().equals("DataSize")
                                    && !Set.of("io.daybook.replica", "io.daybook.namespace", "io.daybook.stream")
                                            .contains(type.getPackageName()))));

    @ArchTest
    static final ArchRule streamsDoNotDependOnTheBookie = in(
                    "io.daybook.stream..", "io.daybook.namespace..", "io.daybook.proxy..")
            .mayNotImport("io.daybook.bookie..");

    @ArchTest
    static final ArchRule streamsUseLedgersOnlyThroughInterfaces = in("io.daybook.stream..")
            .mayNotImport(resideInAnyPackage("io.daybook.ledger.transport..", "io.daybook.ledger.protocol..")
                    .or(resideInAnyPackage(LEDGER_CLIENT)));

    @ArchTest
    static final ArchRule onlyTheBookiesRepairPackageUsesTheLedgerClient =
            in("io.daybook.bookie..").except("io.daybook.bookie.repair..").mayNotImport(LEDGER_CLIENT);

    @ArchTest
    // ProxyProcess connects to the cluster in this package.
    static final ArchRule theProxyUsesOnlyTheLedgerApiPackage = in("io.daybook.proxy..")
            .except("io.daybook.proxy.server", "io.daybook.proxy.kafka.server")
            .mayNotImport(BELOW_LEDGER);

    /** The Kafka port has the same kind of event loops as a bookie, and the same limit before authentication. */
    @ArchTest
    static final ArchRule theKafkaServerUsesOnlyTheLoopsAndLimitsOfTheTransport = in("io.daybook.proxy.kafka.server")
            .mayNotImport(BELOW_LEDGER.and(DescribedPredicate.not(named(
                    "io.daybook.ledger.transport.NettyLoops", "io.daybook.ledger.transport.UnauthenticatedLimit"))));

    @ArchTest
    static final ArchRule productionCodeDoesNotUseTheSimulator = in("io.daybook..")
            .except("io.daybook.bookie.memory")
            .mayNotImport("io.daybook.sim..", "io.daybook.bookie.memory");

    // ---- libraries

    @ArchTest
    static final ArchRule onlyTheS3StoreUsesTheAwsSdk =
            in("io.daybook..").except("io.daybook.s3").mayNotImport("software.amazon..", "io.daybook.s3");

    @ArchTest
    static final ArchRule onlyTheIndexUsesRocksDb =
            in("io.daybook..").except("io.daybook.bookie.index..").mayNotImport("org.rocksdb..");

    /**
     * One package runs ZooKeeper servers, and the commit benchmark uses the plain ZooKeeper client as its baseline.
     * The reader process of a migration uses DistributedLog's client.
     */
    @ArchTest
    static final ArchRule onlyZooKeeperMetadataAndEmbeddedServersUseZooKeeper = in("io.daybook..")
            .except(
                    "io.daybook.ledger.metadata.zookeeper..",
                    "io.daybook.zookeeper",
                    "io.daybook.benchmarks.commit",
                    "io.daybook.migrate.reader")
            .mayNotImport("org.apache.zookeeper..", "org.apache.curator..");

    /**
     * The TLS package builds Netty's SSL contexts for the transport, the ZooKeeper client and the proxy. The admin and
     * proxy HTTP servers use Netty channels to time out slow clients. The ZooKeeper server adds TLS to its clients'
     * channels.
     */
    @ArchTest
    static final ArchRule onlyTheTransportUsesNettyChannels = in("io.daybook..")
            .except(
                    "io.daybook.admin",
                    "io.daybook.base.tls",
                    "io.daybook.zookeeper",
                    "io.daybook.ledger.metadata.zookeeper",
                    "io.daybook.ledger.transport..",
                    "io.daybook.proxy..",
                    "io.daybook.benchmarks..")
            .mayNotImport(SOCKETS);

    /** DistributedLog is on the class path of the reader process only. */
    @ArchTest
    static final ArchRule onlyTheReaderProcessUsesDistributedLog = in("io.daybook..")
            .except("io.daybook.migrate.reader")
            .mayNotImport("org.apache.distributedlog..", "org.apache.bookkeeper..", "io.daybook.migrate.reader");

    /** Kafka's messages and its coordinator are not a public API, and change between its releases. */
    @ArchTest
    static final ArchRule onlyTheKafkaPortUsesKafka =
            in("io.daybook..").except("io.daybook.proxy.kafka..").mayNotImport("org.apache.kafka..");

    @ArchTest
    static final ArchRule onlyTheGroupPackageUsesKafkasCoordinator = in("io.daybook..")
            .except("io.daybook.proxy.kafka.group")
            .mayNotImport(
                    "org.apache.kafka.coordinator..",
                    "org.apache.kafka.image..",
                    "org.apache.kafka.metadata..",
                    "org.apache.kafka.storage..",
                    "org.apache.kafka.timeline..");

    /** The proxy finds the port as a service, so that it loads none of these classes while the port is off. */
    @ArchTest
    static final ArchRule theProxyDoesNotDependOnItsKafkaPort =
            in("io.daybook.proxy..").except("io.daybook.proxy.kafka..").mayNotImport("io.daybook.proxy.kafka..");

    @ArchTest
    static final ArchRule groupStreamsUseNoKafkaClasses =
            in("io.daybook.proxy.grouplog").mayNotImport("org.apache.kafka..");

    @ArchTest
    static final ArchRule onlyTheProxyUsesGrpc =
            in("io.daybook..").except("io.daybook.proxy..").mayNotImport("io.grpc..");

    @ArchTest
    static final ArchRule theProxyServiceIsIndependentOfTransports = in(
                    "io.daybook.proxy.service..",
                    "io.daybook.proxy.owned..",
                    "io.daybook.proxy.ends..",
                    "io.daybook.proxy.follow..")
            .mayNotImport(
                    "com.linecorp.armeria..",
                    "io.grpc..",
                    "io.netty..",
                    "com.google.protobuf..",
                    "io.daybook.proxy.proto..",
                    "io.daybook.proxy.grpc..",
                    "io.daybook.proxy.http..",
                    "io.daybook.proxy.peer..",
                    "io.daybook.proxy.transport..");

    /** An adapter that reached streams without the service would bypass authorization and limits. */
    @ArchTest
    static final ArchRule protocolAdaptersOnlyTranslate = in("io.daybook.proxy.grpc..", "io.daybook.proxy.http..")
            .mayNotImport(describe(
                    "a class that reaches streams",
                    type -> Set.of(
                                    "Namespace",
                                    "LogStream",
                                    "ProxyComponents",
                                    "OwnedStreams",
                                    "StreamRequests",
                                    "SharedTails")
                            .contains(type.getSimpleName())));

    @ArchTest
    static final ArchRule onlyHttpServersUseArmeria = in("io.daybook..")
            .except("io.daybook.proxy..", "io.daybook.admin..")
            .mayNotImport("com.linecorp.armeria..");

    @ArchTest
    static final ArchRule onlyTheMetricsBindingAndAdminUseMicrometer = in("io.daybook..")
            .except("io.daybook.micrometer..", "io.daybook.admin..")
            .mayNotImport("io.micrometer..", "io.prometheus..");

    @ArchTest
    static final ArchRule streamsAndNamespaceOpenNoSockets = in("io.daybook.stream..", "io.daybook.namespace..")
            .mayNotImport(describe("a socket", ArchitectureTest::isSocket));

    @ArchTest
    static final ArchRule onlyTheCliUsesPicocliAndTheProgressBar =
            in("io.daybook..").except("io.daybook.cli..").mayNotImport("picocli..", "me.tongfei.progressbar..");

    /** A comparison reads the JSON results of the commands that it starts. */
    @ArchTest
    static final ArchRule onlyTheCliComparisonsAndHttpServersUseJackson = in("io.daybook..")
            .except(
                    "io.daybook.cli..",
                    "io.daybook.benchmarks.compare",
                    "io.daybook.proxy.http..",
                    "io.daybook.admin..")
            .mayNotImport("com.fasterxml.jackson..");

    @ArchTest
    static final ArchRule onlyAdminAndCommandsUseDatabind = in("io.daybook..")
            .except("io.daybook.cli..", "io.daybook.admin..")
            .mayNotImport("com.fasterxml.jackson.databind..");

    @ArchTest
    static final ArchRule noClassUsesGuava = in("io.daybook..").mayNotImport("com.google.common..");

    // ---- threads and time

    /**
     * The benchmarks' child processes are exempt. Their watchdog thread, which detects the parent's exit, runs inside
     * third-party programs that do not have Daybook on their class path. So is the replica, which uses only the API.
     */
    @ArchTest
    static final ArchRule onlyBaseExecCreatesThreads = in("io.daybook..")
            .except("io.daybook.base.exec..", "io.daybook.benchmarks.child", "io.daybook.replica")
            .mayNotImport(named("java.lang.Thread", "java.util.concurrent.Executors"));

    @ArchTest
    static final ArchRule onlyBaseTimeReadsTheClock = in("io.daybook..")
            .except("io.daybook.base.time..")
            .mayNotCall(
                    "the system's clock",
                    target -> isMethodOf(target, "java.lang.System", "nanoTime", "currentTimeMillis"));

    /**
     * The exempt names each belong to two public classes. Neither class can be renamed, because applications may depend
     * on it. Generated classes take their names from the protocol definition.
     */
    @ArchTest
    static void eachClassNameIsUsedOnce(JavaClasses all) {
        Set<String> exceptions = Set.of("package-info", "ClientSettings", "Identity", "Records");

        assertThat(all.stream()
                        .filter(JavaClass::isTopLevelClass)
                        .filter(type -> !type.getPackageName().endsWith(".proto"))
                        .map(JavaClass::getSimpleName)
                        .filter(name -> !exceptions.contains(name)))
                .doesNotHaveDuplicates();
    }

    @ArchTest
    static final ArchRule noClassSleeps = in("io.daybook..").mayNotCall("sleep", ArchitectureTest::isSleep);

    /** In some JDK releases, {@code Files.createDirectories} fails on a symbolic link to a directory. */
    @ArchTest
    static final ArchRule productionCodeAvoidsFilesCreateDirectories = in("io.daybook..")
            .except("io.daybook.benchmarks.child")
            .mayNotCall(
                    "Files.createDirectories",
                    target -> isMethodOf(target, "java.nio.file.Files", "createDirectories"));

    // ---- code that the simulator runs

    /**
     * The package {@code base.exec} is exempt because it creates the production threads. The simulator substitutes its
     * own implementations.
     */
    @ArchTest
    static final ArchRule simulatedCodeUsesNoThreads = in(SIMULATED)
            .except("io.daybook.base.exec")
            .mayNotImport(named("java.lang.Thread", "java.util.concurrent.Executors", "java.util.Timer"));

    @ArchTest
    static final ArchRule simulatedCodeWaitsOnNoMonitor = in(SIMULATED)
            .mayNotCall(
                    "a monitor",
                    target -> target instanceof AccessTarget.MethodCallTarget
                            && isMethodOf(
                                    target,
                                    "java.lang.Object",
                                    "wait",
                                    "notify",
                                    // Only method calls count, because a field may be named "wait".
                                    "notifyAll"));

    @ArchTest
    static final ArchRule simulatedCodeReadsNoClock = in(SIMULATED)
            .mayNotCall(
                    "the system's clock",
                    target -> isMethodOf(target, "java.lang.System", "nanoTime", "currentTimeMillis")
                            || (target.getName().equals("now")
                                    && target.getOwner().getPackageName().equals("java.time")));

    @ArchTest
    static final ArchRule simulatedCodeUsesNoJdkRandomGenerator = in(SIMULATED)
            .mayNotImport(
                    named("java.util.Random", "java.security.SecureRandom", "java.util.concurrent.ThreadLocalRandom"));

    @ArchTest
    static final ArchRule simulatedCodeUsesNoImplicitRandomness = in(SIMULATED)
            .mayNotCall(
                    "a hidden source of randomness",
                    target -> isMethodOf(target, "java.lang.Math", "random")
                            || isMethodOf(target, "java.util.UUID", "randomUUID")
                            || isMethodOf(target, "java.util.Collections", "shuffle"));

    @ArchTest
    static final ArchRule simulatedCodeStaysOnItsLoop = in(SIMULATED)
            .mayNotCall(
                    "an *Async stage or a parallel stream",
                    target -> (target.getName().endsWith("Async")
                                    && target.getOwner().isAssignableTo(CompletionStage.class))
                            || isMethodOf(target, "java.util.Collection", "parallelStream")
                            || isMethodOf(target, "java.util.stream.BaseStream", "parallel"));

    @ArchTest
    // This package rejects blocking calls on a loop, and waits for its threads on close.
    static final ArchRule simulatedCodeWaitsForNoFuture = in(SIMULATED)
            .except("io.daybook.base.exec")
            .mayNotCall(
                    "get or join of a future",
                    target -> Set.of("get", "join").contains(target.getName())
                            && target.getOwner().isAssignableTo(Future.class));

    @ArchTest
    static final ArchRule simulatedCodeTouchesNoFiles = in(SIMULATED)
            .mayNotImport(named(
                    "java.nio.file.Files",
                    "java.nio.channels.FileChannel",
                    "java.nio.channels.AsynchronousFileChannel",
                    "java.nio.MappedByteBuffer",
                    "java.io.RandomAccessFile",
                    "java.io.FileInputStream",
                    "java.io.FileOutputStream",
                    "java.io.FileReader",
                    "java.io.FileWriter"));

    @ArchTest
    static final ArchRule simulatedCodeOpensNoSockets =
            in(SIMULATED).mayNotImport(describe("a socket", ArchitectureTest::isSocket));

    @ArchTest
    static final ArchRule simulatedCodeUsesNoIdentityHashCode = in(SIMULATED)
            .mayNotCall("identityHashCode", target -> isMethodOf(target, "java.lang.System", "identityHashCode"));

    @ArchTest
    static final ArchRule simulatedCodeDoesNotDependOnGarbageCollection = in(SIMULATED)
            .mayNotImport(named(
                    "java.util.WeakHashMap",
                    "java.lang.ref.Cleaner",
                    "java.lang.ref.PhantomReference",
                    "java.lang.ref.WeakReference",
                    "java.lang.ref.SoftReference"));

    @ArchTest
    static final ArchRule simulatedCodeHasNoFinalizers = classes()
            .that(resideInAnyPackage(SIMULATED))
            .should(new ArchCondition<>("have no finalizer") {
                @Override
                public void check(JavaClass item, ConditionEvents events) {
                    item.tryGetMethod("finalize")
                            .ifPresent(method -> events.add(
                                    SimpleConditionEvent.violated(item, method.getFullName() + " is a finalizer")));
                }
            });

    /**
     * The iteration order of these collections depends on hash codes. Use a {@code LinkedHashMap}, a {@code TreeMap} or
     * a sorted primitive map instead.
     */
    @ArchTest
    static final ArchRule simulatedCodeIteratesInAKnownOrder =
            in(SIMULATED).mayNotImport(named("java.util.HashMap", "java.util.HashSet", "java.util.IdentityHashMap"));

    // ---- sources

    @ArchTest
    static void everyPackageHasAPackageInfo(JavaClasses ignored) throws IOException, URISyntaxException {
        Path root = moduleOf(ownTestClasses()).getParent();
        Set<Path> sources = new TreeSet<>();
        try (Stream<Path> modules = Files.walk(root, 2)) {
            for (Path directory : modules.map(module -> module.resolve("src/main/java"))
                    .filter(Files::isDirectory)
                    .toList()) {
                try (Stream<Path> files = Files.walk(directory)) {
                    files.filter(file -> file.toString().endsWith(".java"))
                            .map(directory::relativize)
                            .forEach(sources::add);
                }
            }
        }

        // A package-info in ZooKeeper's package would apply its annotations to ZooKeeper's own classes.
        assertThat(sources.stream()
                        .filter(file -> !file.equals(Path.of("org/apache/zookeeper/DaybookTlsSocket.java")))
                        .map(file -> file.resolveSibling("package-info.java"))
                        .filter(file -> !sources.contains(file))
                        .distinct())
                .as("missing files")
                .isEmpty();
    }

    // ---- helpers for writing rules

    private static Subject in(String... packages) {
        return new Subject(
                resideInAnyPackage(packages).and(DescribedPredicate.not(resideInAnyPackage("io.daybook..proto.."))));
    }

    /**
     * Creates the layering rule. Each line lists the packages of one layer, relative to {@code io.daybook} and
     * separated by spaces.
     */
    private static ArchRule inThisOrder(String... lines) {
        Map<String, Integer> lineOf = new LinkedHashMap<>();
        for (int i = 0; i < lines.length; i++) {
            for (String pattern : lines[i].split(" ", -1)) {
                lineOf.put("io.daybook." + pattern, i);
            }
        }
        // Matching each dependency against each pattern would take most of a minute.
        Map<String, Optional<String>> patternOf = new HashMap<>();
        Function<JavaClass, Optional<String>> layer = type -> patternOf.computeIfAbsent(
                type.getPackageName(),
                name -> lineOf.keySet().stream()
                        .filter(pattern -> PackageMatcher.of(pattern).matches(name))
                        .findFirst());
        return classes().that(in("io.daybook..").classes()).should(new ArchCondition<>("import only lower layers") {
            @Override
            public void check(JavaClass type, ConditionEvents events) {
                Optional<String> own = layer.apply(type);
                if (own.isEmpty()) {
                    events.add(SimpleConditionEvent.violated(type, type.getPackageName() + " is in no layer"));
                    return;
                }
                for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
                    layer.apply(dependency.getTargetClass())
                            .filter(other -> !other.equals(own.get()) && lineOf.get(other) >= lineOf.get(own.get()))
                            .ifPresent(other ->
                                    events.add(SimpleConditionEvent.violated(dependency, dependency.getDescription())));
                }
            }
        });
    }

    private record Subject(DescribedPredicate<JavaClass> classes) {

        Subject except(String... packages) {
            return new Subject(classes.and(DescribedPredicate.not(resideInAnyPackage(packages))));
        }

        ArchRule mayNotImport(String... packages) {
            return mayNotImport(resideInAnyPackage(packages));
        }

        ArchRule mayNotImport(DescribedPredicate<JavaClass> what) {
            return noClasses().that(classes).should().dependOnClassesThat(what);
        }

        /** Forbids both direct calls and method references. */
        ArchRule mayNotCall(String what, Predicate<AccessTarget> target) {
            return noClasses()
                    .that(classes)
                    .should()
                    .accessTargetWhere(describe(what, (JavaAccess<?> access) -> target.test(access.getTarget())));
        }
    }

    private static DescribedPredicate<JavaClass> named(String... names) {
        Set<String> wanted = Set.of(names);
        return describe("one of " + wanted, type -> wanted.contains(type.getFullName()));
    }

    /** Returns whether the target is a method of {@code owner} with one of the given names. Fields never match. */
    private static boolean isMethodOf(AccessTarget target, String owner, String... names) {
        return !(target instanceof AccessTarget.FieldAccessTarget)
                && Set.of(names).contains(target.getName())
                && target.getOwner().isAssignableTo(owner);
    }

    private static boolean isSleep(AccessTarget target) {
        return isMethodOf(target, "java.lang.Thread", "sleep")
                || isMethodOf(target, "java.util.concurrent.TimeUnit", "sleep");
    }

    private static boolean isSocket(JavaClass type) {
        String name = type.getFullName();
        return (name.startsWith("java.net.")
                        && type.getSimpleName().contains("Socket")
                        && !name.contains("SocketAddress"))
                || (name.startsWith("java.nio.channels.")
                        && type.getSimpleName().contains("Socket"))
                || (name.startsWith("javax.net."))
                || (name.startsWith("io.netty.channel.") || name.startsWith("io.netty.bootstrap."));
    }

    // ---- locating files

    private static Path ownTestClasses() throws URISyntaxException {
        return Path.of(ArchitectureTest.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
    }

    /** Returns the directory of the Maven module that contains {@code inside}. */
    private static Path moduleOf(Path inside) {
        Path directory = inside;
        while (!Files.exists(directory.resolve("pom.xml"))) {
            directory = directory.getParent();
        }
        return directory;
    }
}
