package dev.multipaxos;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.util.ApplicationFailure;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The JavaBeans properties of a {@link NodeStatus}, which libraries such as Jackson serialise. The property names are
 * stable. This class is public only because, on the module path, those libraries cannot call the methods of a
 * non-public class. Application code should use the accessors of {@link NodeStatus}.
 */
public abstract sealed class NodeStatusProperties permits NodeStatus {

    NodeStatusProperties() {}

    abstract int node();

    abstract int group();

    abstract NodeStatus.Role role();

    abstract Ballot ballot();

    abstract int port();

    abstract @Nullable Throwable failure();

    abstract NodeStatus.Log log();

    abstract NodeStatus.Snapshots snapshot();

    abstract NodeStatus.Storage storage();

    abstract NodeStatus.Load load();

    abstract NodeStatus.Peers peers();

    abstract NodeStatus.Members membership();

    /** {@return {@code node()}} */
    public int getNode() {
        return node();
    }

    /** {@return {@code group()}} */
    public int getGroup() {
        return group();
    }

    /** {@return {@code role()}} */
    public NodeStatus.Role getRole() {
        return role();
    }

    /** {@return {@code ballot()}} */
    public Ballot getBallot() {
        return ballot();
    }

    /** {@return {@code log().chosenUpTo()}} */
    public long getChosenUpTo() {
        return log().chosenUpTo();
    }

    /** {@return {@code log().executedSlot()}} */
    public long getExecutedSlot() {
        return log().executedSlot();
    }

    /** {@return {@code log().clearedUpTo()}} */
    public long getClearedUpTo() {
        return log().clearedUpTo();
    }

    /** {@return {@code log().rebuilding()}} */
    public boolean isRebuilding() {
        return log().rebuilding();
    }

    /** {@return {@code snapshot().slot()}} */
    public long getSnapshotSlot() {
        return snapshot().slot();
    }

    /** {@return {@code snapshot().time()}} */
    public @Nullable Instant getSnapshotTime() {
        return snapshot().time();
    }

    /** {@return {@code storage().durablePosition()}} */
    public long getDurablePosition() {
        return storage().durablePosition();
    }

    /** {@return {@code storage().disk()}} */
    public DiskSpace getDisk() {
        return storage().disk();
    }

    /** {@return {@code storage().readsPastCache()}} */
    public boolean isReadsPastCache() {
        return storage().readsPastCache();
    }

    /** {@return {@code load().pendingCalls()}} */
    public int getPendingCalls() {
        return load().pendingCalls();
    }

    /** {@return {@code load().pendingBytes()}} */
    public long getPendingBytes() {
        return load().pendingBytes();
    }

    /** {@return {@code load().memoryBytes()}} */
    public long getMemoryBytes() {
        return load().memoryBytes();
    }

    /** {@return {@code load().sessions()}} */
    public int getSessions() {
        return load().sessions();
    }

    /** {@return {@code snapshot().transfers()}} */
    public List<SnapshotTransfer> getTransfers() {
        return snapshot().transfers();
    }

    /** {@return {@code peers().connected()}} */
    public List<Integer> getConnected() {
        return peers().connected();
    }

    /** {@return {@code load().framesDropped()}} */
    public long getFramesDropped() {
        return load().framesDropped();
    }

    /** {@return {@code port()}} */
    public int getPort() {
        return port();
    }

    /** {@return {@code storage().id()}} */
    public long getStorageId() {
        return storage().id();
    }

    /** {@return {@code storage().bootCount()}} */
    public long getBootCount() {
        return storage().bootCount();
    }

    /** {@return {@code membership().awaitedFounders()}} */
    public List<Integer> getAwaitedFounders() {
        return membership().awaitedFounders();
    }

    /** {@return {@code failure()} without its cause, which may quote a command} */
    public @Nullable Throwable getFailure() {
        return ApplicationFailure.withoutCause(failure());
    }
}
