package dev.multipaxos.transport.netty.io;

import dev.multipaxos.util.OneLineLog;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Allocates unpooled buffers until there is enough traffic to need a pool, and pooled buffers afterwards. In Netty 4.2,
 * the first pooled buffer of a process initializes Flight Recorder, which can take longer than an election timeout. A
 * background thread therefore allocates that buffer, and a short-lived client never does ({@code docs/decisions/0037}).
 * Thread-safe.
 */
final class LazyPoolAllocator extends AbstractByteBufAllocator {

    private static final OneLineLog LOG = OneLineLog.of(LazyPoolAllocator.class);

    /** The number of buffers after which the pool is initialized. An idle member needs them within a few seconds. */
    static final int UNPOOLED_BUFFERS = 1_000;

    /** Whether a transport in this process has initialized Netty's default pool. */
    private static volatile boolean isDefaultPoolReady;

    private final ByteBufAllocator pool;
    private final Executor background;
    private final AtomicInteger unpooledBuffers = new AtomicInteger();
    private volatile boolean isPoolReady;

    /** Creates an allocator that passes at most one task to {@code background}. */
    LazyPoolAllocator(ByteBufAllocator pool, Executor background) {
        super(true);
        this.pool = pool;
        this.background = background;
    }

    /** {@return an allocator for Netty's default pool, which is the pool itself if it is known to be initialized} */
    static ByteBufAllocator ofDefaultPool(Executor background) {
        return isDefaultPoolReady
                ? ByteBufAllocator.DEFAULT
                : new LazyPoolAllocator(ByteBufAllocator.DEFAULT, background);
    }

    @Override
    protected ByteBuf newHeapBuffer(int initialCapacity, int maxCapacity) {
        return nextAllocator().heapBuffer(initialCapacity, maxCapacity);
    }

    @Override
    protected ByteBuf newDirectBuffer(int initialCapacity, int maxCapacity) {
        return nextAllocator().directBuffer(initialCapacity, maxCapacity);
    }

    @Override
    public boolean isDirectBufferPooled() {
        return isPoolReady && pool.isDirectBufferPooled();
    }

    private ByteBufAllocator nextAllocator() {
        if (isPoolReady) {
            return pool;
        }
        if (unpooledBuffers.incrementAndGet() == UNPOOLED_BUFFERS) {
            try {
                background.execute(this::initializePool);
            } catch (OutOfMemoryError e) {
                LOG.debug("cannot start a thread, so the caller initializes the buffer pool", e);
                isPoolReady = true;
            }
        }
        return UnpooledByteBufAllocator.DEFAULT;
    }

    private void initializePool() {
        try {
            ByteBuf first = pool.directBuffer(1);
            try {
                first.capacity(1_024); // Allocating, growing and releasing each have their own event class.
            } finally {
                first.release();
            }
        } catch (OutOfMemoryError e) {
            LOG.debug("the buffer pool has no memory, so a later caller initializes it", e);
        } finally {
            isPoolReady = true;
            if (pool.equals(ByteBufAllocator.DEFAULT)) {
                isDefaultPoolReady = true;
            }
        }
    }
}
