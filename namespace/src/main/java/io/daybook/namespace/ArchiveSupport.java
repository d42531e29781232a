package io.daybook.namespace;

import io.daybook.base.Internal;

/**
 * Whether the topics of a namespace can be archived.
 *
 * @hidden
 */
@Internal
public enum ArchiveSupport {
    /** The namespace does not permit the feature, so it only stores Kafka's configs for tiered storage. */
    NOT_PERMITTED,
    /** The namespace permits the feature, but has no archive. */
    NO_ARCHIVE,
    AVAILABLE
}
