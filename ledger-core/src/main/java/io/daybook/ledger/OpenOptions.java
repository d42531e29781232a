package io.daybook.ledger;

import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Options for opening, recovering or deleting an existing ledger.
 *
 * @param password the password with which the ledger was created
 * @param loop the client's event loop that runs the reader, or null to choose one by ledger id
 */
public record OpenOptions(Password password, @Nullable Loop loop) {

    /** An empty password, and a loop chosen by ledger id. */
    public static final OpenOptions DEFAULT = new OpenOptions(Password.EMPTY, null);

    public OpenOptions {
        Objects.requireNonNull(password, "password must not be null; use Password.EMPTY");
    }

    /** Returns a copy with a different password. */
    public OpenOptions withPassword(Password next) {
        return new OpenOptions(next, loop);
    }

    /**
     * Returns a copy whose reader runs on the given loop.
     *
     * @param next one of {@link LedgerClient#loops()}, or null to choose by ledger id
     */
    public OpenOptions withLoop(@Nullable Loop next) {
        return new OpenOptions(password, next == null ? null : IsolatedLoop.unwrap(next));
    }
}
