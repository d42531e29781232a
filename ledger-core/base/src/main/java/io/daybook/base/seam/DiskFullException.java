package io.daybook.base.seam;

import java.io.IOException;

/** A file could not be made or grow: its disk is full, or a quota is used up. That may change. */
public final class DiskFullException extends IOException {
    private static final long serialVersionUID = 1;

    public DiskFullException(String message, Throwable cause) {
        super(message, cause);
    }

    public DiskFullException(String message) {
        super(message);
    }
}
