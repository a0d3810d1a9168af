package dev.multipaxos.transport.netty.tls;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Checks after a reload of the TLS files that a new connection to each connected peer still works. Existing connections
 * keep their certificates, so a peer that does not trust the new one, or is no longer trusted, would otherwise be
 * noticed only at the next restart. Thread-safe.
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
     * @param connector opens a connection to an address, and reports why that failed, or an empty string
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

    /** Connects to the peers that have not accepted a connection since the last reload. */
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

    /** {@return why a peer cannot be connected to with the current files; empty if none is known to fail} */
    synchronized String problem() {
        return failures.entrySet().stream()
                .filter(peer -> peer.getValue().count() >= FAILURES_MIN)
                .map(peer -> "since the TLS files changed, new connections to node " + peer.getKey() + " fail: "
                        + peer.getValue().reason())
                .findFirst()
                .orElse("");
    }
}
