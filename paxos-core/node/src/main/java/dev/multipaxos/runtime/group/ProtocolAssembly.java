package dev.multipaxos.runtime.group;

import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.cluster.leadership.FitnessReports;
import dev.multipaxos.runtime.cluster.startup.ProtocolNumbers;
import dev.multipaxos.runtime.cluster.startup.RecoveredState;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.journal.LogReader;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.snapshot.TransferJob;
import dev.multipaxos.runtime.state.clock.LeaseClock;
import dev.multipaxos.runtime.state.divergence.BuildFingerprint;
import dev.multipaxos.runtime.state.divergence.DivergenceDetector;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.runtime.state.execution.DigestAccumulator;
import java.util.function.IntPredicate;

/**
 * Wires the replica to the components that carry out its effects, including reads and catch-up, and to the components
 * that compare it with the other replicas.
 */
final class ProtocolAssembly {
    final LeaseClock lease;
    final TransferJob transfers;
    final LogReader reader;
    final PendingReads reads;
    final Driver driver;
    final DivergenceDetector divergenceDetector;
    final FitnessReports fitnessReports;

    ProtocolAssembly(
            GroupContext context,
            RecoveredState recovered,
            JournalQueue storage,
            PeerAssembly peers,
            ApplyAssembly apply) {
        GroupConfig<?, ?> settings = context.settings();
        NodeIdentity identity = context.identity();
        Wiring wiring = context.wiring();
        Applier applier = apply.applier;
        lease = lease(context, recovered);
        transfers = transfers(context, storage, peers, apply);
        reader = new LogReader(
                settings.storage(),
                settings.group(),
                recovered.lost(),
                recovered.silentUpTo(),
                context.mailbox(),
                transfers);
        reads = new PendingReads(
                peers.network.outbox(),
                applier,
                lease,
                context.deadlines(),
                context.retryNanos(),
                context.heartbeatNanos(),
                identity.firstNumber());
        Replica replica = new Replica(
                context.node(),
                identity.storageId(),
                wiring.configuration(ProtocolNumbers.configuration(identity.bootstrapConfig())),
                wiring.parameters(ProtocolNumbers.parameters(settings, identity, context.levels())),
                recovered.durable());
        driver = new Driver(
                replica,
                wiring.journal(storage, this::reportDurable),
                wiring.network(peers.flow),
                wiring.application(new Application(context.node(), context.time(), applier, reads, reader)));
        context.deadlines().whileActive(nowNanos -> peers.flow.maintain(replica));
        peers.featureLevelUpgrade.observe(
                context.execution().identity()::instanceId,
                () -> replica.isLeader() && applier.executedUpTo() >= replica.slotIn() - 1);
        divergenceDetector = divergenceDetector(
                context,
                new DivergenceContext(
                        replica, peers.network, storage, context.environment().listener()));
        fitnessReports = new FitnessReports(
                settings.timing(),
                replica,
                peers.network,
                apply.timer,
                applier::finishedUpTo,
                storage::writingNanos,
                context.clock());
    }

    private void reportDurable(long ticket) {
        driver.durable(ticket);
    }

    private static LeaseClock lease(GroupContext context, RecoveredState recovered) {
        Register members = context.execution().members().now();
        // A node that is rebuilding has lost its membership changes along with its state.
        boolean alwaysAlone = members.version() == 0
                && members.isOnly(context.node())
                && !recovered.durable().isRebuilding();
        return new LeaseClock(
                context.time(),
                // a node that has always been the only member has granted no lease
                alwaysAlone ? 0 : context.settings().timing().lease().toNanos(),
                alwaysAlone ? 0 : recovered.journalMetadata().leaseNanosMax());
    }

    private static TransferJob transfers(
            GroupContext context, JournalQueue storage, PeerAssembly peers, ApplyAssembly apply) {
        IntPredicate isReachable = peers.network.links()::isReachable;
        TransferJob transfers = new TransferJob(
                context.identity(),
                context.settings(),
                apply.snapshotStore,
                storage.writer(),
                Math.min(GroupContext.PART_BYTES_MAX, context.payloadBytesMax()),
                apply.applier::covered,
                isReachable.and(context.environment()::isPlaced),
                context.mailbox(),
                context.wiring().transferTime());
        if (context.settings().stateMachine() instanceof CheckpointStateMachine<?, ?> machine) {
            // Delete the snapshot files whose slots are already durable in the state machine's own store, such as the
            // snapshot of a restored backup.
            transfers.discardBefore(machine.durableSlot() + 1);
        }
        return transfers;
    }

    private static DivergenceDetector divergenceDetector(GroupContext context, DivergenceContext member) {
        long millis = context.wiring().intervalMillis();
        boolean hasState = !context.execution().isWitness();
        if (millis > 0) {
            DigestAccumulator digestAccumulator = new DigestAccumulator(
                    context.settings().stateMachine(), millis, context.time(), context.mailbox()::add);
            digestAccumulator.keepMarks(context.environment().digestMarks());
            context.execution().enableDigests(digestAccumulator);
        }
        return new DivergenceDetector(
                context.node(),
                millis > 0 && hasState ? context.environment().program() : new BuildFingerprint(0, false),
                GroupOpener.responseFormat(context.settings(), context.wiring()),
                millis * 1_000_000 / 2,
                context.execution().history(),
                member,
                context.deadlines());
    }

    /** Handles the replica's effects other than disk writes and network messages. */
    private record Application(int node, TimeSource time, Applier apply, PendingReads reads, LogReader reader)
            implements Driver.Application {

        @Override
        public void execute(long slot, Value value) {
            apply.execute(slot, value);
        }

        @Override
        public void readReady(long token, long slot) {
            reads.readReady(token, slot, node);
        }

        @Override
        public void readRefused(long token) {
            reads.readRefused(token, time.nanoTime());
        }

        @Override
        public void readLog(int to, long fromSlot, long toSlot, int maxBytes) {
            reader.read(to, fromSlot, toSlot, maxBytes);
        }
    }
}
