package dev.multipaxos.transport.netty;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;

/**
 * Who a node or a client is to the others, and whom it believes: a certificate with its key, and the certificates of
 * the authorities that sign those of the others. Given to {@link NettyTransport#tls(Tls)} and {@link
 * PaxosClient.Builder#tls}. {@code docs/guide/tls.md} says how certificates are made, and how a cluster that runs gets
 * them.
 *
 * <p>A certificate names whoever it belongs to by a URI among its subject alternative names: {@code
 * multipaxos://CLUSTER/node/ID} for a node, {@code multipaxos://CLUSTER/client/NAME} for a client. The name of the
 * cluster is any word; others are let in if their certificates have the same one.
 *
 * <p>The files are read at the start, and again within 10 seconds of a change. If the changed files cannot be
 * used, the former certificate stays in use, and the log and the node's health report the cause. There is no
 * revocation. TLS always uses the JDK's provider, even if netty-tcnative is on the class path.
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
     * Takes PEM files, which nobody but this process may be able to change.
     *
     * @param certificates the own certificate and its intermediates, in any order; other certificates are ignored
     * @param key the private key of the own certificate, not encrypted; it may be the same file as {@code certificates}
     * @param authorities the certificates of the authorities that are believed
     * @return the settings
     */
    public static Tls pem(Path certificates, Path key, Path authorities) {
        return new Tls(new PemFiles(
                Objects.requireNonNull(certificates, "certificates"),
                Objects.requireNonNull(key, "key"),
                Objects.requireNonNull(authorities, "authorities")));
    }

    /**
     * Takes a key store of Java, PKCS#12 or JKS.
     *
     * @param file the key store. It holds one key with its certificates, and as trusted certificates those of the authorities
     *     that are believed
     * @param password opens the key store, and the key in it
     * @return the settings
     */
    public static Tls keyStore(Path file, String password) {
        return new Tls(
                new KeyStoreFile(Objects.requireNonNull(file, "file"), Objects.requireNonNull(password, "password")));
    }

    /**
     * Changes whether others may do without TLS, as they must while a cluster moves to it member by member. False
     * unless called.
     *
     * @param plainToo true to let in who comes without TLS, and to go without to who has none. Then nothing is protected from
     *     somebody who can reach the port
     * @return the changed copy
     */
    public Tls withPlainToo(boolean plainToo) {
        Tls changed = copied();
        changed.plainToo = plainToo;
        return changed;
    }

    /** Changes how often the files are looked at; only tests have reason to. */
    Tls withCheckEvery(Duration interval) {
        Tls changed = copied();
        changed.checkEvery = interval;
        return changed;
    }

    TlsFiles files() {
        return files;
    }

    boolean plainToo() {
        return plainToo;
    }

    Duration checkEvery() {
        return checkEvery;
    }
}
