package io.daybook.bookie.server;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.disk.DurableFiles;
import io.daybook.bookie.disk.Layout;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prevents a bookie from serving other machines without authentication, unless {@code bookie.unsafe-plaintext} is set.
 *
 * <p>A bookie that was formatted by a version without this check still starts, with a warning. Newer bookies are
 * recognized by a marker file next to the journal's identity. Confined to its loop.
 */
final class PlaintextCheck {
    private static final Logger LOG = LoggerFactory.getLogger(PlaintextCheck.class);

    private final BookieConfig config;
    private final Disk disk;
    private final Loop loop;
    // Whether the directories already belong to a bookie.
    private boolean formatted;
    // Whether the marker file exists.
    private boolean hasMarker;

    PlaintextCheck(BookieConfig config, Disk disk, Loop loop) {
        this.config = config;
        this.disk = disk;
        this.loop = loop;
    }

    /** Runs the check, before the bookie writes to its directories. Fails with {@link BookieException.Refused}. */
    Promise<Void> check() {
        Promise<Void> listed = loop.completed(null);
        for (Path journal : config.layout().allJournals()) {
            // An unusable directory is reported by a later step of the startup.
            listed = listed.thenCompose(before -> disk.list(cookieDirectory(journal), loop))
                    .exceptionally(unusable -> List.of())
                    .thenAccept(names -> {
                        formatted |= names.contains(name(Layout.cookie(journal)));
                        hasMarker |= names.contains(name(Layout.noPlaintext(journal)));
                    });
        }
        return listed.thenAccept(all -> enforce());
    }

    private void enforce() {
        if (config.bind().isLoopback()
                || config.security().provesClients()
                || config.security().unsafePlaintext()) {
            return;
        }
        String problem = "bookie.bind is %s, so anyone who can reach port %d can read and append"
                .formatted(config.bind().host(), config.bind().port());
        if (formatted && !hasMarker) {
            LOG.warn(
                    "{}; set bookie.tls.mode to required (docs/operate/security.md), or bookie.unsafe-plaintext to true if the network is private",
                    problem);
            return;
        }
        throw new BookieException.Refused(
                "%s; set bookie.tls.mode to required (docs/operate/security.md), or allow it with bookie.unsafe-plaintext=true"
                        .formatted(problem));
    }

    /** Writes the marker file after the first successful start of a new bookie. */
    CompletionStage<Void> writeMarker() {
        if (formatted) {
            return loop.completed(null);
        }
        Path file = Layout.noPlaintext(config.layout().journal());
        return new DurableFiles(disk, loop)
                .replace(file, Layout.unfinished(file), Unpooled.EMPTY_BUFFER)
                .exceptionally(failure -> {
                    LOG.warn(
                            "cannot write {}, so an insecure bookie.bind will only cause a warning on this bookie",
                            file,
                            failure);
                    return null;
                });
    }

    private static Path cookieDirectory(Path directory) {
        return Objects.requireNonNull(Layout.cookie(directory).getParent());
    }

    private static String name(Path file) {
        return String.valueOf(file.getFileName());
    }
}
