package io.daybook.cli;

import io.daybook.base.config.DataSize;
import io.daybook.base.config.Durations;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.Replication;
import io.daybook.stream.StartPosition;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Words of the command line as values of the libraries; a word that is none is a usage error. */
final class Converters {
    /** What a position may be. */
    static final String POSITIONS =
            "head, tail, an offset, a time such as 2026-12-18T02:37:00Z or -10m, or cursor:NAME";

    private Converters() {}

    static void register(CommandLine program) {
        program.registerConverter(Replication.class, sentences(Replication::parse));
        program.registerConverter(DataSize.class, sentences(DataSize::parse));
        program.registerConverter(Duration.class, sentences(Converters::duration));
        program.registerConverter(Path.class, sentences(Converters::path));
        program.registerConverter(LedgerId.class, sentences(Converters::ledger));
        program.registerConverter(DigestType.class, sentences(Converters::digest));
        program.registerConverter(StartPosition.class, sentences(Converters::position));
        program.registerConverter(
                ReadPosition.class, sentences(word -> new ReadPosition(position(word), word.startsWith("-"))));
    }

    private static <T> ITypeConverter<T> sentences(ITypeConverter<T> parse) {
        return word -> {
            try {
                return parse.convert(word);
            } catch (IllegalArgumentException wrong) {
                throw new TypeConversionException(wrong.getMessage());
            }
        };
    }

    /** Unlike the configuration file, the command line also accepts {@code m} for minutes. */
    private static Duration duration(String word) {
        return Durations.parse(word.replaceFirst("(?<=\\d)m$", "min"));
    }

    /** An empty word is a variable that was never set, not the current folder. */
    private static Path path(String word) {
        if (word.isBlank()) {
            throw new IllegalArgumentException("the path is empty; write . for the current folder");
        }
        return Path.of(word);
    }

    private static LedgerId ledger(String word) {
        try {
            return new LedgerId(Long.parseLong(word));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("'" + word + "' is not a ledger id, a whole number from 0", e);
        }
    }

    private static DigestType digest(String word) {
        try {
            return DigestType.valueOf(word.toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("'" + word + "' is not a digest; use CRC32C, CRC32, HMAC or DUMMY", e);
        }
    }

    private static StartPosition position(String word) {
        if (word.equals("head")) {
            return StartPosition.head();
        }
        if (word.equals("tail")) {
            return StartPosition.tail();
        }
        if (word.startsWith("cursor:")) {
            return StartPosition.cursor(word.substring("cursor:".length()));
        }
        try {
            if (!word.isEmpty() && word.chars().allMatch(c -> c >= '0' && c <= '9')) {
                return StartPosition.offset(Long.parseLong(word));
            }
            return StartPosition.time(
                    word.startsWith("-")
                            ? Instant.ofEpochMilli(SystemClock.INSTANCE.millis())
                                    .minus(duration(word.substring(1)))
                            : Instant.parse(word));
        } catch (IllegalArgumentException | DateTimeException | ArithmeticException e) {
            throw new IllegalArgumentException("'" + word + "' is not a position; use " + POSITIONS, e);
        }
    }

    /** The position as the user may have written it. */
    static String text(StartPosition position) {
        return switch (position.kind()) {
            case TIME -> Instant.ofEpochMilli(position.value()).toString();
            case CURSOR -> "cursor " + position.cursor();
            case OFFSET -> "offset " + position.value();
            default -> "the " + position.kind().name().toLowerCase(Locale.ROOT);
        };
    }
}
