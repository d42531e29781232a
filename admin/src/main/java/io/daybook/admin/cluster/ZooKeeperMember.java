package io.daybook.admin.cluster;

import io.daybook.base.seam.HostPort;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What one ZooKeeper server of the metadata URI reports about itself.
 *
 * @param role {@code leader}, {@code follower}, {@code observer} or {@code standalone}; null unless the server is up
 * @param version ZooKeeper's version; null if it is unknown
 * @param problem why the server is not up, or why its state is unknown; null if it is up
 * @param certificateExpiryMillis when the server's certificate expires, in epoch milliseconds; 0 if it is unknown
 */
record ZooKeeperMember(
        HostPort address,
        State state,
        @Nullable String role,
        @Nullable String version,
        @Nullable String problem,
        long certificateExpiryMillis) {
    private static final Pattern MODE = Pattern.compile("^Mode: ([a-z-]+)$", Pattern.MULTILINE);
    private static final Pattern VERSION = Pattern.compile("^Zookeeper version: ([0-9.]+)", Pattern.MULTILINE);

    enum State {
        UP,
        /** The server runs, but is not part of a quorum. */
        NO_QUORUM,
        /** The server does not respond. */
        DOWN,
        /** The server has not responded yet, or does not allow the {@code srvr} command. */
        UNKNOWN
    }

    /** Interprets the response to the {@code srvr} command. */
    static ZooKeeperMember parse(HostPort address, String response, long certificateExpiryMillis) {
        String role = find(MODE, response);
        State state;
        String problem;
        if (role != null && !role.equals("read-only")) {
            state = State.UP;
            problem = null;
        } else if (role != null || response.contains("not currently serving requests")) {
            state = State.NO_QUORUM;
            problem = "the server is running, but is not part of a quorum";
        } else {
            state = State.UNKNOWN;
            problem = "the server accepts connections, but does not respond to the command 'srvr'";
        }
        return new ZooKeeperMember(
                address,
                state,
                state == State.UP ? role : null,
                find(VERSION, response),
                problem,
                certificateExpiryMillis);
    }

    /** Returns the member for the last outcome of polling {@code address}. */
    static ZooKeeperMember of(HostPort address, NodePoller.Outcome<ZooKeeperMember> outcome) {
        ZooKeeperMember member = outcome.value();
        if (member != null) {
            return member;
        }
        return outcome.error() == null
                ? new ZooKeeperMember(address, State.UNKNOWN, null, null, "no response yet", 0)
                : new ZooKeeperMember(address, State.DOWN, null, null, outcome.error(), 0);
    }

    private static @Nullable String find(Pattern pattern, String text) {
        Matcher matcher = pattern.matcher(text);
        return matcher.find() ? matcher.group(1) : null;
    }
}
