package dev.multipaxos.transport.netty.client;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.transport.netty.connection.Connection;
import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.io.WriteQueue;
import dev.multipaxos.transport.netty.tls.Certificates;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.peer.Hello;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's connection to one server. Whenever the connection is lost or abandoned, the link reconnects to
 * the same or another member. The link also tracks the backoff during which no requests should be sent.
 *
 * Owned by one event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // A failed operation closes the channel, and the close is handled.
public final class ServerLink implements ServerConnection.Listener, Route {

    /** Receives the link's events. After each event, the link makes the {@link ClientRuntime} send the queued calls. */
    public interface User {
        /** Called when a new connection is ready. Its queue holds at most a request for the member list. */
        void onConnected();

        /** Called when a backoff pause ends and frames can be sent again. */
        default void onReady() {}

        void onMessage(ClientMessage message);

        /** Called when the connection is closed. Any frames in flight may be lost. */
        void onDisconnected();
    }

    /** A strategy that selects the server to connect to. */
    @FunctionalInterface
    public interface Choice {
        /** Selects the presumed leader, or else the next server in the rotation. */
        Choice LEADER = (servers, chosen) -> chosen.accept(servers.choose());

        /**
         * Selects a server, possibly asynchronously.
         *
         * @param servers the known servers
         * @param chosen receives the selected server on the event loop
         */
        void choose(Servers servers, Consumer<HostPort> chosen);
    }

    private static final Logger LOG = LoggerFactory.getLogger(ServerLink.class);
    private static final int ERRORS_LOGGED_MAX = 16;
    /** The minimum pause. An immediate retry on the same member would get the same response. */
    private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(5);

    private final ClientSettings settings;
    private final Connector connector;
    private final ClientRuntime runtime;
    private final EventLoop loop;

    private final Servers servers;
    private final WriteQueue writeQueue;
    private final User user;
    private final Choice choice;

    /** The most recently opened connection, whether or not its handshake has completed; null after it is closed. */
    private @Nullable ServerConnection opened;
    /** Set to {@link #opened} when the handshake completes, and cleared when the connection is lost or abandoned. */
    private @Nullable ServerConnection admitted;

    /** The server of {@link #opened}. */
    private @Nullable ServerFate fate;

    private int node;
    private int voters;
    private boolean knowsChanges;
    private boolean knowsReads;
    private long cluster;
    private KnownInstance instance = new KnownInstance();
    private @Nullable ServerLink sibling; // another connection of the same client
    private long notBeforeNanos;
    private boolean withoutTls; // applies to the next attempt
    private String lastError = "no server was reached yet";
    private final Set<String> errorsLogged = new LinkedHashSet<>();
    private boolean closed;

