package dev.multipaxos.transport.netty.client;

import dev.multipaxos.PaxosException;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.wire.ErrorCode;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Detects that a client's cluster was replaced, for example by a restore from a backup. One server of another cluster
 * proves nothing, because its address may be wrong. The cluster counts as replaced when most of the configured servers
 * have turned out to belong to another cluster since the client's last result. Thread-safe.
 */
final class ForeignServers {
    private final Set<HostPort> configured;
    private final Set<HostPort> foreign = ConcurrentHashMap.newKeySet();

    ForeignServers(List<HostPort> configured) {
        this.configured = Set.copyOf(configured);
    }

    void onRejected(HostPort server, ErrorCode code) {
        if (code == ErrorCode.OTHER_CLUSTER && configured.contains(server)) {
            foreign.add(server);
        }
    }

    void onResult() {
        if (!foreign.isEmpty()) {
            foreign.clear();
        }
    }

    boolean isClusterReplaced() {
        return foreign.size() * 2 > configured.size();
    }

    /** {@return the reason with which a client's retries end when its cluster was replaced} */
    static PaxosException replaced() {
        return new PaxosException.Unavailable("the servers now belong to another cluster than the one that this"
                + " client has used, for example after a restore from a backup. If that was on purpose, create a"
                + " new client, and reload the consumers of the change feed from the current state");
    }
}
