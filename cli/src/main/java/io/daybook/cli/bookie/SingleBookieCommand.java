package io.daybook.cli.bookie;

import io.daybook.base.seam.HostPort;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import io.daybook.ledger.metadata.identity.BookieAddresses;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Parameters;

/** Base class of the commands that operate on one bookie of a cluster. */
abstract class SingleBookieCommand extends ConnectedCommand {
    @Parameters(
            index = "0",
            paramLabel = "BOOKIE",
            description = "id or address of the bookie, as shown by 'daybook bookie list'")
    private String name = "";

    @Override
    protected void check() {
        check(name);
    }

    /** Resolves the command's argument to a bookie id. */
    final BookieId bookie(Connection connection) {
        return find(name, connection);
    }

    /** Fails with a usage error if {@code name} is not a valid bookie id or address. */
    static void check(String name) {
        if (!BookieId.valid(name)) {
            throw new CommandFailure(
                    ExitCode.USAGE, "'%s' is not a bookie id; see 'daybook bookie list'".formatted(name));
        }
    }

    /**
     * Resolves an id or address to a bookie id. An address matches the bookie that listens there, or else the one that
     * last did. If nothing matches, returns {@code name} as an id, which the caller then reports as unknown.
     */
    static BookieId find(String name, Connection connection) {
        BookieId id = new BookieId(name);
        HostPort address;
        try {
            address = HostPort.parse(name);
        } catch (IllegalArgumentException notAnAddress) {
            return id;
        }
        try (BookieRegistry registry = connection.registry()) {
            if (registry.all(connection.loop()).join().contains(id)) {
                return id;
            }
            Membership members = registry.follow(connection.loop()).join();
            Set<BookieId> matches = new TreeSet<>();
            for (Map<BookieId, RegisteredBookie> up : List.of(members.writable(), members.readOnly())) {
                up.forEach((bookie, registered) -> {
                    if (address.equals(registered.address())) {
                        matches.add(bookie);
                    }
                });
            }
            if (matches.isEmpty()) {
                matches.addAll(new BookieAddresses(connection.store(), connection.layout())
                        .at(address, connection.loop())
                        .join());
            }
            if (matches.size() > 1) {
                throw new CommandFailure(
                        ExitCode.CONFLICT,
                        "%s is the address of several bookies, %s; specify one by its id".formatted(name, matches));
            }
            return matches.isEmpty() ? id : matches.iterator().next();
        }
    }
}
