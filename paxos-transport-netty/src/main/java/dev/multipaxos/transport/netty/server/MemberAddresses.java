package dev.multipaxos.transport.netty.server;

import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.tls.PeerIdentity;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The addresses of the other members, as the node has given them to the transport. A connection is relayed only to
 * these addresses, and only these members may vouch for a client. Thread-safe.
 */
public final class MemberAddresses {
    private final Map<Integer, HostPort> addresses = new ConcurrentHashMap<>();

    public void put(int member, HostPort address) {
        addresses.put(member, address);
    }

    public void remove(int member) {
        addresses.remove(member);
    }

    @Nullable
    HostPort get(int member) {
        return addresses.get(member);
    }

    List<String> all() {
        return addresses.values().stream().map(HostPort::toString).toList();
    }

    /** {@return whether a certificate identifies one of the members} */
    boolean includes(PeerIdentity names) {
        return addresses.keySet().stream().anyMatch(member -> names.problem(member) == null);
    }
}
