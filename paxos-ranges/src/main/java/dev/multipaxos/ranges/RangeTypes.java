package dev.multipaxos.ranges;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.ranges.machine.DirectoryMachine;
import dev.multipaxos.ranges.machine.RangeMachine;
import dev.multipaxos.ranges.proto.RangesProto.Answer;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.upkeep.Hosting;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Messages;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Defines a server's two group types, the directory and the ranges. It also lets the maintenance tasks access the
 * host's groups of these types. Thread-safe.
 */
final class RangeTypes {

    final GroupType<DirectoryMachine, Request, Answer> directory;
    final GroupType<RangeMachine, Request, Answer> ranges;
    private final int replicas; // 0 selects the host's default

    /** Null until the host has started. The first state machines are created before then. */
    private volatile @Nullable PaxosHost started;

    RangeTypes(IntervalClock clock, int replicas) {
        this.replicas = replicas;
        this.directory = GroupType.of(
                GroupNames.DIRECTORY_TYPE,
                name -> new DirectoryMachine(() -> HostGroups.reading(clock)),
                Messages.REQUESTS,
                Messages.ANSWERS);
        this.ranges = GroupType.of(
                GroupNames.RANGE_TYPE,
                name -> new RangeMachine(name, () -> status(name)),
                Messages.REQUESTS,
                Messages.ANSWERS);
    }

    private Optional<GroupStatus> status(String name) {
        PaxosHost host = started;
        return host == null ? Optional.empty() : host.group(ranges, name).status();
    }

    Hosting on(PaxosHost host) {
        started = host;
        CompletableFuture<Integer> self = host.assignedId();
        return new Hosting() {
            @Override
            public List<Led> led() {
                return Hosting.led(self.isCompletedExceptionally() ? 0 : self.getNow(0), host.groups());
            }

            @Override
            public CompletableFuture<?> create(int group) {
                GroupType<?, Request, Answer> type = group == GroupNames.DIRECTORY ? directory : ranges;
                String name = GroupNames.of(group);
                return replicas == 0 ? host.create(type, name) : host.create(type, name, replicas);
            }

            @Override
            public CompletableFuture<?> remove(int range) {
                return host.remove(GroupNames.of(range));
            }
        };
    }
}
