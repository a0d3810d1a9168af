package dev.multipaxos.examples.springboot;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/** The state that every member holds. The result of a change is the key's previous value, or null. */
@Component
final class ReplicatedMap implements StateMachine<Change, String> {
    private final Map<String, String> values = new TreeMap<>();

    @Override
    @SuppressWarnings("NullAway") // A result may be null if its codec can encode null, as the JSON codec can.
    public @Nullable String apply(Context at, Change change) {
        return change.value() == null ? values.remove(change.key()) : values.put(change.key(), change.value());
    }

    /** Returns the key's value, or null. {@link MapController} calls this method through a {@code StateReader}. */
    @Nullable
    String get(String key) {
        return values.get(key);
    }

    @Override
    public Snapshot snapshot() {
        Map<String, String> captured = new TreeMap<>(values);
        return to -> {
            DataOutputStream out = new DataOutputStream(to);
            out.writeInt(captured.size());
            for (Map.Entry<String, String> entry : captured.entrySet()) {
                Change.writeText(out, entry.getKey());
                Change.writeText(out, entry.getValue());
            }
        };
    }

    @Override
    public void restore(InputStream from) throws IOException {
        DataInputStream in = new DataInputStream(from);
        values.clear();
        for (int left = in.readInt(); left > 0; left--) {
            values.put(Change.readText(in), Change.readText(in));
        }
    }
}
