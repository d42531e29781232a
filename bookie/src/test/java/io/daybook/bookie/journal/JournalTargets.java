package io.daybook.bookie.journal;

import io.daybook.bookie.BookieException;
import io.daybook.bookie.disk.Layout;
import io.daybook.fuzz.Target;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/** Fuzz targets for the journal: a mutated file with an intact mark, and a mutated mark with an intact file. */
public final class JournalTargets {
    private static final int FILE_BYTES = 24 << 10;
    private static final String MARK = "journal.mark";
    private static final String FILE =
            Layout.journalFile(JournalNode.DIRECTORY, 1).getFileName().toString();

    private final JournalImage image;
    private final int mask;

    private JournalTargets() {
        JournalNode bookie = new JournalNode(5, JournalNode.small()).started();
        for (int i = 0; i < 8; i++) {
            int expected = i + 1;
            bookie.append(1, i);
            bookie.world.runUntil(() -> bookie.acknowledged.size() == expected, Duration.ofSeconds(1));
        }
        image = JournalImage.of(bookie);
        image.files.put(FILE, Arrays.copyOf(image.files.get(FILE), FILE_BYTES));
        mask = JournalFormat.mask(
                1, JournalFormat.readMark(ByteBuffer.wrap(image.mark()), 0).salt());
    }

    public static List<Target> all() {
        JournalTargets journal = new JournalTargets();
        return List.of(
                Target.of(
                                "journal",
                                input -> journal.replay(FILE, input),
                                BookieException.Refused.class,
                                List.of(journal.image.files.get(FILE)))
                        .sealedBy(journal::seal)
                        .allocatingUpTo(4 << 20),
                Target.of(
                                "journal-mark",
                                input -> journal.replay(MARK, input),
                                BookieException.Refused.class,
                                List.of(journal.image.mark()))
                        .sealedBy(JournalTargets::sealHeads)
                        .allocatingUpTo(4 << 20));
    }

    private void replay(String name, byte[] input) {
        JournalImage changed = new JournalImage();
        changed.files.putAll(image.files);
        changed.files.put(name, input);
        long[] bytes = {0};
        Replayed outcome = changed.replay((group, kind, ledger, entry, payload) -> {
            bytes[0] += payload.readableBytes();
            payload.release();
            return null;
        });
        if (outcome == null || bytes[0] > FILE_BYTES + input.length) {
            throw new AssertionError("replay came to %s with %d bytes of payloads".formatted(outcome, bytes[0]));
        }
    }

    /** Recomputes the checksums of file headers, groups and records, so that mutations get past them. */
    private byte[] seal(byte[] file) {
        sealHeads(file);
        ByteBuffer bytes = ByteBuffer.wrap(file);
        for (int at = JournalFormat.FILE_HEADER;
                at + JournalFormat.GROUP_HEADER <= file.length;
                at += JournalFormat.BLOCK) {
            bytes.putInt(at + 4, crc(file, at + 8, at + JournalFormat.GROUP_HEADER) ^ mask);
            int end = (int)
                    Math.min(file.length, at + JournalFormat.GROUP_HEADER + (bytes.getInt(at + 32) & 0xFFFF_FFFFL));
            int record = at + JournalFormat.GROUP_HEADER;
            while (end - record >= JournalFormat.RECORD_HEADER) {
                int payload = bytes.getInt(record + 4);
                if (payload < 0 || payload > end - record - JournalFormat.RECORD_HEADER) {
                    break;
                }
                int next = record + JournalFormat.RECORD_HEADER + payload;
                bytes.putInt(record, crc(file, record + 4, next) ^ mask);
                record = next;
            }
        }
        return file;
    }

    private static byte[] sealHeads(byte[] file) {
        for (int at = 0; at + 64 <= file.length && at <= JournalFormat.BLOCK; at += JournalFormat.BLOCK) {
            ByteBuffer.wrap(file).putInt(at + 4, crc(file, at + 8, at + 64));
        }
        return file;
    }

    private static int crc(byte[] bytes, int from, int to) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, to - from);
        return (int) crc.getValue();
    }
}
