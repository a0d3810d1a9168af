package dev.multipaxos.transport.netty.tls;

import java.time.Duration;

/**
 * The TLS configuration of a transport or a client.
 *
 * @param files the files with the certificate, its key and the trusted authorities
 * @param accepted the patterns that the DNS name or SPIFFE id in a peer's certificate is matched against
 * @param plainToo whether connections without TLS are accepted as well
 * @param checkEvery the interval at which the files are checked for changes
 */
public record TlsSettings(TlsFiles files, AcceptedNames accepted, boolean plainToo, Duration checkEvery) {}
