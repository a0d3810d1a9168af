package dev.multipaxos.examples.locks;

import dev.multipaxos.transport.netty.PaxosClient;
import java.time.Duration;

/**
 * Elects a leader among several processes. Each process creates a latch and keeps it open. When the leader closes its
 * latch or dies, the next process in line becomes the leader. A process that loses leadership but is still alive, for
 * example after being suspended, rejoins the line.
 *
 * <p>Thread-safe. As with {@link InterProcessMutex}, a former leader may not know yet that it has been replaced.
 * Therefore, pass the fencing {@link #token} to every resource that the leader changes.
 *
 * @deprecated Use {@code Locks.elect} of {@code paxos-locks}.
 */
@Deprecated
public final class LeaderLatch implements AutoCloseable {
    private final PaxosClient<Request, Reply> client;
    private final String name;
    private volatile Place place;
    private boolean closed;

    /**
     * Joins the election.
     *
     * @param client a client of a cluster that runs {@link LockService}
     * @param name the election's name
     */
    public LeaderLatch(PaxosClient<Request, Reply> client, String name) {
        this.client = client;
        this.name = "leader/" + name;
        this.place = new Place(client, this.name);
        follow(place);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback runs asynchronously.
    private void follow(Place present) {
        present.gone().thenRun(this::enterAgain);
    }

    private synchronized void enterAgain() {
        if (!closed) {
            place.close();
            place = new Place(client, name);
            follow(place);
        }
    }

    /** {@return whether this process is the leader, as confirmed by the cluster within the last 10 s} */
    public boolean hasLeadership() {
        return place.isFirst();
    }

    /**
     * Waits until this process is the leader.
     *
     * @param patience the maximum time to wait
     * @return whether this process became the leader
     * @throws InterruptedException if the thread is interrupted, in which case the process stays in line
     * @throws java.util.concurrent.CompletionException if the client rejects the request or is closed
     */
    public boolean await(Duration patience) throws InterruptedException {
        WaitDeadline left = new WaitDeadline(patience);
        while (!left.await(place.turn(), false) || !hasLeadership()) {
            if (left.isOver()) {
                return false;
            }
            place.gone().getNow(null); // This throws if the client is closed.
            Thread.sleep(10); // The place was lost, or the cluster has not confirmed it recently.
        }
        return true;
    }

    /**
     * Returns the fencing token.
     *
     * @return a number that is higher than the token of every earlier leader, or 0 if this process does not consider
     *     itself the leader
     */
    public long token() {
        return place.token();
    }

    /** Gives up leadership or leaves the line, without blocking. The client stays open. */
    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            place.close();
        }
    }
}
