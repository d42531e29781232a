package io.daybook.cli.stream;

import io.daybook.base.config.Durations;
import io.daybook.base.time.SystemClock;
import io.daybook.stream.StartPosition;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Locale;

/** Parses and formats the stream positions that options accept. */
public final class Positions {
    /** The accepted forms of a position, for help texts and error messages. */
    static final String SYNTAX =
            "head, tail, an offset, a time such as 2026-12-18T02:37:00Z or -10m, txid:N, or cursor:NAME";

    private Positions() {}

    public static StartPosition parse(String argument) {
        if (argument.equals("head")) {
            return StartPosition.head();
        }
        if (argument.equals("tail")) {
            return StartPosition.tail();
        }
        if (argument.startsWith("cursor:")) {
            return StartPosition.cursor(argument.substring("cursor:".length()));
        }
        try {
            if (argument.startsWith("txid:")) {
                return StartPosition.txid(Long.parseLong(argument.substring("txid:".length())));
            }
            if (!argument.isEmpty() && argument.chars().allMatch(c -> c >= '0' && c <= '9')) {
                return StartPosition.offset(Long.parseLong(argument));
            }
            return StartPosition.time(
                    argument.startsWith("-")
                            ? Instant.ofEpochMilli(SystemClock.INSTANCE.millis())
                                    .minus(Durations.parse(argument.substring(1)))
                            : Instant.parse(argument));
        } catch (IllegalArgumentException | DateTimeException | ArithmeticException e) {
            throw new IllegalArgumentException("'" + argument + "' is not a position; use " + SYNTAX, e);
        }
    }

    /** Describes a position in a message. */
    static String text(StartPosition position) {
        return switch (position.kind()) {
            case TIME -> Instant.ofEpochMilli(position.value()).toString();
            case CURSOR -> "cursor " + position.cursor();
            case TXID -> "txid " + position.value();
            case OFFSET -> "offset " + position.value();
            default -> "the " + position.kind().name().toLowerCase(Locale.ROOT);
        };
    }
}
