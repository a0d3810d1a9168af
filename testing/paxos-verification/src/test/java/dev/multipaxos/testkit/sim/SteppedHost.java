package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.wire.catalog.GroupEntry;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A simulated host whose groups run a {@link Ledger}. */
final class SteppedHost extends SimulatedHost {

    int groupsLeft;

    private final SteppedHosts world;
    private final Map<Ledger.Kind, GroupType<?, Long, Long>> types = new TreeMap<>();
    private final Map<Integer, Ledger.Commit> stores = new TreeMap<>();

    SteppedHost(SteppedHosts world, int id, @Nullable JoinConfig joinConfig) {
        super(world, id, joinConfig);
        this.world = world;
        for (Ledger.Kind kind : Ledger.Kind.values()) {
            types.put(kind, describe(kind));
        }
    }

    @Override
    List<GroupType<?, ?, ?>> types() {
        return Stream.concat(types.values().stream(), world.otherTypes.apply(id).stream())
                .toList();
    }

    @Override
    void onGroupLeft(int store) {
        stores.remove(store);
        groupsLeft++;
    }

    private GroupType<?, Long, Long> describe(Ledger.Kind kind) {
        Codec<Long> numbers = Codec.int64();
        HostInvariantChecker witness = world.witness;
        return switch (kind) {
            case SMALL, LARGE ->
                GroupType.of(
                        kind.name(),
                        name -> new Ledger(witness, opens(name), kind == Ledger.Kind.LARGE),
                        Ledger.COMMANDS,
                        numbers);
            case HOLDING ->
                GroupType.of(kind.name(), name -> new Ledger.Holding(witness, opens(name)), Ledger.COMMANDS, numbers);
            case TIMED ->
                GroupType.of(kind.name(), name -> new Ledger.Timed(witness, opens(name)), Ledger.COMMANDS, numbers);
            case STORED -> GroupType.stored(kind.name(), this::openStore, Ledger.COMMANDS, numbers);
        };
    }

    private Ledger.Stored openStore(String name, int number) {
        Ledger.Commit found = stores.getOrDefault(number, Ledger.Commit.NONE);
        return new Ledger.Stored(world.witness, opens(name), found, commit -> stores.put(number, commit));
    }

    /**
     * Returns the id of the group for which the host is creating a state machine. Returns 0 if the host needs the state
     * machine only to verify a snapshot.
     */
    private int opens(String name) {
        GroupChecker group = opening(name);
        return group == null ? 0 : group.id;
    }

    @SuppressWarnings("unchecked") // Every state machine here is a ledger.
    GroupType<Ledger, Long, Long> type(Ledger.Kind kind) {
        return (GroupType<Ledger, Long, Long>) requireNonNull(types.get(kind));
    }

    /**
     * {@return the group that has the given name and uses a {@link Ledger} as its state machine, or null if it does not
     * run on this host}
     */
    HostedGroup.@Nullable Open<Ledger, Long, Long> open(String name) {
        HostedGroup<Ledger, Long, Long> group = isUp() ? calls().find(typeOf(name), name) : null;
        return group == null ? null : group.running();
    }

    Ledger ledger(String name) {
        return requireNonNull(open(name), "the group does not run on this host").machine();
    }

    Replica replica(String name) {
        return requireNonNull(open(name), "the group does not run on this host")
                .node()
                .replica();
    }

    GroupType<Ledger, Long, Long> typeOf(String name) {
        GroupEntry entry = runtime().catalog().group(name);
        return type(entry == null ? Ledger.Kind.SMALL : Ledger.Kind.valueOf(entry.type()));
    }
}
