package dev.multipaxos.micrometer;

import dev.multipaxos.HostStatus;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import io.micrometer.core.instrument.Clock;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Supplies the status of a node or a host to its gauges. Thread-safe. */
sealed interface StatusSource {

    /** {@return the status of the node; for a host, {@link HostStatus#catalog}} */
    NodeStatus status();

    NodeHealth health();

    /** {@return the chosen slots that are not applied yet} */
    HostStatus.Backlog backlog();

    /** The status of a node. */
    record OfNode(PaxosNode<?, ?> node) implements StatusSource {
        @Override
        public NodeStatus status() {
            return node.status();
        }

        @Override
        public NodeHealth health() {
            return status().health();
        }

        @Override
        public HostStatus.Backlog backlog() {
            NodeStatus status = status();
            long slots = status.log().knownUpTo() - status.log().executedSlot();
            long last = status.log().time().toEpochMilli();
            boolean isBehind = status.role() != NodeStatus.Role.STOPPED && last > 0 && slots > 0;
            long millis = isBehind ? Math.max(0, System.currentTimeMillis() - last) : 0;
            return new HostStatus.Backlog(slots, status.log().waitingBytes(), Duration.ofMillis(millis));
        }
    }

    /** The status of a host. It is cached for one second, because computing it requires a look at every group. */
    final class OfHost implements StatusSource {
        private static final long CACHE_NANOS = 1_000_000_000;

        private final PaxosHost host;
        private final Clock clock;
        private @Nullable HostStatus last; // guarded by this
        private long cachedAtNanos; // guarded by this

        OfHost(PaxosHost host, Clock clock) {
            this.host = host;
            this.clock = clock;
        }

        synchronized HostStatus host() {
            long now = clock.monotonicTime();
            if (last == null || now - cachedAtNanos >= CACHE_NANOS) {
                last = host.status();
                cachedAtNanos = now;
            }
            return last;
        }

        @Override
        public NodeStatus status() {
            return host().catalog();
        }

        @Override
        public NodeHealth health() {
            return host().health();
        }

        @Override
        public HostStatus.Backlog backlog() {
            return host().backlog();
        }
    }
}
