import java.net.URI;
import java.nio.file.Path;
import org.apache.distributedlog.DistributedLogConfiguration;
import org.apache.distributedlog.api.DistributedLogManager;
import org.apache.distributedlog.api.namespace.Namespace;
import org.apache.distributedlog.api.namespace.NamespaceBuilder;

/** Completes the open segments of logs whose writers have crashed, as the next writer would. */
public class RecoverLogs {
    public static void main(String[] args) throws Exception {
        if (args.length < 3) {
            System.err.println("usage: RecoverLogs URI SETTINGS_FILE LOG...");
            System.exit(2);
        }
        DistributedLogConfiguration configuration = new DistributedLogConfiguration();
        configuration.loadConf(Path.of(args[1]).toUri().toURL());
        configuration.setCreateStreamIfNotExists(false);
        // Otherwise the writer would apply DistributedLog's retention period.
        configuration.setExplicitTruncationByApplication(true);
        try (Namespace namespace = NamespaceBuilder.newBuilder().conf(configuration).uri(URI.create(args[0])).build()) {
            for (int i = 2; i < args.length; i++) {
                if (!namespace.logExists(args[i])) {
                    System.err.println("there is no log " + args[i]);
                    System.exit(2);
                }
                try (DistributedLogManager log = namespace.openLog(args[i])) {
                    log.openAsyncLogWriter().get().asyncClose().get();
                    System.out.println("log " + args[i] + " is recovered");
                }
            }
        }
    }
}
