package dev.multipaxos.testkit.sim;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/** Lists the numbers of its commands. A command is a number, padded with spaces. Its result is its slot. */
class NumberList implements StateMachine<String, Long> {
    static final int COMMAND_BYTES = 1_500;

    final List<Integer> numbers = new ArrayList<>();
    private final int paddingBytes;

    /** Creates a list whose snapshots have some additional bytes. */
    NumberList(int paddingBytes) {
        this.paddingBytes = paddingBytes;
    }

    static String command(int number) {
        return number + " ".repeat(COMMAND_BYTES);
    }

    @Override
    public Long apply(Context at, String command) {
        numbers.add(Integer.valueOf(command.substring(0, command.indexOf(' '))));
        return at.slot();
    }

    @Override
    public Snapshot snapshot() {
        List<Integer> captured = List.copyOf(numbers);
        return out -> {
            DataOutputStream data = new DataOutputStream(out);
            data.writeInt(captured.size());
            for (int number : captured) {
                data.writeInt(number);
            }
            data.write("x".repeat(paddingBytes).getBytes(UTF_8));
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        DataInputStream data = new DataInputStream(in);
        numbers.clear();
        for (int left = data.readInt(); left > 0; left--) {
            numbers.add(data.readInt());
        }
        data.skipNBytes(paddingBytes);
    }
}
