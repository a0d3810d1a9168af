package dev.multipaxos.testkit.sim;

import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The location in which one simulated state machine stores its files. It is intended for a {@link
 * dev.multipaxos.DurableStateMachine} or a {@link dev.multipaxos.DirectoryStateMachine}. The latter finds its files
 * after a crash as they were, and after a power loss shortened or missing; messages about it begin with "directory:".
 *
 * <p>For a {@code DurableStateMachine}, the simulation injects these events:
 *
 * <ul>
 *   <li><b>The process ends.</b> The next start finds all files as they were at that moment, which may be in the middle
 *       of a slot or of {@code install}. The effects of the state machine's {@code close()} are included only if it is
 *       {@link AutoCloseable} and the node shut down cleanly.
 *   <li><b>The power fails.</b> The next start finds all files as they were at some moment between the last increase of
 *       {@code durableSlot} and the failure.
 *   <li><b>The store is lost</b> ({@code Fault.WIPED_DISK}). The next start finds no files. This happens only if {@code
 *       open} returns {@code LOST} for an empty store, which tells the node to recover the state from its log or from
 *       other members.
 * </ul>
 *
 * <p>An old copy of a disk ({@code Fault.OLD_DISK}) is not simulated for a state machine with its own store.
 *
 * <p>From its first command on, every seed tests process exits and power failures on a separate instance of the state
 * machine, outside the cluster. The cluster's nodes experience these faults only if the seed picks them. To make that
 * more likely, restrict some seeds to {@code Fault.KILL}, {@code POWER_LOSS}, {@code POWER_LOSS_OF_ALL} and {@code
 * POWER_LOSS_AT_START}.
 *
 * <p>A failure message that begins with "store:" reports one of these mistakes:
 *
 * <ul>
 *   <li><i>open returned</i>: after a restart, {@code open} must return the last slot in the store, which is not lower
 *       than the last result of {@code durableSlot}. It must supply the library's key-value pairs as they were after
 *       that slot. The check fails if the pairs are stored separately from the slot number, or if {@code durableSlot}
 *       reports an uncommitted transaction. It also fails if {@code install} keeps the old pairs, or deletes them
 *       before the new pairs are stored.
 *   <li><i>a copy of … after a restart</i>, or <i>its state differs</i>: each command must take effect exactly once, no
 *       matter when the process exited. The check fails if {@code apply} commits its changes in a different transaction
 *       from the slot number.
 *   <li><i>durableSlot returned</i>: when {@code open} returns a slot, the state at that slot must be durable. When
 *       {@code install} returns, the installed state must be durable. The usual cause is a missing fsync.
 * </ul>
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
