package io.daybook.backup;

/**
 * One item of a backup file; see docs/internals/formats/backup.md.
 *
 * @param path the absolute path of a node, or empty for the header and the trailer
 * @param data the content, which must not be modified
 */
record BackupItem(Kind kind, String path, byte[] data) {
    /** What an item holds. The ordinal is the type byte in the file, so new kinds must be added at the end. */
    enum Kind {
        HEADER,
        NODE,
        NAMESPACE,
        STREAM,
        LEDGER,
        TRAILER
    }
}
