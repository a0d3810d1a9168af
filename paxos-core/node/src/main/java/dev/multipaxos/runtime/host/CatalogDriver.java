package dev.multipaxos.runtime.host;

import dev.multipaxos.GroupType;
import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.PaxosException;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.cluster.membership.AutomaticJoin;
import dev.multipaxos.runtime.cluster.membership.AutomaticMembership;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.host.catalog.CatalogMachine;
import dev.multipaxos.runtime.host.catalog.CatalogReplicas;
import dev.multipaxos.runtime.host.catalog.PlacementMonitor;
import dev.multipaxos.runtime.host.workers.NodeWork;
import dev.multipaxos.runtime.host.workers.PooledGroup;
import dev.multipaxos.runtime.host.workers.WorkerPool;
import dev.multipaxos.runtime.replication.journal.JournalJob;
import dev.multipaxos.runtime.replication.peer.Feature;
import dev.multipaxos.runtime.replication.snapshot.TransferJob;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.CatalogCommand.CatalogResult;
import dev.multipaxos.wire.catalog.HostEntry;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Runs this host's node of the catalog. This class also adds the host as a member of the catalog, announces that the
 * host has started, and reports completed work. It upgrades the catalog's format and removes retired hosts. It requests
 * new replicas for a group if the group has too few, or if they are badly spread over the zones. If the catalog's node
 * stops, the host stops. Owned by the host's event loop.
 */
final class CatalogDriver implements PooledGroup {

    private static final OneLineLog LOG = OneLineLog.of(CatalogDriver.class);
    private static final int REPORTS_AT_ONCE = 1_024;
    private static final long RETIRE_RETRY_NANOS = 1_000_000_000;

    private final HostLoop loop;
    private final HostAssembly host;
    private final GroupRuntime<CatalogCommand, CatalogResult> node;
    private final JournalJob journal;
    private final NodeWork work;
    private final PlacementMonitor placement;
    private final WorkerPool.Task survey;
    private final ArrayDeque<CatalogCommand> reports = new ArrayDeque<>();
    private volatile boolean wakeRequested = true;
    private int reporting;
    private long retiredNanos;
    private String refusal = ""; // The reason why the last membership change of the catalog failed.
    private boolean isAnnouncing;
    private boolean hasRequestedUpgrade;
    private boolean isCurrent;
    private @Nullable MembershipChange change;

    CatalogDriver(HostLoop loop, HostAssembly host) {
        this.loop = loop;
        this.retiredNanos = loop.nowNanos();
        this.host = host;
        this.node = host.catalogNode();
        int level = host.settings().types().stream()
                .mapToInt(GroupType::featureLevel)
                .max()
                .orElse(0);
        node.assembly().featureLevelUpgrade().want(Feature.ofHosts(level));
        this.journal = host.catalogRuntime().journal();
        this.work = new NodeWork(
                host.workerPools(),
                host.time(),
                this,
                node.assembly(),
                host.workerPools().catalog(),
                host.workerPools().catalog());
        this.placement = new PlacementMonitor(host.catalog(), host.self(), loop.nowNanos());
        this.survey = host.workerPools().catalog().task(this, this::survey);
        node.assembly().mailbox().wakeBy(this::requestTurn);
    }

    AutomaticMembership automaticMembership() {
        return node.assembly().automaticMembership();
    }

    TransferJob transfers() {
        return node.assembly().transfers();
    }

    /** {@return whether the node has requested a turn} */
    boolean wantsTurn() {
        return wakeRequested;
    }

    /** {@return whether this class has nothing to do on a tick} */
    boolean isIdle() {
        return isCurrent && reports.isEmpty() && !wakeRequested;
    }

    /** {@return when the node needs a turn even without events} */
    long nextTickNanos() {
        return host.catalogRuntime().loop().nextTickNanos();
    }

    /** Runs one turn of the node's event loop. Called on each tick, and when the node has requested a turn. */
    void turn(boolean isTick) {
        wakeRequested = false;
        NodeLog.setLogContext(this);
        if (isTick && loop.tickScheduler().awake() > 0) {
            node.assembly().deadlines().onActivity(Deadlines.POLL_NANOS); // The node measures the disk of all groups.
        }
        host.catalogRuntime().loop().turn();
        if (journal.hasWork()) {
            host.writes().add(journal);
        }
        work.afterTurn(loop.nowNanos());
        loop.groupReconciler().follow();
        loop.groupReconciler().events().report();
        if (isTick && node.replica().register().isMember(host.self())) {
            upgradeIfPossible();
            if (!isAnnouncing && (!isCurrent || host.catalog().isUndescribed(host.self()))) {
                announce();
            }
        }
        while (isTick && reporting < REPORTS_AT_ONCE && !reports.isEmpty()) {
            send(reports.remove());
        }
    }

