package io.daybook.bookie.journal;

import java.nio.file.Path;

/**
 * The store that can adopt a journal's bulk files as entry logs.
 *
 * @param directory the directory of the entry logs; bulk files are used only if they can be hard-linked into it
 * @param fileBytesMax the size at which an entry log is closed
 */
public record AdoptionTarget(Path directory, long fileBytesMax) {}
