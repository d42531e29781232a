package io.daybook.ledger.metadata;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.TextFormat;
import com.google.protobuf.UninitializedMessageException;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.proto.LedgerRecord;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the metadata node of a ledger. The first line gives the format version. The body is plain text in
 * version 1, protobuf text in version 2, and binary protobuf in version 3.
 *
 * <p>New ledgers use version 3. Existing metadata is written back in the version in which it was read, so that all
 * clients of the ledger can still read it. Unknown fields of version 3 are preserved. The format is described in
 * docs/internals/formats/metadata.md.
 */
public final class LedgerMetadataFormat {
    private static final String HEADER = "BookieMetadataFormatVersion\t";
    private static final int VERSION_DIGITS_MAX = 10;

    private LedgerMetadataFormat() {}

    /** Encodes {@code metadata} in its own format version. */
    public static byte[] encode(LedgerMetadata metadata) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes((HEADER + metadata.formatVersion() + "\n").getBytes(StandardCharsets.US_ASCII));
        switch (metadata.formatVersion()) {
            case 1 -> out.writeBytes(LedgerMetadataLines.print(metadata).getBytes(StandardCharsets.UTF_8));
            case 2 ->
                out.writeBytes(TextFormat.printer()
                        .printToString(message(metadata).clearCToken().build())
                        .getBytes(StandardCharsets.UTF_8));
            case 3 -> {
                try {
                    withUnknown(message(metadata), metadata.unknown()).build().writeDelimitedTo(out);
                } catch (IOException impossible) {
                    // Writing to a byte array cannot fail.
                    throw new UncheckedIOException(impossible);
                }
            }
            default ->
                throw new IllegalArgumentException("there is no ledger metadata format " + metadata.formatVersion());
        }
        return out.toByteArray();
    }

    /**
     * Parses the content of a ledger's node.
     *
     * @param nodeCreatedMillis the creation time of the node, which is used if the metadata has no creation time
     * @throws MalformedMetadataException if {@code data} is not valid ledger metadata
     */
    public static LedgerMetadata decode(byte[] data, long nodeCreatedMillis) {
        int end = headerEnd(data);
        int version = version(data, end);
        byte[] body = Arrays.copyOfRange(data, end + 1, data.length);
        try {
            return switch (version) {
                case 1 -> LedgerMetadataLines.parse(new String(body, StandardCharsets.UTF_8));
                case 2 -> {
                    LedgerRecord.Builder message = LedgerRecord.newBuilder();
                    TextFormat.merge(new String(body, StandardCharsets.UTF_8), message);
                    yield metadata(message.build(), 2, nodeCreatedMillis);
                }
                case 3 -> {
                    CodedInputStream in = CodedInputStream.newInstance(body);
                    // parseDelimitedFrom would accept a message that is truncated between two fields.
                    byte[] message = in.readRawBytes(in.readRawVarint32());
                    yield metadata(LedgerRecord.parseFrom(message), 3, nodeCreatedMillis);
                }
                default -> throw malformed("its format version " + version + " is not 1, 2 or 3", null);
            };
        } catch (InvalidProtocolBufferException
                | UninitializedMessageException
                | TextFormat.ParseException unreadable) {
            throw malformed(unreadable.getMessage(), unreadable);
        } catch (IOException impossible) {
            // Reading from a byte array cannot fail.
            throw new UncheckedIOException(impossible);
        } catch (IllegalArgumentException invalid) {
            throw malformed(invalid.getMessage(), invalid);
        }
    }

    private static int headerEnd(byte[] data) {
        int limit = Math.min(data.length, HEADER.length() + VERSION_DIGITS_MAX + 1);
        for (int i = 0; i < limit; i++) {
            if (data[i] == '\n') {
                return i;
            }
        }
        throw malformed("it does not start with a line that names its version", null);
    }

    private static int version(byte[] data, int end) {
        String line = new String(data, 0, end, StandardCharsets.ISO_8859_1);
        if (!line.startsWith(HEADER)) {
            throw malformed("it does not start with a line that names its version", null);
        }
        String digits = line.substring(HEADER.length());
        if (digits.isEmpty() || !LedgerTree.digits(digits, digits.length()) || digits.length() > 9) {
            throw malformed("its format version '" + digits + "' is not a valid number", null);
        }
        return Integer.parseInt(digits);
    }

    private static LedgerRecord.Builder message(LedgerMetadata metadata) {
        LedgerRecord.Builder message = LedgerRecord.newBuilder()
                .setQuorumSize(metadata.replication().writeQuorum())
                .setEnsembleSize(metadata.replication().ensemble())
                .setLength(metadata.closed() ? metadata.length() : 0)
                .setLastEntryId(metadata.closed() ? metadata.lastEntry() : -1)
                .setState(LedgerRecord.State.forNumber(metadata.state().number()))
                .setAckQuorumSize(metadata.replication().ackQuorum())
                .setCToken(metadata.creationToken());
        for (Fragment fragment : metadata.fragments()) {
            LedgerRecord.Segment.Builder segment = message.addSegmentBuilder().setFirstEntryId(fragment.firstEntry());
            fragment.bookies().forEach(bookie -> segment.addEnsembleMember(bookie.value()));
        }
        if (metadata.hasPassword()) {
            message.setDigestType(LedgerRecord.DigestType.forNumber(
                            metadata.digestType().number()))
                    .setPassword(ByteString.copyFrom(metadata.password().bytes()));
        }
        if (metadata.createdMillisStored()) {
            message.setCtime(metadata.createdMillis());
        }
        metadata.custom()
                .forEach((key, value) ->
                        message.addCustomMetadataBuilder().setKey(key).setValue(ByteString.copyFrom(value)));
        return message;
    }

    private static LedgerMetadata metadata(LedgerRecord message, int version, long nodeCreatedMillis) {
        if (message.getUnknownFields().hasField(LedgerRecord.DIGESTTYPE_FIELD_NUMBER)) {
            throw malformed("its digest type is unknown", null);
        }
        boolean closed = message.getState() == LedgerRecord.State.CLOSED;
        if (closed && !message.hasLastEntryId()) {
            throw malformed("it is closed without a last entry", null);
        }
        TreeMap<String, byte[]> custom = new TreeMap<>();
        message.getCustomMetadataList()
                .forEach(pair -> custom.put(pair.getKey(), pair.getValue().toByteArray()));
        return new LedgerMetadata(
                new Replication(
                        message.getEnsembleSize(),
                        message.getQuorumSize(),
                        message.hasAckQuorumSize() ? message.getAckQuorumSize() : message.getQuorumSize()),
                digestType(message),
                message.hasPassword() ? Password.of(message.getPassword().toByteArray()) : Password.EMPTY,
                state(message.getState()),
                fragments(message),
                closed ? message.getLastEntryId() : -1,
                closed ? message.getLength() : 0,
                message.hasCtime() ? message.getCtime() : nodeCreatedMillis,
                message.hasCtime(),
                message.hasPassword(),
                version,
                message.getCToken(),
                custom,
                unknown(message));
    }

    private static List<Fragment> fragments(LedgerRecord message) {
        TreeMap<Long, Fragment> fragments = new TreeMap<>();
        for (LedgerRecord.Segment segment : message.getSegmentList()) {
            List<BookieId> bookies =
                    segment.getEnsembleMemberList().stream().map(BookieId::new).toList();
            if (fragments.put(segment.getFirstEntryId(), new Fragment(segment.getFirstEntryId(), bookies)) != null) {
                throw malformed("two of its segments start at entry " + segment.getFirstEntryId(), null);
            }
        }
        return List.copyOf(fragments.values());
    }

    private static LedgerState state(LedgerRecord.State state) {
        return switch (state) {
            case OPEN -> LedgerState.OPEN;
            case IN_RECOVERY -> LedgerState.IN_RECOVERY;
            case CLOSED -> LedgerState.CLOSED;
        };
    }

    private static DigestType digestType(LedgerRecord message) {
        return switch (message.getDigestType()) {
            case CRC32 -> DigestType.CRC32;
            case HMAC -> DigestType.HMAC;
            case CRC32C -> DigestType.CRC32C;
            case DUMMY -> DigestType.DUMMY;
        };
    }

    /** Extracts the fields that the schema does not define, as a serialized partial message. */
    private static byte[] unknown(LedgerRecord message) {
        LedgerRecord.Builder unknownFields = LedgerRecord.newBuilder().setUnknownFields(message.getUnknownFields());
        for (LedgerRecord.Segment segment : message.getSegmentList()) {
            if (segment.getUnknownFields().getSerializedSize() > 0) {
                unknownFields.addSegment(LedgerRecord.Segment.newBuilder()
                        .setFirstEntryId(segment.getFirstEntryId())
                        .setUnknownFields(segment.getUnknownFields()));
            }
        }
        return unknownFields.buildPartial().toByteArray();
    }

    private static LedgerRecord.Builder withUnknown(LedgerRecord.Builder message, byte[] unknown) {
        if (unknown.length == 0) {
            return message;
        }
        LedgerRecord.Builder unknownFields = LedgerRecord.newBuilder();
        try {
            unknownFields.mergeFrom(unknown);
        } catch (InvalidProtocolBufferException unparsable) {
            throw new IllegalArgumentException(
                    "the preserved unknown fields of the ledger metadata cannot be parsed", unparsable);
        }
        message.setUnknownFields(unknownFields.getUnknownFields());
        Map<Long, LedgerRecord.Segment> segmentsByFirstEntry = new TreeMap<>();
        unknownFields.getSegmentList().forEach(segment -> segmentsByFirstEntry.put(segment.getFirstEntryId(), segment));
        for (LedgerRecord.Segment.Builder segment : message.getSegmentBuilderList()) {
            LedgerRecord.Segment preserved = segmentsByFirstEntry.get(segment.getFirstEntryId());
            if (preserved != null) {
                segment.setUnknownFields(preserved.getUnknownFields());
            }
        }
        return message;
    }

    static MalformedMetadataException malformed(@Nullable String reason, @Nullable Throwable cause) {
        return new MalformedMetadataException("this is not ledger metadata: " + reason, cause);
    }
}
