package dev.multipaxos.runtime.status;

import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Slowdown;
import dev.multipaxos.StoreStatus;
import dev.multipaxos.runtime.cluster.membership.FaultTolerance;
import dev.multipaxos.runtime.cluster.startup.PortCheck;
import dev.multipaxos.runtime.state.execution.ApplyStall;
import dev.multipaxos.runtime.state.store.LostData;
import dev.multipaxos.spi.ClientConnections;
import dev.multipaxos.spi.DiskSpace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Derives the health of a node or a host from its status. The health consists of the current problems and advice for
 * the operator. For a host, this class checks {@link HostStatus#catalog} like the status of a node, and {@link
 * HostDiagnosis} adds further checks.
 */
public final class Diagnosis {

    /** A write that lasts this long counts as stalled. A disk that is merely busy completes writes sooner. */
    private static final Duration WRITE_MAX = Duration.ofMillis(500);

    /** A write that lasts this long counts as slow. A fast disk needs about a hundredth of this time. */
    private static final Duration SLOW_WRITE = Duration.ofMillis(100);

    /**
     * The maximum lag of a healthy node, in slots. This limit is higher than the number of slots that are in flight
     * during normal operation.
     */
    static final long LAG_MAX = 10_000;

    /** The maximum lag of a healthy node, in time. */
    private static final Duration LAG_TIME_MAX = Duration.ofSeconds(10);

    /** A node counts as busy when its pending requests or its memory use reach this percentage of their limit. */
    private static final int BUSY_PERCENT = 90;

    /** Health warns when the connected clients reach this percentage of the transport's limit. */
    private static final int CLIENTS_PERCENT = 90;

    static final String COMMIT_ADVICE = "Check the health and the load of the members that are named, and their"
            + " connections in both directions. If your code hangs, take a thread dump";

    static final String DIVERGENCE_ADVICE = "Check that apply and digest are deterministic, and that restore reads"
            + " every field. Until then, restart no member whose state is correct (docs/guide/differing-copies.md)";

    private final NodeStatus status;
    private final @Nullable HostStatus host;
    private final String noun;
    private final List<Finding> problems = new ArrayList<>();

    private Diagnosis(NodeStatus status, @Nullable HostStatus host) {
        this.status = status;
        this.host = host;
        this.noun = host == null ? "node" : "host";
    }

    public static List<Finding> of(NodeStatus status) {
        return of(new Diagnosis(status, null));
    }

    public static List<Finding> of(HostStatus status) {
        return of(new Diagnosis(status.catalog(), status));
    }

    private static List<Finding> of(Diagnosis diagnosis) {
        NodeStatus status = diagnosis.status;
        if (status.role() == NodeStatus.Role.STOPPED) {
            diagnosis.reportStop(status.failure());
        } else {
            diagnosis.checkPeers();
            diagnosis.checkAddressList();
            diagnosis.checkDisk();
            diagnosis.checkApplyProgress();
            diagnosis.checkCommits();
            diagnosis.checkDivergence();
            diagnosis.checkZones();
            diagnosis.checkLoad();
            diagnosis.checkClientConnections();
            diagnosis.checkSlowdowns();
            diagnosis.checkPorts();
            if (diagnosis.host != null) {
                diagnosis.problems.addAll(HostDiagnosis.of(diagnosis.host));
            } else {
                diagnosis.problems.addAll(WorkDiagnosis.ofCursors(status));
            }
            diagnosis.problems.addAll(WorkDiagnosis.ofWork(status));
            diagnosis.problems.addAll(StoreDiagnosis.of(status));
            diagnosis.problems.addAll(SecurityDiagnosis.of(status.security()));
        }
        diagnosis.problems.sort(
                Comparator.comparing(problem -> !problem.reason().keepsFromWork()));
        return diagnosis.problems;
    }

    private void add(Reason reason, String what, String advice) {
        problems.add(new Finding(reason, what, advice));
    }

    private void reportStop(@Nullable Throwable failure) {
        if (failure == null) {
            add(Reason.STOPPED, "the " + noun + " was closed", "Start a new " + noun + " if this was not intended");
        } else {
            add(
                    Reason.STOPPED,
                    "the " + noun + " has stopped: " + failure,
                    failure instanceof PaxosException.StorageRefused
                            ? "A restart alone does not help; see docs/guide/changing-members.md"
                            : "Fix the cause and restart the process; docs/guide/errors.md lists the causes");
        }
    }

