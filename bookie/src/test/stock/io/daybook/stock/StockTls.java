package io.daybook.stock;

import java.io.BufferedReader;
import java.io.File;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Enumeration;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerEntry;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.server.EmbeddedServer;
import org.apache.bookkeeper.server.conf.BookieConfiguration;

/**
 * Runs the Apache BookKeeper client or bookie with TLS ({@code TLSContextFactory}) in a separate process. The arguments
 * are the metadata URI and a directory. The commands on standard input are:
 *
 * <ul>
 *   <li>{@code client KEY CERTIFICATE AUTHORITIES v2|v3} writes and reads a ledger, and prints {@code READ 100} or
 *       {@code REFUSED}.
 *   <li>{@code bookie KEY CERTIFICATE AUTHORITIES PORT} starts a bookie and prints {@code READY}.
 * </ul>
 */
public final class StockTls {
    private static final String FACTORY = "org.apache.bookkeeper.tls.TLSContextFactory";
    private static final byte[] PASSWORD = "stock".getBytes(StandardCharsets.UTF_8);
    private static final int ENTRIES = 100;

    private StockTls() {}

    public static void main(String[] arguments) throws Exception {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ");
            try {
                System.out.println(words[0].equals("client") ? client(arguments[0], words) : bookie(arguments, words));
                System.out.flush();
            } catch (Throwable failure) {
                // Halts the JVM on failure. Otherwise other threads would keep it alive, and the test would wait
                // forever.
                failure.printStackTrace();
                Runtime.getRuntime().halt(1);
            }
        }
        Runtime.getRuntime().halt(0);
    }

    private static String client(String uri, String[] words) throws Exception {
        ClientConfiguration configuration = new ClientConfiguration();
        configuration.setMetadataServiceUri(uri);
        configuration.setUseV2WireProtocol(words[4].equals("v2"));
        configuration.setAddEntryTimeout(10);
        configuration.setReadEntryTimeout(10);
        configuration.setTLSProvider("JDK");
        configuration.setTLSProviderFactoryClass(FACTORY);
        configuration.setTLSClientAuthentication(true);
        configuration.setTLSKeyStoreType("PEM");
        configuration.setTLSKeyStore(words[1]);
        configuration.setTLSCertificatePath(words[2]);
        configuration.setTLSTrustStoreType("PEM");
        configuration.setTLSTrustStore(words[3]);
        try (BookKeeper client = new BookKeeper(configuration);
                LedgerHandle writer = client.createLedger(1, 1, 1, DigestType.CRC32C, PASSWORD)) {
            for (int i = 0; i < ENTRIES; i++) {
                writer.addEntry(("entry " + i).getBytes(StandardCharsets.UTF_8));
            }
            int read = 0;
            for (Enumeration<LedgerEntry> all = writer.readEntries(0, ENTRIES - 1); all.hasMoreElements(); read++) {
                String entry = new String(all.nextElement().getEntry(), StandardCharsets.UTF_8);
                if (!entry.equals("entry " + read)) {
                    throw new AssertionError("entry " + read + " is " + entry);
                }
            }
            return "READ " + read;
        } catch (BKException refused) {
            refused.printStackTrace();
            return "REFUSED";
        }
    }

    private static String bookie(String[] arguments, String[] words) throws Exception {
        File directory = new File(arguments[1], "stock-" + words[4]);
        ServerConfiguration configuration = new ServerConfiguration();
        configuration.setMetadataServiceUri(arguments[0]);
        configuration.setBookiePort(Integer.parseInt(words[4]));
        configuration.setAdvertisedAddress("127.0.0.1");
        configuration.setAllowLoopback(true);
        configuration.setJournalDirName(new File(directory, "journal").getPath());
        configuration.setLedgerDirNames(new String[] {new File(directory, "data").getPath()});
        configuration.setDiskUsageThreshold(0.999f);
        configuration.setDiskUsageWarnThreshold(0.998f);
        configuration.setMinUsableSizeForEntryLogCreation(1);
        configuration.setHttpServerEnabled(false);
        configuration.setTLSProvider("JDK");
        configuration.setTLSProviderFactoryClass(FACTORY);
        configuration.setTLSClientAuthentication(true);
        configuration.setTLSKeyStoreType("PEM");
        configuration.setTLSKeyStore(words[1]);
        configuration.setTLSCertificatePath(words[2]);
        configuration.setTLSTrustStoreType("PEM");
        configuration.setTLSTrustStore(words[3]);
        EmbeddedServer.builder(new BookieConfiguration(configuration))
                .build()
                .getLifecycleComponentStack()
                .start();
        return "READY";
    }
}
