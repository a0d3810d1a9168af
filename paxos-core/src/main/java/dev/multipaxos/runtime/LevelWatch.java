package dev.multipaxos.runtime;

import dev.multipaxos.NodeListener;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.execution.AgreedLevels;
import dev.multipaxos.runtime.journal.JournalJob;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.Raising;
import dev.multipaxos.wire.Levels;
import org.slf4j.Logger;

/** Enforces the cluster's feature levels, as recorded in the log, on peers and storage. Owned by the event loop. */
final class LevelWatch {

    /** The collaborators of this class. */
    record Parts(
            Driver driver,
            JournalJob storage,
            Handshake handshake,
            Batcher batcher,
            AgreedLevels levels,
            Raising raising,
            NodeListener listener) {}

    private static final Logger LOG = NodeLog.of(LevelWatch.class);

    private final int self;
    private final Parts parts;
    private final TurnClock clock;
    private Levels levels = Levels.NONE; // the agreed levels that were last enforced

    LevelWatch(int self, Parts parts, TurnClock clock) {
        this.self = self;
        this.parts = parts;
        this.clock = clock;
    }

    /** Checks the executed log for raised levels, and requires them of peers and of the storage. */
    void notice() {
        Levels now = parts.levels().now();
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
                now.covers(Levels.EVENTS) ? ", and a library with timers" : "");
        if (now.version() > before) {
            parts.listener().versionChanged(now.version());
        }
    }

    /** Proposes the levels that all members support, before any value that needs them. Returns whether it proposed. */
    boolean raise() {
        Bytes batch = parts.raising().next();
        Levels raised = Levels.raisedBy(batch);
        if (raised != null) {
            requireOfStorage(parts.storage(), parts.levels(), raised);
            parts.batcher().proposeNow(parts.driver(), batch, clock.nowNanos());
        }
        return raised != null;
    }

    /** Called before a vote for higher levels is written, so that an older version refuses a storage it cannot read. */
    static void requireOfStorage(JournalJob storage, AgreedLevels levels, Levels raised) {
        storage.require(levels.now().raisedTo(raised));
    }
}
