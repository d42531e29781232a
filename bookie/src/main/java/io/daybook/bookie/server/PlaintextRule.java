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
 * A bookie does not serve other machines that need not prove who they are, unless {@code bookie.unsafe-plaintext} allows it. One whose data is older than this rule
 * goes on all the same, with a warning: a file beside its journal's identity tells the others. Belongs to its loop.
 */
final class PlaintextRule {
    private static final Logger LOG = LoggerFactory.getLogger(PlaintextRule.class);

    private final BookieConfig config;
    private final Disk disk;
    private final Loop loop;
    private boolean used; // the directories are a bookie's
    private boolean marked; // one that was made under this rule

    PlaintextRule(BookieConfig config, Disk disk, Loop loop) {
        this.config = config;
        this.disk = disk;
        this.loop = loop;
    }

    /** Before the bookie touches its directories; fails with {@link BookieException.Refused}. */
    Promise<Void> check() {
        Promise<Void> looked = loop.completed(null);
        for (Path journal : config.layout().allJournals()) {
            looked = looked.thenCompose(before -> disk.list(current(journal), loop))
                    .exceptionally(unusable -> List.of()) // the start itself tells what is wrong with it
                    .thenAccept(names -> {
                        used |= names.contains(name(Layout.cookie(journal)));
                        marked |= names.contains(name(Layout.noPlaintext(journal)));
                    });
        }
        return looked.thenAccept(all -> judge());
    }

    private void judge() {
        if (config.bind().isLoopback()
                || config.security().provesClients()
                || config.security().unsafePlaintext()) {
            return;
        }
        String fault = "bookie.bind is %s, where whoever reaches port %d can read and append"
                .formatted(config.bind().host(), config.bind().port());
        if (used && !marked) {
            LOG.warn(
                    "{}; set bookie.tls.mode to required (docs/security.md), or bookie.unsafe-plaintext to true if the network keeps others away",
                    fault);
            return;
        }
        throw new BookieException.Refused(
                "%s; set bookie.tls.mode to required (docs/security.md), or allow it with bookie.unsafe-plaintext=true"
                        .formatted(fault));
    }

    /** After a start that went well: notes that a new bookie was made under this rule. */
    CompletionStage<Void> mark() {
        if (used) {
            return loop.completed(null);
        }
        Path file = Layout.noPlaintext(config.layout().journal());
        return new DurableFiles(disk, loop)
                .replace(file, Layout.unfinished(file), Unpooled.EMPTY_BUFFER)
                .exceptionally(failure -> {
                    LOG.warn(
                            "{} was not written, so this bookie will pass for one made before it mattered",
                            file,
                            failure);
                    return null;
                });
    }

    private static Path current(Path directory) {
        return Objects.requireNonNull(Layout.cookie(directory).getParent());
    }

    private static String name(Path file) {
        return String.valueOf(file.getFileName());
    }
}
