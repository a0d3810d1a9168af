package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.testkit.Bank.Trait;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One {@link Bank} on nodes or on hosts, with memory for disks. Changed settings apply to the next start. */
final class Banks implements AutoCloseable {
    static final String GROUP = "bank";

    enum Kind {
        NODES,
        HOSTS
    }

    /**
     * A running node or host.
     *
     * @param failure completes if the host or its group stops
     */
    record Member(
            LocalGroup<Long, String> group,
            Supplier<CompletableFuture<Long>> snapshot,
            Runnable close,
            @Nullable PaxosHost host,
            CompletableFuture<Throwable> failure) {}

    final LocalNetwork network = new LocalNetwork(1);
    final Map<Integer, MemoryStorage> disks = new TreeMap<>();
    int version;
    int responseFormat;
    Retention retention = Retention.defaults();
    Runnable beforeFactory = () -> {};

    private final Kind kind;
    private final Membership membership;
    private final Map<Integer, GroupType<Bank, Long, String>> types = new TreeMap<>();
    private final Map<Integer, Bank> machines = new ConcurrentHashMap<>();
    private final Map<Integer, Member> running = new TreeMap<>();

    /** Starts a new cluster, and waits until all members serve. */
    Banks(Kind kind, int size, Trait... traits) {
        this.kind = kind;
        this.membership = Membership.of(IntStream.rangeClosed(1, size)
                .mapToObj(id -> id + "=local:" + id)
                .toArray(String[]::new));
        IntStream.rangeClosed(1, size).forEach(id -> start(id, traits));
        PaxosHost host = member(1).host();
        if (host != null) {
            host.create(type(1, Set.of(traits)), GROUP, size).join();
        }
        running.keySet().forEach(this::awaitCurrent);
    }

    Membership membership() {
        return membership;
    }

    GroupType<Bank, Long, String> type(int id, Set<Trait> traits) {
        return types.computeIfAbsent(
                id,
                none -> GroupType.of(
                        "bank",
                        name -> {
                            beforeFactory.run();
                            return newBank(id, traits);
                        },
                        Codec.int64(),
                        Bank.RESPONSES));
    }

    private Bank newBank(int id, Set<Trait> traits) {
        Bank bank = new Bank(traits);
        machines.put(id, bank);
        return bank;
    }

    Member start(int id, Trait... traits) {
        stop(id);
        types.remove(id);
        Member member = kind == Kind.NODES ? startNode(id, Set.of(traits)) : startHost(id, Set.of(traits));
        running.put(id, member);
        return member;
    }

    /** A node that is no initial member joins through node 1. */
    private Member startNode(int id, Set<Trait> traits) {
        var builder = PaxosNode.builder(newBank(id, traits), Codec.int64(), Bank.RESPONSES);
        PaxosNode<Long, String> node = (id <= membership.members().size()
                        ? builder.member(id, membership)
                        : builder.join(new dev.multipaxos.Member(id, "local:" + id), "local:1"))
                .storage(disk(id))
                .transport(transport(id))
                .timing(Timing.defaults().withCallDeadline(LONG))
                .retention(retention)
                .version(version)
                .responseFormat(responseFormat)
                .start();
        return new Member(node, node::snapshot, node::close, null, new CompletableFuture<>());
    }

    private Member startHost(int id, Set<Trait> traits) {
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        PaxosHost host = PaxosHost.builder()
                .types(type(id, traits))
                .member(id, membership)
                .storage(disk(id))
                .transport(transport(id))
                .timing(Timing.defaults().withCallDeadline(LONG))
                .version(version)
                .responseFormat(responseFormat)
                .listener(new HostListener() {
                    @Override
                    public void groupStopped(String group, Throwable cause) {
                        failure.complete(cause);
                    }

                    @Override
                    public void stopped(Throwable cause) {
                        failure.complete(cause);
                    }
                })
                .start();
        var group = host.group(type(id, traits), GROUP);
        return new Member(group, group::snapshot, host::close, host, failure);
    }

    /** A member closes its transport when its event loop has ended, and before it waits for its state machine. */
    private Transport transport(int id) {
        return new ForwardingTransport(network.transport(id)) {
            @Override
            public void close() {
                super.close();
                machines.values().forEach(bank -> bank.closing.complete(true));
            }
        };
    }

    MemoryStorage disk(int id) {
        return disks.computeIfAbsent(id, none -> new MemoryStorage());
    }

    /** Restarts a member with a release that must be refused, and returns the reason. */
    String refusal(int id, Trait... traits) {
        if (kind == Kind.NODES) {
            PaxosException.StartFailed failed =
                    catchThrowableOfType(PaxosException.StartFailed.class, () -> start(id, traits));
            assertThat(failed).as("the failure of the start").isNotNull();
            return String.valueOf(failed.getMessage());
        }
        Member member = start(id, traits);
        CompletableFuture<?> read = member.group().reader(Bank.class).read(Consistency.LOCAL, bank -> true);
        Cluster.await(() -> member.failure().isDone() || (read.isDone() && !read.isCompletedExceptionally()));
        assertThat(member.failure()).as("the failure of the group").isDone();
        stop(id);
        return String.valueOf(member.failure().join().getMessage());
    }

    Member member(int id) {
        return requireNonNull(running.get(id));
    }

    /** {@return the last state machine that a member has created} */
    Bank machine(int id) {
        return requireNonNull(machines.get(id));
    }

    String deposit(int id, long amount) {
        return member(id).group().propose(amount).join();
    }

    /** Makes three deposits of 10. */
    void depositThirty(int id) {
        for (int i = 0; i < 3; i++) {
            deposit(id, 10);
        }
    }

    /** Waits until a member has executed all acknowledged commands. */
    void awaitCurrent(int id) {
        member(id)
                .group()
                .reader(Bank.class)
                .read(Consistency.LINEARIZABLE, bank -> true)
                .join();
    }

    long snapshot(int id) {
        return member(id).snapshot().get().join();
    }

    /** Stops a member, and discards all that it has not synced. */
    void crash(int id) {
        disks.put(id, disk(id).crash());
        stop(id);
    }

    void stop(int id) {
        Member member = running.remove(id);
        if (member != null) {
            member.close().run();
        }
    }

    @Override
    public void close() {
        disks.keySet().forEach(this::stop);
    }
}
