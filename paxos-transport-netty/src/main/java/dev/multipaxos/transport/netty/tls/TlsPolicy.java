package dev.multipaxos.transport.netty.tls;

import java.util.Set;

/**
 * The TLS settings that do not depend on the kind of credentials.
 *
 * @param plainToo whether connections without TLS are accepted and opened as well
 * @param operators the names of the clients that have all permissions if there is no authorizer
 */
public record TlsPolicy(boolean plainToo, Set<String> operators) {}
