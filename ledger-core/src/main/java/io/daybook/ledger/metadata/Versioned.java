package io.daybook.ledger.metadata;

/**
 * A value together with the version of its node, which a compare-and-set needs as the expected version.
 *
 * @param value the value
 * @param version the version of the node that the value was read from
 */
public record Versioned<T>(T value, int version) {}
