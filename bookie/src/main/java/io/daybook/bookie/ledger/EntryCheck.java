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

/** What can be told from the bytes of a packaged entry alone (R19, R21). Belongs to one loop. All buffers are borrowed. */
final class EntryCheck {
    private final CRC32 crc32 = new CRC32();
    private final CRC32C crc32c = new CRC32C();

    /**
     * Whether the entry may be stored (R21).
     *
     * @param body at least {@link EntryHeader#IDS_SIZE} bytes
     * @param entryId as it stands in {@code body}
     * @param digest null if the ledger's record was not read: then little is asked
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
        return digestHolds(body, digest);
    }

    /** Whether two copies hold the same payload and cumulative length; other fields may differ legally (R19). */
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

    /** False if the entry's own checksum says it is damaged; true where only a reader with the password could tell. */
    boolean digestHolds(ByteBuf body, DigestType digest) {
        if (body.readableBytes() < EntryHeader.SIZE + digest.size()) {
            return false;
        }
        int at = body.readerIndex() + EntryHeader.SIZE;
        return switch (digest) {
            case CRC32 -> body.getLong(at) == computed(crc32, body, digest);
            case CRC32C -> body.getUnsignedInt(at) == computed(crc32c, body, digest);
            case HMAC, DUMMY -> true;
        };
    }

    private static long computed(Checksum checksum, ByteBuf body, DigestType digest) {
        checksum.reset();
        int payloadAt = EntryHeader.SIZE + digest.size();
        if (body.nioBufferCount() == 1) {
            ByteBuffer view =
                    body.internalNioBuffer(body.readerIndex(), body.readableBytes()); // the same one each time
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
