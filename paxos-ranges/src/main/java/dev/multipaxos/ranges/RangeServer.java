package dev.multipaxos.ranges;

import dev.multipaxos.Limits;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.ranges.upkeep.Policy;
import dev.multipaxos.ranges.upkeep.Upkeep;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.Tls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A {@link PaxosHost} that keeps ranges. The servers of a cluster create the directory and the first range by
 * themselves; each then looks after the ranges that it leads, and splits and merges them. Applications call them with
 * {@link Ranges}, also from the same process. {@code docs/guide/ranges.md} has the rest.
 *
 * <p>All methods may be called from any thread, and none but {@link #close} waits.
 */
public final class RangeServer implements AutoCloseable {

    private final PaxosHost host;
    private final HostGroups groups;
    private final RangeTypes types;

    private RangeServer(PaxosHost host, HostGroups groups, RangeTypes types) {
        this.host = host;
        this.groups = groups;
        this.types = types;
    }

    /**
     * Begins to describe a server.
     *
     * @param host describes its host, but for the types of ranges, which are added; it may have other types, too
     * @return a builder
     */
    public static Builder on(PaxosHost.Builder host) {
        return new Builder(Objects.requireNonNull(host, "host"));
    }

    /** {@return its host, for the status, and for {@link PaxosHost#spread} and {@link PaxosHost#retire}} */
    public PaxosHost host() {
        return host;
    }

    /**
     * Moves a range from one host to another, under load. May be called on any server.
     *
     * @param range its number, as {@link Ranges#status} tells it
     * @param from one of its hosts, dead or alive
     * @param to a host that it is not on
     * @return as {@link dev.multipaxos.PaxosGroup#move}
     */
    public CompletableFuture<Void> move(int range, int from, int to) {
        return host.group(types.ranges, GroupNames.of(range)).move(from, to);
    }

    /** Stops the server and its host. Whoever leads its ranges next goes on with what it has begun. */
    @Override
    public void close() {
        groups.close();
        host.close();
    }

    /** Describes a server. All servers of a cluster should have the same settings. It is for one thread at a time. */
    public static final class Builder {

        private static final int VALUE_BYTES_MIN = 1 << 20;

        private final PaxosHost.Builder host;
        private final HostClient.Builder client = HostClient.builder();
        private IntervalClock clock = IntervalClock.hybrid();
        private @Nullable Integer replicas;
        private long splitBytes = 64 << 20;
        private long splitCallsPerSecond = 20_000;
        private Duration splitAfter = Duration.ofMinutes(1);
        private Duration mergeAfter = Duration.ofMinutes(10);
        private boolean isUsed;

        private Builder(PaxosHost.Builder host) {
            this.host = host;
        }

        /**
         * Changes the clock, which clients borrow; {@link IntervalClock#hybrid} unless called. Views keep the promise
         * of a bound only once all servers have one.
         *
         * @param clock the clock
         * @return this
         */
        public Builder clock(IntervalClock clock) {
            this.clock = Objects.requireNonNull(clock, "clock");
            return this;
        }

        /**
         * Says how the server calls the hosts if they have TLS. It does so as a client, which must be allowed to
         * propose and to read.
         *
         * @param tls who that client is, and whom it believes
         * @return this
         */
        public Builder tls(Tls tls) {
            client.tls(tls);
            return this;
        }

        /**
         * Changes on how many hosts the directory and each new range run; on three unless called, or on all if there
         * are fewer.
         *
         * @param replicas 1 to 9
         * @return this
         */
        public Builder replicas(int replicas) {
            this.replicas = replicas;
            return this;
        }

        /**
         * Changes above which size a range splits; 64 MiB unless called. Two neighbours merge only below a quarter of
         * it. Larger ranges are fewer, and their snapshots and splits hold them up for longer.
         *
         * @param bytes of the heap, as {@link RangeStatus#bytes} counts them; at least 4 KiB
         * @return this
         */
        public Builder splitBytes(long bytes) {
            this.splitBytes = bytes;
            return this;
        }

        /**
         * Changes under which load a range splits; 20,000 calls a second for a minute unless called. Two neighbours
         * merge only below a tenth of that rate.
         *
         * @param callsPerSecond reads and commits at the range's leader; positive
         * @param lasting for how long without a break; positive
         * @return this
         */
        public Builder splitLoad(long callsPerSecond, Duration lasting) {
            this.splitCallsPerSecond = callsPerSecond;
            this.splitAfter = Objects.requireNonNull(lasting, "lasting");
            return this;
        }

        /**
         * Changes for how long two small neighbours must have been quiet before they merge; 10 minutes unless called.
         *
         * @param quiet the time, positive
         * @return this
         */
        public Builder mergeAfter(Duration quiet) {
            this.mergeAfter = Objects.requireNonNull(quiet, "quiet");
            return this;
        }

        /**
         * Starts the host, and the server on it.
         *
         * @return the running server, which keeps its process alive until it is closed
         * @throws PaxosException.InvalidConfiguration if anything that was given makes no sense
         * @throws PaxosException.StartFailed as {@link PaxosHost.Builder#start}
         * @throws IllegalStateException if it was called before, since the host's builder has its types then
         */
        public RangeServer start() {
            check();
            if (isUsed) {
                throw new IllegalStateException("a server was started with these builders before: make new ones");
            }
            isUsed = true;
            RangeTypes types = new RangeTypes(clock, replicas == null ? 0 : replicas);
            PaxosHost started = host.types(types.directory, types.ranges).start();
            HostGroups groups;
            try {
                checkLimits(started.limits());
                groups = new HostGroups(client.servers(started.address()).start());
            } catch (RuntimeException e) {
                started.close();
                throw e;
            }
            Policy policy = new Policy(splitBytes, splitCallsPerSecond, splitAfter, mergeAfter);
            Upkeep upkeep = new Upkeep(groups.caller(clock, HostGroups.DEADLINE), types.on(started), policy);
            groups.repeat(upkeep::tick, Upkeep.TICK);
            return new RangeServer(started, groups, types);
        }

        /** A transfer whose piece is refused could neither go on nor back. */
        private static void checkLimits(Limits limits) {
            if (limits.valueBytes() < VALUE_BYTES_MIN) {
                throw new PaxosException.InvalidConfiguration(List.of("Limits.valueBytes " + limits.valueBytes()
                        + " of a host with ranges must be at least " + VALUE_BYTES_MIN + ", as is the default"));
            }
        }

        private void check() {
            List<String> problems = new ArrayList<>();
            if (replicas != null && (replicas < 1 || replicas > 9)) {
                problems.add("replicas " + replicas + " must be between 1 and 9");
            }
            if (splitBytes < 4 << 10) {
                problems.add("splitBytes " + splitBytes + " must be at least 4096");
            }
            if (splitCallsPerSecond <= 0 || splitAfter.compareTo(Duration.ZERO) <= 0) {
                problems.add("splitLoad " + splitCallsPerSecond + " for " + splitAfter + ": both must be positive");
            }
            if (mergeAfter.compareTo(Duration.ZERO) <= 0) {
                problems.add("mergeAfter " + mergeAfter + " must be positive");
            }
            if (!problems.isEmpty()) {
                throw new PaxosException.InvalidConfiguration(problems);
            }
        }
    }
}
