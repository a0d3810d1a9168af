package dev.multipaxos.transport.netty;

import dev.multipaxos.transport.netty.tls.AcceptedNames;
import dev.multipaxos.transport.netty.tls.Certificates;
import dev.multipaxos.transport.netty.tls.DerivedIdentity;
import dev.multipaxos.transport.netty.tls.DerivedIdentity.Role;
import dev.multipaxos.transport.netty.tls.KeyStoreFile;
import dev.multipaxos.transport.netty.tls.PemFiles;
import dev.multipaxos.transport.netty.tls.Secret;
import dev.multipaxos.transport.netty.tls.SharedKey;
import dev.multipaxos.transport.netty.tls.SharedKeyContext;
import dev.multipaxos.transport.netty.tls.TlsContext;
import dev.multipaxos.transport.netty.tls.TlsFiles;
import dev.multipaxos.transport.netty.tls.TlsPolicy;
import dev.multipaxos.transport.netty.tls.TlsSettings;
import dev.multipaxos.transport.netty.tls.Token;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The mutual TLS configuration of a member or client: a {@linkplain #secret secret}, a {@linkplain #token token}, or a
 * certificate. Pass it to {@link NettyTransport#tls(Tls)} or {@link PaxosClient.Builder#tls}. All members and clients
 * of a cluster use either the secret and its tokens, or certificates. See {@code docs/guide/tls.md}. Immutable.
 *
 * <p>A certificate usually names a machine by a DNS name or a SPIFFE id: see {@link #withMembers}. Alternatively, it
 * identifies its owner by a URI among its subject alternative names: {@code multipaxos://CLUSTER/node/ID} for a node,
 * and {@code multipaxos://CLUSTER/client/NAME} for a client. The cluster name is an arbitrary word. A process then
 * admits a peer only if both certificates contain the same cluster name. In either case, host names are not verified,
 * and a member's certificate can also connect as a client.
 *
 * <p>Keys can be RSA, EC (P-256, P-384, P-521) or Ed25519. Members and clients may use different key types.
 *
 * <p>The certificate and key files are read at startup, and again within 10 seconds of a change. If the changed files
 * cannot be used, the previous certificate stays in use, and the cause is logged and shown in the node's health.
 * Revocation is not supported. TLS always uses the JDK's provider, even if netty-tcnative is on the class path.
 */
public final class Tls {

    private static final int CHECK_SECONDS = 10;

    private final @Nullable TlsFiles files; // null if there are shared keys
    private final List<? extends SharedKey> keys;
    private AcceptedNames accepted = AcceptedNames.NONE;
    private TlsPolicy policy = new TlsPolicy(false, Set.of());
    private Duration checkEvery = Duration.ofSeconds(CHECK_SECONDS);

    private Tls(TlsFiles files) {
        this(files, List.of());
    }

    private Tls(@Nullable TlsFiles files, List<? extends SharedKey> keys) {
        this.files = files;
        this.keys = keys;
    }

    private Tls copied() {
        Tls copy = new Tls(files, keys);
        copy.accepted = accepted;
        copy.policy = policy;
        copy.checkEvery = checkEvery;
        return copy;
    }

    /**
     * Creates the configuration of a member from the cluster's secret, such as the output of {@code openssl rand
     * -base64 32}. Connections use TLS 1.3 with keys that are derived from the secret. Whoever has the secret can act
     * as any member, so give clients a {@linkplain #clientToken token} instead.
     *
     * @param secrets one secret of at least 32 characters. During a rotation, it is a list that is separated by commas
     *     or line ends: the first secret is presented, and all are accepted. White space around a secret is ignored
     * @throws IllegalArgumentException if the text is null or empty, or a secret is too short or is a token. The
     *     message never contains a secret
     */
    public static Tls secret(@Nullable String secrets) {
        return new Tls(null, Secret.parse(secrets));
    }

    /**
     * Creates the configuration of a client from the output of {@code paxos token}, {@link #clientToken} or {@link
     * #operatorToken}.
     *
     * @param tokens one token, or a list as for {@link #secret}. The client presents the first token, and accepts the
     *     members of all of them
     * @throws IllegalArgumentException if the text is null or empty, or an entry is not a token. The message never
     *     contains an entry
     */
    public static Tls token(@Nullable String tokens) {
        return new Tls(null, Token.parse(tokens));
    }

    /**
     * Derives the token of a client. It cannot act as a member or under another name, and is valid for as long as the
     * members list its secret. The same secret and name always give the same token.
     *
     * @param name the name that an authorizer sees, which matches {@code [a-z0-9._-]{1,64}}
     * @return a token for each secret of this configuration, in their order and separated by commas
     * @throws IllegalArgumentException if the name is invalid
     * @throws IllegalStateException if this configuration does not come from {@link #secret}
     */
    public String clientToken(String name) {
        return tokens(new DerivedIdentity(Role.CLIENT, name));
    }

    /**
     * Like {@link #clientToken}, but the owner may also change the members, take backups and do all other operations.
     * An {@linkplain NettyTransport#withAuthorizer authorizer} sees only the name, and decides by itself.
     */
    public String operatorToken(String name) {
        return tokens(new DerivedIdentity(Role.OPERATOR, name));
    }

    private String tokens(DerivedIdentity owner) {
        if (files != null || isToken()) {
            throw new IllegalStateException("only the cluster's secret (Tls.secret) can create tokens");
        }
        return keys.stream().map(key -> ((Secret) key).token(owner).text()).collect(Collectors.joining(","));
    }

    /**
     * Creates a configuration from PEM files. The files must be protected against changes by untrusted users.
     *
     * <p>Certificates may be PEM or DER, individually or as a PKCS#7 bundle ({@code .p7b}). The key may be PEM or DER,
     * in PKCS#8 or OpenSSL's traditional format. Text must be UTF-8. The leaf
     * certificate is the one that matches the key. If several match, the valid one that expires last is used.
     *
     * @param certificates this process's certificate and its intermediates, in any order; other certificates are
     *     ignored
     * @param key the certificate's unencrypted private key; it may be the same file as {@code certificates}
     * @param authorities the certificates of the trusted CAs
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
        changed.policy = new TlsPolicy(plainToo, policy.operators());
        return changed;
    }

    /**
     * Sets the clients that may change the members, take backups and do all other operations. By default, a client may
     * only propose, read, see the status and use the change feed. Only members need this setting, and they cannot also
     * have an {@linkplain NettyTransport#withAuthorizer authorizer}.
     *
     * @param names the exact names, as an authorizer would see them, which replace any earlier ones
     * @return the changed copy
     * @throws IllegalArgumentException if a name is empty or has a wildcard
     */
    public Tls withOperators(String... names) {
        for (String name : names) {
            if (name.isBlank() || name.contains("*")) {
                throw new IllegalArgumentException("'" + name + "' is not the name of an operator: list exact names");
            }
        }
        Tls changed = copied();
        changed.policy = new TlsPolicy(policy.plainToo(), Set.copyOf(List.of(names)));
        return changed;
    }

    /**
     * Sets the names of the members' machine certificates. A machine certificate has a DNS name or a SPIFFE id among
     * its subject alternative names, and no {@code multipaxos://} URI. Members and clients both need this setting. By
     * default, no machine certificate is accepted.
     *
     * <p>A certificate with a matching name can act as <em>any</em> member, at any address, even if it also matches a
     * client pattern. A process that connects as a client with such a certificate gets the client name
     * {@code node/NAME}, where {@code NAME} is the matching name.
     *
     * <p>The patterns are not compared with the common name. Matching ignores case, except in the path of a SPIFFE id.
     * A wildcard in a certificate is not expanded: a certificate for {@code *.meta.prod.svc} matches the pattern {@code
     * *.meta.prod.svc}, but not {@code meta-*.meta.prod.svc}. Member and client patterns may partly overlap.
     *
     * @param namePatterns patterns such as {@code meta-*.meta.prod.svc} or {@code spiffe://example.org/sa/meta}, which
     *     replace any earlier ones. A {@code *} matches one or more characters within one label or path segment. One
     *     entry may be {@code multipaxos://CLUSTER}. A process with a machine certificate then also accepts the
     *     {@code multipaxos://} certificates of that cluster's nodes and clients
     * @return the changed copy
     * @throws IllegalArgumentException if a pattern is malformed, or if it matches every name that one of the client
     *     patterns matches. Such a member pattern would let those clients act as members
     */
    public Tls withMembers(String... namePatterns) {
        requireCertificates();
        Tls changed = copied();
        changed.accepted = accepted.withMembers(List.of(namePatterns));
        return changed;
    }

    /**
     * Sets the names of the machine certificates that may connect as clients. Only members need this setting. If a
     * certificate has several matching names, the authorizer receives the name that matches the earliest pattern. DNS
     * names are converted to lower case.
     *
     * @param namePatterns patterns for DNS names or SPIFFE ids, as in {@link #withMembers}, which replace any earlier
     *     ones
     * @return the changed copy
     * @throws IllegalArgumentException if a pattern is malformed, or if all names that it matches are also matched by a
     *     single member pattern
     */
    public Tls withClients(String... namePatterns) {
        requireCertificates();
        Tls changed = copied();
        changed.accepted = accepted.withClients(List.of(namePatterns));
        return changed;
    }

    /** Lets tests change the interval at which the files are polled. */
    Tls withCheckEvery(Duration interval) {
        Tls changed = copied();
        changed.checkEvery = interval;
        return changed;
    }

    private void requireCertificates() {
        if (files == null) {
            throw new IllegalArgumentException(
                    "name patterns apply only to certificates, and not to a secret or token");
        }
    }

    boolean isToken() {
        return keys.stream().anyMatch(Token.class::isInstance);
    }

    boolean hasOperators() {
        return !policy.operators().isEmpty();
    }

    /** {@return the settings of a configuration that has certificates} */
    TlsSettings settings() {
        return new TlsSettings(Objects.requireNonNull(files), accepted, policy, checkEvery);
    }

    /** Reads the files, or derives the keys. */
    TlsContext load(String threadPrefix) throws IOException {
        return files == null
                ? SharedKeyContext.load(keys, policy, threadPrefix)
                : Certificates.load(settings(), threadPrefix);
    }
}
