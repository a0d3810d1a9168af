package dev.multipaxos.transport.netty.tls;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * After the TLS files are reloaded, checks that this node can still open a new connection to each connected peer. A
 * peer might not trust the new certificate, or this node might no longer trust the peer. Existing connections keep
 * their old certificates, so without this check such a problem would be noticed only at the next restart. Thread-safe.
 */
public final class ReconnectProbe {

    /**
     * The number of failures after which a peer is reported. A single failure may only mean that the peer is stopping.
     */
    private static final int FAILURES_MIN = 2;

    private record Failure(int count, String reason) {}

    private final Supplier<Map<Integer, String>> connected;
    private final BiConsumer<String, Consumer<String>> connector;

    // guarded by this
    private final Set<Integer> verified = new HashSet<>();
    private final Set<Integer> inFlight = new HashSet<>();
    private final Map<Integer, Failure> failures = new TreeMap<>();
    private int reloads;

    /**
     * Creates a probe that is idle until the first reload.
     *
     * @param connected supplies the addresses of the connected peers, by node id
     * @param connector opens a connection to an address, and reports the outcome: an empty string on success, otherwise
     *     the reason for the failure
     */
    public ReconnectProbe(Supplier<Map<Integer, String>> connected, BiConsumer<String, Consumer<String>> connector) {
        this.connected = connected;
        this.connector = connector;
    }

    synchronized void reloaded() {
        reloads++;
        verified.clear();
        failures.clear();
    }

    /** Connects to the peers that have not been checked successfully since the last reload. */
    void run() {
        Map<Integer, String> due = new TreeMap<>(connected.get());
        int reload;
        synchronized (this) {
            reload = reloads;
            failures.keySet().retainAll(due.keySet());
            due.keySet().removeIf(node -> reload == 0 || verified.contains(node) || !inFlight.add(node));
        }
        due.forEach((node, address) -> connector.accept(address, reason -> completed(node, reload, reason)));
    }

    private synchronized void completed(int node, int reload, String reason) {
        inFlight.remove(node);
        if (reload != reloads) {
            return;
        }
        if (reason.isEmpty()) {
            verified.add(node);
            failures.remove(node);
        } else {
            failures.merge(
                    node,
                    new Failure(1, reason),
                    (old, next) -> new Failure(Math.min(old.count() + 1, FAILURES_MIN), reason));
        }
    }

    /** {@return why new connections to a peer fail with the current files; empty if no such failure is known} */
    synchronized String problem() {
        return failures.entrySet().stream()
                .filter(peer -> peer.getValue().count() >= FAILURES_MIN)
                .map(peer -> "since the TLS files changed, new connections to node " + peer.getKey() + " fail: "
                        + peer.getValue().reason())
                .findFirst()
                .orElse("");
    }
}
