package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpStatus;
import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.IntConsumer;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * The content codings of a request body: gzip (RFC 1952) and deflate (RFC 1950, or bare RFC 1951).
 *
 * <p>The framing is checked here because {@link java.util.zip.GZIPInputStream} silently drops trailing bytes, such as a
 * truncated second member, and netty's decoders accept a truncated stream. Either would append part of a body.
 */
final class ContentCodings {
    private static final int CODINGS_MAX = 3;
    private static final int BUFFER_BYTES = 16 << 10;
    private static final int GZIP_MAGIC = 0x8B1F;
    private static final int DEFLATE_METHOD = 8;
    private static final int FLAG_HEADER_CRC = 2;
    private static final int FLAG_EXTRA = 4;
    private static final int FLAG_NAME = 8;
    private static final int FLAG_COMMENT = 16;
    private static final int FLAGS_RESERVED = 0xE0;

    /** The codings, in the order in which the client applied them. */
    private final List<String> codings;

    private ContentCodings(List<String> codings) {
        this.codings = codings;
    }

    /**
     * Parses the lines of a Content-Encoding header.
     *
     * @throws HttpProblem with 415 if a coding is not supported
     */
    static ContentCodings parse(List<String> lines) {
        List<String> codings = new ArrayList<>();
        for (String line : lines) {
            for (String element : line.split(",", -1)) {
                String coding = element.strip().toLowerCase(Locale.ROOT);
                switch (coding) {
                    case "", "identity" -> {}
                    case "gzip", "x-gzip" -> codings.add("gzip");
                    case "deflate" -> codings.add("deflate");
                    default -> throw unsupported("Content-Encoding '%s' is not supported".formatted(coding));
                }
            }
        }
        if (codings.size() > CODINGS_MAX) {
            throw unsupported("Content-Encoding lists more than %d codings".formatted(CODINGS_MAX));
        }
        return new ContentCodings(codings);
    }

    private static HttpProblem unsupported(String reason) {
        return new HttpProblem(
                HttpStatus.UNSUPPORTED_MEDIA_TYPE,
                reason + "; use gzip or deflate, or send the body uncompressed",
                HttpHeaders.of(HttpHeaderNames.ACCEPT_ENCODING, "gzip, deflate"));
    }

    /** Returns whether {@code content} starts like gzip data, which no text in UTF-8 does. */
    static boolean looksLikeGzip(byte[] content) {
        ByteBuffer in = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
        return content.length > 2 && Short.toUnsignedInt(in.getShort()) == GZIP_MAGIC && in.get() == DEFLATE_METHOD;
    }

    boolean isIdentity() {
        return codings.isEmpty();
    }

    /**
     * Decompresses {@code body}.
     *
     * @param onExpanded called with the size of each decompressed chunk before the chunk is buffered; may throw to
     *     abort
     * @throws HttpProblem with 400 if the data is corrupt or truncated, or 413 if it expands beyond {@code bytesMax}
     */
    byte[] decode(byte[] body, int bytesMax, IntConsumer onExpanded) {
        byte[] content = body;
        for (int i = codings.size() - 1; i >= 0; i--) {
            String coding = codings.get(i);
            ByteBuffer in = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
            try {
                content =
                        coding.equals("gzip") ? gunzip(in, bytesMax, onExpanded) : undeflate(in, bytesMax, onExpanded);
            } catch (DataFormatException | BufferUnderflowException corrupt) {
                throw new HttpProblem(
                        HttpStatus.BAD_REQUEST,
                        "the body is not valid %s data, although Content-Encoding says so: %s"
                                .formatted(
                                        coding,
                                        corrupt instanceof DataFormatException
                                                ? corrupt.getMessage()
                                                : "it is truncated"));
            }
        }
        return content;
    }

    private static byte[] gunzip(ByteBuffer in, int bytesMax, IntConsumer onExpanded) throws DataFormatException {
        Output out = new Output(true, bytesMax, onExpanded);
        try {
            do {
                skipGzipHeader(in);
                int start = out.bytes.size();
                out.inflate(in);
                if (in.getInt() != (int) out.crc.getValue() || in.getInt() != out.bytes.size() - start) {
                    throw new DataFormatException("the checksum does not match");
                }
            } while (in.hasRemaining());
            return out.bytes.toByteArray();
        } finally {
            out.inflater.end();
        }
    }

    private static void skipGzipHeader(ByteBuffer in) throws DataFormatException {
        if (Short.toUnsignedInt(in.getShort()) != GZIP_MAGIC || in.get() != DEFLATE_METHOD) {
            throw new DataFormatException("a gzip header is missing");
        }
        int flags = in.get();
        if ((flags & FLAGS_RESERVED) != 0) {
            throw new DataFormatException("the gzip header has unknown flags");
        }
        // Skip the modification time, extra flags and operating system.
        in.get(new byte[6]);
        if ((flags & FLAG_EXTRA) != 0) {
            in.get(new byte[Short.toUnsignedInt(in.getShort())]);
        }
        int terminators = Integer.bitCount(flags & (FLAG_NAME | FLAG_COMMENT));
        while (terminators > 0) {
            terminators -= in.get() == 0 ? 1 : 0;
        }
        if ((flags & FLAG_HEADER_CRC) != 0) {
            in.getShort();
        }
    }

    private static byte[] undeflate(ByteBuffer in, int bytesMax, IntConsumer onExpanded) throws DataFormatException {
        // Some clients omit the zlib wrapper (RFC 9110, section 8.4.1.2).
        int header =
                Short.toUnsignedInt(in.duplicate().order(ByteOrder.BIG_ENDIAN).getShort());
        boolean wrapped = (header >> 8 & 0x0F) == DEFLATE_METHOD && header % 31 == 0;
        Output out = new Output(!wrapped, bytesMax, onExpanded);
        try {
            out.inflate(in);
            if (in.hasRemaining()) {
                throw new DataFormatException("bytes follow the end of the compressed data");
            }
            return out.bytes.toByteArray();
        } finally {
            out.inflater.end();
        }
    }

    /** Collects inflated data up to a limit. */
    private static final class Output {
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        final CRC32 crc = new CRC32();
        final Inflater inflater;
        private final byte[] buffer = new byte[BUFFER_BYTES];
        private final int bytesMax;
        private final IntConsumer onExpanded;

        Output(boolean bare, int bytesMax, IntConsumer onExpanded) {
            this.onExpanded = onExpanded;
            this.inflater = new Inflater(bare);
            this.bytesMax = bytesMax;
        }

        /**
         * Inflates one compressed stream and computes its checksum. Advances {@code in} to the first byte after the
         * stream.
         */
        void inflate(ByteBuffer in) throws DataFormatException {
            crc.reset();
            inflater.reset();
            inflater.setInput(in);
            while (!inflater.finished()) {
                int length = inflater.inflate(buffer);
                if (length == 0 && !inflater.finished() && (inflater.needsInput() || inflater.needsDictionary())) {
                    throw new DataFormatException(
                            inflater.needsDictionary() ? "it needs a preset dictionary" : "it is truncated");
                }
                if (length > bytesMax - bytes.size()) {
                    throw RequestBody.tooLarge("after decompression");
                }
                onExpanded.accept(length);
                bytes.write(buffer, 0, length);
                crc.update(buffer, 0, length);
            }
        }
    }
}
