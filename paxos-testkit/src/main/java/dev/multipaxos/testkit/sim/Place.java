package dev.multipaxos.testkit.sim;

import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The location of one simulated state machine, for {@link dev.multipaxos.DurableStateMachine}s, whose state survives a
 * restart of their node.
 */
public final class Place {

    private final int node;
    private final int life;
    private final Supplier<Path> content;
    private @Nullable Path directory; // created on first use

    Place(int node, int life, Supplier<Path> content) {
        this.node = node;
        this.life = life;
        this.content = content;
    }

    /** {@return the node id, or 0 for a machine that belongs to no node and is used to verify a snapshot} */
    public int node() {
        return node;
    }

    /** {@return the number of the node's incarnation that is starting, counted from 1} */
    public int life() {
        return life;
    }

    /**
     * {@return the directory for the state machine's files} It contains the files of the node's previous incarnation,
     * in the state that a killed process or a power loss would leave. The directory has a different name in each
     * incarnation, is initially empty, and is deleted when the simulation ends.
     */
    public Path directory() {
        Path found = directory == null ? content.get() : directory;
        directory = found;
        return found;
    }

    @Override
    public String toString() {
        return node == 0 ? "standalone" : "node " + node + ", incarnation " + life;
    }
}
