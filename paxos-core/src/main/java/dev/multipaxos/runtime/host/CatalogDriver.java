package dev.multipaxos.runtime.host;

import dev.multipaxos.GroupType;
import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.PaxosException;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.journal.JournalJob;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.CatalogCommand.Answer;
import dev.multipaxos.wire.catalog.HostEntry;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs this host's node of the catalog, which is the replicated group that lists all hosts and groups. This class also
 * adds the host as a member of the catalog, announces that the host has started, reports completed work, and removes
 * retired hosts. If the catalog's node stops, the host stops. Owned by the host's event loop.
 */
final class CatalogDriver implements PooledGroup {

    private static final Logger LOG = LoggerFactory.getLogger(CatalogDriver.class);
    private static final int REPORTS_AT_ONCE = 1_024;

    private final HostLoop loop;
    private final HostParts host;
    private final GroupRuntime<CatalogCommand, Answer> node;
    private final JournalJob journal;
    private final NodeWork work;
    private final ArrayDeque<CatalogCommand> reports = new ArrayDeque<>();
    private volatile boolean wakeRequested = true;
    private int reporting;
    private String refusal = ""; // The reason why the last membership change of the catalog failed.
    private boolean hasAnnounced;
    private boolean isCurrent;
    private @Nullable MembershipChange change;

    CatalogDriver(HostLoop loop, HostParts host) {
        this.loop = loop;
        this.host = host;
        this.node = host.catalogNode();
        this.journal = host.catalogRuntime().journal();
        this.work = new NodeWork(
                host,
                this,
                node.assembly(),
                host.workerPools().catalog(),
                host.workerPools().catalog());
        node.assembly().mailbox().wakeBy(this::requestTurn);
    }

    /** Runs one iteration (turn) of the node's event loop, if the node has requested a turn or a tick has passed. */
    void turn(boolean isTick) {
        if (!wakeRequested && !isTick) {
            return;
        }
        wakeRequested = false;
        NodeLog.setLogContext(this);
        host.catalogRuntime().loop().turn();
        if (journal.hasWork()) {
            host.writes().add(journal);
        }
        work.afterTurn(loop.nowNanos());
        loop.groupReconciler().follow();
        while (isTick && reporting < REPORTS_AT_ONCE && !reports.isEmpty()) {
            send(reports.remove());
        }
    }

    /** Submits a command to the catalog, and retries until it is executed. */
    void report(CatalogCommand command) {
        reports.add(command);
    }

    private void send(CatalogCommand command) {
        reporting++;
        CompletableFuture<?> unused = node.propose(command, host.timing().callDeadline())
                .whenComplete((answer, failure) -> host.mailbox().add(ignored -> onAnswer(command, answer)));
    }

    private void onAnswer(CatalogCommand command, @Nullable Answer answer) {
        reporting--;
        if (answer == null) {
            report(command);
        } else if (command instanceof CatalogCommand.Announce && !isCurrent) {
            if (!answer.refusal().isEmpty()) {
                throw new PaxosException.StorageRefused(
                        PaxosException.StorageRefused.Reason.LOST_MEMORY, answer.refusal());
            }
            isCurrent = true;
            loop.groupReconciler().onCurrent();
        }
    }

    /** Runs the periodic checks, once per heartbeat. */
    void runChecks() {
        Register register = node.replica().register();
        if (register.isMember(host.self()) && !hasAnnounced) {
            hasAnnounced = true;
            announce();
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
            change = members.add(host.self());
        } else if (node.replica().isLeader()) {
            host.catalog().hosts().stream()
                    .filter(one -> one.retired()
                            && register.members().contains(one.id())
                            && host.catalog().leaving(one.id()) == 0)
                    .findFirst()
                    .ifPresent(one -> change = members.remove(one.id()));
        }
    }

    private void logRefusal(String why) {
        if (!why.isEmpty() && !why.equals(refusal)) {
            LOG.warn("host {} cannot change the set of hosts and will retry: {}", host.self(), why);
        }
        refusal = why;
    }

    private void announce() {
        List<String> types =
                host.settings().types().stream().map(GroupType::name).toList();
        report(new CatalogCommand.Announce(new HostEntry(
                host.self(), node.identity().storageId(), types, host.settings().groupsMax(), false)));
    }

    /**
     * Handles a compaction of the journal. If this node voted for a value that was never chosen, the journal segment
     * with that vote cannot be deleted until a command fills the slot. In that case the host repeats its announcement,
     * which provides such a command.
     */
    void onSweep() {
        if (isCurrent && reporting == 0 && node.replica().top() > node.replica().chosenUpTo()) {
            announce();
        }
        node.assembly().snapshots().onDue();
        wakeRequested = true;
    }

    void stop(@Nullable Throwable cause) {
        node.stop(cause);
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
    public WorkerPool snapshotCrew() {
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
