package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupType;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.testkit.sim.AutomaticProcess.Config;
import dev.multipaxos.testkit.sim.DiscoveredProcess.Application;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** A new cluster of simulated hosts that is restored from the {@link Ledger}s of another simulation. */
final class RestoredHosts {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** Continues the count and the hash of a {@link Ledger}, without that simulation's checks. */
    static final class Copy implements StateMachine<Long, Long> {
        long count;
        long hash;

        @Override
        public Long apply(Context at, Long command) {
            hash = GroupMachine.hash(hash, at, command.intValue());
            return ++count;
        }

        @Override
        public Snapshot snapshot() {
            List<Long> state = List.of(0L, count, hash);
            return out -> {
                for (long number : state) {
                    new DataOutputStream(out).writeLong(number);
                }
            };
        }

        @Override
        public void restore(InputStream in) throws IOException {
            DataInputStream data = new DataInputStream(in);
            data.skipNBytes(Long.BYTES);
            count = data.readLong();
            hash = data.readLong();
            data.readAllBytes();
        }
    }

    private final AddressNetwork network = new AddressNetwork(Duration.ZERO);
    private final GroupType<Copy, Long, Long> type;
    private final Application<Long, Long> application;
    private final SplittableRandom random;
    private final Map<Integer, DiscoveredProcess<Long, Long>> hosts = new TreeMap<>();

    RestoredHosts(SimulatedHosts<?> old, String typeName, Restoration restoration, List<Integer> ids)
            throws IOException {
        random = old.random.split();
        type = GroupType.of(typeName, _ -> new Copy(), Ledger.COMMANDS, Codec.int64());
        application = new Application<>(type, null, old.limits, old.timing);
        List<Member> members =
                ids.stream().map(id -> new Member(id, "new" + id + ":1")).toList();
        List<String> addresses = members.stream().map(Member::address).toList();
        for (Member member : members) {
            SimulatedDisk disk = new SimulatedDisk("disk");
            FileStorage storage =
                    FileStorage.on(disk, Runnable::run, random::nextLong).withSegmentBytes(32 << 10);
            restoration.restore(member.id(), Membership.of(members), "restored", storage);
            start(member.id(), new Config(member.address(), addresses, "", disk, true));
        }
    }

    private void start(int id, Config config) {
        hosts.put(id, new DiscoveredProcess<>(config, config.address(), application, false, network, random.split()));
    }

    void restart(int id) {
        DiscoveredProcess<Long, Long> process = requireNonNull(hosts.get(id));
        process.kill();
        start(id, process.config);
    }

    HostRuntime host(int id) {
        DiscoveredProcess<Long, Long> process = requireNonNull(hosts.get(id));
        await("host " + id + " is ready", process::isReady);
        return process.host();
    }

    /** {@return the replica of a group on a host, once it has every acknowledged command} */
    Copy read(int id, String name) {
        HostRuntime host = host(id);
        return await(host.calls()
                .whenOpen(
                        type,
                        name,
                        TIMEOUT,
                        (open, left) ->
                                open.node().read(Freshness.of(Consistency.LINEARIZABLE), _ -> open.machine(), left)));
    }

    long propose(int id, String name) {
        return await(host(id).calls()
                .whenOpen(type, name, TIMEOUT, (open, left) -> open.node().propose(1L, left)));
    }

    /** {@return the hosts that run a replica of a group} */
    List<Integer> running(String name) {
        return hosts.keySet().stream()
                .filter(id -> host(id).groups().stream()
                        .map(HostedGroup::entry)
                        .anyMatch(entry -> entry.name().equals(name)))
                .toList();
    }

    <T> T await(CompletableFuture<T> call) {
        await("a call completes", call::isDone);
        return call.join();
    }

    private void await(String what, BooleanSupplier isTrue) {
        long until = network.nanoTime() + TIMEOUT.toNanos();
        while (!isTrue.getAsBoolean()) {
            Checks.check(network.nanoTime() < until, () -> "restored hosts: timed out waiting until " + what);
            network.pass(application.timing().tick());
            do {
                hosts.values().forEach(DiscoveredProcess::step);
            } while (network.deliver());
        }
    }
}
