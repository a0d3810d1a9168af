package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.spi.Transport;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A network in simulated time that routes by address, unlike {@link SimulatedNetwork}, which routes by node id. Several
 * processes can use an address one after another. The address {@code a.example:1} is a second spelling of {@code a:1}.
 */
final class AddressNetwork implements TimeSource {
    private static final long RECONNECT_NANOS = 200_000_000;
    private static final long REFUSED_NANOS = 1_000_000_000;

    private record Delivery(long dueNanos, Runnable action) {}

    private final long latencyNanos;
    private final Map<String, Endpoint> bound = new LinkedHashMap<>();
    private final ArrayDeque<Delivery> inFlight = new ArrayDeque<>();
    private final Set<List<String>> cuts = new HashSet<>();
    private final Set<List<String>> isolated = new HashSet<>();
    boolean isInProcess = true; // if false, a new cluster waits for init
    boolean dropsBulk;
    boolean reportsExits; // whether a peer whose address is no longer bound is reported as exited
    Duration wallClockOffset = Duration.ZERO;
    private long nowNanos;
    private long stalledUntilNanos;
    private long lastConnection;

    AddressNetwork(Duration latency) {
        this.latencyNanos = latency.toNanos();
    }

    static String secondSpelling(String address) {
        return machineOf(address).replace(":", ".example:");
    }

    static String machineOf(String address) {
        return address.replace(".example:", ":");
    }

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public long currentTimeMillis() {
        return 1_800_000_000_000L + wallClockOffset.toMillis() + nowNanos / 1_000_000;
    }

    /** Drops all later frames between the members at two addresses. Their connections stay open. */
    void cut(String one, String other) {
        cuts.add(List.of(one, other));
        cuts.add(List.of(other, one));
    }

    /** Prevents new connections between the members at two addresses. Requests of clients still get through. */
    void isolate(String one, String other) {
        isolated.add(List.of(one, other));
        isolated.add(List.of(other, one));
    }

    void healCuts() {
        isolated.clear();
        cuts.clear();
    }

    /** Delivers nothing for a while, as TCP does after packets were lost. */
    void stall(Duration time) {
        stalledUntilNanos = nowNanos + time.toNanos();
    }

    /** Advances the clock, and opens and closes connections. */
    void pass(Duration time) {
        nowNanos += time.toNanos();
        List.copyOf(bound.values()).forEach(Endpoint::maintainLinks);
    }

    /** Delivers the frames that are due, and returns whether there were any. */
    boolean deliver() {
        boolean any = false;
        while (nowNanos >= stalledUntilNanos
                && !inFlight.isEmpty()
                && inFlight.element().dueNanos() <= nowNanos) {
            inFlight.remove().action().run();
            any = true;
        }
        return any;
    }

    private void later(Runnable action) {
        inFlight.add(new Delivery(nowNanos + latencyNanos, action));
    }

    /** An outbound connection. */
    private static final class Link {
        String address = "";

        @Nullable
        Endpoint target;

        int sender; // the id by which the target knows this side
        long attemptNanos;
    }

    private record Request(Endpoint from, Transport.Answer answer) {}

    /** The transport of one process. */
    final class Endpoint implements Transport {
        private final Map<Integer, AddressNetwork.Link> links = new TreeMap<>();
        private final Map<Long, Request> requests = new HashMap<>();
        private @Nullable Receiver receiver;
        private String address = "";
        private boolean isClosed;

        private Receiver receiver() {
            return requireNonNull(receiver);
        }

        @Override
        public boolean isInProcess() {
            return isInProcess;
        }

        @Override
        public int start(String bind, int frameBytesMax, Receiver target) {
            address = machineOf(bind);
            receiver = target;
            if (bound.putIfAbsent(address, this) != null) {
                throw new IllegalStateException(bind + " is in use");
            }
            return 1;
        }

        @Override
        public void connect(int node, String to) {
            AddressNetwork.Link link = links.computeIfAbsent(node, none -> new AddressNetwork.Link());
            link.address = machineOf(to);
            link.attemptNanos = nowNanos;
        }

