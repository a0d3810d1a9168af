package dev.multipaxos.testkit.sim;

import dev.multipaxos.Consistency;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.wire.catalog.GroupEntry;

/** A remote client of one group on hosts. */
final class HostedGroupClient extends RemoteClient {

    private static final int PAUSE_MICROS_MAX = 60_000;

    private final WorkloadHosts world;
    private final WorkloadGroup group;
    private final HostLoad load;

    HostedGroupClient(WorkloadHosts world, WorkloadGroup group, HostLoad load) {
        super(
                world,
                group.load,
                group.checker.id,
                new Pace(PAUSE_MICROS_MAX, world.elections(2).toNanos() / 1_000, SessionRules.STANDARD),
                world.random.split(),
                FIRST_ID);
        this.world = world;
        this.group = group;
        this.load = load;
    }

    @Override
    boolean mayCall() {
        return load.mayCall();
    }

    @Override
    void recordCall(Load.Call call, boolean isRead) {
        group.recordCall(call, isRead);
    }

    @Override
    Consistency consistency(long call) {
        return Consistency.LINEARIZABLE;
    }

    /**
     * Returns whether the faults have ended and the client's group is removed or being removed. While faults are
     * injected, the client keeps calling a removed group, to check that the group does not serve it.
     */
    @Override
    boolean isObsolete() {
        if (!world.faultsStopped() || world.up().isEmpty()) {
            return false;
        }
        GroupEntry entry = world.catalog().group(hostedGroup());
        return entry == null || entry.ending();
    }
}
