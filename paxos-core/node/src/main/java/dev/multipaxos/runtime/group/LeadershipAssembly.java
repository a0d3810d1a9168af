package dev.multipaxos.runtime.group;

import dev.multipaxos.core.Replica;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.cluster.leadership.AdmissionControl;
import dev.multipaxos.runtime.cluster.leadership.FastFailover;
import dev.multipaxos.runtime.cluster.leadership.FitnessReports;
import dev.multipaxos.runtime.cluster.leadership.LeaderFitness;
import dev.multipaxos.runtime.cluster.leadership.Leadership;
import dev.multipaxos.runtime.cluster.leadership.SlowdownDetector;
import dev.multipaxos.runtime.cluster.leadership.VoteObstacles;
import dev.multipaxos.runtime.group.environment.Environment;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import org.jspecify.annotations.Nullable;

/** Wires the components that track the leader, and that decide whether this member leads and accepts values. */
final class LeadershipAssembly {
    final Leadership leadership;
    final AdmissionControl admissionControl;
    final VoteObstacles voteObstacles;
    final LeaderFitness fitness;
    final @Nullable SlowdownDetector slowdowns; // null in a hosted group
    final FastFailover failover;

    LeadershipAssembly(
            GroupContext context,
            JournalQueue storage,
            PeerAssembly peers,
            ApplyAssembly apply,
            ProtocolAssembly protocol,
            Snapshots snapshots,
            CallAssembly calls) {
        Environment environment = context.environment();
        TurnClock clock = context.clock();
        PeerNetwork network = peers.network;
        Driver driver = protocol.driver;
        Replica replica = driver.replica();
        FitnessReports reports = protocol.fitnessReports;
        leadership = new Leadership(
                context.node(),
                new Leadership.Parts(
                        driver,
                        network,
                        reports,
                        calls.batcher,
                        calls.forwarder,
                        calls.intake,
                        apply.proposals,
                        protocol.reads,
                        calls.leaderCalls,
                        calls.services,
                        calls.clients,
                        peers.featureLevelUpgrade,
                        environment.listener(),
                        environment.meters()),
                clock);
        admissionControl = new AdmissionControl(
                context.settings(),
                new AdmissionControl.Parts(
                        replica,
                        driver,
                        storage,
                        apply.applier,
                        calls.batcher,
                        apply.proposals,
                        calls.clients,
                        snapshots,
                        environment.listener(),
                        environment,
                        reports,
                        network),
                leadership,
                clock);
        voteObstacles =
                new VoteObstacles(replica, leadership, admissionControl, apply.applier.stall(), apply.check, reports);
        fitness = new LeaderFitness(
                replica,
                network.addresses(),
                leadership,
                admissionControl::isBehind,
                apply.check,
                context.settings().timing(),
                reports,
                clock);
        slowdowns = environment.isHosted()
                ? null
                : new SlowdownDetector(
                        replica,
                        network.addresses(),
                        reports,
                        calls.batcher,
                        environment.requestBudget()::rejected,
                        clock.deadlines());
        failover = new FastFailover(driver, network, admissionControl.disks(), reports);
    }
}
