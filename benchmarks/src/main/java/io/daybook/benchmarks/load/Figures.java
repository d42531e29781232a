package io.daybook.benchmarks.load;

/** Rounds numbers for reports. */
public final class Figures {
    private Figures() {}

    /** Rounds {@code value} to {@code digits} decimal places. */
    public static double round(double value, int digits) {
        double scale = Math.pow(10, digits);
        return Math.round(value * scale) / scale;
    }
}
