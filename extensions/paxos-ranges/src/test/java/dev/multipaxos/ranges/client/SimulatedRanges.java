package dev.multipaxos.ranges.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.ranges.machine.DirectoryMachine;
import dev.multipaxos.ranges.machine.RangeMachine;
import dev.multipaxos.ranges.machine.ReplicaHost;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.upkeep.Hosting;
import dev.multipaxos.ranges.upkeep.Maintenance;
import dev.multipaxos.ranges.upkeep.Policy;
import dev.multipaxos.ranges.wire.GroupNames;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * The real state machines and maintenance of one host, in simulated time and without faults. Each group has a single
 * replica, and each request takes the same time. Runs on the test's thread.
 */
final class SimulatedRanges implements Hosting {

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final Duration DEADLINE = Duration.ofSeconds(10);

    private record Event(long nanos, long order, Runnable action) {}

    private record At(long slot, Instant logTime) implements StateMachine.Context {}

    private final Queue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::nanos).thenComparingLong(Event::order));
    private final Map<Integer, StateMachine<Request, Response>> machines = new TreeMap<>();
    private final Map<Integer, Duration> ahead = new HashMap<>();
    private final SplittableRandom random = new SplittableRandom(1);
    private final long oneWayNanos;
    private final RangeClient server;
    private long nanos;
    private long order;

    SimulatedRanges(Duration roundTrip) {
        this.oneWayNanos = roundTrip.toNanos() / 2;
        Policy byHand = new Policy(Long.MAX_VALUE, Long.MAX_VALUE, Duration.ofDays(1), Duration.ofDays(1));
        this.server = client();
        tick(new Maintenance(server.caller, this, byHand));
    }

    static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private void tick(Maintenance maintenance) {
        maintenance.tick();
        later(Maintenance.TICK.toNanos(), () -> tick(maintenance));
    }

    RangeClient client() {
        return client(new Link());
    }

    RangeClient client(Link link) {
        return new RangeClient(new Caller(link, null, DEADLINE));
    }

    /** Splits the last range at each key. The ranges are numbered from 1 in key order. */
    void split(String... keys) {
        for (String key : keys) {
            await(new RangeAdmin(client().caller).split(bytes(key), Duration.ofMinutes(5)));
        }
    }

    /** Moves a range's log time into the future, as a leader with a wrong clock does. */
    void setAhead(int range, Duration lead) {
        ahead.put(range, lead);
    }

    void pass(Duration time) {
        await(new Link().sleep(time.toNanos()));
    }

    <T> T await(CompletableFuture<T> result) {
        for (long start = nanos; !result.isDone(); ) {
            assertThat(Duration.ofNanos(nanos - start)).as("simulated wait").isLessThan(Duration.ofHours(1));
            Event next = events.remove();
            nanos = next.nanos();
            next.action().run();
        }
        return result.join();
    }

    private void later(long delayNanos, Runnable action) {
        events.add(new Event(nanos + delayNanos, order++, action));
    }

    private Interval now() {
        long micros = RangeMachine.micros(START.plusNanos(nanos));
        return Interval.newBuilder().setEarliest(micros).setLatest(micros).build();
    }

    @Override
    public List<Led> led() {
        return machines.keySet().stream()
                .filter(group -> group != GroupNames.DIRECTORY)
                .map(range -> new Led(range, 0, true))
                .toList();
    }

    @Override
    public CompletableFuture<?> create(int group) {
        machines.putIfAbsent(
                group,
                group == GroupNames.DIRECTORY
                        ? new DirectoryMachine(this::now, () -> true)
                        : new RangeMachine(GroupNames.of(group), hostOf(group)));
        return Futures.done();
    }

    private ReplicaHost hostOf(int range) {
        return new ReplicaHost() {
            @Override
            public Optional<GroupStatus> status() {
                return Optional.empty();
            }

            @Override
            public void advanceClock(int source) {
                server.advanceClockForReader(range, source);
            }
        };
    }

    @Override
    public CompletableFuture<?> remove(int range) {
        machines.remove(range);
        return Futures.done();
    }

    /** One process's access to the groups. */
    class Link implements Groups {

        /** A dead process sends nothing. */
        boolean isDead;

        @Override
        public CompletableFuture<Response> propose(int group, Request command) {
            return call(group, machine -> {
                Instant logTime = START.plusNanos(nanos).plus(ahead.getOrDefault(group, Duration.ZERO));
                return machine.apply(new At(order, logTime), command);
            });
        }

        @Override
        public CompletableFuture<Response> read(int group, Reach reach, Request query) {
            return call(group, machine -> machine.query(query));
        }

        private CompletableFuture<Response> call(
                int group, Function<StateMachine<Request, Response>, Response> request) {
            if (isDead) {
                return new CompletableFuture<>();
            }
            return sleep(oneWayNanos)
                    .thenApply(arrived -> Optional.ofNullable(machines.get(group))
                            .map(request)
                            .orElseThrow(() -> new PaxosException.NotHere("there is no group " + group, List.of())))
                    .thenCompose(answer -> sleep(oneWayNanos).thenApply(returned -> answer));
        }

        @Override
        public CompletableFuture<Void> sleep(long delayNanos) {
            CompletableFuture<Void> slept = new CompletableFuture<>();
            later(delayNanos, () -> slept.complete(null));
            return slept;
        }

        @Override
        public long nanoTime() {
            return nanos;
        }

        @Override
        public long random() {
            return random.nextLong();
        }
    }
}
