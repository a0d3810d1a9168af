package dev.multipaxos.transport.netty.client.connect;

import dev.multipaxos.transport.netty.io.HostPort;

/**
 * The server to which a client wants to connect.
 *
 * @param address the address that is tried first
 * @param member the member that is listed at this address, which other members can relay to; 0 if it is unknown
 * @param isExact whether only that member will do. Otherwise any member that responds at the address is accepted,
 *     because the client's member list may be outdated
 */
public record Target(HostPort address, int member, boolean isExact) {}
