package dev.multipaxos.runtime.group;

import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.ViewStateMachine;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.calls.CallOutcomes;
import dev.multipaxos.runtime.calls.ClientOutcomes;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.calls.ProposalOutcomes;
import dev.multipaxos.runtime.calls.ProposeCall;
import dev.multipaxos.runtime.cluster.leadership.ApplyTimer;
import dev.multipaxos.runtime.cluster.startup.RecoveredState;
import dev.multipaxos.runtime.group.environment.Environment;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.state.checkpoint.CheckpointStore;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.runtime.state.execution.SlotExecution;
import dev.multipaxos.runtime.state.execution.SnapshotRestorer;
import dev.multipaxos.runtime.state.store.QueryRunner;
import dev.multipaxos.runtime.state.store.StoreLifecycle;
import dev.multipaxos.sender.ClientSession;
import dev.multipaxos.spi.SnapshotStore;
import java.util.Objects;
import java.util.SplittableRandom;

/** Wires the jobs that run the state machine, and the calls that wait for their results. */
final class ApplyAssembly {
    final PendingProposals proposals;
    final ClientOutcomes outcomes;
    final CommandCheck check;
    final SnapshotStore snapshotStore;
    final ApplyTimer timer;
    final Applier applier;

    ApplyAssembly(GroupContext context, RecoveredState recovered, SlotExecution slots) {
        Execution<?, ?> execution = context.execution();
        Mailbox<EventDispatcher> mailbox = context.mailbox();
        ClientSession<ProposeCall<?>> session =
                new ClientSession<>(context.wiring().sessions().window());
        proposals = proposals(context, session);
        outcomes = new ClientOutcomes(context.gatheredBytesMax(), context.responseBytesMax(), mailbox);
        check = new CommandCheck(mailbox, context.time()::nanoTime);
        snapshotStore = snapshotStore(context);
        enableViews(context);
        timer = new ApplyTimer(slots, context.time());
        applier = new Applier(
                timer,
                new SnapshotRestorer(snapshotStore, context.identity().bootstrapConfig(), execution),
                recovered.durable().executed(),
                new CallOutcomes(new ProposalOutcomes(session, mailbox), outcomes),
                mailbox,
                context.environment().meters(),
                context.time()::nanoTime,
                timer.stall());
        applier.begin(recovered.initialSnapshotState().snapshot().slot(), context.replayNanos());
    }

    private static PendingProposals proposals(GroupContext context, ClientSession<ProposeCall<?>> session) {
        NodeIdentity identity = context.identity();
        Environment environment = context.environment();
        SplittableRandom random =
                new SplittableRandom(identity.storageId() ^ identity.bootCount() ^ environment.sessionSeed());
        PendingProposals proposals = new PendingProposals(
                session,
                () -> random.nextLong() | Long.MIN_VALUE,
                context.retryNanos(),
                context.wiring().sessions(),
                context.time().nanoTime());
        if (!environment.renewsIdleSession()) {
            proposals.letSessionLapse();
        }
        return proposals;
    }

    private static SnapshotStore snapshotStore(GroupContext context) {
        SnapshotStore files = context.snapshots();
        return context.settings().stateMachine() instanceof CheckpointStateMachine<?, ?> machine
                ? new CheckpointStore(machine, files, context.time())
                : files;
    }

    private static void enableViews(GroupContext context) {
        if (context.settings().stateMachine() instanceof ViewStateMachine<?, ?, ?> machine) {
            Environment environment = context.environment();
            QueryRunner runner = new QueryRunner(
                    machine.concurrentQueries(),
                    environment.queryThreads(),
                    Objects.requireNonNullElseGet(environment.storeLifecycle(), StoreLifecycle::new),
                    failure -> context.mailbox().add(loop -> {
                        throw failure;
                    }));
            context.execution().enableViews(runner);
        }
    }
}
