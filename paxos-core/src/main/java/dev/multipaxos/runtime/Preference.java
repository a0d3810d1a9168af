package dev.multipaxos.runtime;

import dev.multipaxos.core.Replica;
import dev.multipaxos.retry.Backoff;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.runtime.peer.AddressBook;
import dev.multipaxos.wire.Contact;

/**
 * Requests a leadership transfer to this node if its priority is higher than the leader's and it has been able to lead
 * for some time. The node makes the request itself because only it knows whether it can lead. Owned by the event loop.
 */
final class Preference {

    /** The collaborators of this class. */
    record Parts(Replica replica, AddressBook addresses) {}

    /** The node must have been able to lead for this many election timeouts before it asks. */
    private static final int ELECTIONS = 8;

    /** The wait doubles after each unsuccessful request, up to this multiple of the first. */
    private static final int FACTOR_MAX = 16;

    private final int self;
    private final int priority;
    private final int lagMax;
    private final long patienceNanos;
    private final Parts parts;
    private final Replica replica;
    private final Leadership leadership;
    private final Intake intake;
    private long sinceNanos;
    private int leader; // the leader to which the requests were sent
    private int questions; // the number of consecutive requests to that leader

    Preference(NodeSettings<?, ?> settings, Parts parts, Leadership leadership, Intake intake, long nowNanos) {
        this.self = settings.node();
        this.priority = settings.priority();
        this.lagMax = settings.limits().alpha() / 2;
        this.patienceNanos = ELECTIONS * settings.timing().electionTimeout().toNanos();
        this.parts = parts;
        this.replica = parts.replica();
        this.leadership = leadership;
        this.intake = intake;
        this.sinceNanos = nowNanos;
    }

    /** Sends a request if one is due. */
    void sweep(long nowNanos) {
        int present = leadership.leader();
        if (present != leader) {
            leader = present;
            questions = 0;
            sinceNanos = nowNanos;
        } else if (!isWanted() || !canLead()) {
            sinceNanos = nowNanos;
        } else if (nowNanos - sinceNanos >= Backoff.delay(patienceNanos, FACTOR_MAX * patienceNanos, questions)
                && leadership.handOvers().askFor(present)) {
            sinceNanos = nowNanos;
            questions++;
        }
    }

    private boolean isWanted() {
        return leader != 0
                && leader != self
                && parts.addresses().kind(leader) != Contact.Kind.UNKNOWN
                && priority > parts.addresses().priority(leader);
    }

    private boolean canLead() {
        return intake.mayLead()
                && replica.register().members().contains(self)
                && !replica.isRebuilding()
                && replica.knownUpTo() - replica.chosenUpTo() <= lagMax;
    }
}
