package io.daybook.proxy.console;

import com.linecorp.armeria.common.ServerCacheControl;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.file.FileService;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.Properties;

/** Serves uPlot, which draws the console's charts, from its WebJar. The console needs no access to the internet. */
public final class ChartLibrary {
    /** The path below which the console requests the files of the library. */
    public static final String PATH = "/console/uplot/";

    private static final String VERSION_FILE = "META-INF/maven/org.webjars.npm/uplot/pom.properties";

    private ChartLibrary() {}

    /** Returns the service for {@link #PATH}. */
    public static HttpService service() {
        ClassLoader loader = ChartLibrary.class.getClassLoader();
        return FileService.builder(loader, "META-INF/resources/webjars/uplot/%s/dist".formatted(version(loader)))
                .cacheControl(ServerCacheControl.REVALIDATED)
                .build();
    }

    /** A WebJar has its version in its paths. Reading the version leaves the POM as the only place that states it. */
    private static String version(ClassLoader loader) {
        try (InputStream file = Objects.requireNonNull(
                loader.getResourceAsStream(VERSION_FILE), "org.webjars.npm:uplot is not on the class path")) {
            Properties properties = new Properties();
            properties.load(file);
            return properties.getProperty("version");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + VERSION_FILE, e);
        }
    }
}
