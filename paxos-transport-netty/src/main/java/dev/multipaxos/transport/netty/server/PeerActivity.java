package dev.multipaxos.transport.netty.server;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;

/** A counter that grows while data arrives on the connections that one member has opened. Thread-safe. */
public final class PeerActivity implements IntSupplier {
    private final AtomicInteger reads = new AtomicInteger();

    void onData() {
        reads.incrementAndGet();
    }

    @Override
    public int getAsInt() {
        return reads.get();
    }
}
