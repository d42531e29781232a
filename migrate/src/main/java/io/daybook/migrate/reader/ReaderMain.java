package io.daybook.migrate.reader;

import io.daybook.base.exec.Threads;
import io.daybook.migrate.source.PipeMessage;
import io.daybook.migrate.source.SourceException;
import io.daybook.migrate.source.SourcePage;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests on standard input, each on a thread of its own, until that input is closed. The parent limits
 * their number. This class names no type of DistributedLog, so that it can report an incomplete class path.
 */
public final class ReaderMain {
    private final URI uri;
    private final @Nullable Path settings;
    private final Map<Long, LogSegmentScan> scans = new ConcurrentHashMap<>();
    private final DataOutputStream responses =
            new DataOutputStream(new BufferedOutputStream(new FileOutputStream(FileDescriptor.out)));
    private @Nullable LogCatalog catalog;

    private ReaderMain(URI uri, @Nullable Path settings) {
        this.uri = uri;
        this.settings = settings;
    }

    /** The arguments are the URI of the namespace and, optionally, a file of settings. */
    public static void main(String[] args) {
        System.setOut(System.err);
        ReaderMain reader = new ReaderMain(URI.create(args[0]), args.length > 1 ? Path.of(args[1]) : null);
        Executor threads = Threads.cachedPool("db-reader", (thread, failure) -> exit(failure));
        DataInputStream requests = new DataInputStream(System.in);
        try {
            while (true) {
                PipeMessage request = PipeMessage.readFrom(requests);
                threads.execute(() -> reader.serve(request));
            }
        } catch (IOException parentExited) {
            exit(parentExited);
        }
    }

    private static void exit(Throwable reason) {
        System.err.println(reason);
        Runtime.getRuntime().halt(1);
    }

    private void serve(PipeMessage request) {
        PipeMessage response = new PipeMessage(PipeMessage.Type.RESULT, request.id());
        try {
            execute(request, response);
        } catch (Exception | LinkageError failure) {
            response =
                    new PipeMessage(PipeMessage.Type.FAILURE, request.id()).putFailure(LibraryCalls.translate(failure));
        }
        try {
            response.writeTo(responses);
        } catch (IOException parentExited) {
            exit(parentExited);
        }
    }

    private void execute(PipeMessage request, PipeMessage result) throws Exception {
        switch (request.type()) {
            case CONNECT -> catalog();
            case LIST -> result.putNames(catalog().list());
            case DESCRIBE -> result.putLog(catalog().describe(request.getText()));
            case OPEN ->
                result.putPage(nextPage(request.getLong(), catalog().scan(request.getText(), request.getDlsn())));
            case NEXT -> {
                long id = request.getLong();
                LogSegmentScan scan = scans.remove(id);
                if (scan == null) {
                    throw new SourceException(SourceException.Kind.UNREADABLE, "the reader process was restarted");
                }
                result.putPage(nextPage(id, scan));
            }
            case CLOSE -> Optional.ofNullable(scans.remove(request.getLong())).ifPresent(LogSegmentScan::close);
            case RESULT, FAILURE -> throw new IllegalArgumentException(request.type() + " is not a request");
        }
    }

    private SourcePage nextPage(long id, LogSegmentScan scan) throws Exception {
        boolean more = false;
        try {
            SourcePage page = scan.next();
            more = page.end() == null;
            return page;
        } finally {
            if (more) {
                scans.put(id, scan);
            } else {
                scan.close();
            }
        }
    }

    private synchronized LogCatalog catalog() throws Exception {
        if (catalog == null) {
            catalog = new LogCatalog(uri, settings);
        }
        return catalog;
    }
}
