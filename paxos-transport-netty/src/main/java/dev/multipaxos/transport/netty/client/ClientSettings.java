package dev.multipaxos.transport.netty.client;

import dev.multipaxos.transport.netty.io.HostPort;
import dev.multipaxos.transport.netty.tls.Certificates;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client's configuration, validated by its builder.
 *
 * @param servers the initial server addresses
 * @param group the group id
 * @param frameBytesMax the maximum frame size
 * @param connectDeadline the timeout for connecting; the handshake has a separate timeout of the same length
 * @param retryInterval how long the client waits for a response before it tries another server
 * @param keepAliveInterval how long a session may be idle before the client sends a keep-alive
 * @param certificates the TLS context, or null for plaintext
 */
public record ClientSettings(
        List<HostPort> servers,
        int group,
        int frameBytesMax,
        Duration connectDeadline,
        Duration retryInterval,
        Duration keepAliveInterval,
        @Nullable Certificates certificates) {}