    /** Marks the executed slots as chosen in the journal, before any record that a group queues from now on. */
    void markChosen() {
        if (!node.replica().isRebuilding()) {
            journal.markChosen(node.replica().chosenUpTo());
            host.writes().add(journal);
        }
    }

    /** Submits a command to the catalog, and retries until it is executed. */
    void report(CatalogCommand command) {
        reports.add(command);
    }

    /** Like {@link #report}, for a caller that asks again for as long as the command is needed. */
    void reportIfIdle(CatalogCommand command) {
        if (reporting == 0 && reports.isEmpty()) {
            report(command);
        }
    }

    /** {@return whether the catalog accepts the commands of its format 3} Any thread may call this. */
    boolean hasThirdFormat() {
        return host.catalog().isUpgraded() && node.levels().now().covers(FeatureLevels.PLACEMENT);
    }

    CatalogReplicas replicas() {
        return new CatalogReplicas(host.catalog(), this::reportIfIdle);
    }

    private void send(CatalogCommand command) {
        reporting++;
        CompletableFuture<?> unused = node.propose(command, host.timing().callDeadline())
                .whenComplete((result, failure) -> host.mailbox().add(ignored -> onResult(command, result)));
    }

    private void onResult(CatalogCommand command, @Nullable CatalogResult result) {
        reporting--;
        if (result == null) {
            report(command);
        } else if (command instanceof CatalogCommand.Retire) {
            logRefusal(result.refusal());
            AutomaticJoin join = automaticMembership().join();
            if (join != null) {
                join.onRetirement(result.refusal());
            }
        } else if (command instanceof CatalogCommand.Announce) {
            isAnnouncing = false;
            checkRole();
            if (!result.refusal().isEmpty()) {
                throw new PaxosException.StorageRefused(
                        PaxosException.StorageRefused.Reason.LOST_MEMORY, result.refusal());
            } else if (!isCurrent) {
                isCurrent = true;
                loop.groupReconciler().onCurrent();
            }
        }
    }

    /**
     * Throws if this host is configured as a witness although the catalog assigns it full replicas. The groups may
     * depend on the state of those replicas.
     */
    void checkRole() {
        if (host.settings().isWitness() && host.catalog().hasFullReplicas(host.self())) {
            throw new IllegalStateException(CatalogMachine.notAWitness(host.self()));
        }
    }

    /**
     * {@return the problems with the placement of groups on hosts, such as too few replicas} Any thread may call this.
     */
    List<String> placementProblems() {
        return placement.problems();
    }

    private void survey() {
        if (placement.survey()) {
            host.mailbox().add(ignored -> report(new CatalogCommand.Repair(eligibleHosts())));
        }
    }

    /** {@return the reachable hosts whose disks can take more replicas} */
    private List<Integer> eligibleHosts() {
        Peers peers = loop.peers();
        return Stream.concat(peers.reachable().stream(), Stream.of(host.self()))
                .filter(id -> id == host.self()
                        ? peers.canLead()
                        : peers.get(id).lastStatus().canLead())
                .toList();
    }

    /**
     * Proposes to upgrade the catalog from format 1 to format 2, which also stores the hosts' zones and roles. The
     * upgrade waits until the catalog's log guarantees that every host can execute the new format.
     */
    private void upgradeIfPossible() {
        if (!hasRequestedUpgrade
                && !host.catalog().isUpgraded()
                && node.levels().now().covers(FeatureLevels.HOSTS)) {
            hasRequestedUpgrade = true;
            report(new CatalogCommand.Upgrade(node.identity().bootstrapConfig().members().stream()
                    .map(BootstrapConfig.InitialMember::node)
                    .toList()));
        }
    }

