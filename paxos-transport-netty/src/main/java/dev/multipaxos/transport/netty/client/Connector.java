package dev.multipaxos.transport.netty.client;

import dev.multipaxos.sender.ResponseBudget;
import dev.multipaxos.sender.SubmitFrames;
import dev.multipaxos.transport.netty.client.connect.ClientSettings;
import dev.multipaxos.transport.netty.client.connect.Dialer;
import dev.multipaxos.transport.netty.io.EventLoops;
import dev.multipaxos.transport.netty.io.Resolver;
import io.netty.channel.EventLoop;

/** A client's {@link Dialer}, together with the state that all of its connections and groups share. */
public final class Connector extends Dialer {
    private final StaleWatchWarning staleWatches = new StaleWatchWarning();
    private final ForeignServers foreignServers = new ForeignServers(settings().servers());
    private final SubmitFrames frames;
    private final ResponseBudget responses = new ResponseBudget();

    public Connector(ClientSettings settings, EventLoops loops, EventLoop loop, Resolver resolver) {
        super(settings, loops, loop, resolver);
        this.frames = new SubmitFrames(settings.frameBytesMax());
    }

    /** Creates a connector for further connections of the same client, which have their own flow control. */
    Connector(Connector other) {
        super(other);
        this.frames = new SubmitFrames(other.settings().frameBytesMax());
    }

    /** {@return the frame builder that all connections share, so that no frame id is used twice} */
    SubmitFrames frames() {
        return frames;
    }

    ResponseBudget responses() {
        return responses;
    }

    public long idleNanos() {
        return settings().keepAliveInterval().toNanos();
    }

    /** Any thread may call this method. */
    ForeignServers foreignServers() {
        return foreignServers;
    }

    StaleWatchWarning staleWatches() {
        return staleWatches;
    }
}
