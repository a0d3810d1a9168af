package dev.multipaxos.testkit.sim;

import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The location in which one simulated state machine stores its files. It is intended for a {@link
 * dev.multipaxos.DurableStateMachine}, whose state survives a restart of the node.
 */
public final class Place {

    private final int node;
    private final int life;
    private final String group;
    private final int store;
    private final Supplier<Path> content;
    private @Nullable Path directory; // created on first use

    Place(int node, int life, String group, int store, Supplier<Path> content) {
        this.group = group;
        this.store = store;
        this.node = node;
        this.life = life;
        this.content = content;
    }

    /** {@return the name of the state machine's group on hosts, or an empty string on standalone nodes} */
    public String group() {
        return group;
    }

    /**
     * {@return the number that identifies the state machine's store} On a host, it is the number that the {@link
     * dev.multipaxos.GroupType.Factory} receives. On a standalone node, the number is the node id. It is 0 for a state
     * machine that is created only to verify a snapshot.
     */
    public int store() {
        return store;
    }

    /** {@return the id of the node or host, or 0 for a state machine that is created only to verify a snapshot} */
    public int node() {
        return node;
    }

    /** {@return the number of this start of the node: 1 at the first start, and one more at each restart} */
    public int life() {
        return life;
    }

    /**
     * {@return the directory for the state machine's files} At the node's first start, the directory is empty. After a
     * restart, it contains the files from before the restart, in the state that a killed process or a power loss would
     * leave. The directory has a different name after each restart, and is deleted when the simulation ends.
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
