package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.client.ClientMessage.Description;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the seeds of a joining node (the addresses passed to {@code join}) belong to the cluster that is recorded
 * in the node's data directory. A node that is not a member takes no part in the protocol while the first requests to
 * its seeds are pending. Such a node stops if its seeds lead only to another cluster. A member only logs a warning in
 * that case, because the cluster may need that member.
 *
 * <p>A node that is the only member of its cluster also waits for the first responses. Its data directory could be an
 * old copy from before the cluster grew. A sole member acknowledges commands without contacting any peer, so only a
 * seed's response can reveal the old copy before a command is acknowledged.
 *
 * <p>Owned by the event loop. Responses arrive on the transport's threads.
 */
public final class SeedCheck implements Participation, Deadlines.Task {
    private static final OneLineLog LOG = NodeLog.of(SeedCheck.class);

    /** The timeout of a round of requests, and the interval between rounds. */
    private static final long ROUND_NANOS = 2_000_000_000;

    private final NodeSettings<?, ?> settings;
    private final NodeIdentity identity;
    private final LongSupplier instanceId;
    private final Replica replica;
    private final List<String> seeds;
    private final Deadlines.Timer timer;
    private final Set<String> awaited = ConcurrentHashMap.newKeySet();
    // maps each seed that belongs to another cluster to a description of the mismatch
    private final Map<String, String> foreign = new ConcurrentSkipListMap<>();
    private final long soleMemberTop; // the highest slot known at startup; -1 unless this node is the only member
    private volatile @Nullable String outdated;
    private volatile boolean confirmed;
    private boolean pending;
    private boolean hasRequested;
    private long requestedNanos;

    public SeedCheck(
            NodeSettings<?, ?> settings,
            NodeIdentity identity,
            LongSupplier instanceId,
            Replica replica,
            Deadlines deadlines) {
        this.timer = deadlines.whileActive(this);
        this.replica = replica;
        JoinConfig joinConfig = settings.joinConfig();
        this.settings = settings;
        this.identity = identity;
        this.instanceId = instanceId;
        this.seeds = joinConfig == null
                ? List.of()
                : joinConfig.seeds().stream()
                        .filter(seed -> !seed.equals(joinConfig.address()))
                        .toList();
        // at the first start, the cluster's identity has just come from a seed
        this.confirmed = seeds.isEmpty() || identity.bootCount() == 1;
        // A node that is rebuilding has other members, even if its outdated membership does not list them.
        boolean isAlone = replica.register().isOnly(identity.node()) && !replica.isRebuilding();
        this.soleMemberTop = isAlone ? Math.max(replica.top(), replica.chosenUpTo()) : -1;
        this.pending =
                !confirmed && mayStop() && (isAlone || !replica.register().isMember(identity.node()));
    }

    /**
     * {@return whether a failed check may stop this process} A host is never stopped. On a host, the check is about the
     * catalog. A host may run replicas of other groups even if it is not a member of the catalog.
     */
    private boolean mayStop() {
        return identity.group() != BootstrapConfig.CATALOG;
    }

    /** {@return whether the node must stay out of the protocol because the first round of requests has not ended} */
    @Override
    public boolean isPending() {
        return pending && (!confirmed || soleMemberTop >= 0);
    }

    @Override
    public boolean holdsSoleMember() {
        return pending && soleMemberTop >= 0;
    }

    /**
     * Sends requests when they are due, and evaluates the responses.
     *
     * @throws StorageRefused in two cases: the node is not a member and its seeds lead only to another cluster; or its
     *     directory is an old copy from the time when it was the only member
     */
    @Override
    public void onDeadline(long nowNanos) {
        boolean isMember = replica.register().isMember(replica.self());
        boolean isDue = !hasRequested || nowNanos - requestedNanos >= ROUND_NANOS;
        // Read the awaited set before the results. A response is evaluated before its seed is removed from the awaited
        // set. If the set is empty now, the results below are therefore complete.
        boolean isComplete = awaited.isEmpty();
        String reason = outdated;
        if (reason != null) {
            throw new StorageRefused(StorageRefused.Reason.OLD_COPY, reason);
        }
        if (hasRequested && (isDue || isComplete)) {
            pending = false;
            if (!confirmed && !isMember && mayStop() && !foreign.isEmpty()) {
                throw new StorageRefused(
                        StorageRefused.Reason.LOST_MEMORY,
                        "node " + identity.node() + " stops: "
                                + foreign.values().iterator().next()
                                + ". Correct the seeds of join(…), or start the node with an empty directory and a new id to"
                                + " join the cluster that the seeds belong to");
            }
        }
        if (isDue && (!hasRequested || (!confirmed && !isMember && mayStop()))) {
            hasRequested = true;
            requestedNanos = nowNanos;
            for (String seed : seeds) {
                if (awaited.add(seed)) {
                    sendRequest(seed);
                }
            }
        }
        if (pending || !isComplete || !awaited.isEmpty()) {
            timer.poll();
        } else if (!confirmed && !isMember && mayStop()) {
            timer.at(isDue ? nowNanos + Deadlines.POLL_NANOS : requestedNanos + ROUND_NANOS);
        }
    }

    private void sendRequest(String seed) {
        ClusterJoin.describe(settings.transport(), identity.group(), seed, response -> {
            if (response != null) {
                judge(seed, response);
            }
            awaited.remove(seed);
        });
    }

    private void judge(String seed, Description response) {
        long cluster = BootstrapConfigCodec.clusterId(response.bootstrapRecord());
        long own = instanceId.getAsLong();
        if (cluster == identity.cluster() && !InstanceId.differ(response.instanceId(), own)) {
            // As the only member, this node must have voted for any membership change that the seed reports. If the
            // change lies beyond the end of this directory's log, the directory is an old copy.
            if (soleMemberTop >= 0 && response.version() > soleMemberTop) {
                outdated = "the directory of node " + identity.node() + " is an old copy: it ends at slot "
                        + soleMemberTop + " with this node as the only member, but node " + response.node() + " at "
                        + seed + " knows of a membership change in slot " + response.version()
                        + ". Start the node with the original directory. If that is lost, "
                        + identity.advice().replace(identity.node());
            }
            // Only a response from another member proves that the cluster is the right one. A non-member may have been
            // given the same wrong seed.
            if (response.node() != identity.node() && response.register().isMember(response.node())) {
                confirmed = true;
            }
            return;
        }
        boolean isAlike = cluster == identity.cluster();
        String problem = "the seed at " + seed + " is node " + response.node() + " of cluster "
                + Long.toHexString(cluster) + (isAlike ? ", instance " + Long.toHexString(response.instanceId()) : "")
                + ", but " + settings.storage() + " holds data of cluster " + Long.toHexString(identity.cluster())
                + (isAlike ? ", instance " + Long.toHexString(own) : "");
        if (foreign.put(seed, problem) == null) {
            LOG.warn(
                    "node {}: {}. To join the cluster at that address, start the node with an empty"
                            + " directory and a new id",
                    identity.node(),
                    problem);
        }
    }
}
