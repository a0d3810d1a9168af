package dev.multipaxos;

import dev.multipaxos.NodeHealth.Problem;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.spi.DiskSpace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Makes of a node's status what an operator wants to know. */
final class Diagnosis {

    /** A disk that is merely busy answers sooner. */
    private static final Duration WRITE_MAX = Duration.ofMillis(500);

    /** A good one takes a hundredth of that. */
    private static final Duration SLOW_WRITE = Duration.ofMillis(100);

    /** As is said of the thread of the state machine: it must not wait for anything. */
    private static final Duration EXECUTION_MAX = Duration.ofSeconds(5);

    /** More than is under way where nothing is wrong. */
    static final long LAG_MAX = 10_000;

    /** Of what may wait, so many percent are nearly all. */
    private static final int BUSY_PERCENT = 90;

    private final NodeStatus status;
    private final List<Problem> problems = new ArrayList<>();

    private Diagnosis(NodeStatus status) {
        this.status = status;
    }

    static NodeHealth of(NodeStatus status) {
        Diagnosis diagnosis = new Diagnosis(status);
        if (status.role() == NodeStatus.Role.STOPPED) {
            diagnosis.lookAtTheEnd(status.failure());
        } else {
            diagnosis.lookAtOthers();
            diagnosis.lookAtTheDisk();
            diagnosis.lookAtTheState();
            diagnosis.lookAtTheLoad();
            diagnosis.problems.addAll(status.security().problems());
        }
        diagnosis.problems.sort(
                Comparator.comparing(problem -> !problem.reason().keepsFromWork()));
        return new NodeHealth(diagnosis.problems);
    }

    private void add(Reason reason, String what, String advice) {
        problems.add(new Problem(reason, what, advice));
    }

    private void lookAtTheEnd(@Nullable Throwable failure) {
        if (failure == null) {
            add(Reason.STOPPED, "it was closed", "Start a new one if that was not meant");
        } else {
            add(
                    Reason.STOPPED,
                    "it has stopped: " + failure,
                    "Remove the cause, and start the process again; the page on errors lists them");
        }
    }

    private void lookAtOthers() {
        List<Integer> awaited = status.membership().awaitedFounders();
        if (!awaited.isEmpty()) {
            add(
                    Reason.AWAITS_FOUNDERS,
                    "it starts for the first time, and waits until more than half of the other members run, of nodes "
                            + awaited,
                    "Start them, with the same list of members");
        } else if (status.leader() == 0) {
            List<Integer> away = status.membership().members().stream()
                    .filter(Predicate.not(status.peers().connected()::contains))
                    .filter(node -> node != status.node())
                    .toList();
            add(
                    Reason.NO_LEADER,
                    "it knows no leader" + (away.isEmpty() ? "" : ", and cannot reach nodes " + away),
                    away.isEmpty()
                            ? "An election takes a moment; if this lasts, compare which members each of them can reach"
                            : "Start them, or look at the network and at the log for refused connections");
        }
    }

    private void lookAtTheDisk() {
        NodeStatus.Storage storage = status.storage();
        DiskSpace disk = storage.disk();
        if (disk.level() != DiskSpace.Level.PLENTY) {
            add(
                    disk.isFull() ? Reason.DISK_FULL : Reason.DISK_LOW,
                    "its disk has room for " + disk.usableBytes() + " more bytes only"
                            + (disk.reason().isEmpty() ? "" : " (" + disk.reason() + ")"),
                    "Free space, or enlarge the volume; the node goes on by itself");
        }
        if (storage.writing().compareTo(WRITE_MAX) >= 0) {
            add(
                    Reason.DISK_HANGS,
                    "a write to its disk takes " + storage.writing().toMillis() + " ms so far",
                    "Look at the disk, and at what else uses it");
        }
    }

    private void lookAtTheState() {
        NodeStatus.Log log = status.log();
        long lag = log.knownUpTo() - log.executedSlot();
        if (log.rebuilding()) {
            add(
                    Reason.REBUILDING,
                    "it has lost a part of its log or its snapshot, and gets that back from other members",
                    "Wait, and look at the disk: it has damaged a file");
        }
        if (log.executing().compareTo(EXECUTION_MAX) >= 0) {
            add(
                    Reason.STATE_MACHINE_HANGS,
                    "its state machine has not finished a command for "
                            + log.executing().toSeconds() + " s",
                    "Take a thread dump, and see what the thread paxos-" + status.node() + "-apply is in");
        } else if (lag > LAG_MAX) {
            add(Reason.LAGS, "it lacks " + lag + " slots that others have" + remedy(), cause(lag));
        }
    }

    /** What is done about it already. */
    private String remedy() {
        return status.snapshot().transfers().stream()
                .filter(transfer -> transfer.to() == status.node())
                .findFirst()
                .map(transfer -> ", and gets a snapshot from node " + transfer.from() + ", " + transfer.bytes() + " of "
                        + transfer.totalBytes() + " bytes so far")
                .orElse(", and gets them from the others");
    }

    /** Where most of it waits, there is the cause; what waits for the disk has been told to the state machine. */
    private String cause(long lag) {
        NodeStatus.Log log = status.log();
        if ((log.chosenUpTo() - log.executedSlot()) * 2 > lag) {
            return "Its state machine is the slowest part: " + log.waitingBytes()
                    + " bytes wait for it. Make apply quicker";
        } else if (status.storage().writing().compareTo(SLOW_WRITE) >= 0) {
            return "Its disk is slow: look at what else uses it";
        }
        return "Wait while that becomes less; else the network to it is too slow, or its process has too little memory or CPU";
    }

    private void lookAtTheLoad() {
        NodeStatus.Load load = status.load();
        boolean many = load.pendingCalls() * 100L >= load.pendingCallsMax() * (long) BUSY_PERCENT;
        boolean large = load.memoryBytes() >= load.memoryBytesMax() / 100 * BUSY_PERCENT;
        if (many || large) {
            add(
                    Reason.BUSY,
                    many
                            ? load.pendingCalls() + " of " + load.pendingCallsMax() + " calls wait"
                            : "it holds " + load.memoryBytes() + " of " + load.memoryBytesMax() + " bytes",
                    "Have fewer calls open at a time; further ones are refused soon");
        }
    }
}
