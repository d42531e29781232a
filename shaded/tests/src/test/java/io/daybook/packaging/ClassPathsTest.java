package io.daybook.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.SharedCluster;
import io.daybook.proxy.RunningProxies;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.stream.Codec;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs an application with the class paths that the client artifacts produce. */
class ClassPathsTest {
    private static final RunningProxies PROXIES = new RunningProxies();
    private static final String DIRECT = SharedCluster.uri().toString();
    private static String proxy;

    @BeforeAll
    static void startProxy() {
        proxy = PROXIES.start(ProxyConfig.DEFAULT).replace("http://", "daybook://");
    }

    @AfterAll
    static void stopProxy() throws Exception {
        PROXIES.close();
    }

    @Test
    void theProxyClientWorksBesideNetty41() throws Exception {
        assertWorks(new ClassPath().add(Jars.netty41()).add(Jars.PROXY_CLIENT).run(Application.class, proxy));
    }

    @Test
    void theShadedDirectClientWorksBesideNetty41() throws Exception {
        assertWorks(new ClassPath().add(Jars.netty41()).add(Jars.DIRECT_CLIENT).run(Application.class, DIRECT));
    }

    @Test
    void thePlainClientNamesTheRemedyForNetty41() {
        ClassPath classPath = new ClassPath().add(Jars.netty41()).add(Jars.plainClient());

        assertThatThrownBy(() -> classPath.run(Application.class, DIRECT))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContainingAll("Netty 4.2", "daybook-namespace-shaded", "netty.version");
    }

    @Test
    void theProxyClientNamesTheArtifactForADirectAddress() {
        ClassPath classPath = new ClassPath().add(Jars.PROXY_CLIENT);

        assertThatThrownBy(() -> classPath.run(Application.class, DIRECT))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("daybook-namespace-shaded");
    }

    @Test
    @Tag("interop")
    void theProxyClientWorksBesideEitherDirectClientInAnyOrder() throws Exception {
        List<Path> plain = new ArrayList<>(Jars.plainClient());
        plain.addAll(Jars.netty42());
        for (List<Path> direct : List.of(plain, List.of(Jars.DIRECT_CLIENT))) {
            for (String uri : List.of(proxy, DIRECT)) {
                assertWorks(new ClassPath().add(Jars.PROXY_CLIENT).add(direct).run(Application.class, uri));
                assertWorks(new ClassPath().add(direct).add(Jars.PROXY_CLIENT).run(Application.class, uri));
            }
        }
    }

    @Test
    void theShadedTestkitWorksBesideNetty41() throws Exception {
        List<Path> dependencies = Jars.containing(
                "org.rocksdb.RocksDB",
                "org.jctools.queues.MpscArrayQueue",
                "com.codahale.metrics.Reservoir",
                "org.xerial.snappy.Snappy");
        ClassPath classPath = new ClassPath()
                .add(Jars.netty41())
                .add(Jars.PROXY_CLIENT)
                .add(Jars.TESTKIT)
                .add(Jars.DIRECT_CLIENT)
                .add(dependencies);

        assertWorks(classPath.run(TestkitApplication.class, "3"));
    }

    private static void assertWorks(List<String> values) {
        assertThat(values).hasSize(Codec.values().length).containsOnly(Application.VALUE);
    }

    private static final class ClassPath {
        private final List<Path> entries = new ArrayList<>(Jars.clientDependencies());

        ClassPath add(Path jar) {
            return add(List.of(jar));
        }

        ClassPath add(List<Path> jars) {
            entries.addAll(jars);
            return this;
        }

        /** The class loader stays open, because the client's threads load classes while they shut down. */
        @SuppressWarnings("unchecked")
        List<String> run(Class<? extends Function<String, List<String>>> program, String argument) throws Exception {
            List<URL> urls = new ArrayList<>(List.of(Jars.of(program).toUri().toURL()));
            for (Path entry : entries) {
                urls.add(entry.toUri().toURL());
            }
            ClassLoader loader = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
            Object instance =
                    loader.loadClass(program.getName()).getConstructor().newInstance();
            return ((Function<String, List<String>>) instance).apply(argument);
        }
    }
}
