package io.daybook.bookie.server;

import io.daybook.bookie.access.Role;
import io.daybook.ledger.protocol.Request;
import java.util.EnumSet;
import java.util.Set;

/** Maps each request to the roles that allow it. A client needs only one of these roles. */
final class RequiredRoles {
    private static final Set<Role> WRITING = EnumSet.of(Role.WRITE, Role.ADMIN);
    private static final Set<Role> READING = EnumSet.of(Role.READ, Role.ADMIN);
    private static final Set<Role> FENCING = EnumSet.of(Role.RECOVER, Role.ADMIN);
    private static final Set<Role> RESTORING = EnumSet.of(Role.RECOVER, Role.REPLICATE, Role.ADMIN);
    private static final Set<Role> SYNCING = EnumSet.of(Role.WRITE, Role.RECOVER, Role.REPLICATE, Role.ADMIN);
    private static final Set<Role> ANY = EnumSet.allOf(Role.class);

    private RequiredRoles() {}

    /**
     * Returns the roles that allow a request. The role {@code WRITE} allows neither fencing nor recovery adds, so a
     * stolen certificate with only that role cannot stop other writers.
     */
    static Set<Role> of(Request request) {
        return switch (request.operation()) {
            case ADD -> request instanceof Request.Add add && add.recovery() ? RESTORING : WRITING;
            case GROUP_ADD, RANGE_ADD, WRITE_LAC -> WRITING;
            case READ -> request instanceof Request.Read read && read.fence() ? FENCING : READING;
            case BATCH_READ -> request instanceof Request.BatchRead batch && batch.fence() ? FENCING : READING;
            case STRIDED_READ, RANGE_READ, READ_LAC, LIST_ENTRIES -> READING;
            case FORCE -> SYNCING;
            case BOOKIE_INFO, AUTH, START_TLS -> ANY;
        };
    }

    /** Converts roles to a bit mask by ordinal, which makes the check of each request cheap. */
    static int bits(Set<Role> roles) {
        int bits = 0;
        for (Role role : roles) {
            bits |= 1 << role.ordinal();
        }
        return bits;
    }
}
