package io.daybook.ledger.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.vectors.Vector;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;

final class WireV2Test {
    private static final Vector FILE = Vector.file("v2-frames");

    @Test
    void readsAndWritesBookKeepersRequests() {
        for (Vector v : FILE.objects("requests")) {
            byte[] bytes = Messages.withoutLength(v.hex("frameHex"));
            ByteBuf frame = Messages.frame(bytes);

            Request request = WireV2.decodeRequest(frame);
            checkRequest(request, v, bytes);
            String encoded = Messages.hex(WireV2.encode(request, Messages.ALLOCATOR));

            assertThat(encoded).as(v.text("name")).isEqualTo(HexFormat.of().formatHex(bytes));
            assertThat(frame.refCnt()).as(v.text("name")).isZero();
        }
    }

    private static void checkRequest(Request request, Vector v, byte[] bytes) {
        assertThat(request.tag().version()).isEqualTo(v.integer("version"));
        assertThat(request.tag().highPriority()).isEqualTo((v.integer("flags") & 4) != 0);
        if (request instanceof Request.Add add) {
            assertThat(v.text("op")).isEqualTo("ADDENTRY");
            assertThat(add.ledgerId()).isEqualTo(v.number("ledgerId"));
            assertThat(add.entryId()).isEqualTo(v.number("entryId"));
            assertThat(add.masterKey()).isEqualTo(v.hex("masterKeyHex"));
            assertThat(add.recovery()).isEqualTo((v.integer("flags") & 2) != 0);
            assertThat(ByteBufUtil.hexDump(add.body())).isEqualTo(HexFormat.of().formatHex(bytes, 24, bytes.length));
        } else if (request instanceof Request.Read read) {
            assertThat(v.text("op")).isEqualTo("READENTRY");
            assertThat(read.ledgerId()).isEqualTo(v.number("ledgerId"));
            assertThat(read.entryId()).isEqualTo(v.number("entryId"));
            assertThat(read.fence()).isEqualTo((v.integer("flags") & 1) != 0);
            assertThat(read.masterKey()).isEqualTo(v.has("masterKeyHex") ? v.hex("masterKeyHex") : null);
        } else if (request instanceof Request.BatchRead read) {
            assertThat(v.text("op")).isEqualTo("BATCH_READ_ENTRY");
            assertThat(read.firstEntry()).isEqualTo(v.number("entryId"));
            assertThat(read.requestId()).isEqualTo(v.number("requestId"));
            assertThat(read.countMax()).isEqualTo(v.integer("maxCount"));
            assertThat(read.bytesMax()).isEqualTo(v.number("maxSize"));
            assertThat(read.fence()).isEqualTo((v.integer("flags") & 1) != 0);
        } else {
            Request.Auth auth = (Request.Auth) request;
            assertThat(auth.pluginName()).isEqualTo(v.text("authPluginName"));
            assertThat(auth.payload()).isEqualTo(v.hex("payloadHex"));
        }
    }

    @Test
    void readsAndWritesBookKeepersResponses() {
        for (Vector v : FILE.objects("responses")) {
            byte[] bytes = Messages.withoutLength(v.hex("frameHex"));
            ByteBuf frame = Messages.frame(bytes);

            Response response = WireV2.decodeResponse(frame);
            checkResponse(response, v);
            String encoded = Messages.hex(WireV2.encode(response, Messages.ALLOCATOR));

            if (v.has("rc") && v.integer("rc") == 107) {
                // Code 107 is never sent to a v2 peer, which gets 101 instead.
                assertThat(encoded).isEqualTo(HexFormat.of().formatHex(bytes).replaceFirst("0000006b", "00000065"));
            } else {
                assertThat(encoded).as(v.text("name")).isEqualTo(HexFormat.of().formatHex(bytes));
            }
            assertThat(frame.refCnt()).as(v.text("name")).isZero();
        }
    }

    private static void checkResponse(Response response, Vector v) {
        if (response instanceof Response.Auth auth) {
            assertThat(auth.pluginName()).isEqualTo(v.text("authPluginName"));
            assertThat(auth.payload()).isEqualTo(v.hex("payloadHex"));
            return;
        }
        assertThat(response.status()).isEqualTo(Status.ofV2(v.integer("rc")));
        assertThat(v.text("rcName")).isEqualTo(stockName(response.status()));
        if (response instanceof Response.Add add) {
            assertThat(add.ledgerId()).isEqualTo(v.number("ledgerId"));
            assertThat(add.entryId()).isEqualTo(v.number("entryId"));
        } else if (response instanceof Response.Read read) {
            assertThat(read.entryId()).isEqualTo(v.number("entryId"));
            assertThat(read.body() == null ? "" : ByteBufUtil.hexDump(read.body()))
                    .isEqualTo(v.text("entryHex"));
        } else {
            Response.BatchRead read = (Response.BatchRead) response;
            assertThat(read.requestId()).isEqualTo(v.number("requestId"));
            assertThat(read.entries().stream().map(ByteBufUtil::hexDump)).isEqualTo(v.texts("entriesHex"));
        }
    }

    static String stockName(Status status) {
        return switch (status) {
            case OK -> "EOK";
            case NO_SUCH_LEDGER -> "ENOLEDGER";
            case NO_SUCH_ENTRY -> "ENOENTRY";
            case BAD_REQUEST -> "EBADREQ";
            case IO_ERROR -> "EIO";
            case UNAUTHORIZED -> "EUA";
            case BAD_VERSION -> "EBADVERSION";
            case FENCED -> "EFENCED";
            case READ_ONLY -> "EREADONLY";
            case BUSY -> "ETOOMANYREQUESTS";
            case UNKNOWN_STATE -> "EUNKNOWNLEDGERSTATE";
        };
    }

