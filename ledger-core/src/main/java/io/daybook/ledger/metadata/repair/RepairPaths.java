package io.daybook.ledger.metadata.repair;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.LedgerTree;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.WriteOutcome;
import io.daybook.ledger.metadata.proto.MarkLayoutRecord;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * Where stock software keeps what is to be repaired, who repairs it and who is the auditor; and the form of the texts there, protobuf text. Format:
 * docs/formats/metadata.md, section 10.
 */
final class RepairPaths {
    private static final MarkLayoutRecord LAYOUT =
            MarkLayoutRecord.newBuilder().setType("BASIC").setVersion(1).build();
    /** Hexadecimal digits of an id. */
    static final int DIGITS = 16;

    private static final int LEVEL = 4; // digits in the name of a folder

    private final String root;

    RepairPaths(ClusterLayout layout) {
        this.root = layout.root() + "/underreplication";
    }

    /** Parent of the marks: four levels of four hexadecimal digits, then one node per ledger. */
    String marks() {
        return root + "/ledgers";
    }

    String mark(LedgerId ledger) {
        return folder(HexFormat.of().toHexDigits(ledger.value())) + "/" + name(ledger);
    }

    /** The folder of the ids that begin with {@code digits}, a multiple of four. */
    String folder(String digits) {
        StringBuilder path = new StringBuilder(marks());
        for (int i = 0; i < digits.length(); i += LEVEL) {
            path.append('/').append(digits, i, i + LEVEL);
        }
        return path.toString();
    }

    /** Whether {@code name} is that of such a folder. */
    static boolean isFolder(String name) {
        return name.length() == LEVEL && name.chars().allMatch(c -> c >= '0' && c <= '9' || c >= 'a' && c <= 'f');
    }

    String lock(LedgerId ledger) {
        return root + "/locks/" + name(ledger);
    }

    String election() {
        return root + "/auditorelection";
    }

    /** There while repair is switched off. */
    String disabled() {
        return root + "/disable";
    }

    String delay() {
        return root + "/lostBookieRecoveryDelay";
    }

    private static String name(LedgerId ledger) {
        return "urL" + LedgerTree.padded(ledger.value(), 10);
    }

    /** Makes the tree if it is missing. Fails with REFUSED if software that we do not know has made another one. */
    Promise<Void> prepare(MetaStore store, Loop loop) {
        ConditionalWrites writes = new ConditionalWrites(store);
        String path = root + "/LAYOUT";
        byte[] data = encode(LAYOUT);
        return Async.on(
                loop,
                () -> writes.ensure(marks(), loop)
                        .thenCompose(made -> writes.ensure(root + "/locks", loop))
                        .thenCompose(made -> writes.ensure(election(), loop))
                        .thenCompose(made -> writes.create(path, data, loop))
                        .thenAccept(outcome -> {
                            if (outcome instanceof WriteOutcome.Conflict there
                                    && !decode(path, there.current().data(), MarkLayoutRecord.newBuilder())
                                            .build()
                                            .equals(LAYOUT)) {
                                throw new MetaException(
                                        Kind.REFUSED,
                                        "the marks of ledgers to be repaired at %s have a layout that is not known here; repair them with the software that made them"
                                                .formatted(root));
                            }
                        }));
    }

    static byte[] encode(Message record) {
        return TextFormat.printer().printToString(record).getBytes(StandardCharsets.UTF_8);
    }

    /** Reads the text at {@code path} into {@code record}; fails with {@link MalformedMetadataException}. */
    static <B extends Message.Builder> B decode(String path, byte[] data, B record) {
        try {
            TextFormat.merge(new String(data, StandardCharsets.UTF_8), record);
        } catch (TextFormat.ParseException unreadable) {
            throw new MalformedMetadataException(
                    "the text at %s cannot be read: %s".formatted(path, unreadable.getMessage()), unreadable);
        }
        if (!record.isInitialized()) {
            throw new MalformedMetadataException("the text at %s lacks a field".formatted(path), null);
        }
        return record;
    }
}
