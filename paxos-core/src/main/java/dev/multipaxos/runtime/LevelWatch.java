package dev.multipaxos.runtime;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.wire.Levels;
import org.slf4j.Logger;

/** Sees to it that nobody is left behind by what the log says that all members can read. Owned by the event loop. */
final class LevelWatch {
    private static final Logger LOG = NodeLog.of(LevelWatch.class);

    private final int self;
    private final LoopParts parts;
    private final TurnClock clock;
    private Levels levels = Levels.NONE; // what all can read, as far as others were told

    LevelWatch(int self, LoopParts parts, TurnClock clock) {
        this.self = self;
        this.parts = parts;
        this.clock = clock;
    }

    /** Looks what is executed: other members must be able to read what the log says that all can. */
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
                "node {}: every member has {}{}, and none can go back behind that",
                self,
                now,
                now.covers(Levels.EVENTS) ? ", and a library with timers" : "");
        if (now.version() > before) {
            parts.listener().versionChanged(now.version());
        }
    }

    /** Has the log say what all members can read, before anything that needs it. {@return whether there was something to say} */
    boolean raise() {
        Bytes batch = parts.raising().next();
        Levels raised = Levels.raisedBy(batch);
        if (raised != null) {
            requireOfStorage(parts, raised);
            parts.batcher().proposeNow(parts.driver(), batch, clock.nowNanos());
        }
        return raised != null;
    }

    /** Before a vote for a rise is written: an earlier version must not open what it could not read. */
    static void requireOfStorage(LoopParts parts, Levels raised) {
        parts.storage().require(parts.levels().now().raisedTo(raised));
    }
}
