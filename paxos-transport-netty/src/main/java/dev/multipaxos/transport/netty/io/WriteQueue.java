package dev.multipaxos.transport.netty.io;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.driver.OutOfLine;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The outbound queue of one connection. A <em>turn</em> consists of the frames that are queued between two flushes.
 * Each frame is copied once, into a buffer that collects the frames of the current turn. A flush passes that buffer to
 * the event loop, so a turn costs one thread handoff and one system call, however many frames it has.
 *
 * Except where a method says otherwise, it is called by one thread at a time.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel, and the close is handled.
public final class WriteQueue {

    /** The result of offering a frame. */
    public enum Offer {
        QUEUED,
        NOT_CONNECTED,
        FULL
    }

    private static final int BUFFER_BYTES_MIN = 1_024;
    /**
     * If the frames of a turn exceed this size, they are written in several parts, because a growing buffer would be
     * copied repeatedly.
     */
    private static final int BUFFER_BYTES_MAX = 256 * 1024;

    private final long bytesMax;
    private final LongConsumer memory;
    private final CRC32C crc = new CRC32C();
    /** The total size of the unwritten frames, whether they wait in {@link #pending} or in the event loop. */
    private final AtomicLong queuedBytes = new AtomicLong();

    private final List<ByteBuf> held = new ArrayList<>(0); // Guarded by itself.

    private volatile @Nullable Channel channel;
    private volatile boolean isHolding; // Changed under the lock of held.
    private volatile boolean hasWritten;
    private @Nullable ByteBuf pending;
    private int lastTurnBytes = BUFFER_BYTES_MIN;

    public WriteQueue(long bytesMax) {
        this(bytesMax, bytes -> {});
    }

    /** Creates a queue that reports each change in the size of its flushed buffers to {@code memory}. */
    public WriteQueue(long bytesMax, LongConsumer memory) {
        this.memory = memory;
        this.bytesMax = bytesMax;
    }

    /** Sends the held frames and all subsequent frames to this channel. May be called from any thread. */
    public void connected(Channel to) {
        synchronized (held) {
            held.forEach(buffer -> write(to, buffer));
            held.clear();
            channel = to;
            isHolding = false;
        }
    }

    /** Keeps subsequent frames for a connection that is being opened. May be called from any thread. */
    public void hold() {
        synchronized (held) {
            isHolding = channel == null;
        }
    }

    /** Drops the held frames, and returns whether there were any. May be called from any thread. */
    public boolean dropHeld() {
        synchronized (held) {
            boolean hadFrames = !held.isEmpty();
            isHolding = false;
            held.forEach(this::drop);
            held.clear();
            return hadFrames;
        }
    }

    /** {@return whether frames were written since the last {@link #markWritten}} May be called from any thread. */
    public boolean hasWritten() {
        return hasWritten;
    }

    /** Resets {@link #hasWritten}. May be called from any thread. */
    public void markWritten() {
        hasWritten = false;
    }

    /**
     * Drops subsequent frames, unless another channel has already replaced the given channel. May be called from any
     * thread.
     */
    @SuppressWarnings("ReferenceEquality")
    public void disconnected(Channel from) {
        if (channel == from) {
            channel = null;
        }
    }

    /** {@return whether the queue has a channel} */
    public boolean isConnected() {
        return channel != null;
    }

    /** {@return the number of bytes that are queued but not yet written} */
    public long queuedBytes() {
        return queuedBytes.get();
    }

    /** {@return whether there are frames to flush} */
    public boolean hasPending() {
        return pending != null;
    }

    public Offer offer(Bytes head, Bytes body) {
        return OutOfLine.get(() -> append(head, body));
    }

    private Offer append(Bytes head, Bytes body) {
        boolean holds = isHolding; // Read first, because a new channel is set before the holding ends.
        Channel to = channel;
        if (to == null && !holds) {
            return Offer.NOT_CONNECTED;
        }
        int bytes = Frame.wireBytes(head.length() + body.length());
        if (queuedBytes.get() + bytes > bytesMax) {
            return Offer.FULL;
        }
        ByteBuf into = pending;
        if (into != null && into.readableBytes() + bytes > BUFFER_BYTES_MAX) {
            pending = null; // The event loop owns the buffer now, even if the next allocation fails.
            writeBuffer(into);
            into = null;
        }
        try {
            if (into == null) {
                into = to == null ? Unpooled.buffer(bytes) : to.alloc().directBuffer(Math.max(bytes, lastTurnBytes));
                pending = into;
            }
            Frame.write(into, crc, Frame.DATA, head, body);
        } catch (OutOfMemoryError e) {
            if (to == null) {
                throw e;
            }
            // The failure costs only this connection, whose close frees its buffers.
            discard();
            disconnected(to);
            to.pipeline().fireExceptionCaught(e);
            return Offer.NOT_CONNECTED;
        }
        queuedBytes.addAndGet(bytes);
        return Offer.QUEUED;
    }

    /** Passes the offered frames to the event loop. */
    public void flush() {
        ByteBuf full = pending;
        if (full == null) {
            return;
        }
        pending = null;
        lastTurnBytes = Math.max(BUFFER_BYTES_MIN, Math.min(BUFFER_BYTES_MAX, full.readableBytes()));
        OutOfLine.run(() -> writeBuffer(full));
    }

    /**
     * Writes a buffer. During a long turn, each full buffer is sent without waiting for the flush. The arriving data
     * shows the peer that this node is alive.
     */
    private void writeBuffer(ByteBuf full) {
        Channel to = channel;
        if (to != null) {
            write(to, full);
            return;
        }
        synchronized (held) {
            to = channel;
            if (to != null) {
                write(to, full);
            } else if (isHolding) {
                held.add(full);
            } else {
                drop(full);
            }
        }
    }

    private void drop(ByteBuf buffer) {
        queuedBytes.addAndGet(-buffer.readableBytes());
        buffer.release();
    }

    private void write(Channel to, ByteBuf full) {
        int bytes = full.readableBytes(); // Get the size first, because the event loop owns the buffer after the write.
        write(to, full, memory).addListener(done -> queuedBytes.addAndGet(-bytes));
        if (!hasWritten) {
            hasWritten = true;
        }
    }

    /** Writes a buffer, and charges its capacity to {@code memory} for as long as the socket has not taken it. */
    public static ChannelFuture write(Channel to, ByteBuf buffer, LongConsumer memory) {
        int capacity = buffer.capacity();
        ChannelFuture written = to.writeAndFlush(buffer);
        if (!written.isDone()) {
            memory.accept(capacity);
            written.addListener(done -> memory.accept(-capacity));
        }
        return written;
    }

    /** Drops the frames that were offered but not flushed. */
    public void discard() {
        ByteBuf full = pending;
        if (full != null) {
            pending = null;
            drop(full);
        }
    }
}
