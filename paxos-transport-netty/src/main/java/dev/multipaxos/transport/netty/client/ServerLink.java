package dev.multipaxos.transport.netty.client;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.service.ConnectionPin;
import dev.multipaxos.transport.netty.client.connect.ClientSettings;
import dev.multipaxos.transport.netty.client.connect.ConnectionActivity;
import dev.multipaxos.transport.netty.client.connect.ConnectionAttempt;
import dev.multipaxos.transport.netty.client.connect.ConnectionRace;
import dev.multipaxos.transport.netty.client.connect.ConnectionUser;
import dev.multipaxos.transport.netty.client.connect.DirectSwitch;
import dev.multipaxos.transport.netty.client.connect.ServerConnection;
import dev.multipaxos.transport.netty.client.connect.Target;
import dev.multipaxos.transport.netty.connection.Connection;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.io.WriteQueue;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.peer.Hello;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * A client's connection to one server. Whenever the connection is lost or abandoned, the link reconnects to
 * the same or another member. The link also tracks the backoff during which no requests should be sent.
 *
 * <p>Owned by one event loop. {@link LeaderLink} reads the package-private fields, but only this class writes them.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel, and the close is handled.
public class ServerLink implements ServerConnection.Listener, ConnectionUser, Route {

    /** Receives the link's events. After each event, the link makes the {@link ClientRuntime} send the queued calls. */
    public interface User {
        /** Called when a new connection is ready. Its queue holds at most a request for the member list. */
        void onConnected();

        /** Called when a backoff pause ends and frames can be sent again. */
        default void onReady() {}

        void onMessage(ClientMessage message);

        /** Called when the connection is closed. Any frames in flight may be lost. */
        void onDisconnected();

        /** {@return whether a call other than a watch awaits its response on this link} */
        boolean awaitsResponse();

        /** Called after each refusal once the servers have had no room for this client for a whole retry interval. */
        void onNoRoom();

        /** {@return where the link parks a pinned connection that it leaves; null to close such a connection} */
        default @Nullable ParkedConnections parked() {
            return null;
        }
    }

    /** A strategy that selects the server to connect to. */
    @FunctionalInterface
    public interface Choice {
        /**
         * Selects a server, possibly asynchronously.
         *
         * @param servers the known servers
         * @param chosen receives the selected server on the event loop
         */
        void choose(Servers servers, Consumer<Target> chosen);
    }

    private static final OneLineLog LOG = OneLineLog.of(ServerLink.class);
    private static final int ERRORS_LOGGED_MAX = 16;
    /** The minimum pause. An immediate retry on the same member would get the same response. */
    private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(5);

    final Connector connector;
    private final ClientRuntime runtime;
    private final EventLoop loop;

    final Servers servers;
    private final WriteQueue writeQueue;
    private final User user;
    private final Choice choice;

    /** The attempts to connect; null unless the link is connecting. */
    @Nullable
    ConnectionRace race;
    /** The pause before the next race; null unless the link is in that pause. */
    private @Nullable Future<?> nextRace;
    /** The search for a direct connection; null unless {@link #admitted} is relayed. */
    private @Nullable DirectSwitch directSwitch;

    /** The connection that the last race has won; null after it is closed. */
    private @Nullable ServerConnection opened;
    /** Equal to {@link #opened}, but cleared as soon as the connection is abandoned. */
    private @Nullable ServerConnection admitted;

    /** The address under which the server of {@link #opened} is known, even if it was reached through another. */
    HostPort server;

    private @Nullable ConnectionActivity activity;
    private ConnectionPin.Anchor anchor = new ConnectionPin.Anchor(); // of the last connection
    private int node;
    private long cluster;
    private KnownInstance instance = new KnownInstance();
    private @Nullable ServerLink sibling; // another connection of the same client
    long notBeforeNanos;

    @Nullable
    Long pausedSinceNanos; // the first of the latest series of pauses on this connection

    private @Nullable Long fullSinceNanos; // the first refusal for lack of room since the last result
    private @Nullable String lastError; // null if nothing has failed since the last result
    private final Set<String> errorsLogged = new LinkedHashSet<>();
    private boolean closed;

