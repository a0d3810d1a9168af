package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.Timing;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Message.Accept;
import dev.multipaxos.core.Message.CatchUpReply;
import dev.multipaxos.core.Message.CatchUpRequest;
import dev.multipaxos.core.Message.Heartbeat;
import dev.multipaxos.core.Message.HeartbeatAck;
import dev.multipaxos.core.Message.Prepare;
import dev.multipaxos.core.Message.Promise;
import dev.multipaxos.core.Message.TakeOver;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.wire.peer.ControlMessage.ResponsePending;
import dev.multipaxos.wire.peer.PeerCodec;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lets each value cross a link once ({@code docs/internals/protocol.md}, Retransmission). The protocol repeats its
 * requests on a timer, because it knows nothing about links. This class drops a repetition while the earlier copy may
 * still be in transit. The protocol tolerates the loss of any message, so only liveness depends on this class. Owned by
 * the event loop.
 */
public final class FlowControl implements Driver.Network {

    /** A smaller response is repeated freely, because it costs little more than a probe. */
    private static final int CHEAP_BYTES_MAX = 1_024;

    /** About the size of a proposal's header, and more than the size of a value's entry in a header. */
    private static final int HEADER_BYTES = 64;

    private final Outbox outbox;
    private final PeerLinks links;
    private final long electionNanos;
    private final long tickNanos;
    private final int ring;
    private final List<FollowerFlow> followers = new ArrayList<>(0);

    // The slots of the promise that was last sent with values, and the ballot of that promise.
    private @Nullable SentSlots promise;
    private Ballot promiseBallot = Ballot.ZERO;
    private Ballot preparedBallot = Ballot.ZERO; // the ballot of this member's last Prepare
    private int responseTicks;
    private int heartbeats;
    private @Nullable Heartbeat lastHeartbeat;

    /**
     * Creates the flow control of one member of a group.
     *
     * @param ring the number of slots that a member keeps in memory
     */
    public FlowControl(Outbox outbox, Timing timing, int ring) {
        this.outbox = outbox;
        this.links = outbox.links();
        this.electionNanos = timing.electionTimeout().toNanos();
        this.tickNanos = timing.tick().toNanos();
        this.ring = ring;
    }

    @Override
    public void send(int to, Message message) {
        if (message instanceof Message.Prepare prepare) {
            preparedBallot = prepare.ballot();
        }
        if (message instanceof Accept accept) {
            FollowerFlow follower = follower(to);
            if (follower.takes(accept, links) && propose(to, follower.link(), accept)) {
                follower.values()
                        .add(accept.slot(), accept.slot(), accept.value().bytes());
            }
        } else if (message instanceof CatchUpReply reply && !reply.values().isEmpty()) {
            sendChosen(to, reply);
        } else if (message instanceof Heartbeat heartbeat) {
            lastHeartbeat = heartbeat;
            heartbeats++;
            outbox.offer(to, heartbeat);
        } else if (message instanceof TakeOver takeOver) {
            sendTakeOver(to, takeOver);
        } else if (message instanceof CatchUpRequest && links.link(to).awaitsFirstSample()) {
            return; // Without the round trip, the protocol would soon ask another member for the same slots.
        } else if (outbox.offer(to, message) && message instanceof Promise chunk) {
            onPromiseSent(to, chunk);
        }
    }

    /** Sends a proposal now or when the link's window has room, and returns false if it was dropped. */
    private boolean propose(int to, LinkState link, Accept accept) {
        if (!link.isWindowed(accept.value().bytes())) {
            return outbox.offer(to, accept);
        }
        int bytes = accept.value().bytes() + HEADER_BYTES;
        if (!link.window().admits(bytes)) {
            return keep(link.window(), bytes, accept.ballot(), () -> outbox.offer(to, accept));
        }
        boolean isQueued = outbox.offer(to, accept);
        link.afterWindowed(links.nowNanos());
        return isQueued;
    }

    /**
     * Sends a {@code TakeOver} after the proposals that wait for the window. The last heartbeat has passed them, so it
     * is repeated to tell the successor that they are chosen. Otherwise the successor would have to fetch them.
     */
    private void sendTakeOver(int to, TakeOver takeOver) {
        SendWindow window = links.link(to).window();
        Heartbeat heartbeat = lastHeartbeat;
        Runnable send = () -> {
            if (heartbeat != null) {
                outbox.offer(to, heartbeat);
            }
            outbox.offer(to, takeOver);
        };
        if (window.isEmpty() || !keep(window, HEADER_BYTES, takeOver.ballot(), send)) {
            outbox.offer(to, takeOver);
        }
    }

    /** Lets messages wait for the window. They are dropped if this member prepares a higher ballot meanwhile. */
    private boolean keep(SendWindow window, int bytes, Ballot ballot, Runnable send) {
        return window.keep(bytes, () -> {
            if (!ballot.isBelow(preparedBallot)) {
                send.run();
            }
        });
    }

