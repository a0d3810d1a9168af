package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.DiscoveryResponse;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests with which a node looks for its cluster.
 *
 * @param ownAddress the advertised address of this node
 */
public record DiscoveryRequests(Transport transport, int group, String ownAddress) {
    /**
     * The outcome of a request.
     *
     * @param response null if the request failed
     * @param failure why the request failed, starting with the address
     */
    public record Outcome(@Nullable DiscoveryResponse response, String failure) {}

    static Bytes hello(int group) {
        return HelloCodec.encode(new Hello.Client(Hello.PROTOCOL_VERSION, 0, group, false, true));
    }

    /** {@return a future that completes within the transport's timeout, and never fails} */
    public CompletableFuture<Outcome> send(String address, boolean wantsId) {
        return send(address, new ClientMessage.Discover(wantsId, ownAddress, List.of()));
    }

    /** Asks for a node's state, and tells the node which runs were approved. */
    CompletableFuture<Outcome> send(String address, List<Long> approvedRuns) {
        return send(address, new ClientMessage.Discover(false, ownAddress, approvedRuns));
    }

    private CompletableFuture<Outcome> send(String address, ClientMessage.Discover request) {
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        transport.ask(address, hello(group), ClientCodec.head(request), new Transport.Answer() {
            @Override
            public void answered(Bytes frame) {
                try {
                    if (ClientCodec.decode(frame) instanceof ClientMessage.Discovered discovered) {
                        outcome.complete(new Outcome(discovered.response(), ""));
                    } else {
                        failed(address + " runs a library below feature level 10: upgrade it");
                    }
                } catch (WireException e) {
                    failed(address + " sent a response that cannot be decoded: " + e.getMessage());
                }
            }

            @Override
            public void failed(String why) {
                outcome.complete(new Outcome(null, why));
            }
        });
        return outcome;
    }
}
