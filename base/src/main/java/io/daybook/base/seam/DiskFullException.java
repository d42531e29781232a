package io.daybook.base.seam;

import java.io.IOException;

/**
 * Thrown when a file cannot be created or extended because the disk is full or a quota is exceeded. The condition may
 * be temporary.
 */
public final class DiskFullException extends IOException {
    private static final long serialVersionUID = 1;

    public DiskFullException(String message, Throwable cause) {
        super(message, cause);
    }

    public DiskFullException(String message) {
        super(message);
    }
}
