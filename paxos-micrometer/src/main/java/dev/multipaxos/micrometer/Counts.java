package dev.multipaxos.micrometer;

import dev.multipaxos.Consistency;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.SnapshotTransfer;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** What happens at a node between two looks: counted in a registry as it does. */
final class Counts implements NodeMeter {

    private final PaxosNode<?, ?> node;
    private final Series series;
    private final Looks looks;
    private final Failures failures;
    private final Timer propose;
    private final Map<Consistency, Timer> reads = new EnumMap<>(Consistency.class);
    private final Timer apply;
    private final DistributionSummary batchCommands;
    private final DistributionSummary batchBytes;
    private final Timer force;
    private final Timer snapshot;
    private final DistributionSummary snapshotBytes;
    private final Counter leaderChanges;
    private final Counter disconnects;
    private final Counter transfers;
    private final Counter brokenTransfers;

    /** Registers all metrics of the node. */
    Counts(PaxosNode<?, ?> node, Series series) {
        this.node = node;
        this.series = series;
        this.looks = new Looks(node, series);
        this.failures = new Failures(series, "paxos.calls.failed", Tags.empty());
        this.propose = series.timer("paxos.propose", "From a command to its answer", Tags.empty());
        for (Consistency each : Consistency.values()) {
            reads.put(
                    each,
                    series.timer("paxos.read", "From a read to its answer", Tags.of("consistency", Series.word(each))));
        }
        this.apply = series.timer("paxos.apply", "To execute the commands of a slot", Tags.empty());
        this.batchCommands = series.sizes("paxos.batch.commands", null, "Commands in a slot");
        this.batchBytes = series.sizes("paxos.batch.size", "bytes", "Commands in a slot");
        this.force = series.timer("paxos.force", "To force the journal to the disk", Tags.empty());
        this.snapshot = series.timer("paxos.snapshot", "To write a snapshot", Tags.empty());
        this.snapshotBytes = series.sizes("paxos.snapshot.size", "bytes", "Snapshots that were written");
        this.leaderChanges = series.counter(
                "paxos.leader.changes", "How often the node followed another leader, or none", Tags.empty());
        this.disconnects = series.counter("paxos.peer.disconnects", "Connections that were lost", Tags.empty());
        this.transfers = transfers(series, "whole");
        this.brokenTransfers = transfers(series, "broken");
    }

    private static Counter transfers(Series series, String end) {
        return series.counter(
                "paxos.snapshot.transfers",
                "Snapshots that were on their way to or from the node",
                Tags.of("end", end));
    }

    /** Begins to count. */
    void begin() {
        node.addMeter(this);
        looks.lookAtMembers(); // behind that, so that no change is missed
    }

    /** Counts no more, and takes everything out of the registry. */
    void end() {
        node.removeMeter(this);
        series.end();
    }

    // ---- what the node tells

    @Override
    public void commandAnswered(long nanos) {
        propose.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void readAnswered(Consistency consistency, long nanos) {
        Objects.requireNonNull(reads.get(consistency)).record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void callFailed(Throwable cause) {
        failures.count(cause);
    }

    @Override
    public void slotExecuted(long slot, int commands, int bytes, long nanos) {
        apply.record(nanos, TimeUnit.NANOSECONDS);
        batchCommands.record(commands);
        batchBytes.record(bytes);
    }

    @Override
    public void journalForced(long nanos) {
        force.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void snapshotWritten(long bytes, long nanos) {
        snapshot.record(nanos, TimeUnit.NANOSECONDS);
        snapshotBytes.record((double) bytes);
    }

    @Override
    public void leaderChanged(int leader) {
        leaderChanges.increment();
    }

    @Override
    public void peerDisconnected(int peer) {
        disconnects.increment();
    }

    @Override
    public void membersChanged(Set<Integer> members, boolean settled) {
        looks.membersChanged(members);
    }

    @Override
    public void snapshotTransferEnded(SnapshotTransfer transfer, boolean whole) {
        (whole ? transfers : brokenTransfers).increment();
    }
}
