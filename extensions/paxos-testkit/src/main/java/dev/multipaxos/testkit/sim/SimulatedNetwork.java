package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Carries checksummed frames between nodes, as a real transport does. A frame is delivered intact or not at all, and
 * may be delayed or duplicated. Connections use the real handshake. Unlike a real transport, this network may also
 * reorder frames. The capacity between two nodes is unlimited, unless they are given a {@link #link}.
 */
final class SimulatedNetwork {

    private static final int REORDERED_DELAYS = 100;
    private static final int DUPLICATE_DELAYS = 200;
    private static final int RECONNECT_MICROS = 10_000;
    private static final int REQUEST_TIMEOUT_MICROS = 10 * RECONNECT_MICROS;

    private static final int LATE_DOUBLINGS_MAX = 12;
    private static final int SILENCE_CHECK_MICROS = 250_000;
    private static final int SILENT_CHECKS = 4;

    /**
     * The delays of a network.
     *
     * @param frameMicros the longest delay of a frame without faults
     * @param isSteady whether every frame takes exactly {@code frameMicros}, so that only a fault reorders frames
     * @param reconnectMicros the longest pause between two attempts to connect
     */
    record Latency(int frameMicros, boolean isSteady, int reconnectMicros) {
        static Latency upTo(int frameMicros) {
            return new Latency(frameMicros, false, RECONNECT_MICROS);
        }
    }

    /**
     * A frame and its content.
     *
     * @param content the {@link Message} or {@link ControlMessage} in the frame, if it is known
     * @param group the name of the frame's group on hosts, and otherwise empty
     * @param isBulk whether the frame arrives on the separate connection for bulk data, such as snapshots
     */
    record Parcel(Bytes frame, @Nullable Object content, String group, boolean isBulk) {
        @Nullable
        Message message() {
            return content instanceof Message message ? message : null;
        }
    }

    /**
     * A frame in flight. {@code frame} holds the bytes that will arrive. {@code incarnation} is that of the sender.
     * {@code again} specifies whether the frame is a duplicate.
     */
    record Flight(long number, int from, int to, Parcel parcel, Bytes frame, int crc, int incarnation, boolean again) {
        Flight duplicate() {
            return new Flight(number, from, to, parcel, frame, crc, incarnation, true);
        }
    }

    /** Decides which frames are delivered. */
    interface Filter {
        Filter ALL = (from, to, frame) -> true;

        boolean passes(int from, int to, Bytes frame);
    }

    /** Messages that are held back until a given time. */
    private record Late(long until, Predicate<Message> messages) {}

    /** The filter that is applied to each frame when the frame is sent. Bulk frames are not filtered. */
    Filter filter = Filter.ALL;

    /** When a frame last arrived from a process that had ended meanwhile; -1 if none has. */
    long staleArrivalMicros = -1;

    /**
     * Whether a process calls {@link Transport.Receiver#onPeerExited}, as the real transport does, when it loses a
     * connection and its next attempt finds the peer down. Otherwise the members must wait for the election timeout.
     */
    boolean reportsExits;

    /**
     * Whether {@link Fault#DUPLICATION} also repeats half of the votes at once. Other duplicates usually arrive after
     * the slot is chosen.
     */
    boolean repeatsVotes;

    private final SimulatedCluster<?> simulation;
    private final Latency latency;
    private final Map<Fault, Double> probabilities = new EnumMap<>(Fault.class); // of the faults of single frames
    private final Set<Fault> suppressed = EnumSet.noneOf(Fault.class);
    private final SplittableRandom random;
    private final boolean[][] cut; // by sender, receiver
    private final int[][] admitted; // by sender, receiver: the receiver's incarnation that admitted the sender
    private final @Nullable SimulatedLink[][] links; // by sender, receiver
    private final long[] cloggedUntil; // by node
    private final List<@Nullable Late> late = new ArrayList<>(); // by node
    // The frames to and from a clogged node are held back for a while. These tasks resend them.
    private final List<Runnable> held = new ArrayList<>();
    private long lastConnection; // the id of the latest client connection

    SimulatedNetwork(SimulatedCluster<?> simulation, int nodesMax, Latency latency, SplittableRandom random) {
        this.simulation = simulation;
        this.latency = latency;
        this.random = random;
        int nodes = nodesMax + 1;
        this.cut = new boolean[nodes][nodes];
        this.admitted = new int[nodes][nodes];
        this.links = new SimulatedLink[nodes][nodes];
        this.cloggedUntil = new long[nodes];
        this.late.addAll(Collections.nCopies(nodes, null));
    }

    /** {@return the link that carries all further frames in one direction} A new link has no limit and no delay. */
    SimulatedLink link(int from, int to) {
        SimulatedLink link = links[from][to];
        if (link == null) {
            link = new SimulatedLink(simulation);
            links[from][to] = link;
        }
        return link;
    }

    /** Reserves room for a frame, which must then be sent. Returns false if the connection's queue is full. */
    boolean reserve(int from, int to, SimulatedLink.Lane lane, int frameBytes) {
        SimulatedLink link = links[from][to];
        return link == null || link.reserve(lane, frameBytes);
    }

    /** Discards the frames that wait on the connections in one direction, because the connections have closed. */
    void discardQueued(int from, int to) {
        SimulatedLink link = links[from][to];
        if (link != null) {
            link.reconnect();
        }
    }

    /** {@return the two round trips that opening a connection takes} */
    private long handshakeMicros(int from, int to) {
        SimulatedLink link = links[from][to];
        return link == null ? 0 : 4 * link.delayMicros();
    }

    // ---- fault injection ----

    /**
     * Applies a fault to each frame with the given probability. A suppressed fault has no effect, but it still consumes
     * random numbers, so that the run's other random choices stay the same.
     */
    void enable(Fault fault, double probability, boolean isSuppressed) {
        probabilities.put(fault, probability);
        if (isSuppressed) {
            suppressed.add(fault);
        }
    }

    /**
     * Gives each link a random rate, queue and delay, until {@link #liftLimits}. A link carries between 256 bytes and
     * 64 KiB in the given time, and its queue and delay are each at most that long.
     */
    void limitAll(SplittableRandom choice, long micros) {
        for (int from = 1; from < links.length; from++) {
            for (int to = 1; to < links.length; to++) {
                link(from, to).limit((256L << choice.nextInt(9)) * 1_000_000 / micros, choice.nextLong(micros));
                link(from, to).delay(choice.nextLong(micros) >> choice.nextInt(4));
            }
        }
    }

    void liftLimits() {
        for (@Nullable SimulatedLink[] from : links) {
            for (SimulatedLink link : from) {
                if (link != null) {
                    link.limit(SimulatedLink.UNLIMITED, 0);
                    link.delay(0);
                }
            }
        }
    }

    void disable(Fault fault) {
        probabilities.remove(fault);
    }

    /** Silently drops all frames in one direction. */
    void cut(int from, int to) {
        cut[from][to] = true;
    }

    /**
     * Makes one connection accept frames without delivering them. Like the real transport, the sender checks the
     * connection periodically, and replaces it once frames have waited for four checks and four round trips.
     */
    void silence(int from, int to, SimulatedLink.Lane lane) {
        link(from, to).silence(lane);
        checkSilence(simulation.node(from), to, lane, 0);
    }

    private void checkSilence(SimulatedProcess sender, int to, SimulatedLink.Lane lane, int silentChecks) {
        SimulatedLink link = link(sender.id(), to);
        if (silentChecks < SILENT_CHECKS + 8 * link.delayMicros() / SILENCE_CHECK_MICROS) {
            simulation.at(
                    simulation.now() + SILENCE_CHECK_MICROS,
                    Event.Kind.DIAL,
                    sender,
                    sender.incarnationNumber(),
                    to,
                    () -> checkSilence(sender, to, lane, link.isStuck(lane) ? silentChecks + 1 : 0));
            return;
        }
        sender.transport().receiver().onFramesLost(to, true);
        if (lane == SimulatedLink.Lane.SHORT) {
            sender.transport().unlinked(to);
            connectLater(sender.transport(), to);
        } else {
            link.reconnect(lane);
        }
        sender.wakeLoop();
    }

    /** {@return whether neither direction between two processes is cut} */
    boolean connects(int one, int other) {
        return one == other || !(cut[one][other] || cut[other][one]);
    }

    /** {@return the directions in which links are cut} */
    List<String> cuts() {
        List<String> cuts = new ArrayList<>();
        for (int from = 1; from < cut.length; from++) {
            for (int to = 1; to < cut.length; to++) {
                if (from != to && cut[from][to]) {
                    cuts.add(from + " → " + to);
                }
            }
        }
        return cuts;
    }

    void isolate(int node) {
        setLinks(node, true);
    }

    void rejoin(int node) {
        setLinks(node, false);
    }

    private void setLinks(int node, boolean isCut) {
        for (SimulatedProcess other : simulation.nodes()) {
            cut[node][other.id()] = isCut;
            cut[other.id()][node] = isCut;
        }
    }

    /** Closes all connections to a process. Its peers notice at once, and try to reconnect. */
    void closeConnectionsTo(int node) {
        for (SimulatedProcess other : simulation.nodes()) {
            if (other.id() != node && other.isUp()) {
                other.transport().unlinked(node);
                other.wakeLoop();
                connectLater(other.transport(), node);
            }
        }
    }

    void clog(int node, long until) {
        cloggedUntil[node] = Math.max(cloggedUntil[node], until);
        simulation.after(until - simulation.now(), this::release);
    }

    /**
     * Holds back the matching messages to a node. The messages are released at the given time, or when fault injection
     * ends if that is earlier. A call of {@link #heal} during fault injection does not release them.
     */
    void delay(int node, long until, Predicate<Message> messages) {
        late.set(node, new Late(until, messages));
        simulation.after(until - simulation.now(), this::release);
    }

    /**
     * {@return whether any messages are being held back} Callers use this to avoid holding back messages for two nodes
     * at once, which would usually stop all progress.
     */
    boolean isDelaying() {
        return late.stream().anyMatch(held -> held != null && simulation.now() < held.until);
    }

    private boolean isLate(int to, @Nullable Message message) {
        Late held = late.get(to);
        return held != null
                && message != null
                && simulation.now() < held.until
                && !simulation.faultsStopped()
                && held.messages.test(message);
    }

    /** Resends the frames that are held back. A frame to which a fault still applies is held back again. */
    void release() {
        List<Runnable> all = List.copyOf(held);
        held.clear();
        all.forEach(Runnable::run);
    }

    /**
     * Restores all cut links and unclogs all nodes. A clogged node's incoming and outgoing frames were held back, and
     * are now resent.
     */
    void heal() {
        for (boolean[] from : cut) {
            Arrays.fill(from, false);
        }
        Arrays.fill(cloggedUntil, 0);
        filter = Filter.ALL;
        release();
    }

    /** {@return the maximum time that a message is in flight when no node is clogged} */
    long flightMicrosMax() {
        return (long) latency.frameMicros() * (REORDERED_DELAYS + DUPLICATE_DELAYS);
    }

    private boolean isOpen(int one, int other) {
        return !cut[one][other]
                && !cut[other][one]
                && Math.max(cloggedUntil[one], cloggedUntil[other]) <= simulation.now();
    }

    // ---- connections ----

    /** Schedules a connection attempt to a peer, and retries for as long as the connecting node runs. */
    void connectLater(SimulatedTransport connector, int peer) {
        if (!connector.wants(peer) || !connector.beginConnecting(peer)) {
            return;
        }
        int most = simulation.isHealing() && !latency.isSteady() ? latency.frameMicros() : latency.reconnectMicros();
        simulation.at(
                simulation.now()
                        + 1
                        + random.nextInt(most)
                        + handshakeMicros(connector.node().id(), peer),
                Event.Kind.DIAL,
                connector.node(),
                connector.node().incarnationNumber(),
                peer,
                () -> attemptConnect(connector, simulation.node(peer)));
    }

    private void attemptConnect(SimulatedTransport connector, SimulatedProcess peer) {
        SimulatedProcess node = connector.node();
        connector.endConnecting(peer.id());
        if (connector.isUp() && connector.wants(peer.id())) {
            connector.unlinked(peer.id());
            if (connector.redials(peer.id()) && reportsExits && !peer.isUp() && isOpen(node.id(), peer.id())) {
                connectLater(connector, peer.id());
                note(node.id(), "learns that process " + peer.id() + " has exited");
                connector.receiver().onPeerExited(peer.id());
                node.wakeLoop();
            } else if (!peer.isUp() || peer.pausedUntil() > simulation.now() || !isOpen(node.id(), peer.id())) {
                connectLater(connector, peer.id());
            } else if (isAdmitted(connector, peer.transport())) {
                if (simulation.endsAtHandshake(node, peer)) {
                    return;
                }
                admitted[node.id()][peer.id()] = peer.incarnationNumber();
                node.met(peer.id());
                peer.met(node.id());
                connector.linked(peer);
                peer.wakeLoop();
                node.wakeLoop();
            } else {
                connectLater(connector, peer.id());
            }
        }
    }

    private boolean isAdmitted(SimulatedTransport connector, SimulatedTransport target) {
        Transport.Verdict theirs = target.receiver()
                .onHello(
                        0,
                        connector.node().hostName(),
                        connector.receiver().hello(target.node().id()));
        Transport.Verdict ours = theirs;
        if (theirs.refusal() == null || theirs.answer().length() > 0) {
            Bytes response = theirs.refusal() == null ? target.receiver().hello(0) : theirs.answer();
            ours = connector
                    .receiver()
                    .onHello(target.node().id(), target.node().hostName(), response);
            connector.node().wakeLoop();
        }
        if (ours.refusal() != null) {
            note(connector.node().id(), "is not connected: " + ours.refusal());
        }
        return ours.refusal() == null;
    }

    /**
     * Called when a process has terminated. After a delay, its peers notice that the connection is lost and try to
     * reconnect.
     */
    @SuppressWarnings("ReferenceEquality")
    void lost(SimulatedProcess gone) {
        for (SimulatedProcess node : simulation.nodes()) {
            if (node != gone && node.isUp()) {
                connectLater(node.transport(), gone.id());
            }
        }
    }

    /** Reports a closed connection to the node that closed it. */
    void notifyDisconnected(SimulatedTransport connector, int peer) {
        SimulatedProcess node = connector.node();
        simulation.at(simulation.now() + 1, Event.Kind.DIAL, node, node.incarnationNumber(), peer, () -> {
            connector.reportClosed(peer);
            node.wakeLoop();
        });
    }

    // ---- one-shot requests ----

    /** Sends a request as a client would. The request completes or fails within 100 ms. */
    void sendRequest(SimulatedRequest request, Bytes hello, Bytes frame) {
        SimulatedProcess requester = request.requester();
        int incarnation = requester.incarnationNumber();
        simulation.at(
                simulation.now() + delay(),
                Event.Kind.DIAL,
                requester,
                incarnation,
                0,
                () -> attemptConnect(request, hello, frame));
        simulation.at(
                simulation.now() + REQUEST_TIMEOUT_MICROS,
                Event.Kind.DIAL,
                requester,
                incarnation,
                0,
                () -> request.fails("no answer came within " + REQUEST_TIMEOUT_MICROS + " µs"));
    }

    private void attemptConnect(SimulatedRequest request, Bytes hello, Bytes frame) {
        int from = request.requester().id();
        SimulatedProcess to =
                simulation.nodes().stream().filter(request::isFor).findFirst().orElse(null);
        if (to == null || !to.isUp() || to.pausedUntil() > simulation.now() || !isOpen(from, to.id())) {
            request.fails("it cannot be reached");
            return;
        }
        String refusal = to.transport()
                .receiver()
                .onHello(0, request.requester().hostName(), hello)
                .refusal();
        if (refusal != null) {
            request.fails("it refuses: " + refusal);
            return;
        }
        long connection = ++lastConnection;
        int incarnation = to.incarnationNumber();
        to.transport().connectClient(connection, response -> {
            if (isOpen(from, to.id()) && request.complete(response)) {
                disconnectClient(to, incarnation, connection);
            }
        });
        sendFromClient(to, connection, frame);
        simulation.at( // Close the connection after the timeout, even if the requester has stopped or crashed.
                simulation.now() + REQUEST_TIMEOUT_MICROS,
                Event.Kind.MESSAGE,
                to,
                incarnation,
                connection,
                () -> to.clientLeft(connection));
    }

    // ---- frames ----

    void send(int from, int to, SimulatedLink.Lane lane, Parcel parcel) {
        SimulatedLink link = links[from][to];
        Bytes frame = parcel.frame();
        int crc = crc(frame);
        Bytes carried = frame;
        long number = simulation.sent(from, to, parcel);
        if (happens(Fault.LOSS)) {
            lost(number, from, to, parcel, "loss");
            if (link != null) {
                link.release(lane, frame.length());
            }
            return;
        }
        int delay = delay();
        if (happens(Fault.FLIPPED_BYTES)) {
            byte[] changed = frame.toArray();
            changed[random.nextInt(changed.length)] ^= (byte) (1 << random.nextInt(8));
            carried = Bytes.wrap(changed);
        }
        int incarnation = simulation.node(from).incarnationNumber();
        Flight flight = new Flight(number, from, to, parcel, carried, crc, incarnation, false);
        if (link == null) {
            launch(flight, simulation.now() + delay);
        } else {
            link.send(lane, frame.length(), arrival -> launch(flight, arrival + delay));
        }
    }

    private void launch(Flight flight, long due) {
        carry(flight, due);
        // Only protocol messages are duplicated. A command that is forwarded to the leader must arrive at most once. A
        // node relies on this when it reports that a command was definitely not applied.
        if (flight.parcel.message() != null && happens(Fault.DUPLICATION)) {
            carry(flight.duplicate(), due + latency.frameMicros() * (1L + random.nextInt(DUPLICATE_DELAYS)));
        }
        if (repeatsVotes && flight.parcel.message() instanceof Message.Accepted && happens(Fault.DUPLICATION, 0.5)) {
            carry(flight.duplicate(), due + 1);
        }
    }

    private boolean happens(Fault fault) {
        Double probability = probabilities.get(fault);
        return probability != null && happens(fault, probability);
    }

    private boolean happens(Fault fault, double probability) {
        if (!probabilities.containsKey(fault)
                || simulation.faultsStopped()
                || random.nextDouble() >= probability
                || suppressed.contains(fault)) {
            return false;
        }
        simulation.observer().struck(fault);
        return true;
    }

    private int delay() {
        if (latency.isSteady()) {
            int usual = latency.frameMicros();
            return usual
                    + (happens(Fault.REORDERING) ? random.nextInt(usual << random.nextInt(LATE_DOUBLINGS_MAX + 1)) : 0);
        }
        int most = simulation.faultsStopped() ? Math.min(100, latency.frameMicros()) : latency.frameMicros();
        return 1 + random.nextInt(happens(Fault.REORDERING) ? REORDERED_DELAYS * most : most);
    }

    private static int crc(Bytes frame) {
        CRC32C crc = new CRC32C();
        crc.update(frame.array(), frame.offset(), frame.length());
        return (int) crc.getValue();
    }

    private void carry(Flight flight, long due) {
        // Digests and snapshots hold a fingerprint of the class path, which must stay out of the trace hash.
        Object content = flight.parcel.content();
        int traced =
                content instanceof ControlMessage.ReplicaDigest || content instanceof ControlMessage.SnapshotMessage
                        ? 0
                        : flight.crc;
        simulation.at(
                due,
                Event.Kind.MESSAGE,
                simulation.node(flight.to),
                0,
                (long) flight.from << 32 ^ traced,
                () -> arrive(flight));
    }

    private void arrive(Flight flight) {
        int from = flight.from;
        int to = flight.to;
        SimulatedProcess receiver = simulation.node(to);
        if (Math.max(cloggedUntil[from], cloggedUntil[to]) > simulation.now()) {
            held.add(() -> carry(flight, simulation.now() + delay()));
        } else if (isLate(to, flight.parcel.message())) {
            held.add(() -> carry(flight, simulation.now() + 1)); // in order, oldest first
        } else if (cut[from][to]) {
            lost(flight.number, from, to, flight.parcel, "cut");
        } else if (crc(flight.frame) != flight.crc) {
            lost(flight.number, from, to, flight.parcel, "corrupted in transit");
            decodeGarbage(to, flight.frame);
        } else if (!receiver.isUp()) {
            simulation.observer().hit(Situation.MESSAGE_TO_NOBODY);
            lost(flight.number, from, to, flight.parcel, "the receiver is down");
        } else if (admitted[from][to] != receiver.incarnationNumber()) {
            lost(flight.number, from, to, flight.parcel, "not connected");
        } else {
            if (flight.incarnation != simulation.node(from).incarnationNumber()) {
                staleArrivalMicros = simulation.now();
            }
            receiver.receive(from, simulation.arrives(flight), flight.parcel.isBulk());
        }
    }

    /** Traces the loss of a frame. A frame with the number 0 does not appear in the trace. */
    private void lost(long number, int from, int to, Parcel parcel, String why) {
        Message message = parcel.message();
        if (message != null && number != 0) {
            simulation.observer().lost(number, from, to, message, why, parcel.group());
        }
    }

    /**
     * Feeds a corrupted frame to the codec. The checksum normally filters out such frames, but the codec must survive
     * one that gets through.
     */
    private void decodeGarbage(int to, Bytes frame) {
        try {
            PeerCodec.decode(frame, new PeerFrames() {
                @Override
                public void onMessage(Envelope envelope, Message message) {
                    note(to, "the codec would have decoded the bytes as " + message);
                }

                @Override
                public void onControlMessage(Envelope envelope, ControlMessage controlMessage) {
                    note(to, "the codec would have decoded the bytes as " + controlMessage);
                }
            });
        } catch (WireException e) {
            note(to, "the codec rejects the bytes: " + e.getMessage());
        }
    }

    private void note(int node, String what) {
        simulation.observer().at(node, Step.Kind.NOTE, () -> what);
    }

    // ---- clients ----

    /**
     * Connects a client that is not a member. Returns the connection id, or 0 if the node is unavailable or refuses the
     * connection.
     */
    long connectClient(SimulatedProcess node, Bytes hello, Consumer<Bytes> frames) {
        if (!node.isUp()
                || node.pausedUntil() > simulation.now()
                || node.transport().receiver().onHello(0, "a client", hello).refusal() != null) {
            return 0;
        }
        node.transport().connectClient(++lastConnection, frames);
        return lastConnection;
    }

    /** Closes a client's connection. The node notices after a delay, if it is still running. */
    void disconnectClient(SimulatedProcess node, int incarnation, long connection) {
        simulation.at(
                simulation.now() + delay(),
                Event.Kind.MESSAGE,
                node,
                incarnation,
                connection,
                () -> node.clientLeft(connection));
    }

    /** Sends a client's frame to a node. The frame is lost if the node restarts before the frame arrives. */
    void sendFromClient(SimulatedProcess node, long connection, Bytes frame) {
        if (!happens(Fault.LOSS)) { // A lost frame models the loss of its connection.
            simulation.at(
                    simulation.now() + delay(),
                    Event.Kind.MESSAGE,
                    node,
                    node.incarnationNumber(),
                    connection << 32 ^ crc(frame),
                    () -> node.receiveFromClient(connection, frame));
        }
    }

    void sendToClient(int from, Bytes frame, Consumer<Bytes> client) {
        if (!happens(Fault.LOSS)) {
            simulation.at(
                    simulation.now() + delay(),
                    Event.Kind.CLIENT,
                    null,
                    0,
                    (long) from << 32 ^ crc(frame),
                    () -> client.accept(frame));
        }
    }
}
