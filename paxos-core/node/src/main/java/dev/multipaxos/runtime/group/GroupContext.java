package dev.multipaxos.runtime.group;

import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.cluster.startup.ProtocolNumbers;
import dev.multipaxos.runtime.group.environment.Environment;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.wire.FeatureLevels;

/**
 * What exists before a member is assembled, and the sizes and intervals that follow from it. The {@link RecoveredState}
 * is passed separately, so that a running member does not keep the recovered log in memory.
 *
 * @param wiring the connections between the components, which a simulation can intercept
 * @param execution the state machine after the replay
 * @param snapshots the store from which the member has started
 * @param replayNanos how long the replay took
 */
record GroupContext(
        GroupConfig<?, ?> settings,
        Environment environment,
        Wiring wiring,
        NodeIdentity identity,
        Execution<?, ?> execution,
        SnapshotStore snapshots,
        Mailbox<EventDispatcher> mailbox,
        TimeSource time,
        TurnClock clock,
        long replayNanos) {

    /**
     * The maximum size of a snapshot chunk: small enough not to delay other messages, large enough for efficient reads.
     */
    static final int PART_BYTES_MAX = 256 << 10;

    int node() {
        return settings.node();
    }

    Deadlines deadlines() {
        return clock.deadlines();
    }

    /** {@return the feature levels that the executed log records} */
    FeatureLevels levels() {
        return execution.levels().now();
    }

    long retryNanos() {
        return settings.timing().electionTimeout().toNanos() * 2;
    }

    long heartbeatNanos() {
        return settings.timing().heartbeat().toNanos();
    }

    int batchBytes() {
        return ProtocolNumbers.batchBytes(settings.limits(), identity.frameBytes(levels()));
    }

    /** {@return the largest payload of a frame that every member accepts, regardless of when the member was started} */
    int payloadBytesMax() {
        return identity.frameBytes(levels()) - ProtocolNumbers.FRAME_OVERHEAD_BYTES;
    }

    /**
     * {@return the maximum total size of the responses that are batched into one frame for a client} The size is
     * derived from the cluster's initial frame limit, which every client accepts.
     */
    int gatheredBytesMax() {
        return identity.bootstrapConfig().frameBytesMax() - ProtocolNumbers.FRAME_OVERHEAD_BYTES;
    }

    int responseBytesMax() {
        return settings.limits().frameBytes() - ProtocolNumbers.FRAME_OVERHEAD_BYTES;
    }

    /**
     * {@return the maximum command size that the cluster currently accepts} Any thread may call this. If this node is
     * the cluster's only member, its configured limit applies immediately. That is safe because the node records the
     * limit in the log before it proposes a command.
     */
    int valueBytesMax(Snapshots snapshots) {
        return execution.members().now().isOnly(node()) && !snapshots.repair().isRebuilding()
                ? settings.limits().valueBytes()
                : identity.valueBytes(levels());
    }
}
