package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A simulated host whose groups run {@link Workload}s. */
final class WorkloadHost extends SimulatedHost {

    private final WorkloadHosts world;
    private final Map<String, GroupType<?, Bytes, Bytes>> types = new LinkedHashMap<>(); // by name
    private final Map<Integer, HostedMachine> machines = new TreeMap<>(); // by store, for the running process
    private ResponseStyle style = ResponseStyle.USUAL; // This and the format are those of the last start.
    private int responseFormat;

    WorkloadHost(WorkloadHosts world, int id, @Nullable JoinConfig joinConfig) {
        super(world, id, joinConfig);
        this.world = world;
        defineTypes();
    }

    private void defineTypes() {
        world.types()
                .forEach((name, type) -> types.put(
                        name,
                        type.isStored()
                                ? GroupType.stored(
                                        name,
                                        (group, store) -> stored(name, group, store),
                                        commands(name),
                                        Codec.bytes())
                                : GroupType.of(name, group -> inMemory(name, group), commands(name), Codec.bytes())));
    }

    private Codec<Bytes> commands(String type) {
        Rollout rollout = world.rolloutOf(type);
        if (rollout != null) {
            return rollout.commands(id);
        }
        // The event loop itself validates commands that use Codec.bytes. A separate thread validates all others.
        return id % 3 == 0 ? Codec.bytes() : Codec.of(Bytes::toArray, Bytes::wrap);
    }

    @Override
    void deploy(MemberOptions options) {
        Rollout rollout = world.rollout();
        if (rollout != null) {
            options.version = rollout.starts(this, false);
            options.responseFormat = rollout.release(id).responseFormat();
            defineTypes();
        }
        ResponseStyle drawn = ResponseStyle.of(world.seed, id, starts());
        style = drawn == ResponseStyle.OTHER_JAVA ? ResponseStyle.USUAL : drawn; // A host takes no Wiring.
        responseFormat = style.responseFormat(options.responseFormat);
        options.responseFormat = responseFormat;
    }

    @Override
    List<GroupType<?, ?, ?>> types() {
        return List.copyOf(types.values());
    }

    GroupType<?, Bytes, Bytes> type(String name) {
        return requireNonNull(types.get(name), name);
    }

    private StateMachine<Bytes, Bytes> inMemory(String type, String name) {
        GroupChecker group = opening(name);
        if (group == null) {
            return new SnapshotVerifier();
        }
        Placement own = runtime().groups().stream()
                .map(HostedGroup::entry)
                .filter(entry -> entry.id() == group.id)
                .findFirst()
                .orElseThrow()
                .on(id);
        HostedMachine machine = machine(type, group, own == null ? 0 : own.number());
        group.checksums.starts(own == null ? 0 : own.member(), machine.wrapped(), responseFormat, style);
        return OutermostMachine.of(machine, slot -> {}, disk);
    }

    private SimulatedStore stored(String type, String name, int store) {
        HostedMachine machine = machine(type, requireNonNull(opening(name), name), store);
        CheckedStore checked = machine.wrapped().store();
        machine.checker().check(checked != null, () -> "factory: only some state machines of a workload are durable");
        return (SimulatedStore) OutermostMachine.of(machine, slot -> {}, disk);
    }

    private HostedMachine machine(String type, GroupChecker checker, int store) {
        WorkloadGroup group = world.group(type, checker);
        CheckedMachine<?, ?> checked = group.load.machineOnHost(id, starts(), store, world.random.split());
        HostedMachine machine = new HostedMachine(world.witness, group, checked, world::endsSlotLater);
        machines.put(store, machine);
        return machine;
    }

    /** Compares the state of each replica with the states that the other replicas had after the same slot. */
    void compareStates() {
        runtime().groups().stream()
                .map(group -> GroupMachine.of(group.running()))
                .forEach(machine -> Stream.ofNullable((HostedMachine) machine)
                        .forEach(one -> one.wrapped().compareState()));
    }

    @Override
    void onGroupLeft(int store) {
        HostedMachine machine = machines.remove(store);
        if (machine != null) {
            machine.gone(true, false);
            machine.owner().load.deleteStore(id, store);
        }
    }

    @Override
    void onEnd(boolean isClean, boolean powerLost) {
        machines.values().forEach(machine -> machine.gone(isClean, powerLost));
        machines.clear();
    }

    /**
     * The state machine into which a host restores a snapshot to verify it. The snapshot starts with the id of its
     * group.
     */
    private final class SnapshotVerifier implements StateMachine<Bytes, Bytes> {
        @Override
        public Bytes apply(Context at, Bytes command) {
            throw new IllegalStateException("a state machine that verifies a snapshot executes no command");
        }

        @Override
        public Snapshot snapshot() {
            throw new IllegalStateException("a state machine that verifies a snapshot takes no snapshot");
        }

        @Override
        public void restore(InputStream in) throws IOException {
            WorkloadGroup group = world.group(new DataInputStream(in).readInt());
            group.load.verify(ObservedMachine.State.read(in).slot(), in);
        }
    }
}
