package dev.multipaxos.compatibility;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.compatibility.JsonMessage.AllLanes;
import dev.multipaxos.compatibility.JsonMessage.LastNumber;
import dev.multipaxos.compatibility.JsonMessage.LockCall;
import dev.multipaxos.compatibility.JsonMessage.Step;
import dev.multipaxos.compatibility.JsonMessage.Text;
import dev.multipaxos.locks.Locks;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A node that has JSON commands and is started with {@code cluster(...)}. Each lane also has locks and a cursor in the
 * change feed, which the client checks at each read.
 */
abstract class JsonService implements Service {

    /** Keeps the state in RocksDB. */
    static final class InRocksDb extends JsonService {
        @Override
        StateMachine<JsonMessage, JsonMessage> stateMachine(Path directory) {
            return new RocksLanes(directory);
        }
    }

    /** Keeps the state in the heap. */
    static final class InHeap extends JsonService {
        @Override
        StateMachine<JsonMessage, JsonMessage> stateMachine(Path directory) {
            return new HeapLanes();
        }
    }

    abstract StateMachine<JsonMessage, JsonMessage> stateMachine(Path directory);

    @Override
    public Server start(int id, Membership founders, Path directory) {
        AtomicInteger installs = new AtomicInteger();
        List<String> addresses = Service.addresses(founders);
        StateMachine<JsonMessage, JsonMessage> machine = stateMachine(directory.resolve("store"));
        PaxosNode<JsonMessage, JsonMessage> node = PaxosNode.builder(machine, JsonMessage.CODEC, JsonMessage.CODEC)
                .cluster("lanes", addresses, addresses.get(id - 1))
                .storage(Service.storage(directory.resolve("log")))
                .transport(NettyTransport.tcp())
                .timing(TIMING)
                .retention(RETENTION)
                .listener(new NodeListener() {
                    @Override
                    public void snapshotInstalled(long slot) {
                        installs.incrementAndGet();
                    }
                })
                .start();
        return new Server() {
            @Override
            public String state() {
                return text(node.reader(Object.class)
                        .readAt(Freshness.of(Consistency.LOCAL), (unused, at) -> machine.query(at, new AllLanes())));
            }

            @Override
            public int leader() {
                return node.status().health().isReady() ? node.status().leader() : 0;
            }

            @Override
            public OptionalInt assignedId() {
                return OptionalInt.of(node.assignedId().join());
            }

            @Override
            public void snapshot() {
                node.snapshot().join();
            }

            @Override
            public int installs() {
                return installs.get();
            }

            @Override
            public void close() {
                node.close();
            }
        };
    }

    @Override
    public Client connect(String[] servers) {
        PaxosClient<JsonMessage, JsonMessage> client = PaxosClient.builder(JsonMessage.CODEC, JsonMessage.CODEC)
                .servers(servers)
                .deadline(DEADLINE)
                .start();
        Locks locks = Locks.builder(client, LockCall::of, result -> ((LockCall) result).bytes())
                .owner(LockChecker.OWNER)
                .sessionTimeout(Duration.ofMinutes(10)) // No lock expires during a test.
                .startupDelay(Duration.ZERO)
                .start();
        Map<String, LockChecker> lockCheckers = new ConcurrentHashMap<>();
        Map<String, CursorChecker> cursorCheckers = new ConcurrentHashMap<>();
        return new Client() {
            @Override
            public void write(String lane, long number) {
                if (number == 1) {
                    lockCheckers.put(lane, new LockChecker(locks, lane));
                    cursorCheckers.put(lane, new CursorChecker(client.changeFeed(), lane));
                }
                Service.checkEqual("the result", text(client.propose(Step.of(lane, number))), Long.toString(number));
            }

            @Override
            public long read(String lane) {
                long last = Long.parseLong(text(client.read(Consistency.LINEARIZABLE, new LastNumber(lane))));
                Objects.requireNonNull(lockCheckers.get(lane)).check();
                Objects.requireNonNull(cursorCheckers.get(lane)).check(last);
                return last;
            }

            @Override
            public void close() {
                locks.close();
                client.close();
            }
        };
    }

    private static String text(CompletableFuture<JsonMessage> result) {
        return ((Text) result.join()).value();
    }
}
