package io.daybook.tutorials.guide;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.Retention;

/** The leader and the follower of docs/develop/leaders.md. */
public final class Leader {
    private Leader() {}

    public static void main(String... args) {
        try (Daybook daybook = Daybook.connect(args[0])) {
            // region lead
            daybook.createIfMissing("wal", defaults -> defaults.withRetention(Retention.FOREVER));
            try (LogWriter leader = daybook.lead("wal");
                    LogReader log = daybook.openReader("wal")) {
                leader.closed().whenComplete((closed, replaced) -> System.out.println("no longer the leader"));
                log.toExactTail().forEach(record -> System.out.println("replaying " + record.text()));
                leader.setProperty("leader", "node-1:8080");
                leader.append("a change");
            }
            // endregion
        }
    }
}