    private void checkPeers() {
        List<Integer> awaited = status.membership().awaitedFounders();
        List<Integer> away = status.membership().members().stream()
                .filter(Predicate.not(status.peers().connected()::contains))
                .filter(node -> node != status.node())
                .toList();
        // A rebuilding member may have lost the change that added it, and then only appears to be joining.
        if (!status.membership().joining().isEmpty() && !status.log().rebuilding()) {
            add(
                    Reason.JOINING,
                    "the " + noun + " is waiting for its cluster: "
                            + status.membership().joining() + incomingSnapshot().orElse(""),
                    "It keeps trying. Do not delete the directories of other " + noun
                            + "s; docs/guide/bootstrap.md explains each cause");
        } else if (!awaited.isEmpty()) {
            add(
                    Reason.AWAITS_FOUNDERS,
                    "the " + noun + " is bootstrapping and needs more than half of the other initial members to be"
                            + " running; it is waiting for " + noun + "s " + awaited,
                    "Start those " + noun
                            + "s with the same list of members. After a restore, all need the same backup and --founding name");
        } else if (status.leader() == 0) {
            boolean servesGroups = servesGroups();
            String what = servesGroups
                    ? "the catalog has no leader, so no group can be created, moved or removed"
                    : "no leader is known";
            add(
                    servesGroups ? Reason.CATALOG_NO_LEADER : Reason.NO_LEADER,
                    what + (away.isEmpty() ? "" : ", and " + noun + "s " + away + " are unreachable"),
                    away.isEmpty()
                            ? "An election may be in progress; if the problem persists, compare which"
                                    + " peers each member can reach. If the logs of a majority report lost records,"
                                    + " recover the cluster (docs/guide/recovery.md)"
                            : "Start those " + noun + "s, or check the network and search the log for refused"
                                    + " connections");
        } else if (host == null && !away.isEmpty()) { // A host reports HOSTS_UNREACHABLE instead.
            reportLostRedundancy(away);
        }
    }

    private boolean servesGroups() {
        return host != null && HostDiagnosis.knowsGroupLeader(host);
    }

    /** A member that is not ready for another reason may itself be the cause of the obstacle. */
    private void checkCommits() {
        String obstacle = status.log().commitObstacle();
        if (!obstacle.isEmpty()
                && problems.stream().noneMatch(problem -> problem.reason().keepsFromWork())) {
            add(
                    servesGroups() ? Reason.CATALOG_NO_LEADER : Reason.NO_LEADER,
                    (servesGroups() ? "no group can be created, moved or removed: " : "") + obstacle,
                    COMMIT_ADVICE);
        }
    }

    private void checkDivergence() {
        if (!status.log().divergence().isEmpty()) {
            add(Reason.REPLICAS_DIFFER, status.log().divergence(), DIVERGENCE_ADVICE);
        }
    }

    private void checkZones() {
        NodeStatus.Members members = status.membership();
        int zones = Set.copyOf(members.zones().values()).size();
        if (zones > 0 && zones < members.members().size() && spareMembers(List.of()) == 0) {
            add(
                    Reason.UNSAFE_ZONES,
                    "quorums count " + zones + " zones, so the loss of one member can stop the cluster, although a"
                            + " majority of its " + members.members().size() + " members would remain",
                    "Count members instead with `paxos members zones off`, or add members (docs/guide/zones.md)");
        }
    }

    /** {@return how many more members may fail} */
    private int spareMembers(List<Integer> away) {
        NodeStatus.Members members = status.membership();
        return FaultTolerance.of(
                        members.members(),
                        member -> members.zones().getOrDefault(member, ""),
                        Math.max(members.phase1(), members.phase2()),
                        away::contains)
                .machines();
    }

    private void reportLostRedundancy(List<Integer> away) {
        int spare = spareMembers(away);
        add(
                Reason.MEMBERS_UNREACHABLE,
                "members " + away + " are unreachable, so "
                        + (spare > 0 ? "only " + spare + " more may fail" : "one more failure can stop the cluster"),
                "Start those members or check the network, and stop no other member. Replace a member that is"
                        + " permanently lost");
    }

    private void checkAddressList() {
        NodeStatus.Members members = status.membership();
        List<Integer> unlisted = members.unlisted();
        List<Integer> voters =
                unlisted.stream().filter(members.members()::contains).toList();
        if (!voters.isEmpty()) {
            add(
                    Reason.ADDRESSES_INCOMPLETE,
                    "the address list of cluster(…) lacks members " + voters
                            + ", so the listed machines could bootstrap a second cluster if they lost their disks",
                    "Add the missing addresses to the list, and restart the " + noun);
        } else if (!unlisted.isEmpty() && members.joining().isEmpty()) {
            add(
                    Reason.ADDRESSES_INCOMPLETE,
                    "the address list of cluster(…) lacks this " + noun + ", which serves but does not vote yet",
                    "It votes after running for some minutes. If it is meant to stay, add its address to all lists");
        }
    }

