package dev.multipaxos.transport.netty.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ClientShutdownTest {

    @Test
    void shutdown_does_not_wait_indefinitely_for_a_thread_that_never_started() throws InterruptedException {
        Thread never = new Thread(() -> {});
        Thread closing = new Thread(() -> new ClientShutdown(Long.MAX_VALUE).await(never, never));
        closing.setDaemon(true);
        closing.start();
        closing.join(10_000);
        assertThat(closing.isAlive()).isFalse();
    }
}
