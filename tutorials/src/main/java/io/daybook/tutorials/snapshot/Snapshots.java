package io.daybook.tutorials.snapshot;

import io.daybook.tutorials.AnotherProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Runs processes of the {@link ReplicatedStore}, kills the leader, and starts a new process from a snapshot. */
public final class Snapshots {
    private Snapshots() {}

    private record Node(String name, Process process) implements AutoCloseable {
        static Node start(String name, String uri) throws IOException {
            return new Node(name, AnotherProcess.start(ReplicatedStore.class, uri));
        }

        void send(String command) throws IOException {
            process.outputWriter(StandardCharsets.UTF_8).append(command + "\n").flush();
            String response = process.inputReader(StandardCharsets.UTF_8).readLine();
            System.out.println("%s> %-16s %s".formatted(name, command, response).strip());
        }

        /** The equivalent of kill -9. */
        void kill() {
            process.destroyForcibly().onExit().join();
        }

        @Override
        public void close() {
            kill();
        }
    }

    public static void main(String... args) throws IOException {
        try (Node a = Node.start("a", args[0])) {
            a.send("wait");
            a.send("put color blue");
            a.send("snapshot");
            try (Node b = Node.start("b", args[0])) {
                a.send("put size large");
                b.send("get size");

                a.kill();
                System.out.println("a was killed; b takes over when a's lease has expired");
                b.send("wait");
                b.send("put color green");
                try (Node c = Node.start("c", args[0])) {
                    c.send("get color");
                    c.send("get size");
                }
            }
        }
    }
}
