package dev.multipaxos.testkit.guide;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The example state machine of {@code docs/guide/errors.md}. It assigns each order a number. If an order is submitted
 * again, it gets the number that it was assigned the first time.
 */
final class Orders implements StateMachine<String, Long> {

    private final SortedMap<String, Long> numbers = new TreeMap<>();
    private long last;

    @Override
    public Long apply(Context at, String order) {
        return numbers.computeIfAbsent(order, isNew -> ++last);
    }

    /** {@return the number of distinct orders} */
    int count() {
        return numbers.size();
    }

    @Override
    public Snapshot snapshot() {
        SortedMap<String, Long> captured = new TreeMap<>(numbers);
        long lastCaptured = last;
        return out -> {
            DataOutputStream data = new DataOutputStream(out);
            data.writeLong(lastCaptured);
            data.writeInt(captured.size());
            for (Map.Entry<String, Long> order : captured.entrySet()) {
                data.writeUTF(order.getKey());
                data.writeLong(order.getValue());
            }
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        DataInputStream data = new DataInputStream(in);
        last = data.readLong();
        numbers.clear();
        for (int left = data.readInt(); left > 0; left--) {
            numbers.put(data.readUTF(), data.readLong());
        }
    }
}
