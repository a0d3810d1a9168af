package dev.multipaxos.transport.netty.server;

import dev.multipaxos.transport.netty.io.MemoryNetwork;
import java.time.Duration;

/** A process of a {@link MemoryCluster}. It has its own loop, so that a test can pause it alone. */
class MemoryProcess {
    /** The id of all clients. */
    static final int CLIENT = 0;

    final int id;
    final MemoryNetwork network;
    boolean isPaused;

    /** The rate of each link that leads to this process. */
    long inboundBytesPerSecond = Long.MAX_VALUE;

    /** The shares of the packets from and to this process that the network loses. */
    double outboundLoss;

    double inboundLoss;

    MemoryProcess(int id, MemoryNetwork network) {
        this.id = id;
        this.network = network;
    }

    /** Advances the clock, and does all work that is due unless the process is paused. */
    final void step(Duration time) throws Exception {
        if (isPaused) {
            network.loop.pauseFor(time);
        } else {
            work();
            network.loop.runFor(time);
        }
    }

    /** Does the work of the threads other than the transport's. */
    void work() throws Exception {}
}
