package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.GroupType;
import dev.multipaxos.ManagedStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StoreFactory;
import dev.multipaxos.ranges.machine.DiskRanges;
import dev.multipaxos.ranges.machine.RangeMachine;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.testkit.ranges.MemoryRangeStore;
import dev.multipaxos.testkit.ranges.RangeHistoryChecker;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The group type for the ranges (groups that each store a span of keys) of one simulated host. At first, the host keeps
 * the ranges' state in the heap. At a randomly chosen start, it switches to a store. The replicas report each executed
 * command to the checker.
 */
final class HostedRangeType {

    private final RangeHistoryChecker checker;
    private final SplittableRandom random;
    private final Map<Long, MemoryRangeStore> stores = new HashMap<>(); // A new data directory gets a new store.
    private @Nullable DiskRanges onDisk;
    private GroupType<?, Request, Response> type;

    HostedRangeType(RangeHistoryChecker checker, SplittableRandom random) {
        this.checker = checker;
        this.random = random;
        this.type = GroupType.of(
                        GroupNames.RANGE_TYPE,
                        name -> new Watched(new RangeMachine(name, Optional::empty)),
                        Messages.REQUESTS,
                        Messages.RESPONSES)
                .withFeatureLevel(Messages.FORMAT_2_LEVEL);
    }

    /** {@return the type for a start of the host} */
    GroupType<?, ?, ?> start() {
        if (random.nextBoolean()) {
            type = GroupType.stored(GroupNames.RANGE_TYPE, new Stores(), Messages.REQUESTS, Messages.RESPONSES)
                    .withFeatureLevel(Messages.FORMAT_2_LEVEL);
        }
        return type;
    }

    @SuppressWarnings("unchecked") // Callers use only the methods of StateMachine.
    GroupType<StateMachine<Request, Response>, Request, Response> current() {
        return (GroupType<StateMachine<Request, Response>, Request, Response>) type;
    }

    void tick() {
        if (onDisk != null) {
            onDisk.tick();
        }
    }

    private final class Stores implements StoreFactory<WatchedOnDisk> {
        @Override
        public Set<Integer> attach(long storageId) throws IOException {
            onDisk = new DiskRanges(
                    stores.computeIfAbsent(storageId, first -> new MemoryRangeStore(random)),
                    1024L << random.nextInt(12),
                    name -> Optional::empty);
            return onDisk.attach(storageId);
        }

        @Override
        public WatchedOnDisk make(String group, int store) {
            return new WatchedOnDisk(requireNonNull(onDisk).make(group, store));
        }

        @Override
        public void delete(int store) {
            requireNonNull(onDisk).delete(store);
        }
    }

    private class Watched implements StateMachine<Request, Response> {
        private final StateMachine<Request, Response> range;

        Watched(StateMachine<Request, Response> range) {
            this.range = range;
        }

        @Override
        public Response apply(Context at, Request command) {
            Response answer = range.apply(at, command);
            checker.executed(command, answer);
            return answer;
        }

        @Override
        public Response query(Request query) {
            return range.query(query);
        }

        @Override
        public OptionalLong digest(Context at) {
            return range.digest(at);
        }

        @Override
        public Snapshot snapshot() {
            return range.snapshot();
        }

        @Override
        public void restore(InputStream in) throws IOException {
            range.restore(in);
        }
    }

    private final class WatchedOnDisk extends Watched implements ManagedStateMachine<Request, Response> {
        private final ManagedStateMachine<Request, Response> stored;

        WatchedOnDisk(ManagedStateMachine<Request, Response> stored) {
            super(stored);
            this.stored = stored;
        }

        @Override
        public long open(Consumer<Entry> entries) throws IOException {
            return stored.open(entries);
        }

        @Override
        public void executed(long slot, List<Entry> changed) {
            stored.executed(slot, changed);
        }

        @Override
        public long durableSlot() {
            return stored.durableSlot();
        }

        @Override
        public CompletableFuture<?> requestFlush() {
            return stored.requestFlush();
        }

        @Override
        public void install(long slot, List<Entry> entries, InputStream in) throws IOException {
            stored.install(slot, entries, in);
        }

        @Override
        public void restore(InputStream in) {
            stored.restore(in);
        }

        @Override
        public void close() {
            stored.close();
        }
    }
}
