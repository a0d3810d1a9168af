package dev.multipaxos.testkit.sim;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.HostHeartbeat;
import dev.multipaxos.wire.peer.PeerCodec;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Simulated hosts for tests of single scenarios. Their groups run a {@link Ledger}, whose state a test can inspect and
 * manipulate. {@code -Dhosts.trace=true} prints every step.
 */
final class SteppedHosts extends SimulatedHosts<SteppedHost> implements TimeSource {

    private static final int HOSTS_MAX = 64;

    IntFunction<List<GroupType<?, ?, ?>>> otherTypes = host -> List.of(); // called at each start of a host

    List<Ledger.Kind> kinds = List.of(Ledger.Kind.values()); // those of the groups that a load creates

    private int calls;

    SteppedHosts(long seed) {
        super(seed, HOSTS_MAX);
        if (Boolean.getBoolean("hosts.trace")) {
            observer().keep(1, step -> System.out.println(Trace.line(step)));
        }
    }

    /**
     * {@return whether a frame (network message) belongs to one of the application's groups} The other frames are the
     * heartbeats between hosts, and the frames of the catalog, which is the internal group that lists all groups.
     */
    static boolean isOfGroup(Bytes frame) {
        try {
            return !HostHeartbeat.isIn(frame) && PeerCodec.address(frame).group() != BootstrapConfig.CATALOG;
        } catch (WireException e) {
            throw new AssertionError(e);
        }
    }

    /** {@return the protocol message in a frame of one of the application's groups; null for any other frame} */
    static @Nullable Message messageIn(Bytes frame) {
        return decoded(frame) instanceof Message message && isOfGroup(frame) ? message : null;
    }

    /** {@return the protocol or control message in a frame between peers; null for the heartbeat of a host} */
    static @Nullable Object decoded(Bytes frame) {
        HostInvariantChecker.Content content = new HostInvariantChecker.Content();
        try {
            if (!HostHeartbeat.isIn(frame)) {
                PeerCodec.decode(frame, content);
            }
        } catch (WireException e) {
            throw new AssertionError(e);
        }
        return content.decoded;
    }

    @Override
    SteppedHost newHost(int id, @Nullable JoinConfig joinConfig) {
        return new SteppedHost(this, id, joinConfig);
    }

    @Override
    GroupType<?, ?, ?> typeFor(SimulatedHost at, String name, SplittableRandom choice) {
        Ledger.Kind kind = kinds.get(choice.nextInt(kinds.size()));
        // Only the first ten groups, whose names are g0 to g9, may have large snapshots.
        return host(at.id).type(kind == Ledger.Kind.LARGE && name.length() > 2 ? Ledger.Kind.SMALL : kind);
    }

    @Override
    GroupType<?, ?, ?> fillerType(SimulatedHost at) {
        return host(at.id).type(Ledger.Kind.SMALL);
    }

    // ---- time

    @Override
    public long currentTimeMillis() {
        return 1_700_000_000_000L + now() / 1_000;
    }

    void later(long nanos, Runnable action) {
        after((nanos + 999) / 1_000, action);
    }

    /** Advances the clock without running events, as if the current step took this long. */
    void spend(Duration time) {
        advanceTo(now() + time.toNanos() / 1_000);
    }

    // ---- groups

    /** Creates a group on three hosts, waits for its leader, and returns the group's id. */
    int create(Ledger.Kind kind, String name) {
        SteppedHost at = up().get(0);
        int id = await(at.calls().create(at.type(kind), name, 3));
        await(name + " has a leader", TIMEOUT, () -> leader(name) != 0);
        return id;
    }

    /** Creates small groups on three hosts each, waits until they are quiescent, and returns their names. */
    List<String> createMany(int count) {
        List<String> names = IntStream.range(0, count).mapToObj(i -> "g" + i).toList();
        names.stream()
                .map(name -> host(1).calls().create(host(1).type(Ledger.Kind.SMALL), name, 3))
                .toList()
                .forEach(this::await);
        await("all groups have leaders", TIMEOUT, () -> names.stream().allMatch(name -> leader(name) != 0));
        awaitQuiescence();
        return names;
    }

    @Override
    CompletableFuture<Long> propose(int at, String name, Duration deadline) {
        boolean setsTimer = isInjecting() && random.nextInt(8) == 0;
        return propose(at, name, setsTimer ? Duration.ofNanos(randomMicros(random) * 1_000) : Duration.ZERO, deadline);
    }

    CompletableFuture<Long> propose(int at, String name, Duration timer, Duration deadline) {
        return call(host(at), name, deadline, (open, left) -> {
            GroupChecker checker = open.machine().checker();
            int call = calls++;
            checker.recordCall(call, false);
            return open.node().propose(Ledger.command(call, timer), left).whenComplete((count, failure) -> {
                if (failure == null || (failure instanceof PaxosException known && !known.mayHaveBeenApplied())) {
                    checker.ended(call, count);
                }
            });
        });
    }

    @Override
    CompletableFuture<Long> read(int at, String name, Duration deadline) {
        return call(host(at), name, deadline, (open, left) -> {
            Ledger ledger = open.machine();
            int call = calls++;
            ledger.checker().recordCall(call, true);
            Function<StateMachine.Context, Long> query = context -> {
                ledger.checker().read(call, ledger.count);
                return ledger.count;
            };
            return open.node().read(Freshness.of(Consistency.LINEARIZABLE), query, left);
        });
    }

    /** Makes a call on a group. If the group is not open on the host yet, the call waits for it to open. */
    private static CompletableFuture<Long> call(
            SteppedHost at,
            String name,
            Duration deadline,
            BiFunction<HostedGroup.Open<Ledger, Long, Long>, Duration, CompletableFuture<Long>> call) {
        HostedGroup.Open<Ledger, Long, Long> open = at.open(name);
        return open == null ? at.calls().whenOpen(at.typeOf(name), name, deadline, call) : call.apply(open, deadline);
    }
}
