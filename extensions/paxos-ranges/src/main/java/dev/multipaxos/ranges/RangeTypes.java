package dev.multipaxos.ranges;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.RangeClient;
import dev.multipaxos.ranges.machine.DirectoryMachine;
import dev.multipaxos.ranges.machine.DiskRanges;
import dev.multipaxos.ranges.machine.RangeMachine;
import dev.multipaxos.ranges.machine.ReplicaHost;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.upkeep.HeapGuard;
import dev.multipaxos.ranges.upkeep.HeapRanges;
import dev.multipaxos.ranges.upkeep.Hosting;
import dev.multipaxos.ranges.upkeep.Maintenance;
import dev.multipaxos.ranges.upkeep.Policy;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.service.HostUpkeep;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Defines a server's two group types: one for the ranges, and one for the directory. This class also lets the
 * maintenance tasks access the host's groups of these types. Thread-safe.
 */
final class RangeTypes {

    private static final long PIN_BYTES_ON_DISK = 4L << 30;

    final GroupType<DirectoryMachine, Request, Response> directory;
    final GroupType<?, Request, Response> ranges;
    private final int replicas; // 0 selects the host's default
    private final long heapBytes;
    private final HeapGuard heapGuard;
    private final @Nullable DiskRanges onDisk;

    /** Has a thread of its own, because a write to the store may block. */
    private final ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor(work -> {
        Thread thread = new Thread(work, "paxos-ranges-writer");
        thread.setDaemon(true);
        return thread;
    });

    // These fields are null until the host has started. The first state machines are created before then.
    private volatile @Nullable PaxosHost started;
    private volatile @Nullable Maintenance maintenance;
    private volatile @Nullable RangeClient ownClient;

    /** Refreshed with each maintenance tick, because the host's status is too costly to compute for each query. */
    private volatile List<Integer> unreachable = List.of();

    RangeTypes(IntervalClock clock, int replicas, @Nullable RangeStore store, long heapBytes) {
        this.replicas = replicas;
        this.heapBytes = heapBytes;
        this.heapGuard = new HeapGuard(heapBytes);
        this.directory = GroupType.of(
                        GroupNames.DIRECTORY_TYPE, new DirectoryFactory(clock), Messages.REQUESTS, Messages.RESPONSES)
                .withFeatureLevel(Messages.FORMAT_2_LEVEL);
        this.onDisk = store == null ? null : new DiskRanges(store, heapBytes, this::hostOf);
        this.ranges = onDisk != null
                ? GroupType.stored(GroupNames.RANGE_TYPE, onDisk, Messages.REQUESTS, Messages.RESPONSES)
                : GroupType.of(
                        GroupNames.RANGE_TYPE,
                        new HeapRanges(heapGuard, name -> new RangeMachine(name, hostOf(name))),
                        Messages.REQUESTS,
                        Messages.RESPONSES);
    }

    /** Creates the directory. The host also finds the upkeep of all ranges here. */
    private final class DirectoryFactory implements Function<String, DirectoryMachine>, HostUpkeep {
        private final IntervalClock clock;

        DirectoryFactory(IntervalClock clock) {
            this.clock = clock;
        }

        @Override
        public DirectoryMachine apply(String name) {
            return new DirectoryMachine(() -> HostGroups.reading(clock), RangeTypes.this::allReadFormat2);
        }

        @Override
        public boolean maintains(String group) {
            return GroupNames.isOfRanges(group);
        }

        @Override
        public List<String> problems() {
            Maintenance running = maintenance;
            return running == null ? List.of() : running.problems();
        }
    }

    private boolean allReadFormat2() {
        PaxosHost host = started;
        return host != null && host.featureLevel() >= Messages.FORMAT_2_LEVEL;
    }

    private ReplicaHost hostOf(String name) {
        return new ReplicaHost() {
            @Override
            public Optional<GroupStatus> status() {
                return RangeTypes.this.status(name);
            }

            @Override
            public List<Integer> unreachable() {
                return unreachable;
            }

            @Override
            public void advanceClock(int source) {
                RangeClient client = ownClient;
                if (client != null) {
                    client.advanceClockForReader(GroupNames.range(name), source);
                }
            }

            @Override
            public void onResized(long bytes, long overwrittenBytes) {
                if (onDisk == null) {
                    heapGuard.onResized(GroupNames.range(name), bytes, overwrittenBytes);
                }
            }

            @Override
            public long pinBytes() {
                return onDisk == null ? heapBytes / 4 : PIN_BYTES_ON_DISK;
            }
        };
    }

    /** Starts the maintenance, and the periodic work that limits the heap usage of the replicas. */
    void startUpkeep(PaxosHost host, HostGroups groups, Caller caller, Policy policy) {
        Maintenance created = new Maintenance(caller, on(host), policy);
        maintenance = created;
        ownClient = new RangeClient(caller);
        groups.repeat(
                () -> {
                    unreachable = host.status().unreachable();
                    created.tick();
                },
                Maintenance.TICK);
        if (onDisk == null) {
            heapGuard.start(caller, host.address());
            groups.repeat(
                    () -> heapGuard.tick(range -> status(GroupNames.of(range)).isPresent()), Maintenance.TICK);
        } else {
            var unused =
                    writer.scheduleWithFixedDelay(onDisk::tick, 0, DiskRanges.TICK.toNanos(), TimeUnit.NANOSECONDS);
        }
    }

    /** Closes the store. The host must have stopped. */
    void close() {
        writer.shutdown();
        if (onDisk != null) {
            onDisk.close();
        }
    }

    private Optional<GroupStatus> status(String name) {
        PaxosHost host = started;
        return host == null ? Optional.empty() : host.group(ranges, name).status();
    }

    private Hosting on(PaxosHost host) {
        started = host;
        CompletableFuture<Integer> self = host.assignedId();
        return new Hosting() {
            @Override
            public List<Led> led() {
                return Hosting.led(self.isCompletedExceptionally() ? 0 : self.getNow(0), host.groups());
            }

            @Override
            public CompletableFuture<?> create(int group) {
                GroupType<?, Request, Response> type = group == GroupNames.DIRECTORY ? directory : ranges;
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
