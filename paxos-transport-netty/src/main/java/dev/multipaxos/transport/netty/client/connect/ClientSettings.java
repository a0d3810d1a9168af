package dev.multipaxos.transport.netty.client.connect;

import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.tls.TlsContext;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client's configuration, validated by its builder.
 *
 * @param builder the name of the builder class, for error messages
 * @param servers the initial server addresses
 * @param group the group id
 * @param callsMax the maximum number of pending calls
 * @param bytesMax the maximum total size of the pending calls
 * @param valueBytesMax the maximum size of a command or query
 * @param frameBytesMax the maximum frame size
 * @param deadline the timeout of calls that specify none
 * @param connectDeadline the timeout for connecting; the handshake has a separate timeout of the same length
 * @param retryInterval how long the client waits for a response before it tries another server
 * @param keepAliveInterval how long a session may be idle before the client sends a keep-alive
 * @param nativeEpoll whether to use Linux's epoll where it is available
 * @param tlsContext the TLS context, or null for plaintext
 * @param isLoopbackOnly whether the client may connect only to loopback addresses
 */
public record ClientSettings(
        String builder,
        List<HostPort> servers,
        int group,
        int callsMax,
        long bytesMax,
        int valueBytesMax,
        int frameBytesMax,
        Duration deadline,
        Duration connectDeadline,
        Duration retryInterval,
        Duration keepAliveInterval,
        boolean nativeEpoll,
        @Nullable TlsContext tlsContext,
        boolean isLoopbackOnly) {

    /** The cap on all timeouts. One day is long enough in practice, and keeps the nanoseconds from overflowing. */
    public static final Duration DEADLINE_MAX = Duration.ofDays(1);
}
