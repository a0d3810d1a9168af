package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.AddressParts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decides whether a node or host is <i>local</i>: its transport is in-process, or all its addresses are written as
 * loopback addresses. A local member is being tried out, and any other is taken to be in production.
 */
final class Locality {
    private final Transport transport;
    private final List<String> addresses;

    private Locality(Transport transport, Stream<String> addresses) {
        this.transport = transport;
        this.addresses = addresses.distinct().toList();
    }

    /** {@return the locality according to the bind address and the addresses in the settings} */
    static Locality of(MemberOptions options) {
        List<String> addresses = new ArrayList<>(List.of(options.listenAddress()));
        options.initialMembers().members().forEach(member -> addresses.add(member.address()));
        JoinConfig join = options.joinConfig;
        if (join != null) {
            addresses.add(join.address());
            addresses.addAll(join.seeds());
        }
        return new Locality(options.transport(), addresses.stream());
    }

    /** {@return the locality if the addresses of the stored membership count too} */
    Locality with(Collection<String> members) {
        return new Locality(transport, Stream.concat(addresses.stream(), members.stream()));
    }

    boolean isLocal() {
        return transport.isInProcess() || addresses.stream().allMatch(AddressParts::isLoopback);
    }

    /** Lets the transport refuse each address. */
    void checkAddresses() throws IOException {
        for (String address : addresses) {
            transport.checkAddress(address);
        }
    }
}
