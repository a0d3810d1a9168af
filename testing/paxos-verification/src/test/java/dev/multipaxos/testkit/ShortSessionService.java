package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.NodeListener;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.node.SteppedNode;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Runs three members that are reached through {@link Relays} and have a very short session timeout. The public API
 * cannot set that timeout, so each member is a {@link SteppedNode} on a dedicated thread.
 */
final class ShortSessionService implements AutoCloseable {

    /** The command that returns the log time in milliseconds. */
    static final long TIME = Long.MIN_VALUE;

    static final long SESSION_MILLIS = 50;

    /** Counts executions, and also handles the {@code TIME} command. */
    private static final class CountsWithLogTime extends FaultyService.ExecutionCounts {
        @Override
        public Long apply(Context at, Long command) {
            return command == TIME ? Long.valueOf(at.logTime().toEpochMilli()) : super.apply(at, command);
        }
    }

    /** A member and its thread. */
    private static final class Running {
        private final CountsWithLogTime machine;
        private final SteppedNode<Long, Long> node;
        private final Thread thread = new Thread(this::run, "hasty");
        private volatile boolean confirmed;
        private volatile boolean closing;
        private volatile @Nullable Exception failure;

        Running(CountsWithLogTime machine, SteppedNode<Long, Long> node) {
            this.machine = machine;
            this.node = node;
            thread.start();
        }

        private void run() {
            try {
                work();
            } catch (Exception e) {
                failure = e;
            }
        }

        private void work() throws Exception {
            try {
                while (!closing) {
                    node.turn();
                    node.write();
                    node.sync();
                    node.execute(Integer.MAX_VALUE);
                    if (node.hasCatchUpRequests()) {
                        node.serveCatchUpRequest();
                    }
                    if (node.hasTransfers()) {
                        node.transfer();
                    }
                    confirmed = node.isConfirmed();
                    if (!node.hasEvents()) {
                        LockSupport.parkNanos(100_000);
                    }
                }
            } finally {
                node.close();
            }
        }

        void close() {
            end();
            if (failure != null) {
                throw new AssertionError("a member has stopped", failure);
            }
        }

        /** Stops the member and ignores any failure. */
        void end() {
            closing = true;
            boolean interrupted = false;
            while (thread.isAlive()) {
                try {
                    thread.join();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    final Relays relays;
    private final Map<Integer, Running> members = new TreeMap<>();
    private final Map<Integer, MemoryStorage> disks = new TreeMap<>();

    ShortSessionService(SplittableRandom random) throws Exception {
        relays = new Relays(random);
        for (int id = 1; id <= Relays.SIZE; id++) {
            disks.put(id, new MemoryStorage());
            start(id);
        }
        Cluster.await(() -> members.values().stream().allMatch(member -> member.confirmed));
    }

    private void start(int id) throws Exception {
        CountsWithLogTime machine = new CountsWithLogTime();
        MemberOptions options = new MemberOptions();
        options.id = id;
        options.membership = relays.membership();
        options.bind = relays.port(id);
        options.storage = requireNonNull(disks.get(id));
        options.transport = NettyTransport.tcp(NettyOptions.defaults().withPingInterval(Duration.ofMillis(500)));
        NodeSettings<Long, Long> settings =
                new NodeSettings<>(options, new NodeListener() {}, machine, Codec.int64(), Codec.int64());
        SessionRules standard = SessionRules.STANDARD;
        SessionRules shortSessions =
                new SessionRules(SESSION_MILLIS, standard.window(), standard.sessionsMax(), standard.resultBytesMax());
        Wiring wiring = new Wiring() {
            @Override
            public SessionRules sessions() {
                return shortSessions;
            }
        };
        members.put(id, new Running(machine, SteppedNode.start(settings, wiring)));
    }

    /** Simulates a power loss on a member, and then restarts the member. */
    void crash(int id) throws Exception {
        MemoryStorage left = requireNonNull(disks.get(id)).crash();
        requireNonNull(members.get(id)).end();
        disks.put(id, left);
        start(id);
    }

    /**
     * Stops all members.
     *
     * @param last a command that completed after all others
     * @return the execution count of each command
     */
    Map<Long, Long> stop(long last) {
        members.values().forEach(Running::close);
        return members.values().stream()
                .map(member -> member.machine.all())
                .filter(times -> times.containsKey(last))
                .findAny()
                .orElseThrow();
    }

    @Override
    public void close() throws IOException {
        members.values().forEach(Running::close);
        relays.close();
    }
}
