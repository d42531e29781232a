package io.daybook.stream;

/** The compression algorithm for the batches of a stream. */
public enum Codec {
    /** No compression. */
    NONE(0),
    /** LZ4 block compression, which is the default. */
    LZ4(1),
    /** Zstandard compression, which gives smaller batches than LZ4 and needs several times as much CPU time. */
    ZSTD(2);

    private final int number;

    Codec(int number) {
        this.number = number;
    }

    /** Returns the number that identifies this codec in the header of a stored batch. */
    public int number() {
        return number;
    }
}
