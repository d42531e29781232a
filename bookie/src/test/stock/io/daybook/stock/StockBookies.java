package io.daybook.stock;

import java.io.BufferedReader;
import java.io.File;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.bookkeeper.common.component.LifecycleComponentStack;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.server.EmbeddedServer;
import org.apache.bookkeeper.server.conf.BookieConfiguration;

/**
 * Runs Apache BookKeeper bookies in a separate process. The arguments are the metadata URI, a directory, and one port
 * for each bookie. Prints {@code READY} once all bookies have started, and exits when standard input is closed.
 * If the directory has a file {@code stock.conf}, its settings apply to all bookies.
 *
 * <p>The commands on standard input are {@code stop k} to stop bookie k, {@code start k} to restart it, and
 * {@code readonly k} to restart it in read-only mode.
 */
public final class StockBookies {
    private static volatile boolean ready;

    private StockBookies() {}

    public static void main(String[] arguments) throws Exception {
        List<LifecycleComponentStack> bookies = new ArrayList<>();
        for (int i = 2; i < arguments.length; i++) {
            bookies.add(start(arguments, i, false));
        }
        ready = true;
        System.out.println("READY");
        System.out.flush();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            int number = Integer.parseInt(line.substring(line.indexOf(' ') + 1));
            if (line.startsWith("stop ")) {
                bookies.get(number).close();
                System.out.println("STOPPED");
            } else {
                bookies.set(number, start(arguments, number + 2, line.startsWith("readonly ")));
                System.out.println("STARTED");
            }
            System.out.flush();
        }
        Runtime.getRuntime().halt(0);
    }

    private static LifecycleComponentStack start(String[] arguments, int i, boolean readOnly) throws Exception {
        File directory = new File(arguments[1], "stock-" + arguments[i]);
        ServerConfiguration configuration = new ServerConfiguration();
        configuration.setMetadataServiceUri(arguments[0]);
        configuration.setBookiePort(Integer.parseInt(arguments[i]));
        configuration.setAdvertisedAddress("127.0.0.1");
        configuration.setAllowLoopback(true);
        configuration.setJournalDirName(new File(directory, "journal").getPath());
        configuration.setLedgerDirNames(new String[] {new File(directory, "data").getPath()});
        configuration.setDiskUsageThreshold(0.999f);
        configuration.setDiskUsageWarnThreshold(0.998f);
        configuration.setSkipListSizeLimit(4 << 20);
        configuration.setEntryLogSizeLimit(64 << 20);
        configuration.setMinUsableSizeForEntryLogCreation(1);
        configuration.setHttpServerEnabled(false);
        configuration.setForceReadOnlyBookie(readOnly);
        File settings = new File(arguments[1], "stock.conf");
        if (settings.exists()) {
            configuration.loadConf(settings.toURI().toURL());
        }
        LifecycleComponentStack bookie = EmbeddedServer.builder(new BookieConfiguration(configuration))
                .build()
                .getLifecycleComponentStack();
        bookie.setExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            if (!ready) {
                Runtime.getRuntime().halt(1);
            }
        });
        bookie.start();
        return bookie;
    }
}
