package dev.multipaxos.transport.netty;

import dev.multipaxos.wire.ClientCodec;
import dev.multipaxos.wire.ClientMessage;
import dev.multipaxos.wire.WishProgress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A client's pending membership calls. A leader forgets a change request that is not repeated, so the request is resent
 * periodically until it has taken effect or never will.
 *
 * Owned by one event loop.
 */
final class MembersCalls {

    private static final long ASK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ServerLink link;
    private final WriteQueue writeQueue;
    private final List<MembersCall<?>> open = new ArrayList<>();
    private long askedNanos;
    /** When the oldest unanswered request was sent; 0 if there is none. */
    private long silentSinceNanos;
    /** The latest description from the connected member. */
    private ClientMessage.@Nullable Description known;

    MembersCalls(ServerLink link, WriteQueue writeQueue) {
        this.link = link;
        this.writeQueue = writeQueue;
        this.askedNanos = link.nanoTime() - ASK_NANOS;
    }

    boolean isEmpty() {
        return open.isEmpty();
    }

    void add(MembersCall<?> call) {
        open.add(call);
        askedNanos = link.nanoTime() - ASK_NANOS; // Makes the next request due immediately.
        ClientMessage.Description last = known;
        if (last != null) {
            read(last);
        }
    }

    /** Requests the membership from a newly connected member, which then also reports every change. */
    void onConnected() {
        if (link.knowsChanges()) {
            offer(new ClientMessage.Describe(0));
        }
        askedNanos = link.nanoTime() - ASK_NANOS;
    }

    void onDisconnected() {
        known = null;
        silentSinceNanos = 0;
    }

    /** Sends or resends the requests of the pending calls when they are due. */
    void send(long now) {
        if (open.isEmpty() || now - askedNanos < ASK_NANOS) {
            return;
        }
        for (MembersCall<?> call : open) {
            if (!link.knowsChanges()) {
                call.waits(
                        link.node(),
                        "node " + link.node()
                                + " runs a version of the library that does not support membership changes: upgrade"
                                + " it");
                continue;
            }
            ClientMessage question = call.question(link.node());
            if (question != null && offer(question)) {
                askedNanos = now;
                silentSinceNanos = silentSinceNanos == 0 ? now : silentSinceNanos;
            }
        }
    }

    private boolean offer(ClientMessage question) {
        return writeQueue.offer(ClientCodec.head(question), ClientCodec.body(question)) == WriteQueue.Offer.QUEUED;
    }

    /** {@return how long the oldest unanswered request has been waiting} */
    long silentNanos(long now) {
        return silentSinceNanos == 0 ? 0 : now - silentSinceNanos;
    }

    void onDescription(ClientMessage.Description said) {
        known = said;
        silentSinceNanos = 0;
        read(said);
    }

    private void read(ClientMessage.Description said) {
        forEach(call -> call.read(said));
    }

    void onProgress(WishProgress said) {
        silentSinceNanos = 0;
        link.servers().progress();
        forEach(call -> call.heard(link.node(), said));
    }

    /** Handles a report that the connected member is not the leader. */
    void onNotLeader(int leader) {
        silentSinceNanos = 0;
        forEach(call -> {
            call.refused(link.node());
            call.waits(leader, leader == 0 ? "there is no leader" : "the leader, node " + leader + ", is unreachable");
        });
    }

    private void forEach(Consumer<MembersCall<?>> news) {
        open.forEach(news);
        open.removeIf(MembersCall::hasEnded);
    }

    /** Removes the calls for which the predicate returns true. The predicate must end those calls. */
    void removeIf(Predicate<MembersCall<?>> ends) {
        open.removeIf(ends);
    }
}
