package io.daybook.cli;

import io.daybook.base.config.DataSize;
import io.daybook.base.config.Durations;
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
        program.registerConverter(Replication.class, withUsageErrors(Replication::parse));
        program.registerConverter(DataSize.class, withUsageErrors(DataSize::parse));
        program.registerConverter(Duration.class, withUsageErrors(Durations::parse));
        program.registerConverter(Path.class, withUsageErrors(Converters::path));
        program.registerConverter(LedgerId.class, withUsageErrors(Converters::ledger));
        program.registerConverter(DigestType.class, withUsageErrors(Converters::digest));
        program.registerConverter(StartPosition.class, withUsageErrors(Positions::parse));
        program.registerConverter(
                ReadPosition.class,
                withUsageErrors(argument -> new ReadPosition(Positions.parse(argument), argument.startsWith("-"))));
    }

    private static <T> ITypeConverter<T> withUsageErrors(ITypeConverter<T> parse) {
        return argument -> {
            try {
                return parse.convert(argument);
            } catch (IllegalArgumentException invalid) {
                throw new TypeConversionException(invalid.getMessage());
            }
        };
    }

    /**
     * Rejects an empty path, which usually comes from an unset shell variable and does not mean the current directory.
     */
    private static Path path(String argument) {
        if (argument.isBlank()) {
            throw new IllegalArgumentException("the path is empty; use . for the current directory");
        }
        return Path.of(argument);
    }

    private static LedgerId ledger(String argument) {
        try {
            return new LedgerId(Long.parseLong(argument));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException(
                    "'" + argument + "' is not a ledger id; use a whole number, 0 or greater", e);
        }
    }

    private static DigestType digest(String argument) {
        try {
            return DigestType.valueOf(argument.toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "'" + argument + "' is not a digest; use CRC32C, CRC32, HMAC or DUMMY", e);
        }
    }
}