    private void checkDisk() {
        NodeStatus.Storage storage = status.storage();
        DiskSpace disk = storage.disk();
        String obstacle = storage.trimObstacle();
        if (disk.level() != DiskSpace.Level.PLENTY) {
            add(
                    disk.isFull() ? Reason.DISK_FULL : Reason.DISK_LOW,
                    "the disk has only " + disk.usableBytes() + " bytes of free space"
                            + (disk.reason().isEmpty() ? "" : " (" + disk.reason() + ")"),
                    "Free up space or enlarge the volume; "
                            + (obstacle.isEmpty()
                                    ? "the " + noun + " recovers automatically"
                                    : "after that the " + noun + " recovers automatically, but fills the disk again"
                                            + " while its journal cannot be trimmed"));
        }
        if (!obstacle.isEmpty()) {
            add(
                    Reason.JOURNAL_UNTRIMMED,
                    "the journal cannot be trimmed: " + obstacle,
                    "Until then the journal grows, so watch the free disk space");
        }
        if (!storage.missingMarker().isEmpty()) {
            add(
                    Reason.STORAGE_DAMAGED,
                    "the file " + storage.missingMarker() + " of requireMarker is missing, so the " + noun
                            + " may be writing to the wrong volume, and cannot restart",
                    "Keep the " + noun + " running, and mount the volume again: it then writes its data there. Create"
                            + " the file only if the right volume is mounted");
        } else if (storage.damaged() && !status.log().rebuilding()) {
            add(
                    Reason.STORAGE_DAMAGED,
                    "files of the data directory or of a store were lost or corrupted, and are not replaced yet",
                    "Keep the " + noun + " running. Its log names the files, and the remedy if it cannot repair"
                            + " itself. If every member reports this, stop none that still serves the data");
        }
        if (storage.writing().compareTo(WRITE_MAX) >= 0) {
            add(
                    Reason.DISK_HANGS,
                    "a disk write has been in progress for " + storage.writing().toMillis() + " ms",
                    "Check the disk and the other processes that use it");
        }
    }

    private void checkApplyProgress() {
        NodeStatus.Log log = status.log();
        long lag = log.knownUpTo() - log.executedSlot();
        String replica = host == null ? "the node" : "the host's replica of the catalog";
        if (log.rebuilding()) {
            List<StoreStatus> stores = status.storage().stores();
            String store = host == null && !stores.isEmpty() ? stores.get(0).directory() : null;
            add(
                    Reason.REBUILDING,
                    replica + " has lost " + LostData.of(store, log.executedSlot())
                            + incomingSnapshot().orElse(", and must fetch that data from other members"),
                    "Start the other members if they are down, keep their directories, and wait for the rebuild to"
                            + " finish. "
                            + (store == null
                                    ? "Check the disk, because a file was corrupted or removed"
                                    : "Unless you have moved the store away, check its path and the disks")
                            + ". If every member lacks the data, put the files back or restore a backup. If that is"
                            + " impossible, or a majority stays in this state while all members run, use `paxos recover`"
                            + " (docs/guide/recovery.md)");
        }
        if (log.executing().toNanos() >= ApplyStall.HANG_NANOS) {
            add(
                    Reason.STATE_MACHINE_HANGS,
                    (host == null ? "the state machine" : replica) + " has not finished any command for "
                            + log.executing().toSeconds() + " s",
                    "Take a thread dump and inspect the stack of the thread paxos-" + status.node()
                            + (host == null ? "-apply" : "-catalog")
                            + ". If it is in snapshot(), make that method return quickly (docs/guide/snapshots.md). Wait if it"
                            + " is restoring a large snapshot");
        } else if (!log.rebuilding() && (lag > LAG_MAX || log.lag().compareTo(LAG_TIME_MAX) >= 0)) {
            add(
                    Reason.LAGS,
                    replica + " is " + lag + " slots"
                            + (log.lag().toSeconds() == 0
                                    ? ""
                                    : " and " + log.lag().toSeconds() + " s")
                            + " behind other members"
                            + incomingSnapshot().orElse(", and is catching up from them"),
                    cause(lag));
        }
    }

    /** Describes the snapshot that the node is receiving, as the end of a sentence. */
    private Optional<String> incomingSnapshot() {
        return status.snapshot().transfers().stream()
                .filter(transfer -> transfer.to() == status.node())
                .findFirst()
                .map(transfer -> ", and is receiving a snapshot from node " + transfer.from() + " (" + transfer.bytes()
                        + " of " + transfer.totalBytes() + " bytes)");
    }

