package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.calls.ReadCall;
import dev.multipaxos.runtime.calls.RemoteClients;
import dev.multipaxos.runtime.cluster.leadership.MetadataProposer;
import dev.multipaxos.runtime.cluster.leadership.PeerDiskStatus;
import dev.multipaxos.runtime.cluster.startup.StartupInfo;
import dev.multipaxos.runtime.replication.peer.AddressBook;
import dev.multipaxos.runtime.replication.peer.BootstrapBarrier;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.BootstrapConfig;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects and runs the components of automatic membership, for a node or for the catalog of a host. Every such member
 * serves the nodes that come to join. A member that was started with {@code cluster(…)} also joins by itself. Owned by
 * the event loop, except where stated otherwise.
 */
public final class AutomaticMembership implements Deadlines.Task {

    /** {@code executedMembers} returns the membership according to the executed slots, on any thread. */
    public record Parts(
            Replica replica,
            MemberChanges changes,
            MetadataProposer metadata,
            PendingReads reads,
            RemoteClients clients,
            PeerNetwork network,
            BootstrapBarrier barrier,
            PeerDiskStatus disks,
            Supplier<Register> executedMembers) {}

    private final Parts parts;
    private final AddressList list;
    private final Deadlines.Timer timer;
    private final JoinHistory history;
    private final @Nullable AutomaticJoin join;

    public AutomaticMembership(
            NodeIdentity identity,
            StartupInfo start,
            Transport transport,
            HostedReplicas replicas,
            Parts parts,
            TurnClock clock) {
        this.parts = parts;
        this.timer = clock.deadlines().whileActive(this);
        clock.deadlines().every(JoinHistory.INTERVAL_NANOS, this::observe);
        AddressBook addresses = parts.network().addresses();
        MemberChanges changes = parts.changes();
        AddressProbe probe = new AddressProbe(identity, parts.network().handshake(), transport, clock);
        this.list = new AddressList(identity, start.listed(), addresses, probe);
        this.history = new JoinHistory(addresses);
        this.join = start.cluster().isEmpty()
                ? null
                : new AutomaticJoin(
                        identity,
                        parts.replica(),
                        changes,
                        parts.metadata(),
                        addresses,
                        new Probation(identity, addresses, list, probe),
                        replicas);
        changes.admitJoinsBy(() -> new JoinRules(
                identity,
                parts.replica().register(),
                addresses,
                probe,
                replicas,
                parts.network().connected(),
                parts.disks().nodes(),
                changes::storage));
        parts.clients()
                .setDiscovery(new DiscoveryHandler(
                        start.cluster().isEmpty() ? identity.bootstrapConfig().name() : start.cluster(),
                        identity,
                        changes,
                        parts.network(),
                        parts.barrier(),
                        list,
                        history,
                        new IdAssigner(
                                identity.group() == BootstrapConfig.CATALOG,
                                changes,
                                parts.metadata(),
                                this::readMembers,
                                clock))::respond);
    }

    private CompletableFuture<Register> readMembers(long deadlineNanos) {
        RequestBudget own = new RequestBudget(1, 0); // The application's calls must not be able to block a join.
        own.enter(1, 0);
        ReadCall<Register> read = new ReadCall<>(
                own,
                Freshness.of(Consistency.LINEARIZABLE),
                at -> parts.executedMembers().get(),
                deadlineNanos);
        parts.reads().add(read.terms().guarantee(), read);
        return read.future();
    }

    @Override
    public void onDeadline(long nowNanos) {
        list.check();
        if (join != null && !join.isDone()) {
            join.checkTimeouts(nowNanos);
            timer.poll();
        }
    }

    private void observe(long nowNanos) {
        list.check(); // The responses to its requests are no input of the group.
        if (parts.replica().leader() != 0) {
            history.update(parts.replica().register(), parts.network(), nowNanos);
        }
    }

    /** {@return the task that makes this node a member; null unless it was started with {@code cluster(…)}} */
    public @Nullable AutomaticJoin join() {
        return join;
    }

    /** {@return the value of {@link dev.multipaxos.NodeStatus.Members#joining}} Any thread may call this. */
    public String joining() {
        return join == null ? "" : join.progress();
    }

    /** {@return the value of {@link dev.multipaxos.NodeStatus.Members#unlisted}} Any thread may call this. */
    public List<Integer> unlisted() {
        return Objects.requireNonNullElse(list.missing(), List.of());
    }

    /**
     * {@return whether a node is kept waiting for a vote, which may take minutes or need an operator} Any thread may
     * call this.
     */
    public boolean isKeptWaiting(int node) {
        return join != null && history.waiting().contains(node);
    }
}
