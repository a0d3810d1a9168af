package dev.multipaxos.operator.backup;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.BackupResult;
import dev.multipaxos.operator.ClusterSurvey.Entry;
import dev.multipaxos.operator.backup.SnapshotCopy.Source;
import dev.multipaxos.operator.format.BackupCipher;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.remote.ClusterProbe;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.stored.BackupHeader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Takes one backup of a cluster. Owned by one thread.
 *
 * <ol>
 *   <li>Every responding member that has a state machine is asked to pass a read barrier. A member passes once a quorum
 *       has confirmed that the member has all acknowledged commands.
 *   <li>The healthiest member that has passed the barrier takes a snapshot, and that snapshot is copied.
 *   <li>If that member fails, the backup starts over with the remaining members.
 * </ol>
 */
public final class BackupTask implements BackupWriter {

    /** The outcome of a read barrier on one member. {@code failure} is empty if the member passed the barrier. */
    private record Barrier(Entry member, long slot, String failure) {}

    private final ClusterProbe probe;
    private final BackupSettings options;
    // Maps the id of a member to the reason why copying from it failed.
    private final Map<Integer, String> failed = new LinkedHashMap<>();

    BackupTask(ClusterProbe probe, BackupSettings options) {
        this.probe = probe;
        this.options = options;
    }

    @Override
    public Taken write(OutputStream out, @Nullable FileChannel file, BackupLease lease) throws IOException {
        BackupCipher.Key key = BackupCipher.Key.current(options.keys());
        while (true) {
            long startMillis = System.currentTimeMillis();
            Barrier barrier = select();
            if (barrier.slot() == 0) {
                throw new PaxosException.Unavailable(
                        "no backup was taken: " + barrier.member().reachedAt() + " has not applied any command yet");
            }
            Source source = new Source(
                    barrier.member().reachedAt(),
                    barrier.slot(),
                    startMillis,
                    !barrier.failure().isEmpty());
            SnapshotCopy copy = new SnapshotCopy(probe, source, lease, options.progress());
            try {
                BackupHeader header = copy.write(out, key);
                return new Taken(
                        header,
                        new BackupResult(header.slot(), source.member(), source.isStale(), key == null ? "" : key.id()),
                        "");
            } catch (PaxosException.Unavailable | SnapshotCopy.CopyAborted e) {
                if (file != null) {
                    file.truncate(0);
                } else if (copy.hasWritten()) {
                    throw e;
                }
                lease.close();
                failed.put(barrier.member().id(), String.valueOf(e.getMessage()));
            }
        }
    }

    /**
     * {@return the member to copy from} A member that failed the barrier is selected only if stale backups are allowed.
     */
    private Barrier select() throws IOException {
        long deadline = System.nanoTime() + probe.requests().timeout().toNanos();
        List<Barrier> barriers;
        do {
            barriers = passBarriers(candidates(), deadline);
            for (Barrier barrier : barriers) {
                if (barrier.failure().isEmpty()) {
                    return barrier;
                }
            }
            if (barriers.stream().map(Barrier::failure).allMatch(this::isPermanent)) {
                throw new PaxosException.Unavailable(barriers.stream()
                        .map(barrier -> barrier.member().reachedAt() + ": " + barrier.failure())
                        .collect(Collectors.joining("\n")));
            }
            Waits.pause(AdminClient.RETRY_MILLIS);
        } while (System.nanoTime() - deadline < 0);
        if (options.allowsStale()) {
            return barriers.stream()
                    .max(Comparator.comparingLong(Barrier::slot))
                    .orElseThrow();
        }
        throw new PaxosException.Unavailable("no backup was taken: no quorum confirmed within "
                + Waits.text(probe.requests().timeout()) + " that a member has all acknowledged commands:"
                + barriers.stream().map(BackupTask::line).collect(Collectors.joining()) + failedCopies()
                + "\nRestore the quorum. If that is impossible, allow a stale backup (--allow-stale), which"
                + " may lack acknowledged commands");
    }

    private boolean isPermanent(String failure) {
        return RefusalTexts.isDenial(failure)
                || (failure.contains(RefusalTexts.TOO_OLD_FOR_OPERATOR) && !options.allowsStale());
    }

    private static String line(Barrier barrier) {
        NodeStatus status = barrier.member().status();
        return "\n  " + barrier.member().reachedAt() + ": "
                + (status != null && status.leader() == 0 ? "it knows no leader" : barrier.failure());
    }

    private List<Entry> candidates() throws IOException {
        List<Entry> sources;
        try {
            // After a failed copy, wait up to the full timeout for the other members. Otherwise a quick response from
            // the failed member could end the survey before they respond.
            sources = probe.sources(id -> !failed.isEmpty() && !failed.containsKey(id));
        } catch (PaxosException.Unavailable e) {
            throw failed.isEmpty() ? e : new PaxosException.Unavailable(e.getMessage() + failedCopies());
        }
        List<Entry> candidates = sources.stream()
                .filter(member -> !failed.containsKey(member.id()))
                .toList();
        if (candidates.isEmpty()) {
            throw new PaxosException.Unavailable("no member could provide a backup:" + failedCopies());
        }
        return candidates;
    }

    private String failedCopies() {
        return failed.values().stream().map(why -> "\n  " + why).collect(Collectors.joining());
    }

    /** {@return an outcome for each candidate, in the order of the candidates} */
    private List<Barrier> passBarriers(List<Entry> candidates, long deadline) throws IOException {
        BlockingQueue<Barrier> arrivals = new LinkedBlockingQueue<>();
        for (Entry member : candidates) {
            CompletableFuture<?> unused = probe.requests()
                    .readIndex(member.reachedAt())
                    .handle((slot, failure) -> arrivals.add(
                            failure == null
                                    ? new Barrier(member, slot, "")
                                    : unconfirmed(member, Waits.reason(member.reachedAt(), failure))));
        }
        Map<Integer, Barrier> outcomes = new HashMap<>();
        long until =
                deadline - System.nanoTime() > probe.graceNanos() ? deadline : System.nanoTime() + probe.graceNanos();
        while (outcomes.size() < candidates.size()) {
            Barrier barrier = Waits.poll(arrivals, until);
            if (barrier == null) {
                break;
            }
            outcomes.put(barrier.member().id(), barrier);
            if (barrier.failure().isEmpty() && until - System.nanoTime() > probe.graceNanos()) {
                until = System.nanoTime() + probe.graceNanos();
            }
        }
        return candidates.stream()
                .map(member -> outcomes.getOrDefault(member.id(), unconfirmed(member, "the confirmation timed out")))
                .toList();
    }

    private static Barrier unconfirmed(Entry member, String why) {
        return new Barrier(member, ClusterProbe.executedSlot(member), why);
    }
}
