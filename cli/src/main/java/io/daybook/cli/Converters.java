package io.daybook.cli;

import io.daybook.base.config.DataSize;
import io.daybook.cli.stream.Positions;
import io.daybook.cli.stream.ReadPosition;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.Replication;
import io.daybook.stream.StartPosition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converts command-line arguments to Daybook's value types. An invalid argument is a usage error. */
final class Converters {
    private Converters() {}

    static void register(CommandLine program) {
        program.registerConverter(Replication.class, sentences(Replication::parse));
        program.registerConverter(DataSize.class, sentences(DataSize::parse));
        program.registerConverter(Duration.class, sentences(Positions::parseDuration));
        program.registerConverter(Path.class, sentences(Converters::path));
        program.registerConverter(LedgerId.class, sentences(Converters::ledger));
        program.registerConverter(DigestType.class, sentences(Converters::digest));
        program.registerConverter(StartPosition.class, sentences(Positions::parse));
        program.registerConverter(
                ReadPosition.class, sentences(word -> new ReadPosition(Positions.parse(word), word.startsWith("-"))));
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

    /**
     * Rejects an empty path, which usually comes from an unset shell variable and does not mean the current directory.
     */
    private static Path path(String word) {
        if (word.isBlank()) {
            throw new IllegalArgumentException("the path is empty; use . for the current directory");
        }
        return Path.of(word);
    }

    private static LedgerId ledger(String word) {
        try {
            return new LedgerId(Long.parseLong(word));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("'" + word + "' is not a ledger id; use a whole number, 0 or greater", e);
        }
    }

    private static DigestType digest(String word) {
        try {
            return DigestType.valueOf(word.toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("'" + word + "' is not a digest; use CRC32C, CRC32, HMAC or DUMMY", e);
        }
    }
}