    public ServerLink(Connector connector, ClientRuntime runtime, User user, Choice choice) {
        ClientSettings settings = connector.settings();
        this.server = settings.servers().get(0);
        this.connector = connector;
        this.runtime = runtime;
        this.loop = connector.loop();
        this.servers = new Servers(settings.servers(), connector::nanoTime);
        // The write queue has room for two copies of every pending call, because a retry may queue a second copy before
        // the first is sent.
        this.writeQueue = new WriteQueue(2 * settings.bytesMax() + settings.frameBytesMax());
        this.user = user;
        this.choice = choice;
    }

    /** Pairs this link with another link of the same client, so that both connect to the same cluster. */
    public void pairWith(ServerLink other) {
        instance = other.instance;
        sibling = other;
        other.sibling = this;
    }

    /** Makes this link accept only the cluster of another link, and try that link's server first. */
    void inherit(ServerLink other, Map<Integer, HostPort> addresses) {
        instance = other.instance;
        cluster = other.cluster;
        servers.learn(addresses);
        servers.prefer(other.server);
    }

    /** Connects, and maintains a connection from then on. */
    public void start() {
        runtime.onStarting(this);
        onConnectionChanged();
        connectAfter(0);
    }

    @Override
    public boolean isConnected() {
        return admitted != null;
    }

    /** {@return whether the link is connected, and is neither backing off nor moving} */
    public boolean isReady(long now) {
        return admitted != null && now - notBeforeNanos >= 0 && !isMoving();
    }

    /** {@return whether the link is opening its next connection, or is about to} */
    boolean isMoving() {
        return race != null || nextRace != null;
    }

    /** {@return the id of the connected or most recently connected member} */
    public int node() {
        return node;
    }

    @Override
    public int hostedGroup() {
        return 0;
    }

    @Override
    public @Nullable ConnectionActivity activity() {
        return admitted == null ? null : activity;
    }

    @Override
    public ConnectionPin.Anchor anchor() {
        return anchor;
    }

    @Override
    public boolean offer(ClientMessage message) {
        return offer(ClientCodec.head(message), ClientCodec.body(message));
    }

    public boolean offer(Bytes head, Bytes body) {
        return (directSwitch == null || !directSwitch.isDraining())
                && writeQueue.offer(head, body) == WriteQueue.Offer.QUEUED;
    }

    public void flush() {
        writeQueue.flush();
    }

    long nanoTime() {
        return connector.nanoTime();
    }

    public Servers servers() {
        return servers;
    }

    @Override
    public String lastError() {
        if (lastError != null) {
            return lastError;
        }
        return admitted == null
                ? "no server was reached yet"
                : "none; the client is connected to " + server + ", but that server or the link may be slow";
    }

    @Override
    public void progress() {
        servers.progress();
        if (admitted != null) {
            lastError = null;
            fullSinceNanos = null;
            connector.foreignServers().onResult();
            connector.handshakeDeadline().onResult();
        }
    }

    @Override
    public void pause() {
        long now = connector.nanoTime();
        if (now - notBeforeNanos < 0) {
            return; // All refusals that arrive during the same pause count as a single failure.
        }
        long pause = Math.max(PAUSE_NANOS_MIN, servers.pauseNanos());
        // Results do not end a series, because a member without a leader still serves local reads.
        if (pausedSinceNanos == null || now - notBeforeNanos > connector.retryNanos()) {
            pausedSinceNanos = now;
        }
        notBeforeNanos = now + pause;
        loop.schedule(() -> runtime.runTask(user::onReady), pause, TimeUnit.NANOSECONDS);
    }

    /** Stays with the connected member, and ends the current pause. */
    public void resume() {
        stopMoving();
        notBeforeNanos = connector.nanoTime();
        user.onReady();
    }

    /** Chooses the next server after a pause, and keeps the current connection until the next one is open. */
    void moveAfter(long pauseNanos, String why) {
        stopMoving();
        lastError = server + ": " + why;
        connectAfter(pauseNanos);
    }

