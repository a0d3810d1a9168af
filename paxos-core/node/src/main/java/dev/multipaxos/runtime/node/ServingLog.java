package dev.multipaxos.runtime.node;

import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.group.EventLoop;
import dev.multipaxos.runtime.state.execution.Stateless;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.BootstrapConfig;

/**
 * Logs once that a node or a host serves: it takes calls, has found a leader, and has applied the slots that it knew to
 * be chosen at that time. Owned by the event loop.
 */
final class ServingLog {
    private static final OneLineLog LOG = OneLineLog.of(ServingLog.class);

    private final NodeSettings<?, ?> settings;
    private final Replica replica;
    private final EventLoop loop;
    private long awaitedSlot = -1; // until a leader is known
    private boolean hasLogged;

    ServingLog(NodeSettings<?, ?> settings, Replica replica, EventLoop loop) {
        this.settings = settings;
        this.replica = replica;
        this.loop = loop;
    }

    void poll() {
        if (hasLogged || replica.leader() == 0 || replica.isRebuilding() || loop.holdsCalls()) {
            return;
        }
        if (awaitedSlot < 0) {
            awaitedSlot = replica.knownUpTo();
        }
        if (loop.reportedExecuted() >= awaitedSlot) {
            hasLogged = true;
            LOG.info(
                    "{} {} serves{} at {}",
                    settings.group() == BootstrapConfig.CATALOG ? "host" : "node",
                    settings.node(),
                    settings.stateMachine() instanceof Stateless ? " as a witness" : "",
                    settings.options().address());
        }
    }
}
