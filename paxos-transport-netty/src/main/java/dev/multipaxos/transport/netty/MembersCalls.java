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
 * What a client is asked to do about the members. A change is said to the leader again and again, since a leader
 * forgets what is not repeated, until it has taken effect or never will.
 *
 * <p>Owned by one event loop.
 */
final class MembersCalls {

    private static final long ASK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ServerLink link;
    private final WriteQueue writeQueue;
    private final List<MembersCall<?>> open = new ArrayList<>();
    private long askedNanos;
    /** Since when a question has had no answer; 0: each has one. */
    private long silentSinceNanos;
    /** What the member that is connected has said last. */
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
        askedNanos = link.nanoTime() - ASK_NANOS; // at once
        ClientMessage.Description last = known;
        if (last != null) {
            read(last);
        }
    }

    /** A member is connected: it tells who the members are, now and whenever that changes. */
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

    /** Repeats what is wanted. */
    void send(long now) {
        if (open.isEmpty() || now - askedNanos < ASK_NANOS) {
            return;
        }
        for (MembersCall<?> call : open) {
            if (!link.knowsChanges()) {
                call.waits(
                        link.node(),
                        "node " + link.node()
                                + " runs a version of the library that does not know changes of the members: upgrade it");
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

    /** {@return for how long a question has had no answer} */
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

    /** The member does not lead. */
    void onNotLeader(int leader) {
        silentSinceNanos = 0;
        forEach(call -> {
            call.refused(link.node());
            call.waits(leader, leader == 0 ? "nobody leads" : "node " + leader + ", which leads, is not reached");
        });
    }

    private void forEach(Consumer<MembersCall<?>> news) {
        open.forEach(news);
        open.removeIf(MembersCall::hasEnded);
    }

    /** Forgets the calls that a test ends. */
    void removeIf(Predicate<MembersCall<?>> ends) {
        open.removeIf(ends);
    }
}
