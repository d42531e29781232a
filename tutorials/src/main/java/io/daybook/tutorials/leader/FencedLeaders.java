package io.daybook.tutorials.leader;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.WriterOptions;
import java.util.List;

/** A replicated counter whose commands are appended by a leader. A replaced leader cannot append any more. */
public final class FencedLeaders {
    private FencedLeaders() {}

    /** The leader of one term. The election must give each new leader a larger term. */
    private record Leader(LogWriter log, long term) {

        static Leader elected(Daybook daybook, long term) {
            LogWriter log =
                    daybook.openWriter("commands", WriterOptions.takingOver().withOrdered(true));
            // From now on, the stream rejects appends with a smaller term, through any writer.
            log.fence(term);
            return new Leader(log, term);
        }

        void add(long amount) {
            log.append(List.of(LogRecord.of(Long.toString(amount))), AppendOptions.DEFAULT.withFence(term));
        }
    }

    public static void main(String... args) {
        try (Daybook daybook = Daybook.connect(args[0])) {
            daybook.createIfMissing("commands");
            Leader old = Leader.elected(daybook, 1);
            old.add(10);

            Leader next = Leader.elected(daybook, 2);
            next.add(5);
            try {
                old.add(1_000);
            } catch (StreamException refused) {
                System.out.println("the old leader was refused: " + refused.code());
            }
            try {
                // The old term is rejected even through the new leader's writer.
                new Leader(next.log(), 1).add(1_000);
            } catch (StreamException refused) {
                System.out.println("its term was refused: " + refused.code());
            }

            System.out.println("one replica counts %d, another %d".formatted(replay(daybook), replay(daybook)));
        }
    }

    private static long replay(Daybook daybook) {
        long counter = 0;
        try (LogReader commands = daybook.openReader("commands")) {
            for (ReadRecord command : commands.toTail()) {
                counter += Long.parseLong(command.text());
            }
        }
        return counter;
    }
}