    /**
     * Returns advice for the main cause of the lag. The possible causes are a slow state machine, a slow disk, and slow
     * fetching from other members.
     */
    private String cause(long lag) {
        NodeStatus.Log log = status.log();
        if ((log.chosenUpTo() - log.executedSlot()) * 2 > lag) {
            return "The state machine is the bottleneck: " + log.waitingBytes()
                    + " bytes are waiting to be applied. Make apply faster";
        } else if (status.storage().writing().compareTo(SLOW_WRITE) >= 0) {
            return "The disk is slow: check the other processes that use it";
        }
        return "Wait if the lag is decreasing; otherwise the network to this node is too slow, or the"
                + " process has too little memory or CPU";
    }

    /** Adds the slowdowns, except those of this node that another problem already describes. */
    private void checkSlowdowns() {
        for (Slowdown slowdown : status.peers().slowdowns()) {
            boolean isKnown = slowdown.member() == status.node()
                    && switch (slowdown.cause()) {
                        case APPLY_HANGS -> has(Reason.STATE_MACHINE_HANGS);
                        case DISK_HANGS -> has(Reason.DISK_HANGS);
                        case OVERLOADED -> has(Reason.BUSY);
                        default -> false;
                    };
            if (!isKnown) {
                add(reason(slowdown.cause()), slowdown.detail(), advice(slowdown));
            }
        }
    }

    private boolean has(Reason reason) {
        return problems.stream().anyMatch(problem -> problem.reason() == reason);
    }

    private static Reason reason(Slowdown.Cause cause) {
        return switch (cause) {
            case APPLY_HANGS, APPLY_SLOW, DISK_HANGS, DISK_SLOW, LAGS -> Reason.MEMBERS_SLOW;
            case LINK_SLOW, LINK_SILENT, LEADER_DISTANT -> Reason.LINKS_SLOW;
            case OVERLOADED -> Reason.BUSY;
        };
    }

    private String advice(Slowdown slowdown) {
        String member = noun + " " + slowdown.member();
        return switch (slowdown.cause()) {
            case APPLY_HANGS -> "Take a thread dump of " + member + ", and inspect the stack of its apply thread";
            case APPLY_SLOW -> "Check the CPU of " + member + ", and the store that its state machine uses";
            case DISK_HANGS, DISK_SLOW -> "Check the disk of " + member + ", and the other processes that use it";
            case LAGS -> "Wait if the lag is decreasing; otherwise check the health of " + member + " and its link";
            case LINK_SLOW ->
                "Check whether this process or " + member + " is short of CPU, because the round trip includes their"
                        + " waits for it. If neither is, check the load, the route and the packet loss of the link";
            case LINK_SILENT ->
                "Check whether " + member + " is paused or blocked on its disk, and check the firewalls and proxies"
                        + " on the way";
            case LEADER_DISTANT ->
                "The leadership moves by itself, unless it was transferred there in the last ten minutes"
                        + (host == null ? ". To keep it there, give " + member + " a higher priority" : "");
            case OVERLOADED -> "Reduce the rate of requests, or make the commands cheaper";
        };
    }

    private void checkLoad() {
        NodeStatus.Load load = status.load();
        boolean many = load.pendingCalls() * 100L >= load.pendingCallsMax() * (long) BUSY_PERCENT;
        boolean large = load.memoryBytes() >= load.memoryBytesMax() / 100 * BUSY_PERCENT;
        if (many || large) {
            add(
                    Reason.BUSY,
                    many
                            ? load.pendingCalls() + " of at most " + load.pendingCallsMax() + " requests are pending"
                            : "the " + noun + " holds " + load.memoryBytes() + " of at most " + load.memoryBytesMax()
                                    + " bytes in memory",
                    "Reduce the number of concurrent requests; further requests will soon be rejected");
        }
    }

    private void checkPorts() {
        if (!status.portGaps().isEmpty()) {
            add(Reason.SPI_INCOMPLETE, String.join("; ", status.portGaps()), PortCheck.ADVICE);
        }
    }

    private void checkClientConnections() {
        ClientConnections clients = status.load().clientConnections();
        if (clients.limit() > 0 && clients.open() * 100L >= clients.limit() * (long) CLIENTS_PERCENT) {
            add(
                    Reason.CLIENTS_NEAR_LIMIT,
                    clients.open() + " of at most " + clients.limit() + " client connections are open",
                    "Further clients need room on another member. Close unused clients, or raise"
                            + " NettyOptions.withClientConnectionsMax and the process's limit on file descriptors"
                            + " (ulimit -n)");
        }
    }
}
