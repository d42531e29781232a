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
 * The paths below BookKeeper's {@code underreplication} node, which hold the marks, the repair locks and the auditor
 * election. Also encodes and decodes the protobuf text in those nodes. The format is described in
 * docs/internals/formats/metadata.md, section 10.
 */
final class RepairPaths {
    private static final MarkLayoutRecord LAYOUT =
            MarkLayoutRecord.newBuilder().setType("BASIC").setVersion(1).build();
    /** The number of hexadecimal digits in a ledger id. */
    static final int DIGITS = 16;

    // The number of digits in the name of a directory.
    private static final int DIGITS_PER_LEVEL = 4;

    private final String root;

    RepairPaths(ClusterLayout layout) {
        this.root = layout.root() + "/underreplication";
    }

    /** Returns the root of the marks. Below it are four levels of directories, and then one node per ledger. */
    String marks() {
        return root + "/ledgers";
    }

    String mark(LedgerId ledger) {
        return directory(HexFormat.of().toHexDigits(ledger.value())) + "/" + name(ledger);
    }

    /** Returns the directory for the ids that start with {@code digits}, whose length must be a multiple of four. */
    String directory(String digits) {
        StringBuilder path = new StringBuilder(marks());
        for (int i = 0; i < digits.length(); i += DIGITS_PER_LEVEL) {
            path.append('/').append(digits, i, i + DIGITS_PER_LEVEL);
        }
        return path.toString();
    }

    /** Returns whether {@code name} is a valid name for a directory of marks. */
    static boolean isDirectory(String name) {
        return name.length() == DIGITS_PER_LEVEL
                && name.chars().allMatch(c -> c >= '0' && c <= '9' || c >= 'a' && c <= 'f');
    }

    String locks() {
        return root + "/locks";
    }

    String lock(LedgerId ledger) {
        return locks() + "/" + name(ledger);
    }

    String election() {
        return root + "/auditorelection";
    }

    /** Returns the path of the node in which Pulsar's metadata driver holds its separate election. */
    String pulsarAuditor() {
        return root + "/leader";
    }

    /** Returns the path of the node that exists while repair is disabled. */
    String disabled() {
        return root + "/disable";
    }

    String delay() {
        return root + "/lostBookieRecoveryDelay";
    }

    private static String name(LedgerId ledger) {
        return "urL" + LedgerTree.padded(ledger.value(), 10);
    }

    /** Creates the directories and LAYOUT if they are missing. Fails with REFUSED if LAYOUT has unknown content. */
    Promise<Void> prepare(MetaStore store, Loop loop) {
        ConditionalWrites writes = new ConditionalWrites(store);
        String path = root + "/LAYOUT";
        byte[] data = encode(LAYOUT);
        return Async.on(
                loop,
                () -> writes.ensure(marks(), loop)
                        .thenCompose(done -> writes.ensure(locks(), loop))
                        .thenCompose(done -> writes.ensure(election(), loop))
                        .thenCompose(done -> writes.create(path, data, loop))
                        .thenAccept(outcome -> {
                            if (outcome instanceof WriteOutcome.Conflict existing
                                    && !decode(path, existing.current().data(), MarkLayoutRecord.newBuilder())
                                            .build()
                                            .equals(LAYOUT)) {
                                throw new MetaException(
                                        Kind.REFUSED,
                                        "the marks of under-replicated ledgers at %s have an unknown layout; repair the ledgers with the software that wrote the marks"
                                                .formatted(root));
                            }
                        }));
    }

    static byte[] encode(Message message) {
        return TextFormat.printer().printToString(message).getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Parses the content of the node at {@code path} into a builder, and returns that builder.
     *
     * @throws MalformedMetadataException if the text is invalid or lacks a required field
     */
    static <B extends Message.Builder> B decode(String path, byte[] data, B message) {
        try {
            TextFormat.merge(new String(data, StandardCharsets.UTF_8), message);
        } catch (TextFormat.ParseException unreadable) {
            throw new MalformedMetadataException(
                    "the text at %s cannot be read: %s".formatted(path, unreadable.getMessage()), unreadable);
        }
        if (!message.isInitialized()) {
            throw new MalformedMetadataException("the text at %s lacks a field".formatted(path), null);
        }
        return message;
    }
}