    private void stopMoving() {
        if (nextRace != null) {
            nextRace.cancel(false);
            nextRace = null;
        }
        if (race != null) {
            race.cancel();
            race = null;
        }
    }

    /** Closes the connection in order to try another member. {@link User#onDisconnected} follows. */
    @Override
    public void leave(String why) {
        ServerConnection left = admitted;
        if (left != null) {
            lastError = server + ": " + why;
            LOG.debug("leaving {}: {}", server, why);
            endDirectSwitch();
            admitted = null; // Cleared immediately, so that no more frames are sent there.
            writeQueue.disconnected(left.channel());
            if (park(left)) {
                loop.execute(() -> runtime.runTask(() -> onClosed(left)));
            } else {
                left.disconnect();
            }
        }
    }

    /** Keeps a connection that the link leaves open if it is pinned, and returns whether it does. */
    private boolean park(ServerConnection left) {
        ParkedConnections parked = user.parked();
        if (parked == null || !anchor.isPinned() || !left.channel().isActive()) {
            return false;
        }
        parked.add(new ParkedConnection.Left(left, anchor, server, Objects.requireNonNull(activity)));
        return true;
    }

    /** Closes the connection in order to try another member, and avoids this member for a while. */
    public void failed(String why) {
        failed(ErrorCode.OTHER, why);
    }

    public void failed(ErrorCode code, String why) {
        if (admitted != null) {
            servers.failed(server);
            connector.foreignServers().onRejected(server, code);
            leave(why);
        }
    }

    /** Closes the link permanently. */
    public void close() {
        closed = true;
        endDirectSwitch();
        stopMoving();
        ServerConnection last = opened;
        if (last != null) {
            last.disconnect();
        }
    }

    private void connectAfter(long pauseNanos) {
        if (!closed) {
            nextRace = loop.schedule(this::chooseAndConnect, pauseNanos, TimeUnit.NANOSECONDS);
        }
    }

    private void chooseAndConnect() {
        nextRace = null;
        choice.choose(servers, this::connect);
    }

    private void connect(Target target) {
        if (!closed) {
            ConnectionRace next = new ConnectionRace(connector, this, target, servers.failures());
            race = next;
            next.start();
        }
    }

    @Override
    public void onUnreachable(HostPort address, ErrorCode code, String why) {
        race = null;
        servers.failed(address);
        lastError = address + ": " + why;
        LOG.debug("{} cannot be reached: {}", address, why);
        runtime.onUnreachable(code);
        if (admitted != null) {
            pause();
        } else if (opened == null) { // Otherwise a connection is closing, and onClosed continues.
            connectAfter(pauseAfterFailedRace());
        }
        if (code == ErrorCode.TOO_MANY_CLIENTS && admitted == null) {
            onRefusedAsFull(address);
        }
    }

    /** Records a failure, and returns the pause in nanoseconds before a link without a connection tries again. */
    long pauseAfterFailedRace() {
        return servers.pauseNanos();
    }

    private void onRefusedAsFull(HostPort address) {
        if (fullSinceNanos == null) {
            fullSinceNanos = connector.nanoTime();
        } else if (connector.nanoTime() - fullSinceNanos >= connector.retryNanos()
                && servers.failures() > servers.others(address).size()) {
            loop.execute(() -> runtime.runTask(user::onNoRoom));
        }
    }

    @Override
    public void onConnected(HostPort address, ConnectionAttempt winner) {
        runtime.runTask(() -> {
            race = null;
            stopMoving();
            ServerConnection previous = opened;
            if (previous != null) {
                boolean wasLeft = admitted == null; // Then it is already parked or closing.
                forget(previous);
                if (!wasLeft && !park(previous)) {
                    previous.disconnect();
                }
                user.onDisconnected();
            }
            adopt(address, winner);
        });
    }

