package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.replication.peer.AddressBook;
import dev.multipaxos.util.Backoff;
import dev.multipaxos.wire.Contact;
import java.util.function.LongPredicate;

/**
 * Asks the leader to transfer leadership to this node. This node sends the request when it has a higher priority than
 * the leader and has been able to lead for some time. A node that hangs or is clearly slower than the leader does not
 * ask, but a node that is farther from a quorum does. Owned by the event loop.
 */
public final class LeaderPriority implements Deadlines.Task {

    /** The node must have been able to lead for this many election timeouts before it asks. */
    private static final int ELECTIONS = 8;

    /** The wait doubles after each unsuccessful request, up to this multiple of the initial wait. */
    private static final int FACTOR_MAX = 16;

    private final int self;
    private final int priority;
    private final int lagMax;
    private final long initialDelayNanos;
    private final AddressBook addresses;
    private final FitnessReports fitness;
    private final LongPredicate allowsTransfer;
    private final Replica replica;
    private final Leadership leadership;
    private final AdmissionControl admissionControl;
    private long sinceNanos;
    private int leader; // the leader to which the requests were sent
    private int requestCount; // the number of consecutive requests to that leader

    public LeaderPriority(
            NodeSettings<?, ?> settings,
            Replica replica,
            AddressBook addresses,
            FitnessReports fitness,
            LongPredicate allowsTransfer,
            Leadership leadership,
            AdmissionControl admissionControl,
            long nowNanos) {
        this.self = settings.node();
        this.priority = settings.options().priority;
        this.lagMax = settings.limits().alpha() / 2;
        this.initialDelayNanos = ELECTIONS * settings.timing().electionTimeout().toNanos();
        this.addresses = addresses;
        this.fitness = fitness;
        this.allowsTransfer = allowsTransfer;
        this.replica = replica;
        this.leadership = leadership;
        this.admissionControl = admissionControl;
        this.sinceNanos = nowNanos;
    }

    /** Starts the checks, which are frequent enough to notice a short time in which this node could not lead. */
    public void start(Deadlines deadlines) {
        deadlines.every(initialDelayNanos / ELECTIONS / 4, this);
    }

    @Override
    public void onDeadline(long nowNanos) {
        int present = leadership.leader();
        if (present != leader) {
            leader = present;
            requestCount = 0;
            sinceNanos = nowNanos;
        } else if (!isWanted() || !canLead(nowNanos)) {
            sinceNanos = nowNanos;
        } else if (nowNanos - sinceNanos
                        >= Backoff.delay(initialDelayNanos, FACTOR_MAX * initialDelayNanos, requestCount)
                && allowsTransfer.test(nowNanos)
                && leadership.leadershipTransfers().requestTransfer(present)) {
            sinceNanos = nowNanos;
            requestCount++;
        }
    }

    private boolean isWanted() {
        return leader != 0
                && leader != self
                && addresses.kind(leader) != Contact.Kind.UNKNOWN
                && priority > addresses.priority(leader);
    }

    private boolean canLead(long nowNanos) {
        return admissionControl.mayLead()
                && replica.register().members().contains(self)
                && !replica.isRebuilding()
                && !fitness.isWorse(self, leader, nowNanos)
                && replica.knownUpTo() - replica.chosenUpTo() <= lagMax;
    }
}
