package dev.multipaxos.transport.netty.io;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LazyPoolAllocatorTest {
    private final ByteBufAllocator pool = PooledByteBufAllocator.DEFAULT;
    private final List<Runnable> background = new ArrayList<>();
    private final ByteBufAllocator allocator = new LazyPoolAllocator(pool, background::add);

    private boolean nextBufferIsPooled() {
        ByteBuf buffer = allocator.directBuffer(8);
        try {
            return buffer.alloc().equals(pool);
        } finally {
            buffer.release();
        }
    }

    @Test
    void the_pool_is_used_only_after_one_background_task_has_initialized_it() {
        for (int count = 1; count <= 2 * LazyPoolAllocator.UNPOOLED_BUFFERS; count++) {
            assertThat(nextBufferIsPooled()).isFalse();
            assertThat(background).hasSize(count < LazyPoolAllocator.UNPOOLED_BUFFERS ? 0 : 1);
        }

        background.get(0).run();

        assertThat(nextBufferIsPooled()).isTrue();
    }
}
