package io.daybook.bookie.access;

import io.daybook.base.config.TextEncodings;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Loop;
import io.daybook.bookie.BookieException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supplies the current access rules from a file, which it reloads every two seconds. Changes also apply to open
 * connections. If the file becomes unreadable or invalid, the previous rules stay in effect.
 */
public final class AccessFile implements Supplier<AccessRules> {
    private static final Logger LOG = LoggerFactory.getLogger(AccessFile.class);
    private static final Duration RELOAD_INTERVAL = Duration.ofSeconds(2);

    private final Path file;
    private final Loop loop;
    private volatile AccessRules rules;
    // The text of the current rules. This field and the next are confined to the loop.
    private String text;
    private @Nullable String lastLoggedProblem;

    private AccessFile(Path file, Loop loop, String text) {
        this.file = file;
        this.loop = loop;
        this.text = text;
        this.rules = AccessRules.parse(text, file.toString());
    }

    /**
     * Loads the rules, blocking the caller, and keeps reloading them for as long as {@code loop} runs.
     *
     * @param loop a loop that may block
     * @throws BookieException.Refused if the file is unreadable or invalid
     */
    public static AccessFile open(Path file, Loop loop) {
        try {
            AccessFile opened = new AccessFile(file, loop, TextEncodings.read(file));
            loop.execute(opened::scheduleReload);
            return opened;
        } catch (IOException unreadable) {
            throw new BookieException.Refused("cannot read the access rules: " + FileReason.of(unreadable), unreadable);
        }
    }

    @Override
    public AccessRules get() {
        return rules;
    }

    private void scheduleReload() {
        loop.schedule(RELOAD_INTERVAL.toNanos(), () -> {
            reload();
            scheduleReload();
        });
    }

    private void reload() {
        String problem = null;
        try {
            String latest = TextEncodings.read(file);
            if (!latest.equals(text)) {
                rules = AccessRules.parse(latest, file.toString());
                text = latest;
                LOG.info("reloaded the access rules from {}", file);
            }
        } catch (IOException unreadable) {
            problem = FileReason.of(unreadable);
        } catch (BookieException.Refused invalid) {
            problem = invalid.getMessage();
        }
        if (problem != null && !Objects.equals(problem, lastLoggedProblem)) {
            LOG.error("cannot load the new access rules, so the previous ones stay in effect: {}", problem);
        }
        lastLoggedProblem = problem;
    }
}
