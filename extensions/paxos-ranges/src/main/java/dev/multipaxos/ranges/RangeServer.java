package dev.multipaxos.ranges;

import dev.multipaxos.Limits;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.ranges.upkeep.Policy;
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
 * A {@link PaxosHost} that stores ranges. A range is a group that stores a span of keys, and the directory is the group
 * that maps keys to ranges. The servers of a cluster create the directory and the first range automatically. Each
 * server then maintains, splits and merges the ranges that it leads. Applications access the servers through {@link
 * Ranges}, either from a server's process or from another process. See {@code docs/guide/ranges.md}.
 *
 * <p>All methods may be called from any thread. Only {@link #close} blocks.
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
     * Creates a builder for a server.
     *
     * @param host the configuration of the server's host; the group types for ranges are added to the group types that
     *     the configuration already has
     */
    public static Builder on(PaxosHost.Builder host) {
        return new Builder(Objects.requireNonNull(host, "host"));
    }

    /**
     * {@return the server's host} Use the host to read its status, or to call {@link PaxosHost#spread} and {@link
     * PaxosHost#retire}.
     */
    public PaxosHost host() {
        return host;
    }

    /**
     * Moves a replica of a range to another host while the range serves requests. May be called on any server.
     *
     * @param range the range number, as reported by {@link Ranges#status}
     * @param from a host that has a replica of the range; this host may be down
     * @param to a host that has no replica of the range
     * @return a future that completes as described for {@link dev.multipaxos.PaxosGroup#move}
     */
    public CompletableFuture<Void> move(int range, int from, int to) {
        return host.group(types.ranges, GroupNames.of(range)).move(from, to);
    }

    /**
     * Stops the server and its host. For each range that this server led, the next leader resumes any unfinished
     * maintenance.
     */
    @Override
    public void close() {
        groups.close();
        host.close();
        types.close();
    }

    /** Configures a server. All servers of a cluster should have the same settings. Not thread-safe. */
    public static final class Builder {

        private static final int VALUE_BYTES_MIN = 1 << 20;

        private final PaxosHost.Builder host;
        private @Nullable Tls tls;
        private IntervalClock clock = IntervalClock.hybrid();
        private @Nullable Integer replicas;
        private long splitBytes = 64 << 20;
        private long splitCallsPerSecond = 20_000;
        private Duration splitAfter = Duration.ofMinutes(1);
        private Duration mergeAfter = Duration.ofMinutes(10);
        private @Nullable RangeStore store;
        private @Nullable Long heapBytes;
        private boolean isUsed;

        private Builder(PaxosHost.Builder host) {
            this.host = host;
        }

        /**
         * Keeps this server's ranges on disk, so that they can be larger than the heap. By default they are kept in the
         * heap. A server that already has ranges in the heap moves them to the store when it starts. From then on, the
         * server needs the store at every start. Servers with and without a store can be mixed in a cluster.
         *
         * <p>Every commit is still fsynced in the hosts' journals, and a restarted server replays the commits that its
         * store had not flushed. All ranges of a server share one database. While a server installs the snapshot of one
         * range, the other ranges on the same apply thread wait.
         *
         * <p>Deletions use additional space at first, because the old values are kept for a minute for views. RocksDB
         * frees the space during later writes, or immediately when a range has shrunk to a third of its peak size.
         *
         * @param store the store, such as {@code RocksRangeStore.at(directory)} from {@code paxos-rocksdb}
         */
        public Builder store(RangeStore store) {
            this.store = Objects.requireNonNull(store, "store");
            return this;
        }

        /**
         * Limits the heap that this server uses for the data of its ranges. Without a {@linkplain #store store},
         * transactions that add data beyond the limit are refused. The default is then 60% of the maximum heap, minus
         * 32 MiB. With a store, the limit is the size of the cache, and the default is a fifth of the maximum heap.
         *
         * <p>Each key-value pair counts as the size of its key and value, plus 160 bytes. Its real heap usage is about
         * 40 bytes more than that. Pairs that were overwritten or deleted in the last minute still count, up to 32 MiB
         * per range.
         *
         * <p>When a server without a store reaches the limit, each of its ranges that is still growing discards all but
         * 1 MiB of these old values. If the server is still at the limit, the growing ranges refuse new data until 5%
         * of the limit is free. Overwrites that add no bytes still work. Transactions in flight, splits and moves can
         * exceed the limit. After a restart with a larger limit or a store, the ranges keep refusing data for about 15
         * s.
         *
         * @param bytes the limit; at least 1 MiB
         */
        public Builder heapBytes(long bytes) {
            this.heapBytes = bytes;
            return this;
        }

        private long heapBytesOrDefault() {
            if (heapBytes != null) {
                return heapBytes;
            }
            long fifth = Runtime.getRuntime().maxMemory() / 5;
            return store != null ? fifth : Math.max(fifth, 3 * fifth - (32 << 20));
        }

        /**
         * Sets the server's clock. Clients also get the time from this clock. The default is
         * {@link IntervalClock#hybrid}. If all servers have a clock with a guaranteed error bound, a view (a snapshot
         * read) includes every result that any client received before the view began.
         */
        public Builder clock(IntervalClock clock) {
            this.clock = Objects.requireNonNull(clock, "clock");
            return this;
        }

        /**
         * Sets other credentials for the server's own requests, which it sends to the hosts as a client. By default,
         * they {@linkplain HostClient.Builder#asMember follow the host's transport}, and need no permission. With a
         * client's credentials, an authorizer must permit that client to propose and to read.
         */
        public Builder tls(Tls tls) {
            this.tls = Objects.requireNonNull(tls, "tls");
            return this;
        }

        /**
         * Sets how many replicas the directory and each new range have. The default is three, or the number of
         * hosts if there are fewer.
         *
         * @param replicas 1 to 9
         */
        public Builder replicas(int replicas) {
            this.replicas = replicas;
            return this;
        }

        /**
         * Sets the size above which a range splits. The default is 64 MiB. Two adjacent ranges merge only if their
         * combined size is below a quarter of this value. A larger size means fewer ranges, but a snapshot or split
         * then delays the requests of its range for longer.
         *
         * @param bytes the size, as counted by {@link RangeStatus#bytes}; at least 4 KiB
         */
        public Builder splitBytes(long bytes) {
            this.splitBytes = bytes;
            return this;
        }

        /**
         * Sets the load at which a range splits. The default is 20,000 requests per second for one minute. Two adjacent
         * ranges merge only if their combined load is below a tenth of this rate.
         *
         * @param callsPerSecond reads and commits per second at the range's leader; positive
         * @param lasting how long the load must be sustained; positive
         */
        public Builder splitLoad(long callsPerSecond, Duration lasting) {
            this.splitCallsPerSecond = callsPerSecond;
            this.splitAfter = Objects.requireNonNull(lasting, "lasting");
            return this;
        }

        /**
         * Sets how long two small adjacent ranges must have low load before they merge. The default is 10 minutes.
         *
         * @param quiet the duration; positive
         */
        public Builder mergeAfter(Duration quiet) {
            this.mergeAfter = Objects.requireNonNull(quiet, "quiet");
            return this;
        }

        /**
         * Starts the host and the server.
         *
         * @return the running server, which keeps its process alive until it is closed
         * @throws PaxosException.InvalidConfiguration if a setting is invalid
         * @throws PaxosException.StartFailed in the same cases as {@link PaxosHost.Builder#start}
         * @throws IllegalStateException if called a second time, because the first call has already added the group
         *     types to the host's builder
         */
        public RangeServer start() {
            check();
            if (isUsed) {
                throw new IllegalStateException("these builders have already started a server: create new builders");
            }
            isUsed = true;
            RangeTypes types = new RangeTypes(clock, replicas == null ? 0 : replicas, store, heapBytesOrDefault());
            try {
                return startWith(types);
            } catch (RuntimeException | Error e) {
                types.close();
                throw e;
            }
        }

        private RangeServer startWith(RangeTypes types) {
            PaxosHost started = host.types(types.directory, types.ranges).start();
            HostGroups groups;
            try {
                checkLimits(started.limits());
                HostClient.Builder client = HostClient.builder().servers(started.address());
                groups = new HostGroups((tls == null ? client.asMember(started) : client.tls(tls)).start());
            } catch (RuntimeException e) {
                started.close();
                throw e;
            }
            Policy policy = new Policy(splitBytes, splitCallsPerSecond, splitAfter, mergeAfter);
            types.startUpkeep(started, groups, groups.caller(clock, HostGroups.DEADLINE), policy);
            return new RangeServer(started, groups, types);
        }

        /**
         * Checks the value size limit. A split or merge transfers keys in chunks. If a chunk were rejected as too
         * large, the transfer could neither finish nor roll back.
         */
        private static void checkLimits(Limits limits) {
            if (limits.valueBytes() < VALUE_BYTES_MIN) {
                throw new PaxosException.InvalidConfiguration(List.of("Limits.valueBytes " + limits.valueBytes()
                        + " of a host with ranges must be at least " + VALUE_BYTES_MIN + ", which is the default"));
            }
        }

        private void check() {
            List<String> problems = new ArrayList<>();
            if (replicas != null && (replicas < 1 || replicas > 9)) {
                problems.add("replicas " + replicas + " must be between 1 and 9");
            }
            if (heapBytes != null && heapBytes < 1 << 20) {
                problems.add("heapBytes " + heapBytes + " must be at least 1048576");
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
