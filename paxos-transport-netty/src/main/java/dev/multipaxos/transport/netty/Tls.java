package dev.multipaxos.transport.netty;

import dev.multipaxos.transport.netty.tls.KeyStoreFile;
import dev.multipaxos.transport.netty.tls.PemFiles;
import dev.multipaxos.transport.netty.tls.TlsFiles;
import dev.multipaxos.transport.netty.tls.TlsSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;

/**
 * The mutual TLS configuration of a node or client: its certificate and private key, and the certificates of the
 * certificate authorities (CAs) that it trusts. Pass it to {@link NettyTransport#tls(Tls)} or {@link
 * PaxosClient.Builder#tls}. {@code docs/guide/tls.md} describes how to create certificates and how to migrate a running
 * cluster to TLS.
 *
 * A certificate identifies its owner by a URI among its subject alternative names: {@code multipaxos://CLUSTER/node/ID}
 * for a node, and {@code multipaxos://CLUSTER/client/NAME} for a client. The cluster name is an arbitrary word. A
 * process admits a peer only if the process's own certificate and the peer's certificate contain the same cluster name.
 *
 * The certificate and key files are read at startup, and again within 10 seconds of a change. If the changed files
 * cannot be used, the previous certificate stays in use, and the cause is logged and shown in the node's health.
 * Revocation is not supported. TLS always uses the JDK's provider, even if netty-tcnative is on the class path.
 */
public final class Tls {

    private static final int CHECK_SECONDS = 10;

    private final TlsFiles files;
    private boolean plainToo = false;
    private Duration checkEvery = Duration.ofSeconds(CHECK_SECONDS);

    private Tls(TlsFiles files) {
        this.files = files;
    }

    private Tls copied() {
        Tls copy = new Tls(files);
        copy.plainToo = plainToo;
        copy.checkEvery = checkEvery;
        return copy;
    }

    /**
     * Creates a configuration from PEM files. The files must be protected against changes by untrusted users.
     *
     * @param certificates this process's certificate and its intermediates, in any order; other certificates are
     *     ignored
     * @param key the certificate's unencrypted private key; it may be the same file as {@code certificates}
     * @param authorities the certificates of the trusted CAs
     * @return the configuration
     */
    public static Tls pem(Path certificates, Path key, Path authorities) {
        return new Tls(new PemFiles(
                Objects.requireNonNull(certificates, "certificates"),
                Objects.requireNonNull(key, "key"),
                Objects.requireNonNull(authorities, "authorities")));
    }

    /**
     * Creates a configuration from a Java key store in PKCS#12 or JKS format.
     *
     * @param file the key store. It must contain one key with its certificate chain. It must also contain the
     *     certificates of the trusted CAs, stored as trusted certificate entries
     * @param password the password of both the key store and the key
     * @return the configuration
     */
    public static Tls keyStore(Path file, String password) {
        return new Tls(
                new KeyStoreFile(Objects.requireNonNull(file, "file"), Objects.requireNonNull(password, "password")));
    }

    /**
     * Sets whether plaintext connections are also allowed. They must be allowed while a cluster migrates to TLS member
     * by member. The default is false.
     *
     * @param plainToo true to accept plaintext connections, and to fall back to plaintext for peers without TLS. The
     *     node then has no protection against anyone who can reach its port
     * @return the changed copy
     */
    public Tls withPlainToo(boolean plainToo) {
        Tls changed = copied();
        changed.plainToo = plainToo;
        return changed;
    }

    /** Lets tests change the interval at which the files are polled. */
    Tls withCheckEvery(Duration interval) {
        Tls changed = copied();
        changed.checkEvery = interval;
        return changed;
    }

    TlsSettings settings() {
        return new TlsSettings(files, plainToo, checkEvery);
    }
}
