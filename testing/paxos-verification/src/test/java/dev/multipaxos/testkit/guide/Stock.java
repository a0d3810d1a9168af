package dev.multipaxos.testkit.guide;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The example state machine of {@code docs/guide/upgrading.md}: version 3 of an inventory. */
class Stock implements StateMachine<Stock.Command, Long> {

    /** The application version. It is incremented whenever the application changes how it executes commands. */
    static final int VERSION = 3;

    /** A command of the inventory. */
    sealed interface Command {}

    /** Adds to the stock of an item. */
    record Put(String item, long count) implements Command {}

    /** Moves stock from one item to another. Added in version 2. */
    record Move(String from, String to, long count) implements Command {}

    /** Returns the cluster version. This command has existed since version 1, so every member can decode it. */
    record AskVersion() implements Command {}

    private final SortedMap<String, Long> counts = new TreeMap<>();

    @Override
    public Long apply(Context at, Command command) {
        if (command instanceof AskVersion) {
            return (long) at.version();
        }
        if (command instanceof Move move) {
            add(at, move.from(), -move.count());
            return add(at, move.to(), move.count());
        }
        Put put = (Put) command;
        return add(at, put.item(), put.count());
    }

    private long add(Context at, String item, long count) {
        long sum = counts.getOrDefault(item, 0L) + count;
        if (at.version() >= 3) { // earlier versions allowed negative stock
            sum = Math.max(0, sum);
        }
        counts.put(item, sum);
        return sum;
    }

    static final Codec<Command> COMMANDS = new Codec<>() {
        @Override
        public Bytes encode(Command command) {
            return Bytes.wrap(Stock.encode(command));
        }

        @Override
        public Command decode(Bytes bytes) {
            return Stock.decode(bytes.toArray());
        }

        @Override
        public Command decodeAtVersion(Bytes bytes, int version) {
            Command command = decodeExactly(bytes);
            if (command instanceof Move && version < 2) {
                throw new PaxosException.NotExecuted("Move needs version 2 of the application");
            }
            return command;
        }
    };

    private static byte[] encode(Command command) {
        if (command instanceof AskVersion) {
            return "version".getBytes(UTF_8);
        }
        String text = command instanceof Move move
                ? "move\t" + move.from() + "\t" + move.to() + "\t" + move.count()
                : "put\t" + ((Put) command).item() + "\t" + ((Put) command).count();
        return text.getBytes(UTF_8);
    }

    private static Command decode(byte[] bytes) {
        String[] fields = new String(bytes, UTF_8).split("\t", 4);
        return switch (fields[0]) {
            case "put" -> new Put(fields[1], Long.parseLong(fields[2]));
            case "version" -> new AskVersion();
            case "move" -> new Move(fields[1], fields[2], Long.parseLong(fields[3]));
            default -> throw new IllegalArgumentException("unknown command " + fields[0]);
        };
    }

    @Override
    public Snapshot snapshot() {
        SortedMap<String, Long> captured = new TreeMap<>(counts);
        return out -> {
            DataOutputStream data = new DataOutputStream(out);
            data.writeInt(captured.size());
            for (Map.Entry<String, Long> item : captured.entrySet()) {
                data.writeUTF(item.getKey());
                data.writeLong(item.getValue());
            }
        };
    }

    @Override
    public void restore(InputStream in) throws IOException {
        DataInputStream data = new DataInputStream(in);
        counts.clear();
        for (int left = data.readInt(); left > 0; left--) {
            counts.put(data.readUTF(), data.readLong());
        }
    }
}
