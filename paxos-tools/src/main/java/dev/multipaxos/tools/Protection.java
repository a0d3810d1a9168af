package dev.multipaxos.tools;

import dev.multipaxos.runtime.replication.peer.Address;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import dev.multipaxos.util.AddressParts;
import java.util.Collection;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * How a command protects its connections. With neither TLS nor the choice of plaintext, it stays on loopback.
 *
 * @param tls the secret, token or certificate; null for plaintext
 * @param isInsecure whether plaintext may go to any address
 */
record Protection(@Nullable Tls tls, boolean isInsecure) {

    static final String HOW_TO_GIVE_CREDENTIALS =
            "set PAXOS_SECRET or PAXOS_TOKEN, or specify --secret-file, --token-file, or --certificate, --key and --trust";

    /** Throws {@link CommandFailed} if an address needs a choice that the user has not made. */
    void check(Collection<String> addresses) {
        for (String address : addresses) {
            // The client explains an address that is malformed.
            if (tls == null && !isInsecure && Address.problem(address).isEmpty() && !AddressParts.isLoopback(address)) {
                throw new CommandFailed(
                        CommandFailed.USAGE,
                        address + " is not a loopback address, so the connection needs TLS: " + HOW_TO_GIVE_CREDENTIALS
                                + ". If the members use plaintext, specify --insecure");
            }
        }
    }

    NettyTransport transport(NettyOptions options) {
        if (tls != null) {
            return NettyTransport.tls(tls, options);
        }
        return isInsecure ? NettyTransport.insecure(options) : NettyTransport.tcp(options);
    }

    /** Calls one of two methods of a client's builder, or neither. */
    void configure(Consumer<Tls> withTls, Runnable insecure) {
        if (tls != null) {
            withTls.accept(tls);
        } else if (isInsecure) {
            insecure.run();
        }
    }
}
