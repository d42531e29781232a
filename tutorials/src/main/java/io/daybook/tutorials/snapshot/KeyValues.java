package io.daybook.tutorials.snapshot;

import io.daybook.replica.StateMachine;
import io.daybook.stream.LogRecord;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Objects;
import java.util.Properties;

// region machine
/** The state of a key-value store. A command sets a key, or deletes it, and returns the previous value. */
public final class KeyValues implements StateMachine<String> {
    private final Properties values = new Properties();

    @Override
    public String apply(LogRecord command) {
        String key = command.keyText();
        return Objects.toString(command.isTombstone() ? values.remove(key) : values.put(key, command.text()), "");
    }

    @Override
    public void writeSnapshot(DataOutputStream out) throws IOException {
        values.store(out, null);
    }

    @Override
    public void readSnapshot(DataInputStream in) throws IOException {
        values.clear();
        values.load(in);
    }

    public String get(String key) {
        return values.getProperty(key, "");
    }
}
// endregion
