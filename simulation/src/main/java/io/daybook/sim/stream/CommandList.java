package io.daybook.sim.stream;

import io.daybook.replica.StateMachine;
import io.daybook.stream.LogRecord;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A state machine whose state is the list of its commands. It reports each command to a {@link LeaderHistory}. */
final class CommandList implements StateMachine<Integer> {
    private final LeaderHistory history;
    private final Runnable onSnapshot;
    private final List<String> commands = new ArrayList<>();

    CommandList(LeaderHistory history, Runnable onSnapshot) {
        this.history = history;
        this.onSnapshot = onSnapshot;
    }

    List<String> commands() {
        return List.copyOf(commands);
    }

    /** Returns the position of the command, which is also its offset. */
    @Override
    public Integer apply(LogRecord command) {
        return add(command.text());
    }

    private int add(String command) {
        history.onRead(commands.size(), command);
        commands.add(command);
        return commands.size() - 1;
    }

    @Override
    public void writeSnapshot(DataOutputStream out) throws IOException {
        out.writeInt(commands.size());
        for (String command : commands) {
            out.writeUTF(command);
        }
        onSnapshot.run();
    }

    @Override
    public void readSnapshot(DataInputStream in) throws IOException {
        commands.clear();
        for (int left = in.readInt(); left > 0; left--) {
            add(in.readUTF());
        }
    }
}
