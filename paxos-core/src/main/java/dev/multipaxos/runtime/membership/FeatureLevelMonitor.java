package dev.multipaxos.runtime.membership;

import dev.multipaxos.NodeListener;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.execution.ClusterFeatureLevels;
import dev.multipaxos.runtime.journal.JournalJob;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.runtime.loop.TurnClock;
import dev.multipaxos.runtime.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.wire.FeatureLevels;
import org.slf4j.Logger;

/** Enforces the cluster's feature levels, as recorded in the log, on peers and storage. Owned by the event loop. */
public final class FeatureLevelMonitor {

    /** The collaborators of this class. */
    public record Parts(
            Driver driver,
            JournalJob storage,
            Handshake handshake,
            Batcher batcher,
            ClusterFeatureLevels levels,
            FeatureLevelUpgrade featureLevelUpgrade,
            NodeListener listener) {}

    private static final Logger LOG = NodeLog.of(FeatureLevelMonitor.class);

    private final int self;
    private final Parts parts;
    private final TurnClock clock;
    private FeatureLevels levels = FeatureLevels.NONE; // the agreed levels that were last enforced

    public FeatureLevelMonitor(int self, Parts parts, TurnClock clock) {
        this.self = self;
        this.parts = parts;
        this.clock = clock;
    }

    /** Checks the executed log for raised levels, and requires them of peers and of the storage. */
    public void notice() {
        FeatureLevels now = parts.levels().now();
        if (now.equals(levels)) {
            return;
        }
        int before = levels.version();
        levels = now;
        parts.handshake().require(now);
        parts.storage().require(now);
        LOG.info(
                "node {}: every member has {}{}; a downgrade below that is no longer possible",
                self,
                now,
                now.covers(FeatureLevels.EVENTS) ? ", and a library with timers" : "");
        if (now.version() > before) {
            parts.listener().versionChanged(now.version());
        }
    }

    /** Proposes the levels that all members support, before any value that needs them. Returns whether it proposed. */
    public boolean raise() {
        Bytes batch = parts.featureLevelUpgrade().next();
        FeatureLevels raised = FeatureLevels.raisedBy(batch);
        if (raised != null) {
            requireOfStorage(parts.storage(), parts.levels(), raised);
            parts.batcher().proposeNow(parts.driver(), batch, clock.nowNanos());
        }
        return raised != null;
    }

    /** Called before a vote for higher levels is written, so that an older version refuses a storage it cannot read. */
    public static void requireOfStorage(JournalJob storage, ClusterFeatureLevels levels, FeatureLevels raised) {
        storage.require(levels.now().raisedTo(raised));
    }
}
