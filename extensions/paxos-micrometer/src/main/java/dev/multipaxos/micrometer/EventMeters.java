package dev.multipaxos.micrometer;

import dev.multipaxos.Consistency;
import dev.multipaxos.NodeMeter;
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

/** Records each event of a node or a host, as it occurs, in the counters and timers of a registry. */
final class EventMeters implements NodeMeter {

    private final StatusGauges statusGauges;
    private final Failures failures;
    private final Timer propose;
    private final Map<Consistency, Timer> reads = new EnumMap<>(Consistency.class);
    private final Timer apply;
    private final DistributionSummary batchCommands;
    private final DistributionSummary batchBytes;
    private final Timer fsync;
    private final Timer snapshot;
    private final DistributionSummary snapshotBytes;
    private final Counter leaderChanges;
    private final Counter disconnects;
    private final Counter transfers;
    private final Counter brokenTransfers;

    EventMeters(StatusGauges statusGauges, MeterSet meterSet) {
        this.statusGauges = statusGauges;
        this.failures = new Failures(meterSet, "paxos.calls.failed", Tags.empty());
        this.propose = meterSet.timer("paxos.propose", "Latency of commands, from proposal to result", Tags.empty());
        for (Consistency each : Consistency.values()) {
            reads.put(
                    each,
                    meterSet.timer("paxos.read", "Latency of reads", Tags.of("consistency", MeterSet.tagValue(each))));
        }
        this.apply = meterSet.timer("paxos.apply", "Time to apply the commands of a slot", Tags.empty());
        this.batchCommands = meterSet.sizes("paxos.batch.commands", null, "Number of commands per slot");
        this.batchBytes = meterSet.sizes("paxos.batch.size", "bytes", "Total size of the commands per slot");
        this.fsync = meterSet.timer("paxos.journal.fsync", "Latency of journal fsync calls", Tags.empty());
        this.snapshot = meterSet.timer("paxos.snapshot", "Time to write a snapshot", Tags.empty());
        this.snapshotBytes = meterSet.sizes("paxos.snapshot.size", "bytes", "Size of the snapshots written");
        this.leaderChanges = meterSet.counter(
                "paxos.leader.changes",
                "Number of times that the leader known to the node changed or was lost",
                Tags.empty());
        this.disconnects =
                meterSet.counter("paxos.peer.disconnects", "Number of lost connections to peers", Tags.empty());
        this.transfers = transfers(meterSet, "whole");
        this.brokenTransfers = transfers(meterSet, "broken");
    }

    private static Counter transfers(MeterSet meterSet, String end) {
        return meterSet.counter(
                "paxos.snapshot.transfers",
                "Number of snapshot transfers to or from the node; the tag 'end' is 'whole' for"
                        + " a success and 'broken' for a failure",
                Tags.of("end", end));
    }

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
        fsync.record(nanos, TimeUnit.NANOSECONDS);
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
        statusGauges.membersChanged(members);
    }

    @Override
    public void snapshotTransferEnded(SnapshotTransfer transfer, boolean whole) {
        (whole ? transfers : brokenTransfers).increment();
    }
}