    public ServerLink(Connector connector, ClientRuntime runtime, User user, Choice choice) {
        this.settings = connector.settings();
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

    /** Connects, and maintains a connection from then on. */
    public void start() {
        connectAfter(0);
    }

    @Override
    public boolean isConnected() {
        return admitted != null;
    }

    /** {@return whether the link is connected and not backing off} */
    public boolean isReady(long now) {
        return admitted != null && now - notBeforeNanos >= 0;
    }

    /** {@return the id of the connected or most recently connected member} */
    public int node() {
        return node;
    }

    /**
     * {@return whether the connected member supports membership requests} A member that runs an earlier version closes
     * the connection when it receives such a request.
     */
    public boolean knowsChanges() {
        return knowsChanges;
    }

    @Override
    public boolean knowsReads() {
        return knowsReads;
    }

    @Override
    public int hostedGroup() {
        return 0;
    }

    @Override
    public @Nullable ServerFate server() {
        return admitted == null ? null : fate;
    }

    @Override
    public int voters() {
        return voters;
    }

    @Override
    public boolean offer(ClientMessage message) {
        return offer(ClientCodec.head(message), ClientCodec.body(message));
    }

    public boolean offer(Bytes head, Bytes body) {
        return writeQueue.offer(head, body) == WriteQueue.Offer.QUEUED;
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
        return lastError;
    }

    @Override
    public void progress() {
        servers.progress();
    }

    @Override
    public void pause() {
        long now = connector.nanoTime();
        if (now - notBeforeNanos < 0) {
            return; // All refusals that arrive during the same pause count as a single failure.
        }
        long pause = Math.max(PAUSE_NANOS_MIN, servers.pauseNanos());
        notBeforeNanos = now + pause;
        loop.schedule(() -> runtime.runTask(user::onReady), pause, TimeUnit.NANOSECONDS);
    }

    /** Ends the current pause. */
    public void resume() {
        notBeforeNanos = connector.nanoTime();
        user.onReady();
    }

    /** Closes the connection to a responsive member in order to try another. {@link User#onDisconnected} follows. */
    @Override
    public void leave(String why) {
        ServerFate server = server();
        if (server != null) {
            server.onExplained();
        }
        disconnect(why);
    }

    private void disconnect(String why) {
        ServerConnection left = admitted;
        if (left != null) {
            lastError = left.server() + ": " + why;
            LOG.debug("leaving {}: {}", left.server(), why);
            admitted = null; // Cleared immediately, so that no more frames are sent there.
            writeQueue.disconnected(left.channel());
            left.disconnect();
        }
    }

    /** Closes the connection in order to try another member, and avoids this member for a while. */
    public void failed(String why) {
        ServerConnection silent = admitted;
        if (silent != null) {
            servers.failed(silent.server());
            disconnect(why);
        }
    }

    /** Closes the link permanently. */
    public void close() {
        closed = true;
        ServerConnection last = opened;
        if (last != null) {
            last.disconnect();
        }
    }

    private void connectAfter(long pauseNanos) {
        if (!closed) {
            loop.schedule(this::chooseAndConnect, pauseNanos, TimeUnit.NANOSECONDS);
        }
    }

    private void chooseAndConnect() {
        if (closed) {
            return;
        }
        choice.choose(servers, this::resolveAndConnect);
    }

    private void resolveAndConnect(HostPort server) {
        connector.resolve(server, servers.failures(), address -> {
            if (address == null) {
                onError(server, "its name cannot be resolved");
                connectAfter(servers.pauseNanos());
            } else {
                connect(server, address);
            }
        });
    }

    private void connect(HostPort server, InetSocketAddress address) {
        if (closed) {
            return;
        }
        connector
                .connect(address, channel -> {
                    ServerConnection made = new ServerConnection(server, channel, settings, this);
                    opened = made;
                    Certificates certificates = withoutTls ? null : settings.certificates();
                    fate = new ServerFate(connector, server, address, certificates);
                    made.installOutbound(channel, certificates);
                    withoutTls = false;
                })
                .addListener(done -> {
                    if (!done.isSuccess()) {
                        opened = null;
                        servers.failed(server);
                        lastError = server + ": " + done.cause().getMessage();
                        LOG.debug(
                                "{} cannot be reached: {}", server, done.cause().getMessage());
                        connectAfter(servers.pauseNanos());
                    }
                });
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
    public void onAdmitted(ServerConnection connection, Hello.Member member) {
        admitted = connection;
        node = member.from();
        knowsChanges = member.levels().covers(FeatureLevels.MEMBERS);
        knowsReads = member.levels().covers(FeatureLevels.READS);
        cluster = member.cluster();
        instance.learn(member.instanceId());
        errorsLogged.clear();
        writeQueue.connected(connection.channel());
        notBeforeNanos = connector.nanoTime();
        // Request the membership first, so that this response precedes all others. The member then reports later
        // changes without being asked.
        if (knowsChanges) {
            offer(new ClientMessage.Describe(0));
        }
        runtime.runTask(user::onConnected);
    }

    @Override
    public void onMessage(ClientMessage message) {
        if (message instanceof ClientMessage.Description description) {
            instance.learn(description.instanceId());
            voters = description.members().size();
        }
        runtime.handle(() -> user.onMessage(message));
    }

    @Override
    public void onBurstEnd() {
        runtime.flush();
    }

    @Override
    public void onError(HostPort server, String problem) {
        String what = PeerText.oneLine(problem);
        servers.failed(server);
        lastError = server + ": " + what;
        String alike = Connection.withoutLocalPort(opened == null ? null : opened.channel(), lastError);
        if (!errorsLogged.contains(alike)) {
            if (errorsLogged.size() < ERRORS_LOGGED_MAX) {
                errorsLogged.add(alike);
            }
            LOG.warn("cannot use server {}: {}", server, what);
        }
    }

    @Override
    public boolean fallsBackToPlaintext(HostPort server) {
        Certificates certificates = settings.certificates();
        withoutTls = certificates != null && certificates.plainToo() && servers.prefer(server);
        return withoutTls;
    }

    @Override
    public void onClosed(ServerConnection gone) {
        ServerFate server = server();
        if (server != null && (gone.wasRefused() || closed)) {
            server.onExplained();
        } else if (server != null && !gone.hasTimedOut()) {
            server.onBroken();
        }
        if (admitted != null) {
            connector.responses().onConnectionLost();
            servers.failed(gone.server());
            lastError = gone.server() + ": the connection was lost";
        }
        writeQueue.disconnected(gone.channel());
        writeQueue.discard();
        opened = null;
        admitted = null;
        connectAfter(servers.pauseNanos());
        runtime.handle(user::onDisconnected);
    }
}
