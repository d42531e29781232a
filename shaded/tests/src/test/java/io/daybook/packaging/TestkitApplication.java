package io.daybook.packaging;

import io.daybook.testkit.TestCluster;
import java.util.List;
import java.util.function.Function;

/** Runs {@link Application} against a test kit cluster with the given number of bookies. */
public final class TestkitApplication implements Function<String, List<String>> {
    @Override
    public List<String> apply(String bookies) {
        TestCluster cluster = TestCluster.start(Integer.parseInt(bookies));
        try {
            return new Application().apply(cluster.uri());
        } finally {
            cluster.close();
        }
    }
}