        @Override
        public void disconnect(int node) {
            AddressNetwork.Link link = links.remove(node);
            if (link != null && link.target != null) {
                receiver().onPeerDisconnected(node);
            }
        }

        private void maintainLinks() {
            links.forEach((node, link) -> {
                Endpoint found = bound.get(link.address);
                if (link.target != null && link.target != found) {
                    link.target = null;
                    receiver().onPeerDisconnected(node);
                    if (reportsExits && found == null) {
                        receiver().onPeerExited(node);
                    }
                } else if (link.target == null && link.attemptNanos <= nowNanos) {
                    link.attemptNanos = nowNanos + (found == null ? RECONNECT_NANOS : REFUSED_NANOS);
                    if (found != null && !isolated.contains(List.of(address, link.address))) {
                        shakeHands(node, link, found);
                    }
                }
            });
        }

        private void shakeHands(int node, AddressNetwork.Link link, Endpoint target) {
            Verdict theirs = target.receiver().onHello(0, address, receiver().hello(node));
            Bytes response = theirs.refusal() == null ? target.receiver().hello(0) : theirs.answer();
            if (response.length() > 0
                    && receiver().onHello(node, target.address, response).refusal() == null) {
                link.target = target;
                link.sender = theirs.node();
                receiver().onPeerConnected(node);
                AddressNetwork.Link back = target.links.get(theirs.node());
                if (back != null) { // Like the real transport, the target ends its backoff when the peer connects.
                    back.attemptNanos = nowNanos;
                }
            }
        }

        @Override
        public boolean send(int node, Bytes head, Bytes body) {
            return carry(node, SimulatedTransport.frame(head, body), false);
        }

        @Override
        public boolean sendBulk(int node, Bytes head, Bytes body) {
            return dropsBulk || carry(node, SimulatedTransport.frame(head, body), true);
        }

        private boolean carry(int node, Bytes frame, boolean isBulk) {
            AddressNetwork.Link link = links.get(node);
            Endpoint target = link == null || isClosed ? null : link.target;
            if (link == null || target == null) {
                return false;
            } else if (cuts.contains(List.of(address, target.address))) {
                return true;
            }
            int sender = link.sender;
            later(() -> {
                if (!target.isClosed) {
                    if (isBulk) {
                        target.receiver().onBulk(sender, frame);
                    } else {
                        target.receiver().onPeer(sender, frame);
                    }
                    target.receiver().onBurstEnd();
                }
            });
            return true;
        }

        @Override
        public void ask(String to, Bytes hello, Bytes question, Answer answer) {
            later(() -> {
                Endpoint target = bound.get(machineOf(to));
                String refusal = target == null
                        ? "nothing listens there"
                        : target.receiver().onHello(0, address, hello).refusal();
                if (target == null || refusal != null) {
                    respond(() -> answer.failed(to + ": " + refusal));
                } else {
                    target.requests.put(++lastConnection, new Request(this, answer));
                    target.receiver().onClient(lastConnection, question);
                    target.receiver().onBurstEnd();
                }
            });
        }

        private void respond(Runnable response) {
            later(() -> {
                if (!isClosed) {
                    response.run();
                }
            });
        }

        @Override
        public boolean sendToClient(long connection, Bytes head, Bytes body) {
            Request request = requests.remove(connection);
            if (request != null) {
                Bytes frame = SimulatedTransport.frame(head, body);
                request.from().respond(() -> request.answer().answered(frame));
                respond(() -> receiver().onClientClosed(connection));
            }
            return request != null;
        }

        @Override
        public void closeClient(long connection) {
            Request request = requests.remove(connection);
            if (request != null) {
                request.from().respond(() -> request.answer().failed(address + " closed the connection"));
            }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {
            isClosed = true;
            bound.remove(address, this);
            requests.keySet().stream().sorted().toList().forEach(this::closeClient);
        }
    }
}
