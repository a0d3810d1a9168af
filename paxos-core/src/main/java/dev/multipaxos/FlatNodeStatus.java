package dev.multipaxos;

import dev.multipaxos.spi.DiskSpace;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Deprecated accessors of {@link NodeStatus}, which are kept for compatibility. Each accessor delegates to a part of
 * the status, such as {@link NodeStatus.Log}. Add new fields to one of those parts, never to this class.
 */
abstract class FlatNodeStatus {

    FlatNodeStatus() {}

    abstract NodeStatus.Log log();

    abstract NodeStatus.Snapshots snapshot();

    abstract NodeStatus.Storage storage();

    abstract NodeStatus.Load load();

    abstract NodeStatus.Peers peers();

    abstract NodeStatus.Members membership();

    /**
     * {@return log().chosenUpTo()}
     *
     * @deprecated use {@link NodeStatus.Log#chosenUpTo} of {@link NodeStatus#log}
     */
    @Deprecated(since = "0.1")
    public long chosenUpTo() {
        return log().chosenUpTo();
    }

    /**
     * {@return log().executedSlot()}
     *
     * @deprecated use {@link NodeStatus.Log#executedSlot} of {@link NodeStatus#log}
     */
    @Deprecated(since = "0.1")
    public long executedSlot() {
        return log().executedSlot();
    }

    /**
     * {@return log().clearedUpTo()}
     *
     * @deprecated use {@link NodeStatus.Log#clearedUpTo} of {@link NodeStatus#log}
     */
    @Deprecated(since = "0.1")
    public long clearedUpTo() {
        return log().clearedUpTo();
    }

    /**
     * {@return log().rebuilding()}
     *
     * @deprecated use {@link NodeStatus.Log#rebuilding} of {@link NodeStatus#log}
     */
    @Deprecated(since = "0.1")
    public boolean rebuilding() {
        return log().rebuilding();
    }

    /**
     * {@return snapshot().slot()}
     *
     * @deprecated use {@link NodeStatus.Snapshots#slot} of {@link NodeStatus#snapshot}
     */
    @Deprecated(since = "0.1")
    public long snapshotSlot() {
        return snapshot().slot();
    }

    /**
     * {@return snapshot().time()}
     *
     * @deprecated use {@link NodeStatus.Snapshots#time} of {@link NodeStatus#snapshot}
     */
    @Deprecated(since = "0.1")
    public @Nullable Instant snapshotTime() {
        return snapshot().time();
    }

    /**
     * {@return snapshot().transfers()}
     *
     * @deprecated use {@link NodeStatus.Snapshots#transfers} of {@link NodeStatus#snapshot}
     */
    @Deprecated(since = "0.1")
    public List<SnapshotTransfer> transfers() {
        return snapshot().transfers();
    }

    /**
     * {@return storage().durablePosition()}
     *
     * @deprecated use {@link NodeStatus.Storage#durablePosition} of {@link NodeStatus#storage}
     */
    @Deprecated(since = "0.1")
    public long durablePosition() {
        return storage().durablePosition();
    }

    /**
     * {@return storage().disk()}
     *
     * @deprecated use {@link NodeStatus.Storage#disk} of {@link NodeStatus#storage}
     */
    @Deprecated(since = "0.1")
    public DiskSpace disk() {
        return storage().disk();
    }

    /**
     * {@return storage().readsPastCache()}
     *
     * @deprecated use {@link NodeStatus.Storage#readsPastCache} of {@link NodeStatus#storage}
     */
    @Deprecated(since = "0.1")
    public boolean readsPastCache() {
        return storage().readsPastCache();
    }

    /**
     * {@return storage().id()}
     *
     * @deprecated use {@link NodeStatus.Storage#id} of {@link NodeStatus#storage}
     */
    @Deprecated(since = "0.1")
    public long storageId() {
        return storage().id();
    }

    /**
     * {@return storage().bootCount()}
     *
     * @deprecated use {@link NodeStatus.Storage#bootCount} of {@link NodeStatus#storage}
     */
    @Deprecated(since = "0.1")
    public long bootCount() {
        return storage().bootCount();
    }

    /**
     * {@return load().pendingCalls()}
     *
     * @deprecated use {@link NodeStatus.Load#pendingCalls} of {@link NodeStatus#load}
     */
    @Deprecated(since = "0.1")
    public int pendingCalls() {
        return load().pendingCalls();
    }

    /**
     * {@return load().pendingBytes()}
     *
     * @deprecated use {@link NodeStatus.Load#pendingBytes} of {@link NodeStatus#load}
     */
    @Deprecated(since = "0.1")
    public long pendingBytes() {
        return load().pendingBytes();
    }

    /**
     * {@return load().memoryBytes()}
     *
     * @deprecated use {@link NodeStatus.Load#memoryBytes} of {@link NodeStatus#load}
     */
    @Deprecated(since = "0.1")
    public long memoryBytes() {
        return load().memoryBytes();
    }

    /**
     * {@return load().sessions()}
     *
     * @deprecated use {@link NodeStatus.Load#sessions} of {@link NodeStatus#load}
     */
    @Deprecated(since = "0.1")
    public int sessions() {
        return load().sessions();
    }

    /**
     * {@return load().framesDropped()}
     *
     * @deprecated use {@link NodeStatus.Load#framesDropped} of {@link NodeStatus#load}
     */
    @Deprecated(since = "0.1")
    public long framesDropped() {
        return load().framesDropped();
    }

    /**
     * {@return peers().connected()}
     *
     * @deprecated use {@link NodeStatus.Peers#connected} of {@link NodeStatus#peers}
     */
    @Deprecated(since = "0.1")
    public List<Integer> connected() {
        return peers().connected();
    }

    /**
     * {@return membership().awaitedFounders()}
     *
     * @deprecated use {@link NodeStatus.Members#awaitedFounders} of {@link NodeStatus#membership}
     */
    @Deprecated(since = "0.1")
    public List<Integer> awaitedFounders() {
        return membership().awaitedFounders();
    }
}
