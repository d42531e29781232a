package io.daybook.proxy.http;

import io.daybook.stream.StreamId;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The value of the query parameter {@code leader}: {@code EPOCH-STREAM_ID}. The epoch alone would also identify a leader
 * of a new stream with the same name.
 */
record LeaderToken(long epoch, StreamId stream) {
    private static final Pattern FORM = Pattern.compile("([1-9]\\d{0,17})-([0-9a-f]{16})");

    /** Throws Invalid if the parameter is missing or malformed. */
    static LeaderToken of(Query query) {
        Matcher token = FORM.matcher(query.get(Parameter.LEADER, ""));
        JsonInput.require(
                token.matches() && !token.group(2).equals("0".repeat(16)),
                "query parameter 'leader' is missing or malformed; send the value that :lead returned");
        LeaderToken parsed = new LeaderToken(Long.parseLong(token.group(1)), StreamId.parse(token.group(2)));
        JsonInput.require(
                query.get(Parameter.ID, token.group(2)).equalsIgnoreCase(token.group(2)),
                "query parameter 'leader' belongs to another stream than 'id'; omit id");
        return parsed;
    }

    @Override
    public String toString() {
        return epoch + "-" + stream;
    }
}
