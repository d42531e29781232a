package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The position at which a request for an event stream resumes, and the format of event ids that its client expects.
 *
 * <p>An id is the offset of the last record that the client has, or -1, optionally followed by {@code @} and the id of
 * the stream. The header {@code Last-Event-ID} overrides the query parameter {@code lastEventId}, because EventSource
 * reconnects with its original URL. An empty id is the same as none.
 *
 * @param start the position after the last event, or null if the request does not resume
 * @param reconnects whether the id came in the header, which means that this is an automatic reconnect
 */
record ResumePoint(@Nullable StartPosition start, boolean reconnects, IdFormat format) {
    /**
     * The event id that is sent to a client whose position was lost in a metadata restore. A request with this id is
     * rejected.
     */
    static final String INVALIDATED = "invalidated";

    private static final Pattern ID = Pattern.compile("(-1|\\d{1,19})(?:@(\\p{XDigit}{16}))?");

    /** The formats of event ids in a response. */
    enum IdFormat {
        /**
         * The event id of a record is its offset. Each record is followed by a position event with the id
         * {@code OFFSET@STREAM}.
         */
        OFFSET_THEN_FULL,
        /** Only offsets, for a client that resumes from an offset that it has tracked itself. */
        OFFSET,
        /** Only {@code OFFSET@STREAM}, for a client that passes ids back in the URL. */
        FULL
    }

    /** @throws StreamException.Invalid if an id is malformed or repeated */
    static ResumePoint of(ServiceRequestContext context) {
        List<String> parameters = context.queryParams("lastEventId");
        StartPosition inUrl = parse("lastEventId", parameters);
        StartPosition inHeader =
                parse("Last-Event-ID", context.request().headers().getAll(HttpHeaderNames.LAST_EVENT_ID));
        IdFormat format = !parameters.isEmpty()
                ? IdFormat.FULL
                : inHeader != null && inHeader.token() == null ? IdFormat.OFFSET : IdFormat.OFFSET_THEN_FULL;
        return new ResumePoint(inHeader != null ? inHeader : inUrl, inHeader != null, format);
    }

    private static @Nullable StartPosition parse(String name, List<String> values) {
        if (values.size() > 1) {
            throw new StreamException.Invalid("%s is given %d times; send it once".formatted(name, values.size()));
        }
        String id = values.isEmpty() ? "" : values.get(0).strip();
        if (id.isEmpty()) {
            return null;
        }
        if (id.equals(INVALIDATED)) {
            throw new StreamException.Invalid("cannot resume: records that this client has received were lost in a"
                    + " restore, and their offsets may be in use again; start without " + name);
        }
        Matcher parts = ID.matcher(id);
        if (!parts.matches()) {
            throw malformed(name, id);
        }
        try {
            long next = Math.addExact(Long.parseLong(parts.group(1)), 1);
            return parts.group(2) == null
                    ? StartPosition.offset(next)
                    : StartPosition.offsetIn(StreamId.parse(parts.group(2)), next);
        } catch (IllegalArgumentException | ArithmeticException outOfRange) {
            throw malformed(name, id);
        }
    }

    private static StreamException malformed(String name, String id) {
        return new StreamException.Invalid(
                "%s '%s' is malformed; send the id of an event: OFFSET or OFFSET@STREAM_ID".formatted(name, id));
    }
}