    private void sendChosen(int to, CatchUpReply reply) {
        FollowerFlow follower = follower(to);
        int bytes = frameBytes(reply.values());
        if (outbox.offer(to, reply)) {
            boolean isFirstPart = !follower.hasResponded();
            follower.onResponse(reply.fromSlot(), bytes);
            if (isFirstPart && bytes > CHEAP_BYTES_MAX && follower.isWorthWaiting()) {
                announce(to, false); // Otherwise the member would soon ask another member for the same slots.
            }
            follower.values()
                    .add(reply.fromSlot(), reply.fromSlot() + reply.values().size() - 1, bytes);
        }
    }

    private void onPromiseSent(int to, Promise chunk) {
        int bytes = frameBytes(PeerCodec.values(chunk));
        if (bytes <= CHEAP_BYTES_MAX) {
            return;
        }
        if (promise == null || !chunk.ballot().equals(promiseBallot)) {
            promise = new SentSlots(links.link(to));
            promiseBallot = chunk.ballot();
        }
        promise.add(
                chunk.coveredFrom(),
                chunk.entries().get(chunk.entries().size() - 1).slot(),
                bytes);
    }

    /** Returns an upper bound on the size of the values in a frame, including their entries in the header. */
    private static int frameBytes(List<Value> values) {
        int bytes = 0;
        for (Value value : values) {
            bytes += value.bytes() + HEADER_BYTES;
        }
        return bytes;
    }

    @Override
    public void flush() {
        outbox.flush();
    }

    /** Passes a message to the protocol, unless it repeats a request whose response is still in transit. */
    public void receive(int from, long storage, Message message, Driver driver) {
        Replica replica = driver.replica();
        if (message instanceof HeartbeatAck ack && replica.isLeader()) {
            follower(from).onProgress(ack.chosenUpTo(), replica.chosenUpTo(), ring, links.nowNanos());
        }
        if (message instanceof CatchUpRequest request) {
            CatchUpRequest missing = withoutSent(from, request);
            if (missing != null) {
                driver.handle(new Input.Received(from, storage, missing));
            }
        } else if (message instanceof Prepare prepare
                && promise != null
                && prepare.ballot().equals(promiseBallot)
                && prepare.ballot().equals(replica.promised())
                && promise.isInTransit(prepare.resumeAt(), links.nowNanos())) {
            announce(from, true);
            driver.handle(new Input.PromisePending(from));
        } else {
            driver.handle(new Input.Received(from, storage, message));
        }
    }

    /** Returns the leading part of a request that is not in transit, or null if the first slot is in transit. */
    private @Nullable CatchUpRequest withoutSent(int from, CatchUpRequest request) {
        FollowerFlow follower = follower(from);
        long first = request.fromSlot();
        if (follower.values().isInTransit(first, links.nowNanos())) {
            follower.onRepeatedRequest(links.nowNanos());
            if (follower.isWorthWaiting()) {
                announce(from, false);
            }
            return null;
        }
        long last = follower.values().lastUnsent(first, request.toSlot());
        follower.onRequest(links.nowNanos());
        return new CatchUpRequest(first, last, request.inParts());
    }

    private void announce(int to, boolean isPromise) {
        outbox.send(to, new ResponsePending(isPromise));
    }

    /** Handles a peer's notice that its response is in transit. */
    public void onResponsePending(int from, ResponsePending pending, Driver driver) {
        driver.handle(pending.isPromise() ? new Input.PromisePending(from) : new Input.CatchUpPending(from));
    }

    /**
     * Tells the protocol how long a response takes, if that has changed. A follower that is up to date depends only on
     * its leader. Any other member may need the most distant one that responds.
     *
     * @param stretch the factor by which the member's ticks are rarer than they should be
     * @param nanosMax the longest response time to allow for
     */
    public void updateTimeouts(Driver driver, int stretch, long nanosMax) {
        Replica replica = driver.replica();
        boolean follows = replica.leader() != 0 && !replica.isLeader() && replica.knownUpTo() == replica.chosenUpTo();
        long nanos = Math.min(nanosMax, follows ? links.timeoutNanos(replica.leader()) : links.timeoutNanosMax());
        // A burst fills a link's buffer faster than the estimate follows. That delays a heartbeat once, but the
        // response that keeps the leader from stepping down twice.
        nanos += replica.isLeader() ? Math.min(2 * nanos, electionNanos / 2) : 0;
        int ticks = (int) (nanos / tickNanos / stretch);
        if (ticks != responseTicks) {
            responseTicks = ticks;
            driver.handle(new Input.ResponseTime(ticks));
        }
    }

    /** Forgets the members that have left the group, and advances the questions about slots. */
    public void maintain(Replica replica) {
        for (int i = followers.size() - 1; i >= 0; i--) {
            if (replica.register().isRemoved(followers.get(i).member())) {
                followers.remove(i);
            } else {
                followers.get(i).values().requestProbe(links.nowNanos());
            }
        }
    }

    /** {@return a count that changes whenever this member sends a heartbeat} */
    public int heartbeats() {
        return heartbeats;
    }

    private FollowerFlow follower(int member) {
        for (int i = 0; i < followers.size(); i++) {
            if (followers.get(i).member() == member) {
                return followers.get(i);
            }
        }
        FollowerFlow follower = new FollowerFlow(member, links.link(member), electionNanos, links.nowNanos());
        followers.add(follower);
        return follower;
    }
}
