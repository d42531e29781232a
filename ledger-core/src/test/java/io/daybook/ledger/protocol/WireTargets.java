package io.daybook.ledger.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.fuzz.Target;
import io.daybook.vectors.Vector;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The fuzz targets of the wire protocol codecs. */
public final class WireTargets {
    private static final int COMPARED_BYTES_MAX = 2_000;
    private static final int WALKED_ENTRIES_MAX = 10_000;

    private WireTargets() {}

    public static List<Target> all() {
        List<byte[]> v2Requests = frames("v2-frames", "requests");
        List<byte[]> v2Responses = frames("v2-frames", "responses");
        List<byte[]> v3Requests = frames("v3-frames", "requests");
        List<byte[]> v3Responses = frames("v3-frames", "responses");
        v3Requests.addAll(extensionRequests());
        v3Responses.addAll(ownResponses());
        List<byte[]> requests = new ArrayList<>(v2Requests);
        requests.addAll(v3Requests);
        return List.of(
                Target.of("wire-request", WireTargets::request, MalformedFrameException.class, requests),
                Target.of("wire-v2-response", WireTargets::v2Response, MalformedFrameException.class, v2Responses),
                Target.of("wire-v3-response", WireTargets::v3Response, MalformedFrameException.class, v3Responses),
                Target.of("entry-list", WireTargets::entryList, MalformedFrameException.class, entryLists()));
    }

    /** Decodes a request as a bookie does, including the entries of a group add. */
    private static void request(byte[] input) {
        ByteBuf frame = Messages.frame(input);
        boolean own;
        try {
            Request request = new RequestDecoder().decode(frame);
            own = isExtension(request.operation());
            try {
                if (request instanceof Request.GroupAdd group
                        && EntryGroup.wellFormed(group.entries(), group.count(), 24)) {
                    EntryGroup entries = new EntryGroup(group.entries());
                    int count = 0;
                    while (entries.next()) {
                        count++;
                    }
                    entries.rewind();
                    check(count == group.count(), "a well-formed group has another number of entries");
                }
                checkRoundTrip(request);
            } finally {
                request.release();
            }
        } finally {
            check(frame.refCnt() == 0, "the frame of a request was not released");
        }
        if (input.length <= COMPARED_BYTES_MAX && input[0] > 7 && !own) {
            V3OracleTest.assertSameAsProtobuf(input, true);
        }
    }

    /** Returns whether the operation is a Daybook extension, which the generated protobuf classes do not know. */
    private static boolean isExtension(Operation operation) {
        return operation == Operation.GROUP_ADD || operation == Operation.STRIDED_READ;
    }

    /** Checks that a decoded request survives another round trip unchanged. */
    private static void checkRoundTrip(Request request) {
        // A v2 AUTH message does not encode the priority.
        boolean priorityIsLost =
                request instanceof Request.Auth && request.tag().highPriority();
        if (request instanceof Request.Refused
                || priorityIsLost
                || (!request.tag().v3() && request.tag().version() != 2)) {
            return;
        }
        String before = Messages.text(request);
        Request copy = request;
        if (request instanceof Request.Add m) {
            copy = new Request.Add(
                    m.tag(), m.ledgerId(), m.entryId(), m.masterKey(), m.body().copy(), m.recovery(), m.deferredSync());
        } else if (request instanceof Request.GroupAdd m) {
            copy = new Request.GroupAdd(
                    m.tag(), m.masterKey(), m.count(), m.entries().copy());
        } else if (request instanceof Request.WriteLac m) {
            copy = new Request.WriteLac(
                    m.tag(), m.ledgerId(), m.lac(), m.masterKey(), m.body().copy());
        }
        ByteBuf again =
                request.tag().v3() ? WireV3.encode(copy, Messages.ALLOCATOR) : WireV2.encode(copy, Messages.ALLOCATOR);
        Request read = new RequestDecoder().decode(again);
        String after = Messages.text(read);
        read.release();
        check(before.equals(after), "%s came back as %s", before, after);
    }

