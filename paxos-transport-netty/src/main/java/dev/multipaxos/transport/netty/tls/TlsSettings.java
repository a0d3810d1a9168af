package dev.multipaxos.transport.netty.tls;

import java.time.Duration;

/**
 * The configuration of a transport or a client that has certificates.
 *
 * @param files the files with the certificate, its key and the trusted authorities
 * @param accepted the patterns that the DNS name or SPIFFE id in a peer's certificate is matched against
 * @param checkEvery the interval at which the files are checked for changes
 */
public record TlsSettings(TlsFiles files, AcceptedNames accepted, TlsPolicy policy, Duration checkEvery) {}
