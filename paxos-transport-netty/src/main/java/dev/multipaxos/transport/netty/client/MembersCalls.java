package dev.multipaxos.transport.netty.client;

import dev.multipaxos.wire.ChangeStatus;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A client's pending membership calls. A leader forgets a request for a membership change unless the request is
 * repeated. The client therefore resends it periodically, until the change has taken effect or can no longer take
 * effect.
 *
 * Owned by one event loop.
 */
public final class MembersCalls {

    private static final long RESEND_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ServerLink link;

    private final List<MembersCall<?>> open = new ArrayList<>();
    private long sentNanos;
    /** When the oldest unanswered request was sent; 0 if there is none. */
    private long silentSinceNanos;
    /** The latest description from the connected member. */
    private ClientMessage.@Nullable Description known;
    /** Whether the connected member has last named itself as the leader. */
    private boolean leads;

    public MembersCalls(ServerLink link) {
        this.link = link;

        this.sentNanos = link.nanoTime() - RESEND_NANOS;
    }

    public boolean isEmpty() {
        return open.isEmpty();
    }

    public void add(MembersCall<?> call) {
        open.add(call);
        sentNanos = link.nanoTime() - RESEND_NANOS; // Makes the next request due immediately.
        ClientMessage.Description last = known;
        if (last != null) {
            read(last);
        }
    }

    public void onConnected() {
        sentNanos = link.nanoTime() - RESEND_NANOS;
    }

    public void onDisconnected() {
        known = null;
        leads = false;
        open.forEach(MembersCall::onLeaderLost);
        silentSinceNanos = 0;
    }

    /** Sends or resends the requests of the pending calls when they are due. */
    public void send(long now) {
        if (open.isEmpty() || now - sentNanos < RESEND_NANOS) {
            return;
        }
        for (MembersCall<?> call : open) {
            ClientMessage request = call.nextRequest(link.node(), leads);
            if (request != null && link.offer(request)) {
                sentNanos = now;
                silentSinceNanos = silentSinceNanos == 0 ? now : silentSinceNanos;
            }
        }
    }

    /** {@return how long the oldest unanswered request has been waiting} */
    public long silentNanos(long now) {
        return silentSinceNanos == 0 ? 0 : now - silentSinceNanos;
    }

    public void onDescription(ClientMessage.Description report) {
        boolean led = leads;
        leads = report.leader() == link.node();
        if (leads && !led) {
            sentNanos = link.nanoTime() - RESEND_NANOS;
        }
        known = report;
        silentSinceNanos = 0;
        read(report);
    }

    /** {@return whether a description tells a pending change that it must go to another member} */
    public boolean isRedirect(ClientMessage.Description report) {
        return report.leader() != link.node() && open.stream().anyMatch(call -> call.seeksLeader(report.id()));
    }

    private void read(ClientMessage.Description report) {
        forEach(call -> call.read(report));
    }

    public void onProgress(ChangeStatus report) {
        silentSinceNanos = 0;
        link.servers().progress();
        forEach(call -> call.onProgress(link.node(), report));
    }

    /** Handles a report that the connected member is not the leader, or that the leader has changed. */
    public void onNotLeader(int leader) {
        leads = leader == link.node();
        silentSinceNanos = 0;
        forEach(call -> {
            call.onLeaderLost();
            call.recordWaitReason(
                    leader, leader == 0 ? "there is no leader" : "the leader, node " + leader + ", is unreachable");
        });
    }

    private void forEach(Consumer<MembersCall<?>> action) {
        open.forEach(action);
        open.removeIf(MembersCall::hasEnded);
    }

    /** Removes the calls for which the predicate returns true. The predicate must end those calls. */
    public void removeIf(Predicate<MembersCall<?>> ends) {
        open.removeIf(ends);
    }
}
