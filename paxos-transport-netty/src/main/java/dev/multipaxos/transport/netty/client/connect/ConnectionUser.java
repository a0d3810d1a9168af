package dev.multipaxos.transport.netty.client.connect;

import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.wire.ErrorCode;
import io.netty.channel.Channel;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The client's link for which connections are opened. All methods are called on its event loop. */
public interface ConnectionUser {
    /** {@return the id of the client's cluster, or 0 if it is not known yet} */
    long cluster();

    /**
     * {@return why the client must not use a server with this instance id; null if it may} An instance id is a random
     * number that distinguishes clusters with the same configuration.
     */
    @Nullable
    String instanceProblem(long instanceId);

    /** Starts to use the connection of a successful attempt to reach the server that is known by an address. */
    void onConnected(HostPort address, ConnectionAttempt winner);

    /** Handles a race in which no attempt has succeeded. */
    void onUnreachable(HostPort address, ErrorCode code, String why);

    /** Records an error of a server, and logs it unless it is a repetition. */
    void onProblem(HostPort address, ErrorCode code, String what, @Nullable Channel channel);

    /** {@return whether the client has a pending membership call, and may thus use the reserve for operators} */
    default boolean operates() {
        return false;
    }

    /**
     * Reports that the only member that will do has no room for another client.
     *
     * @return the addresses of the other members, which are asked to relay the connection; empty to give up
     */
    default List<HostPort> onTargetFull(HostPort address) {
        return List.of();
    }

    /** {@return whether a call other than a watch awaits its response on the current connection} */
    boolean awaitsResponse();

    /** Replaces the relayed connection with a direct connection to the same member. */
    void replaceConnection(ConnectionAttempt direct);
}
