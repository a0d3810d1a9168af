package dev.multipaxos.transport.netty;

import dev.multipaxos.bytes.Bytes;
import io.netty.channel.Channel;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A connection beside the ordinary one to a node, on which others need not wait for what is sent: dialled when
 * something is to be sent, and closed when nothing was for a while.
 */
@SuppressWarnings("FutureReturnValueIgnored") // what fails closes the channel, and that is heard
final class SideLink implements PeerLink.Use {

    private final byte hello;
    private final BooleanSupplier nodeIsWanted;
    private final long idleNanos;
    private final EventLoops loops;
    private final PeerLink link;
    private volatile long usedNanos;
    private @Nullable ScheduledFuture<?> idleCheck; // the event loop's
    private boolean closed; // guarded by this

    /**
     * Makes a link that dials nobody yet.
     *
     * @param shared what it shares with the others
     * @param node the node
     * @param address where the node is
     * @param hello the kind of the frame that greets
     * @param queuedBytesMax how much may wait
     * @param nodeIsWanted whether the node is to be connected at all
     */
    SideLink(
            PeerLink.Shared shared,
            int node,
            HostPort address,
            byte hello,
            long queuedBytesMax,
            BooleanSupplier nodeIsWanted) {
        this.hello = hello;
        this.nodeIsWanted = nodeIsWanted;
        loops = shared.loops();
        usedNanos = loops.nanoTime();
        idleNanos = shared.options().bulkIdle().toNanos();
        link = new PeerLink(shared, node, address, queuedBytesMax, this);
    }

    /** As {@link PeerLink#moveTo}. */
    void moveTo(HostPort newAddress) {
        link.moveTo(newAddress);
    }

    /** As {@link PeerLink#end}. */
    void end() {
        link.end();
    }

    /** {@return where frames wait} */
    WriteQueue writeQueue() {
        return link.writeQueue();
    }

    /** Dials, unless it is connected; then it stays so for a while. Any thread. {@return whether frames can be sent} */
    boolean use() {
        usedNanos = loops.nanoTime();
        if (link.writeQueue().isConnected()) {
            return true;
        }
        link.start();
        return false;
    }

    /**
     * Sends a frame at once, or dials, so that it can be sent a little later. Any thread. {@return whether it was
     * taken}
     */
    synchronized boolean send(Bytes head, Bytes body) {
        if (closed || !use()) {
            return false;
        }
        WriteQueue.Offer offer = link.writeQueue().offer(head, body);
        link.writeQueue().flush();
        return offer == WriteQueue.Offer.QUEUED;
    }

    /** Sends and dials no more. Any thread. */
    void close() {
        synchronized (this) {
            closed = true;
        }
        link.close();
    }

    @Override
    public byte hello() {
        return hello;
    }

    @Override
    public boolean isWanted() {
        return nodeIsWanted.getAsBoolean() && loops.nanoTime() - usedNanos < idleNanos;
    }

    @Override
    public void connected(Channel channel) {
        idleCheck = channel.eventLoop()
                .scheduleAtFixedRate(
                        () -> {
                            if (!isWanted() && link.writeQueue().queuedBytes() == 0) {
                                channel.close();
                            }
                        },
                        idleNanos,
                        idleNanos,
                        TimeUnit.NANOSECONDS);
    }

    @Override
    public void disconnected() {
        if (idleCheck != null) {
            idleCheck.cancel(false);
        }
    }
}
