package dev.multipaxos.testkit;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.Transport;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Wraps a transport so that a test can run code on the event loop, in the middle of one of the loop's iterations. */
final class EventLoopHook {

    private final Transport delegate;
    private volatile Transport.@Nullable Receiver receiver;
    private volatile Runnable hook = () -> {};

    EventLoopHook(Transport delegate) {
        this.delegate = delegate;
    }

    /** {@return the transport to pass to the node} */
    Transport transport() {
        return new ForwardingTransport(delegate) {
            @Override
            public int start(String bind, int frameBytesMax, Receiver node) throws IOException {
                receiver = node;
                return super.start(bind, frameBytesMax, node);
            }

            @Override
            public void closeClient(long connection) {
                hook.run();
            }
        };
    }

    /**
     * Runs code on the event loop. A fake client sends an invalid frame, and the code runs when the loop disconnects
     * that client.
     */
    void runOnLoop(Runnable code) {
        hook = code;
        Transport.Receiver node = Objects.requireNonNull(receiver);
        node.onClient(1, Bytes.utf8("nonsense"));
        node.onBurstEnd();
    }
}
