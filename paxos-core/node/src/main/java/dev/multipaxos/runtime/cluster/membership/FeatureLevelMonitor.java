package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.NodeListener;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Replica;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.replication.peer.Handshake;
import dev.multipaxos.runtime.state.execution.ClusterFeatureLevels;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.FeatureLevels;
import org.slf4j.event.Level;

/**
 * Enforces the feature levels that the log records for the cluster. Peers must support these levels. Any version that
 * opens this node's storage must support them too. Owned by the event loop.
 */
public final class FeatureLevelMonitor {

    public record Parts(
            Driver driver,
            JournalQueue storage,
            Handshake handshake,
            Batcher batcher,
            ClusterFeatureLevels levels,
            FeatureLevelUpgrade featureLevelUpgrade,
            NodeListener listener) {}

    private static final OneLineLog LOG = NodeLog.of(FeatureLevelMonitor.class);

    private final int self;
    private final Parts parts;
    private final TurnClock clock;
    private FeatureLevels levels = FeatureLevels.NONE; // the agreed levels that were last enforced
    private final FeatureLevels atStart;

    // An empty member sees no upgrade in the cluster's first levels, nor in the slots that it has to catch up on.
    private boolean hasHistory;
    private long slotAtJoin = -1; // the last slot that was known to be chosen when it first had a leader

    /**
     * Creates the monitor.
     *
     * @param hasExecuted whether the member had executed any slot when it started
     */
    public FeatureLevelMonitor(int self, Parts parts, boolean hasExecuted, TurnClock clock) {
        this.atStart = parts.levels().now();
        this.hasHistory = hasExecuted;
        this.self = self;
        this.parts = parts;
        this.clock = clock;
    }

    /**
     * Checks whether the executed log has raised the levels. If so, makes the new levels a requirement for connecting
     * as a peer and for opening the storage.
     */
    public void poll() {
        FeatureLevels now = parts.levels().now();
        if (!now.equals(levels)) {
            enforce(now);
        }
        if (!hasHistory) {
            Replica replica = parts.driver().replica();
            if (slotAtJoin < 0 && replica.leader() != 0) {
                slotAtJoin = replica.knownUpTo();
            }
            hasHistory = levels.level() > atStart.level() && slotAtJoin >= 0 && replica.slotOut() > slotAtJoin;
        }
    }

    private void enforce(FeatureLevels now) {
        FeatureLevels before = levels;
        levels = now;
        parts.handshake().require(now);
        parts.storage().require(now);
        // Enabling a feature that all members already had is no upgrade either.
        boolean hasRisen = !before.raisedTo(atStart).covers(now.withNoneEnabled());
        LOG.log(
                hasRisen && hasHistory ? Level.INFO : Level.DEBUG,
                "node {}: every member has {}, and a library of feature level {};"
                        + " a downgrade below that is no longer possible",
                self,
                now,
                now.level());
        if (now.version() > before.version()) {
            parts.listener().versionChanged(now.version());
        }
    }

    /**
     * Proposes the feature levels that all members support. The proposal precedes any value that needs these levels.
     * Returns whether a proposal was made.
     */
    public boolean raise() {
        Bytes batch = parts.featureLevelUpgrade().next();
        FeatureLevels raised = FeatureLevels.raisedBy(batch);
        if (raised != null) {
            requireOfStorage(parts.storage(), parts.levels(), raised);
            parts.batcher().proposeNow(parts.driver(), batch, clock.nowNanos());
        }
        return raised != null;
    }

    /**
     * Records the higher levels in the storage. Called before a vote for those levels is written, so that an older
     * version refuses to open a data directory that it cannot read.
     */
    public static void requireOfStorage(JournalQueue storage, ClusterFeatureLevels levels, FeatureLevels raised) {
        storage.require(levels.now().raisedTo(raised));
    }
}