    /** Runs the periodic checks, once per heartbeat. */
    void runChecks() {
        Register register = node.replica().register();
        AutomaticJoin join = automaticMembership().join();
        if (isCurrent && (node.replica().isLeader() || (join != null && !join.isDone()))) {
            retireReplacedHosts(register, join);
        }
        if (isCurrent && placement.takeDue(eligibleHosts(), node.replica().isLeader(), loop.nowNanos())) {
            survey.scheduleAfterPush();
        }
        if (journal.writer().space().level() != host.journal().space().level()) {
            host.writes().add(journal);
        }
        if (change != null && !change.future().isDone()) {
            return;
        }
        if (change != null) {
            logRefusal(change.future()
                    .handle((members, failure) -> failure == null ? "" : failure.getMessage())
                    .join());
            change = null;
        }
        Members members = Members.by(node::changeMembers);
        if (!register.isMember(host.self()) && !register.isRemoved(host.self())) {
            change = join == null ? members.add(host.self()) : null;
        } else if (node.replica().isLeader()) {
            host.catalog().hosts().stream()
                    .filter(one -> one.retired()
                            && register.members().contains(one.id())
                            && host.catalog().leaving(one.id()) == 0)
                    .findFirst()
                    .ifPresent(one -> change = members.remove(one.id()));
        }
    }

    /**
     * Retires the hosts that have lost their vote to a successor, so that their groups get new replicas. The successor
     * must be in the catalog first, or it would get none of them. Both it and the leader make the request, because
     * a stored membership may hold both hosts.
     */
    private void retireReplacedHosts(Register register, @Nullable AutomaticJoin join) {
        if (reporting > 0 || !reports.isEmpty() || loop.nowNanos() - retiredNanos < RETIRE_RETRY_NANOS) {
            return;
        }
        Set<Integer> connected = node.gate().connected();
        if (connected.stream()
                .anyMatch(id -> register.isMember(id) && host.catalog().host(id) == null)) {
            return;
        }
        retiredNanos = loop.nowNanos();
        Set<Integer> replaced = new TreeSet<>(join == null ? List.of() : join.remainingPredecessors());
        replaced.removeAll(connected);
        replaced.addAll(replicas().beingReplaced(register));
        for (int id : replaced) {
            HostEntry entry = host.catalog().host(id);
            if (entry == null || !entry.retired()) {
                report(new CatalogCommand.Retire(id, eligibleHosts()));
            }
        }
    }

    private void logRefusal(String why) {
        if (!why.isEmpty() && !why.equals(refusal)) {
            LOG.warn("host {} cannot change the set of hosts and will retry: {}", host.self(), why);
        }
        refusal = why;
    }

    private void announce() {
        isAnnouncing = true;
        HostSettings own = host.settings();
        // Catalog format 1 ignores roles, so it would treat a witness like any other host. A witness therefore lists no
        // group types, which keeps groups from being placed on it.
        List<String> types = own.isWitness()
                ? List.of()
                : own.types().stream().map(GroupType::name).toList();
        HostEntry.Role role = own.isWitness() ? HostEntry.Role.WITNESS : HostEntry.Role.FULL;
        report(new CatalogCommand.Announce(new HostEntry(
                host.self(), node.identity().storageId(), types, own.options().groupsMax, false, own.zone(), role)));
    }

    /**
     * Handles a compaction of the journal. If this node voted for a value that was never chosen, the journal segment
     * with that vote cannot be deleted until a command fills the slot. To supply such a command, the host announces its
     * start again.
     */
    void onCompaction() {
        if (isCurrent && reporting == 0 && node.replica().top() > node.replica().chosenUpTo()) {
            announce();
        }
        node.assembly().snapshots().onDue(node.replica().top());
        wakeRequested = true;
    }

    void stop(@Nullable Throwable cause) {
        node.stop(cause);
        host.writes().add(journal); // The next start must find all groups in the catalog before it connects.
        work.stop();
    }

    @Override
    public void requestTurn() {
        wakeRequested = true;
        host.mailbox().poke();
    }

    @Override
    public void failed(Throwable cause) {
        loop.stop(cause);
    }

    @Override
    public WorkerPool snapshotPool() {
        return host.workerPools().catalog();
    }

    @Override
    public String prefix() {
        return "catalog: ";
    }

    @Override
    public Level level(Level wanted) {
        return wanted;
    }

    @Override
    public boolean admits(NodeLog.Warning warning) {
        return host.warnings().admits("", warning);
    }
}
