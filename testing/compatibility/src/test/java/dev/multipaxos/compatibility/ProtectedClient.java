package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;

/** A {@link LanesClient} with the credentials of "billing", and the {@link Protection} of its process. */
final class ProtectedClient {

    private ProtectedClient() {}

    /** Runs a client, with the arguments of {@link LanesClient#main}. */
    public static void main(String[] arguments) throws IOException {
        LanesClient.run(
                Protection.ofThisProcess().configure(PaxosClient.builder(Codec.utf8(), Codec.utf8()), "billing"),
                arguments);
    }
}
