package io.daybook.ledger.digest;

import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.Password;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the entries and explicit LAC packets of one ledger with their digests, and verifies them when they are read.
 * The format is described in docs/internals/formats/entry.md.
 *
 * <p>Not thread-safe, because it holds a running checksum. An instance is cheap, so each writer or reader has its own.
 */
public final class EntryDigest {

    /**
     * Payloads up to this size are copied after their header, because one buffer is cheaper to send to each bookie than
     * two.
     */
    private static final int COPIED_BYTES_MAX = 4096;

    private static final int LAC_SIZE = 16;

    private final DigestType type;
    private final DigestAlgorithm algorithm;

    private EntryDigest(DigestType type, DigestAlgorithm algorithm) {
        this.type = type;
        this.algorithm = algorithm;
    }

    /** Creates a digest of the given type. Only HMAC uses the password. */
    public static EntryDigest of(DigestType type, Password password) {
        return new EntryDigest(type, DigestAlgorithm.of(type, password));
    }

    public DigestType type() {
        return type;
    }

    /** Returns the number of bytes that an encoded entry has in addition to its payload. */
    public int overhead() {
        return EntryHeader.SIZE + type.size();
    }

    /**
     * Encodes an entry as header, digest and payload. Takes ownership of {@code payload}; the caller owns the result.
     *
     * @param lac the writer's last add confirmed, or -1 if there is none
     * @param length the total payload bytes of the ledger up to and including this entry
     */
    public ByteBuf pack(
            long ledgerId, long entryId, long lac, long length, ByteBuf payload, ByteBufAllocator allocator) {
        int payloadSize = payload.readableBytes();
        boolean copied = payloadSize <= COPIED_BYTES_MAX;
        ByteBuf packed = allocator.directBuffer(overhead() + (copied ? payloadSize : 0));
        packed.writeLong(ledgerId).writeLong(entryId).writeLong(lac).writeLong(length);
        packed.writerIndex(overhead());
        feedUnshared(packed, 0, EntryHeader.SIZE);
        if (copied) {
            packed.writeBytes(payload, payload.readerIndex(), payloadSize);
            payload.release();
            feedUnshared(packed, overhead(), payloadSize);
            algorithm.finishInto(packed, EntryHeader.SIZE);
            return packed;
        }
        feed(payload, payload.readerIndex(), payloadSize);
        algorithm.finishInto(packed, EntryHeader.SIZE);
        return allocator.compositeBuffer(2).addComponents(true, packed, payload);
    }

    /** Returns whether a payload of this size is small enough to be copied with {@link #packInto}. */
    public static boolean packsSmall(int payloadBytes) {
        return payloadBytes <= COPIED_BYTES_MAX;
    }

    /**
     * Encodes an entry at the writer index of {@code out}, which must have enough space and must not be in use by
     * another thread. Takes ownership of {@code payload}.
     */
    public void packInto(ByteBuf out, long ledgerId, long entryId, long lac, long length, ByteBuf payload) {
        int payloadSize = payload.readableBytes();
        int at = out.writerIndex();
        out.writeLong(ledgerId).writeLong(entryId).writeLong(lac).writeLong(length);
        out.writerIndex(at + overhead());
        feedUnshared(out, at, EntryHeader.SIZE);
        out.writeBytes(payload, payload.readerIndex(), payloadSize);
        payload.release();
        feedUnshared(out, at + overhead(), payloadSize);
        algorithm.finishInto(out, at + EntryHeader.SIZE);
    }

