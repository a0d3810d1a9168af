package dev.multipaxos.examples.counter;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A replicated counter in one class. Run each of these commands in its own terminal:
 *
 * <pre>
 * java --enable-native-access=ALL-UNNAMED -cp examples/target/examples.jar \
 *     dev.multipaxos.examples.counter.HelloCounter 1
 * java --enable-native-access=ALL-UNNAMED -cp examples/target/examples.jar \
 *     dev.multipaxos.examples.counter.HelloCounter 2
 * java --enable-native-access=ALL-UNNAMED -cp examples/target/examples.jar \
 *     dev.multipaxos.examples.counter.HelloCounter 3
 * </pre>
 *
 * <p>Each process adds 1 to the counter, prints the value that it reads back, and keeps running until you press Ctrl+C.
 */
public final class HelloCounter implements StateMachine<Long, Long> {
    private long value;

    @Override
    public Long apply(Context at, Long delta) {
        return value += delta;
    }

    @Override
    public Snapshot snapshot() {
        long captured = value;
        return out -> new DataOutputStream(out).writeLong(captured);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        value = new DataInputStream(in).readLong();
    }

    /**
     * Runs one of the three members, with its data in {@code data/node-NUMBER}. The node keeps the process alive after
     * this method returns.
     *
     * @param args the number of the member's address in the list: 1, 2 or 3
     */
    public static void main(String[] args) {
        int number = Integer.parseInt(args[0]);
        var addresses = List.of("127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003");
        var node = PaxosNode.builder(new HelloCounter(), Codec.int64(), Codec.int64())
                .cluster("hello", addresses, addresses.get(number - 1))
                .storage(FileStorage.at(Path.of("data", "node-" + number)))
                .transport(NettyTransport.tcp())
                .start();
        long after = node.propose(1L, Duration.ofMinutes(5)).join(); // the first start of a cluster waits for all three
        long seen = node.reader(HelloCounter.class)
                .read(Consistency.LINEARIZABLE, counter -> counter.value)
                .join();
        System.out.printf("added one: %d, read back: %d%n", after, seen);
    }
}