    private static void v2Response(byte[] input) {
        ByteBuf frame = Messages.frame(input);
        try {
            if (WireV2.isAddResponse(frame)) {
                WireV2.addResponseStatus(frame);
            }
            WireV2.decodeResponse(frame).release();
        } finally {
            check(frame.refCnt() == 0, "the frame of a v2 response was not released");
        }
    }

    private static void v3Response(byte[] input) {
        ByteBuf frame = Messages.frame(input);
        try {
            Response response = WireV3.decodeResponse(frame);
            try {
                if (response instanceof Response.StridedRead strided && strided.records() != null) {
                    Records records = new Records(strided.records());
                    while (records.next()) {
                        records.body().release();
                    }
                }
                if (response instanceof Response.GroupAdd group) {
                    check(group.outcomes().reported() <= group.outcomes().count(), "more outcomes than entries");
                }
            } finally {
                response.release();
            }
        } finally {
            check(frame.refCnt() == 0, "the frame of a v3 response was not released");
        }
    }

    private static void entryList(byte[] input) {
        AvailabilityOfEntries list = AvailabilityOfEntries.decode(input);
        long size = list.size();
        check(size >= 0, "a list of %s entries", size);
        if (size <= WALKED_ENTRIES_MAX) {
            long[] last = {-1, 0};
            list.forEach(id -> {
                check(id > last[0] && list.contains(id), "entry %s after %s", id, last[0]);
                last[0] = id;
                last[1]++;
            });
            check(last[1] == size, "%s entries of %s", last[1], size);
        }
    }

    private static List<byte[]> frames(String file, String member) {
        List<byte[]> frames = new ArrayList<>();
        for (Vector each : Vector.file(file).objects(member)) {
            byte[] frame = each.hex("frameHex");
            frames.add(Arrays.copyOfRange(frame, Integer.BYTES, frame.length));
        }
        return frames;
    }

    private static List<byte[]> entryLists() {
        return Vector.file("availability-of-entries").objects("vectors").stream()
                .map(each -> each.hex("dataHex"))
                .toList();
    }

    /** Returns seed requests for Daybook's extensions. */
    private static List<byte[]> extensionRequests() {
        Tag tag = new Tag(Tag.V3, 5, 0);
        byte[] key = "twenty bytes of key!".getBytes(UTF_8);
        ByteBuf entries = Unpooled.buffer();
        for (int i = 0; i < 3; i++) {
            entries.writeInt(40)
                    .writeLong(7)
                    .writeLong(i)
                    .writeLong(i - 1)
                    .writeLong(i)
                    .writeLong(i);
        }
        return List.of(
                taken(WireV3.encode(new Request.GroupAdd(tag, key, 3, entries), Messages.ALLOCATOR)),
                taken(WireV3.encode(new Request.StridedRead(tag, 7, 0, 3, 10, 1 << 20), Messages.ALLOCATOR)));
    }

    private static List<byte[]> ownResponses() {
        Tag tag = new Tag(Tag.V3, 5, 0);
        ByteBuf records = Unpooled.buffer();
        for (int i = 0; i < 3; i++) {
            Records.writeHead(records, 7, i, 4);
            records.writeInt(i);
        }
        AddOutcomes outcomes = AddOutcomes.of(new Status[] {Status.OK, Status.OK, null, Status.FENCED});
        return List.of(
                taken(WireV3.encode(new Response.GroupAdd(tag, Status.OK, outcomes), Messages.ALLOCATOR)),
                taken(WireV3.encode(new Response.StridedRead(tag, Status.OK, 7, 0, 3, records), Messages.ALLOCATOR)));
    }

    private static byte[] taken(ByteBuf frame) {
        byte[] bytes = new byte[frame.readableBytes()];
        frame.readBytes(bytes);
        frame.release();
        return bytes;
    }

    private static void check(boolean holds, String sentence, Object... values) {
        if (!holds) {
            throw new AssertionError(sentence.formatted(values));
        }
    }
}
