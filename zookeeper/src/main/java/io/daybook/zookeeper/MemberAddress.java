package io.daybook.zookeeper;

import io.daybook.base.seam.HostPort;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One entry of {@code zookeeper.servers}.
 *
 * @param id the member's id, from 1 to 255
 * @param host the name or address at which the other members reach this one
 * @param quorumPort the port on which the member accepts followers while it is the leader
 * @param electionPort the port on which the member accepts votes
 */
public record MemberAddress(int id, String host, int quorumPort, int electionPort) {
    static final int ID_MAX = 255;

    private static final int DEFAULT_QUORUM_PORT = 2888;
    private static final int DEFAULT_ELECTION_PORT = 3888;
    private static final int PORT_MAX = 65_535;
    private static final Pattern FORM =
            Pattern.compile("([0-9]{1,3})=(?:([A-Za-z0-9._-]+)|\\[([0-9A-Fa-f:.]+)])(?::([0-9]{1,5}):([0-9]{1,5}))?");

    /** Parses {@code ID=HOST} or {@code ID=HOST:QUORUM_PORT:ELECTION_PORT}. */
    static MemberAddress parse(String text) {
        Matcher parts = FORM.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    "'%s' is not of the form ID=HOST or ID=HOST:QUORUM_PORT:ELECTION_PORT, such as 1=zk1:2888:3888"
                            .formatted(text));
        }
        MemberAddress member = new MemberAddress(
                Integer.parseInt(parts.group(1)),
                parts.group(2) != null ? parts.group(2) : parts.group(3),
                parts.group(4) == null ? DEFAULT_QUORUM_PORT : Integer.parseInt(parts.group(4)),
                parts.group(5) == null ? DEFAULT_ELECTION_PORT : Integer.parseInt(parts.group(5)));
        if (member.id < 1 || member.id > ID_MAX) {
            throw new IllegalArgumentException("the id in '%s' must be from 1 to %d".formatted(text, ID_MAX));
        }
        if (Math.min(member.quorumPort, member.electionPort) < 1
                || Math.max(member.quorumPort, member.electionPort) > PORT_MAX) {
            throw new IllegalArgumentException("the ports in '%s' must be from 1 to %d".formatted(text, PORT_MAX));
        }
        if (ZooKeeperConfig.isWildcard(member.host)) {
            throw new IllegalArgumentException(
                    "the host in '%s' must be one that the other members can reach; zookeeper.bind sets the address to listen on"
                            .formatted(text));
        }
        return member;
    }

    HostPort quorum() {
        return new HostPort(host, quorumPort);
    }

    HostPort election() {
        return new HostPort(host, electionPort);
    }
}
