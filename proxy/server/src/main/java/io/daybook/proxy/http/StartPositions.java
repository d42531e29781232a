package io.daybook.proxy.http;

import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.List;

/** Parses the positions at which a read starts or a consumer group continues. */
final class StartPositions {
    static final String RESET_SYNTAX = "head, tail, an offset, or a time such as 2026-01-31T12:00:00Z";

    private static final List<Parameter> PARAMETERS = List.of(
            Parameter.FROM,
            Parameter.SINCE,
            Parameter.LAST,
            Parameter.CURSOR,
            Parameter.FROM_TXID,
            Parameter.FROM_EVENT_TIME);
    private static final int DATE_LENGTH = "2026-01-31".length();

    // Values of "since" in this range are almost certainly seconds that were sent instead of milliseconds. As seconds
    // they mean the years 2001 to 5138, and as milliseconds the years 1970 to 1973.
    private static final long LIKELY_SECONDS_MIN = 1_000_000_000L;
    private static final long LIKELY_SECONDS_MAX = 100_000_000_000L;

    private StartPositions() {}

    /**
     * Returns the position that {@code query} names, or the head if it names none.
     *
     * @throws StreamException.Invalid if it is malformed, or if there are several
     */
    static StartPosition parse(Query query) {
        List<Parameter> given = PARAMETERS.stream().filter(query::has).toList();
        if (given.isEmpty()) {
            return StartPosition.head();
        }
        if (given.size() > 1) {
            throw new StreamException.Invalid(
                    "the query has several start positions (%s); send only one".formatted(Query.names(given)));
        }
        Parameter parameter = given.get(0);
        String value = query.get(parameter, "");
        return switch (parameter) {
            case SINCE -> StartPosition.time(time("since", value));
            case FROM_EVENT_TIME ->
                StartPosition.eventTime(Math.max(0, time("fromEventTime", value).toEpochMilli()));
            case LAST -> StartPosition.last(query.integer(parameter, 0));
            case CURSOR -> {
                JsonInput.require(!value.isEmpty(), "query parameter 'cursor' is empty; name a cursor");
                yield StartPosition.cursor(value);
            }
            case FROM_TXID -> StartPosition.txid(query.integer(parameter, 0));
            default -> from(value);
        };
    }

    /** Parses the position to which a consumer group is reset. */
    static StartPosition parseReset(String value) {
        if (value.equals("head") || value.equals("tail")) {
            return from(value);
        }
        if (value.matches("\\d+")) {
            return StartPosition.offset(Integers.parse("to", value, 0, Long.MAX_VALUE));
        }
        try {
            return StartPosition.time(time("to", value));
        } catch (StreamException.Invalid malformed) {
            throw new StreamException.Invalid("'%s' is not a position; use %s".formatted(value, RESET_SYNTAX));
        }
    }

    private static StartPosition from(String value) {
        if (value.equals("head") || value.equals("tail")) {
            return value.equals("head") ? StartPosition.head() : StartPosition.tail();
        }
        if (!value.matches("\\d+")) {
            throw new StreamException.Invalid(
                    "from is head, tail or a whole number, not '%s'; other start positions are since=TIME, last=COUNT and cursor=NAME"
                            .formatted(value));
        }
        return StartPosition.offset(Integers.parse("from", value, 0, Long.MAX_VALUE));
    }

    private static Instant time(String name, String value) {
        if (value.matches("\\d+")) {
            long millis = Integers.parse(name, value, 0, Long.MAX_VALUE);
            if (millis >= LIKELY_SECONDS_MIN && millis <= LIKELY_SECONDS_MAX) {
                throw new StreamException.Invalid(
                        "%s is in milliseconds since 1970, but %d looks like seconds; send %s=%d or an RFC 3339 time"
                                .formatted(name, millis, name, millis * 1_000));
            }
            return Instant.ofEpochMilli(millis);
        }
        // RFC 3339 allows a space instead of the T. Any other space is an unescaped "+" of the time zone offset.
        String text = value.indexOf(' ') == DATE_LENGTH ? value.replaceFirst(" ", "T") : value;
        try {
            // Round up to whole milliseconds, so that no record before the requested time is returned.
            Instant time = OffsetDateTime.parse(text.replace(' ', '+')).toInstant();
            return Instant.ofEpochMilli(time.plusNanos(999_999).toEpochMilli());
        } catch (DateTimeParseException | ArithmeticException malformed) {
            throw new StreamException.Invalid(
                    "%s is an RFC 3339 time such as 2026-01-31T12:00:00Z, or milliseconds since 1970, not '%s'"
                            .formatted(name, value));
        }
    }
}