    @Test
    void writesBookKeepersPacketHeaders() {
        for (Vector v : FILE.objects("packetHeaders")) {
            int flags = v.integer("flags");
            Tag tag = new Tag(v.integer("version"), 0, (flags & 4) != 0 ? 100 : 0);
            Request request = switch (v.integer("opCode")) {
                case 1 -> new Request.Add(tag, 1, 2, new byte[20], Unpooled.buffer(), (flags & 2) != 0, false);
                case 2 -> new Request.Read(tag, 1, 2, (flags & 1) != 0, new byte[20], false, 0, -1, false);
                case 3 -> new Request.Auth(tag, "", new byte[0]);
                default -> new Request.BatchRead(tag, 1, 2, 3, 4, 5, false, null);
            };

            String encoded = Messages.hex(WireV2.encode(request, Messages.ALLOCATOR));

            assertThat(encoded).startsWith(v.text("headerHex"));
        }
    }

    @Test
    void encodesAddIdenticallyInOneOrTwoBuffers() {
        byte[] key = Vector.payload(20);
        byte[] body = Vector.payload(50);
        Request.Add add = new Request.Add(Tag.V2_HIGH, 1, 2, key, Unpooled.copiedBuffer(body), true, false);

        String head = Messages.hex(WireV2.encodeAddHead(key, true, Messages.ALLOCATOR));

        assertThat(head + HexFormat.of().formatHex(body))
                .isEqualTo(Messages.hex(WireV2.encode(add, Messages.ALLOCATOR)));
    }

    @Test
    void refusesAMasterKeyOfAnotherSize() {
        assertThatThrownBy(() -> WireV2.encodeAddHead(new byte[19], false, Messages.ALLOCATOR))
                .hasMessageContaining("20 bytes, not 19");
    }

    @Test
    void refusesHigherVersionWithMatchingResponseType() {
        byte[] read = HexFormat.of().parseHex("03020000000000000013d6260000000000000007");

        Request request = WireV2.decodeRequest(Messages.frame(read));
        Response response = Response.withStatus(request, ((Request.Refused) request).status());

        assertThat(Messages.hex(WireV2.encode(response, Messages.ALLOCATOR)))
                .isEqualTo("0302000000000067000000000013d6260000000000000007");
    }

    @Test
    void versionZeroHasNoFlagsAndGetsAVersionZeroResponse() {
        byte[] read = HexFormat.of().parseHex("00000002000000000013d6260000000000000001");

        Request request = WireV2.decodeRequest(Messages.frame(read));
        Response response = Response.withStatus(request, Status.NO_SUCH_ENTRY);

        assertThat(Messages.hex(WireV2.encode(response, Messages.ALLOCATOR)))
                .isEqualTo("0000000200000002000000000013d6260000000000000001");
    }

    @Test
    void decodesVersionOneFencingReadWithoutKey() {
        byte[] read = HexFormat.of().parseHex("01020001000000000013d6260000000000000000");

        Request.Read request = (Request.Read) WireV2.decodeRequest(Messages.frame(read));

        assertThat(request.fence()).isTrue();
        assertThat(request.masterKey()).isNull();
    }

    @Property(tries = 50)
    void batchResponsesSurviveARoundTripWithSmallAndLargeEntries(
            @ForAll @Size(max = 12) List<@IntRange(min = 24, max = 6_000) Integer> sizes) {
        List<ByteBuf> entries = new ArrayList<>();
        sizes.forEach(size -> entries.add(Messages.frame(Vector.payload(size))));
        List<ByteBuf> sent = List.copyOf(entries);
        var batch = new Response.BatchRead(Tag.V2, Status.OK, 7, 8, 9, sent);
        String before = Messages.text(batch);

        ByteBuf frame = WireV2.encode(batch, Messages.ALLOCATOR);
        Response read = WireV2.decodeResponse(frame);

        assertThat(Messages.text(read)).isEqualTo(before);
        read.release();
        assertThat(frame.refCnt()).isZero();
        assertThat(sent).allMatch(entry -> entry.refCnt() == 0);
    }

    @Test
    void decodesOrRejectsTruncatedFramesWithoutLeaks() {
        for (String part : List.of("requests", "responses")) {
            for (Vector v : FILE.objects(part)) {
                byte[] bytes = Messages.withoutLength(v.hex("frameHex"));
                for (int cut = 0; cut < bytes.length; cut++) {
                    survives(java.util.Arrays.copyOf(bytes, cut), part.equals("requests"));
                }
            }
        }
    }

    @Property(tries = 400)
    void decodesOrRejectsGarbageWithoutLeaks(@ForAll byte[] garbage, @ForAll @IntRange(max = 8) int opcode) {
        byte[] framed = new byte[garbage.length + 4];
        System.arraycopy(garbage, 0, framed, 4, garbage.length);
        framed[0] = 2;
        framed[1] = (byte) opcode;
        survives(framed, true);
        survives(framed, false);
        survives(garbage, true);
        survives(garbage, false);
    }

    private static void survives(byte[] bytes, boolean request) {
        ByteBuf frame = Messages.frame(bytes);
        try {
            if (request) {
                WireV2.decodeRequest(frame).release();
            } else {
                WireV2.decodeResponse(frame).release();
            }
        } catch (MalformedFrameException expected) {
            assertThat(expected).hasMessageContaining("v2");
        }
        assertThat(frame.refCnt()).isZero();
    }
}
