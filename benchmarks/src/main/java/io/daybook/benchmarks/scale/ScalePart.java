package io.daybook.benchmarks.scale;

import java.util.Locale;

/** A part of the scale benchmark that can be selected. */
public enum ScalePart {
    STREAMS,
    LATENCY,
    IDLE,
    CLIENTS,
    KAFKA,
    READ,
    FAIRNESS,
    BALANCE,
    SEGMENTS;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