    private void adopt(HostPort address, ConnectionAttempt winner) {
        server = address;
        pausedSinceNanos = null;
        ConnectionActivity measured = new ConnectionActivity(connector.nanoTime(), winner.handshakeNanos());
        activity = measured;
        anchor = new ConnectionPin.Anchor();
        ServerConnection connection = winner.adopt(this);
        connection.channel().closeFuture().addListener(done -> measured.onClosed());
        opened = connection;
        if (winner.isRelayed()) {
            LOG.debug("{} relays the connection to {}", winner.server(), address);
            DirectSwitch search =
                    new DirectSwitch(connector, this, address, winner.hello().from());
            directSwitch = search;
            search.start();
        }
        Hello.Member member = winner.hello();
        admitted = connection;
        onConnectionChanged();
        node = member.from();
        cluster = member.cluster();
        instance.learn(member.instanceId());
        runtime.onAdmitted(this);
        errorsLogged.clear();
        writeQueue.connected(connection.channel());
        notBeforeNanos = connector.nanoTime();
        // Request the membership first, so that this response precedes all others. The member then reports later
        // changes without being asked.
        offer(new ClientMessage.Describe(0));
        runtime.runTask(user::onConnected);
    }

    @Override
    public boolean awaitsResponse() {
        return user.awaitsResponse();
    }

    @Override
    public void replaceConnection(ConnectionAttempt direct) {
        if (isMoving()) {
            direct.cancel(); // The link is leaving that member.
            endDirectSwitch();
        } else {
            onConnected(server, direct);
        }
    }

    private void endDirectSwitch() {
        if (directSwitch != null) {
            directSwitch.cancel();
            directSwitch = null;
        }
    }

    private void forget(ServerConnection gone) {
        endDirectSwitch();
        writeQueue.disconnected(gone.channel());
        writeQueue.discard();
        opened = null;
        admitted = null;
    }

    @Override
    public long cluster() {
        return cluster == 0 && sibling != null ? sibling.cluster : cluster;
    }

    @Override
    public @Nullable String instanceProblem(long instanceId) {
        return instance.problem(instanceId);
    }

    @Override
    public void onMessage(ClientMessage message) {
        if (message instanceof ClientMessage.Description description) {
            instance.learn(description.instanceId());
        }
        runtime.handle(() -> user.onMessage(message));
    }

    @Override
    public void onBurstEnd() {
        if (activity != null) {
            activity.onMessages(connector.nanoTime());
        }
        runtime.flush();
    }

    @Override
    public void onTransfer() {
        if (activity != null) {
            activity.onTransfer(connector.nanoTime());
        }
    }

    @Override
    public void onError(String problem) {
        onProblem(server, ErrorCode.OTHER, PeerText.oneLine(problem), opened == null ? null : opened.channel());
    }

    @Override
    public void onProblem(HostPort address, ErrorCode code, String what, @Nullable Channel channel) {
        servers.failed(address);
        connector.foreignServers().onRejected(address, code);
        if (code == ErrorCode.TOO_MANY_CLIENTS && servers.reported().isEmpty()) {
            servers.learnFromRefusal(what);
        }
        lastError = address + ": " + what;
        String alike = Connection.withoutLocalPort(channel, lastError);
        if (!errorsLogged.contains(alike)) {
            if (errorsLogged.size() < ERRORS_LOGGED_MAX) {
                errorsLogged.add(alike);
            }
            LOG.log(code == ErrorCode.TRANSIENT ? Level.INFO : Level.WARN, "cannot use server {}: {}", address, what);
        }
    }

    @Override
    public void onClosed(ServerConnection gone) {
        if (gone != opened) {
            return; // Another connection has replaced it.
        }
        if (admitted != null) {
            connector.responses().onConnectionLost();
            lastError = server + ": the connection was lost";
            onLost(gone);
        }
        forget(gone);
        onConnectionChanged();
        if (!isMoving()) {
            long pauseNanos = servers.pauseNanos();
            connectAfter(pausedSinceNanos == null ? pauseNanos : 0); // One pause for each connection suffices.
        }
        runtime.handle(user::onDisconnected);
    }

    /** Records the loss of a connection that the link has not left. */
    void onLost(ServerConnection gone) {
        servers.failed(server);
    }

    /** Called at the start, and whenever the link has gained a connection or is left without one. */
    void onConnectionChanged() {}
}