    /**
     * Verifies and decodes an entry. Takes ownership of {@code body}, which becomes the payload of the result or is
     * released on failure.
     *
     * @param entryId the id of the requested entry, or -1 to accept any
     * @throws DigestMismatchException if the bytes are corrupt or belong to another entry
     */
    public LedgerEntry unpack(long ledgerId, long entryId, ByteBuf body) {
        String verificationError = verificationError(ledgerId, entryId, body);
        if (verificationError != null) {
            body.release();
            throw new DigestMismatchException("entry %s of ledger %d %s; another replica may be intact"
                    .formatted(entryId < 0 ? "(last)" : Long.toString(entryId), ledgerId, verificationError));
        }
        long foundId = EntryHeader.entryId(body);
        long lac = EntryHeader.lastAddConfirmed(body);
        long length = EntryHeader.length(body);
        return new LedgerEntry(ledgerId, foundId, lac, length, body.skipBytes(overhead()));
    }

    /** Encodes an explicit LAC packet, which is the body of a WRITE_LAC request. The caller owns the result. */
    public ByteBuf packLac(long ledgerId, long lac, ByteBufAllocator allocator) {
        ByteBuf packet = allocator.directBuffer(LAC_SIZE + type.size());
        packet.writeLong(ledgerId).writeLong(lac).writerIndex(LAC_SIZE + type.size());
        feedUnshared(packet, 0, LAC_SIZE);
        algorithm.finishInto(packet, LAC_SIZE);
        return packet;
    }

    /**
     * Verifies an explicit LAC packet and returns its LAC. Takes ownership of {@code packet}.
     *
     * @throws DigestMismatchException if the packet is corrupt or belongs to another ledger
     */
    public long unpackLac(long ledgerId, ByteBuf packet) {
        try {
            int from = packet.readerIndex();
            if (packet.readableBytes() < LAC_SIZE + type.size()) {
                throw badLac(ledgerId, "is cut short: " + packet.readableBytes() + " bytes");
            }
            feed(packet, from, LAC_SIZE);
            if (!algorithm.finishMatches(packet, from + LAC_SIZE)) {
                throw badLac(ledgerId, "has a wrong " + type + " digest");
            }
            if (packet.getLong(from) != ledgerId) {
                throw badLac(ledgerId, "names ledger " + packet.getLong(from));
            }
            return packet.getLong(from + 8);
        } finally {
            packet.release();
        }
    }

    private static DigestMismatchException badLac(long ledgerId, String verificationError) {
        return new DigestMismatchException(
                "the explicit LAC packet of ledger %d %s; try another replica".formatted(ledgerId, verificationError));
    }

    private @Nullable String verificationError(long ledgerId, long entryId, ByteBuf body) {
        int from = body.readerIndex();
        int size = body.readableBytes();
        if (size < overhead()) {
            return "is cut short: %d bytes, at least %d are needed".formatted(size, overhead());
        }
        feed(body, from, EntryHeader.SIZE);
        feed(body, from + overhead(), size - overhead());
        if (!algorithm.finishMatches(body, from + EntryHeader.SIZE)) {
            return "has a wrong " + type + " digest";
        }
        if (EntryHeader.ledgerId(body) != ledgerId) {
            return "came back as an entry of ledger " + EntryHeader.ledgerId(body);
        }
        if (entryId >= 0 && EntryHeader.entryId(body) != entryId) {
            return "came back as entry " + EntryHeader.entryId(body);
        }
        return null;
    }

    /**
     * Adds bytes to the digest through the buffer's internal NIO view, which allocates nothing. No other thread may be
     * using the buffer.
     */
    private void feedUnshared(ByteBuf buffer, int index, int length) {
        if (length > 0) {
            algorithm.feed(buffer.internalNioBuffer(index, length));
        }
    }

    /** Adds bytes to the digest without copying them. The buffer may be shared or composite. */
    private void feed(ByteBuf buffer, int index, int length) {
        if (length == 0 || type == DigestType.DUMMY) {
            return;
        }
        if (buffer.hasArray()) {
            algorithm.feed(buffer.array(), buffer.arrayOffset() + index, length);
        } else if (buffer.nioBufferCount() == 1) {
            algorithm.feed(buffer.nioBuffer(index, length));
        } else {
            for (ByteBuffer piece : buffer.nioBuffers(index, length)) {
                algorithm.feed(piece);
            }
        }
    }
}
