package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.Limits;
import dev.multipaxos.Timing;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Voter;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.FeatureLevels;
import java.util.ArrayList;
import java.util.List;

/** Derives the protocol parameters from the bootstrap record and a node's settings. */
public final class ProtocolNumbers {

    /** The size of the chunks in which promises and catch-up responses are sent. */
    public static final int CHUNK_BYTES = 256 << 10;

    /** The maximum size of a frame, not counting the log values that it carries. */
    public static final int FRAME_OVERHEAD_BYTES = 4_096;

    private ProtocolNumbers() {}

    /** {@return the initial configuration} */
    public static Configuration configuration(BootstrapConfig bootstrapConfig) {
        List<Voter> voters = new ArrayList<>();
        for (BootstrapConfig.InitialMember member : bootstrapConfig.members()) {
            voters.add(new Voter(member.node(), 0, member.zone()));
        }
        return new Configuration(
                new Quorums(bootstrapConfig.voters(), bootstrapConfig.phase1(), bootstrapConfig.phase2()), voters);
    }

    /**
     * {@return the size at which the leader stops adding commands to a batch}
     *
     * @param frameBytes the largest frame that every member accepts; this node may be configured with a larger frame
     *     limit
     */
    public static int batchBytes(Limits limits, int frameBytes) {
        return Math.min(limits.batchBytes(), frameBytes - FRAME_OVERHEAD_BYTES);
    }

    /**
     * Computes the parameters of a replica.
     *
     * @param agreed the feature levels and size limits that all members support
     */
    public static Parameters parameters(GroupConfig<?, ?> settings, NodeIdentity identity, FeatureLevels agreed) {
        Limits limits = settings.limits();
        Timing timing = settings.timing();
        // Values are added to a chunk until it reaches the chunk size, so the last value may exceed that size. The
        // whole chunk must still fit into a frame, both now and after the limits are raised.
        int most = Math.min(
                chunkCapacity(limits.frameBytes(), limits.valueBytes(), limits),
                chunkCapacity(identity.frameBytes(agreed), identity.valueBytes(agreed), limits));
        return new Parameters(
                limits.alpha(),
                limits.ring(),
                timing.heartbeatTicks(),
                timing.electionTicks(),
                identity.cluster() | 1,
                Math.max(1, Math.min(CHUNK_BYTES, most)),
                limits.inFlightBytes(),
                limits.retainedBytes(),
                timing.lease().toNanos(),
                timing.leaseUse().toNanos());
    }

    private static int chunkCapacity(int frameBytes, int valueBytes, Limits limits) {
        return frameBytes - Math.max(valueBytes, limits.batchBytes()) - FRAME_OVERHEAD_BYTES;
    }
}
