package dev.multipaxos.transport.netty;

/** A {@link ManualClient} that is connected to a {@link ModelCluster}. */
@SuppressWarnings("exports") // The class is public only for tests in other packages.
public final class SteppedClient extends ManualClient {
    public final ModelCluster cluster;

    public SteppedClient(Kind kind) {
        this(kind, OUTBOUND_BYTES);
    }

    public SteppedClient(Kind kind, int outboundBytes) {
        super(kind, outboundBytes);
        cluster = new ModelCluster(network, kind == Kind.HOST_CLIENT);
    }
}
