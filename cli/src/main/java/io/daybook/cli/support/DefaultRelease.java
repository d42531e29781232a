package io.daybook.cli.support;

import io.daybook.benchmarks.compare.ReleaseDownload;
import io.daybook.benchmarks.compare.StockRelease;
import io.daybook.benchmarks.compare.StockRelease.Product;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;

/** Provides the jars of another system to a command whose user has given no class path. */
public final class DefaultRelease {
    private DefaultRelease() {}

    /**
     * Returns the release that the source tree names, and downloads it if necessary.
     *
     * @param option the option that an installed program needs instead
     */
    public static StockRelease of(Product product, String option) throws IOException {
        String home = System.getProperty("daybook.home");
        if (home == null) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "the program is not running from its source tree; specify a release of %s with %s"
                            .formatted(product.name().toLowerCase(Locale.ROOT), option));
        }
        ReleaseDownload download = new ReleaseDownload(Path.of(home), product);
        if (!download.isComplete()) {
            System.err.printf("downloading the release of %s …%n", product.release());
            download.run(System.getenv().getOrDefault("DAYBOOK_MAVEN_OPTS", ""));
        }
        return download.release();
    }
}
