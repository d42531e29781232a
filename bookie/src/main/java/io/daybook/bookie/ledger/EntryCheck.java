package io.daybook.bookie.ledger;

import io.daybook.ledger.DigestType;
import io.daybook.ledger.digest.EntryHeader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;
import org.jspecify.annotations.Nullable;

/** Validates entries using only their own bytes (R19, R21). Not thread-safe. All buffers are borrowed. */
final class EntryCheck {
    private final CRC32 crc32 = new CRC32();
    private final CRC32C crc32c = new CRC32C();

    /**
     * Returns an NIO view that has the same indices as {@code buffer}, or null if the buffer is not contiguous. Netty
     * allocates two objects for each view of a slice, so one view should serve all entries in the buffer.
     */
    static @Nullable ByteBuffer viewOf(ByteBuf buffer) {
        return buffer.nioBufferCount() == 1
                ? buffer.nioBuffer(0, buffer.capacity()).slice()
                : null;
    }

    /**
     * Returns whether the entry is well-formed and matches its checksum (R21).
     *
     * @param body the entry, at least {@link EntryHeader#IDS_SIZE} bytes long
     * @param view the result of {@link #viewOf} for the buffer {@code body}
     * @param digest the ledger's digest type, or null if it is unknown, in which case only the entry id is checked
     */
    boolean acceptable(ByteBuf body, @Nullable ByteBuffer view, boolean recovery, @Nullable DigestType digest) {
        long entryId = EntryHeader.entryId(body);
        if (entryId < 0) {
            return false;
        }
        if (digest == null) {
            return true;
        }
        int payload = body.readableBytes() - EntryHeader.SIZE - digest.size();
        if (payload < 0 || EntryHeader.length(body) < payload) {
            return false;
        }
        if (!recovery) {
            long lac = EntryHeader.lastAddConfirmed(body);
            if (lac < -1 || lac >= entryId) {
                return false;
            }
        }
        return digestMatches(body, view, digest);
    }

    /**
     * Returns whether two copies have the same payload and cumulative length. Other fields may legally differ (R19).
     */
    static boolean sameContent(ByteBuf one, ByteBuf other, DigestType digest) {
        int payloadAt = EntryHeader.SIZE + digest.size();
        return one.readableBytes() == other.readableBytes()
                && one.readableBytes() >= payloadAt
                && EntryHeader.length(one) == EntryHeader.length(other)
                && ByteBufUtil.equals(
                        one,
                        one.readerIndex() + payloadAt,
                        other,
                        other.readerIndex() + payloadAt,
                        one.readableBytes() - payloadAt);
    }

    /** Verifies the entry's checksum. An HMAC digest always passes, because verifying it requires the password. */
    boolean digestMatches(ByteBuf body, @Nullable ByteBuffer view, DigestType digest) {
        if (body.readableBytes() < EntryHeader.SIZE + digest.size()) {
            return false;
        }
        int at = body.readerIndex() + EntryHeader.SIZE;
        return switch (digest) {
            case CRC32 -> body.getLong(at) == computeChecksum(crc32, body, view, digest);
            case CRC32C -> body.getUnsignedInt(at) == computeChecksum(crc32c, body, view, digest);
            case HMAC, DUMMY -> true;
        };
    }

    private static long computeChecksum(Checksum checksum, ByteBuf body, @Nullable ByteBuffer view, DigestType digest) {
        checksum.reset();
        int payloadAt = EntryHeader.SIZE + digest.size();
        if (view != null) {
            int from = body.readerIndex();
            checksum.update(view.limit(from + EntryHeader.SIZE).position(from));
            checksum.update(view.limit(body.writerIndex()).position(from + payloadAt));
        } else {
            feed(checksum, body, body.readerIndex(), EntryHeader.SIZE);
            feed(checksum, body, body.readerIndex() + payloadAt, body.readableBytes() - payloadAt);
        }
        return checksum.getValue();
    }

    private static void feed(Checksum checksum, ByteBuf body, int at, int size) {
        for (var part : body.nioBuffers(at, size)) {
            checksum.update(part);
        }
    }
}
