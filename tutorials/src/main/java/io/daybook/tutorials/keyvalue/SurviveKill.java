package io.daybook.tutorials.keyvalue;

import io.daybook.namespace.Daybook;
import io.daybook.tutorials.AnotherProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Kills a process that writes to a {@link KeyValueStore}, and checks that no acknowledged change is lost. */
public final class SurviveKill {
    private SurviveKill() {}

    /** Puts values until it is killed, and prints each key after its put has returned. */
    static final class Victim {
        public static void main(String... args) {
            try (Daybook daybook = Daybook.connect(args[0]);
                    KeyValueStore store = new KeyValueStore(daybook, "settings")) {
                for (int i = 0; true; i++) {
                    store.put("key " + i, "value " + i);
                    System.out.println("key " + i);
                }
            }
        }
    }

    public static void main(String... args) throws IOException {
        Process victim = AnotherProcess.start(Victim.class, args[0]);
        List<String> acknowledged = new ArrayList<>();
        try (BufferedReader output = victim.inputReader(StandardCharsets.UTF_8)) {
            while (acknowledged.size() < 500) {
                acknowledged.add(output.readLine());
            }
            // The equivalent of kill -9.
            victim.toHandle().destroyForcibly();
            output.lines().forEach(acknowledged::add);
        }

        try (Daybook daybook = Daybook.connect(args[0]);
                KeyValueStore store = new KeyValueStore(daybook, "settings")) {
            long found = acknowledged.stream()
                    .filter(key -> store.get(key).equals(key.replace("key", "value")))
                    .count();
            System.out.println(
                    "%d puts were acknowledged, %d of them were recovered".formatted(acknowledged.size(), found));
        }
    }
}
