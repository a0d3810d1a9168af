package dev.multipaxos.micrometer;

import dev.multipaxos.Consistency;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.SnapshotTransfer;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.concurrent.TimeUnit;

/**
 * Records the operations of all groups of one type, and adds them to the totals of their host. Thread-safe.
 */
final class GroupTypeMeters implements NodeMeter {

    private final EventMeters total;
    private final Failures failures;
    private final Timer propose;
    private final Timer read;
    private final Timer apply;
    private final Timer snapshot;
    private final Counter commands;
    private final Counter leaderChanges;

    GroupTypeMeters(MeterSet meterSet, String type, EventMeters total) {
        this.total = total;
        Tags tags = Tags.of("type", type);
        failures = new Failures(meterSet, "paxos.host.calls.failed", tags);
        propose = meterSet.timer(
                "paxos.host.propose", "Latency of commands proposed by this process, from proposal to result", tags);
        read = meterSet.timer("paxos.host.read", "Latency of reads by this process", tags);
        apply = meterSet.timer("paxos.host.apply", "Time to apply the commands of a slot", tags);
        snapshot = meterSet.timer("paxos.host.snapshot", "Time to write a snapshot", tags);
        commands = meterSet.counter("paxos.host.commands", "Number of commands in the applied slots", tags);
        leaderChanges = meterSet.counter(
                "paxos.host.leader.changes",
                "Number of times that the known leader of a group changed or was lost",
                tags);
    }

    @Override
    public void commandAnswered(long nanos) {
        total.commandAnswered(nanos);
        propose.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void readAnswered(Consistency consistency, long nanos) {
        total.readAnswered(consistency, nanos);
        read.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void callFailed(Throwable cause) {
        total.callFailed(cause);
        failures.count(cause);
    }

    @Override
    public void slotExecuted(long slot, int count, int bytes, long nanos) {
        total.slotExecuted(slot, count, bytes, nanos);
        apply.record(nanos, TimeUnit.NANOSECONDS);
        commands.increment(count);
    }

    @Override
    public void snapshotWritten(long bytes, long nanos) {
        total.snapshotWritten(bytes, nanos);
        snapshot.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void leaderChanged(int leader) {
        leaderChanges.increment();
    }

    @Override
    public void snapshotTransferEnded(SnapshotTransfer transfer, boolean whole) {
        total.snapshotTransferEnded(transfer, whole);
    }
}
