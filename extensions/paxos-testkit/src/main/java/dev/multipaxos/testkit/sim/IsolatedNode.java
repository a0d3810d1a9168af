package dev.multipaxos.testkit.sim;

import dev.multipaxos.Codec;
import dev.multipaxos.NodeListener;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.node.SteppedNode;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.util.IsolatedTransport;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Starts a real node outside the simulated cluster. The node cannot reach any peer, its event loop never runs, and the
 * simulation does not observe it.
 */
final class IsolatedNode {

    /**
     * The application version of an isolated node. The version is high enough for the node to read the data directory
     * of any simulated node.
     */
    private static final int VERSION = 1_000_000;

    private final Swarm swarm;
    private final TimeSource clock;
    private final SplittableRandom random;

    IsolatedNode(Swarm swarm, TimeSource clock, SplittableRandom random) {
        this.swarm = swarm;
        this.clock = clock;
        this.random = random;
    }

    /** {@return a {@code FileStorage} that uses the given disk and runs its background work immediately} */
    FileStorage storage(SimulatedDisk disk) {
        return FileStorage.on(disk, Runnable::run, random::nextLong).withSegmentBytes(swarm.segmentBytes());
    }

    /**
     * Starts the node and stops it again.
     *
     * @param upgrades the number of times that the limits were raised
     * @return the handshake that the node would have sent
     * @throws IOException if the node does not start
     */
    Bytes start(int id, Bytes bootstrapRecord, int upgrades, SimulatedDisk disk, StateMachine<Bytes, Bytes> machine)
            throws IOException {
        NoTransport transport = new NoTransport();
        long offsetNanos = random.nextInt(Integer.MAX_VALUE); // no two processes start at the same instant
        MemberOptions options = new MemberOptions();
        options.id = id;
        options.membership = swarm.membership();
        options.bind = "isolated";
        options.storage = storage(disk);
        options.transport = transport;
        options.timing = swarm.timing();
        options.limits = swarm.limits(upgrades);
        options.retention = swarm.retention();
        options.version = VERSION;
        options.responseFormat = VERSION; // Its state machine does not give the responses of a simulated node.
        options.joinConfig = new JoinConfig("", bootstrapRecord, List.of(), List.of(), swarm.zone(id));
        NodeSettings<Bytes, Bytes> settings =
                new NodeSettings<>(options, new NodeListener() {}, machine, Codec.bytes(), Codec.bytes());
        try {
            SteppedNode<Bytes, Bytes> node = SteppedNode.start(settings, new Wiring() {
                @Override
                public TimeSource time() {
                    return new TimeSource() {
                        @Override
                        public long nanoTime() {
                            return clock.nanoTime() + offsetNanos;
                        }

                        @Override
                        public long currentTimeMillis() {
                            return clock.currentTimeMillis();
                        }
                    };
                }

                @Override
                public SessionRules sessions() {
                    return swarm.sessions();
                }
            });
            Bytes hello = Objects.requireNonNull(transport.receiver).hello(0);
            node.close();
            return hello;
        } finally {
            disk.release();
        }
    }

    /** A state machine that accepts any command and any snapshot. */
    static class AnyState implements StateMachine<Bytes, Bytes> {
        @Override
        public Bytes apply(Context at, Bytes command) {
            return Bytes.EMPTY;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) throws IOException {
            in.transferTo(OutputStream.nullOutputStream());
        }
    }

    private static final class NoTransport extends IsolatedTransport {
        private @Nullable Receiver receiver;

        @Override
        public int start(String bind, int frameBytesMax, Receiver target) {
            receiver = target;
            return 1;
        }
    }
}
