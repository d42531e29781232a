package io.daybook.tutorials.leader;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamException;
import io.daybook.stream.WriterOptions;

/** Two leaders of one stream, with the terms of the application's own election. Only the newer one can write. */
public final class FencedLeaders {
    private FencedLeaders() {}

    public static void main(String... args) {
        try (Daybook daybook = Daybook.connect(args[0]);
                Daybook other = Daybook.connect(args[0])) {
            daybook.createIfMissing("commands", defaults -> defaults.withRetention(Retention.FOREVER));
            LogWriter old = daybook.lead("commands", LeaderOptions.ofTerm(1));
            old.append("10");

            try (LogWriter leader = other.lead("commands", LeaderOptions.ofTerm(2))) {
                leader.setProperty("leader", "node-2");
                attempt("the old leader sets a property", () -> old.setProperty("leader", "node-1"));
                attempt("it appends", () -> old.append("1000"));
                attempt("it campaigns with its old term", () -> daybook.lead("commands", LeaderOptions.ofTerm(1)));
                attempt(
                        "another writer opens the stream",
                        () -> daybook.openWriter("commands", WriterOptions.DEFAULT)
                                .append("1000"));
                leader.append("5");

                try (LogReader follower = daybook.openReader("commands")) {
                    long sum = 0;
                    for (ReadRecord command : follower.toExactTail()) {
                        sum += Long.parseLong(command.text());
                    }
                    String name =
                            daybook.describe("commands").config().properties().get("leader");
                    System.out.println("%s leads, and a follower counts %d".formatted(name, sum));
                }
            }
        }
    }

    private static void attempt(String what, Runnable action) {
        try {
            action.run();
            System.out.println(what + ": accepted");
        } catch (StreamException refused) {
            System.out.println(what + ": " + refused.code());
        }
    }
}
