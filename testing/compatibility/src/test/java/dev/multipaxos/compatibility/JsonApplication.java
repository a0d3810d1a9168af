package dev.multipaxos.compatibility;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateMachine;
import dev.multipaxos.compatibility.JsonMessage.AllLanes;
import dev.multipaxos.compatibility.JsonMessage.LockCall;
import dev.multipaxos.compatibility.JsonMessage.Step;
import dev.multipaxos.compatibility.JsonMessage.Text;
import dev.multipaxos.locks.Locks;
import java.util.List;
import java.util.stream.Stream;

/** A node that is started with {@code cluster(...)}, and has JSON commands and locks inside its state machine. */
final class JsonApplication implements Application {

    private final StateMachine<JsonMessage, JsonMessage> machine;
    private final PaxosNode<JsonMessage, JsonMessage> node;
    private final StoredLocks locks;

    private JsonApplication(StateMachine<JsonMessage, JsonMessage> machine, Setup setup) {
        this.machine = machine;
        node = PaxosNode.builder(machine, JsonMessage.CODEC, JsonMessage.CODEC)
                .cluster(CLUSTER, List.of(setup.address()), setup.address())
                .storage(setup.storage())
                .transport(setup.transport())
                .timing(TIMING)
                .retention(RETENTION)
                .start();
        locks = new StoredLocks(Locks.builder(node, LockCall::of, result -> ((LockCall) result).bytes()));
    }

    static Application inHeap(Setup setup) {
        return new JsonApplication(new HeapLanes(), setup);
    }

    static Application inRocksDb(Setup setup) {
        return new JsonApplication(new RocksLanes(setup.directory().resolve("store")), setup);
    }

    @Override
    public void write(int round) {
        for (int number = 1; number <= 3; number++) {
            node.propose(Step.of(Application.name(round), number)).join();
        }
        locks.cycle();
    }

    @Override
    public void holdLock(int number) {
        locks.hold(number);
    }

    @Override
    public List<String> state() {
        Text lanes = (Text) node.reader(Object.class)
                .readAt(Freshness.of(Consistency.LINEARIZABLE), (unused, at) -> machine.query(at, new AllLanes()))
                .join();
        return Stream.concat(NodeApplication.lines(lanes.value()).stream(), locks.state().stream())
                .toList();
    }

    @Override
    public void snapshot() {
        node.snapshot().join();
    }

    @Override
    public void close() {
        locks.close();
        node.close();
    }
}
