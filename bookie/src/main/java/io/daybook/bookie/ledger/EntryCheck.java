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
     * Returns whether the entry is well-formed and matches its checksum (R21).
     *
     * @param body the entry, at least {@link EntryHeader#IDS_SIZE} bytes long
     * @param entryId the entry id in {@code body}
     * @param digest the ledger's digest type, or null if it is unknown, in which case only the entry id is checked
     */
    boolean acceptable(ByteBuf body, long entryId, boolean recovery, @Nullable DigestType digest) {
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
        return digestMatches(body, digest);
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
    boolean digestMatches(ByteBuf body, DigestType digest) {
        if (body.readableBytes() < EntryHeader.SIZE + digest.size()) {
            return false;
        }
        int at = body.readerIndex() + EntryHeader.SIZE;
        return switch (digest) {
            case CRC32 -> body.getLong(at) == computeChecksum(crc32, body, digest);
            case CRC32C -> body.getUnsignedInt(at) == computeChecksum(crc32c, body, digest);
            case HMAC, DUMMY -> true;
        };
    }

    private static long computeChecksum(Checksum checksum, ByteBuf body, DigestType digest) {
        checksum.reset();
        int payloadAt = EntryHeader.SIZE + digest.size();
        if (body.nioBufferCount() == 1) {
            // Netty reuses this ByteBuffer, which avoids an allocation.
            ByteBuffer view = body.internalNioBuffer(body.readerIndex(), body.readableBytes());
            int from = view.position();
            int end = view.limit();
            checksum.update(view.limit(from + EntryHeader.SIZE));
            checksum.update(view.limit(end).position(from + payloadAt));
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
