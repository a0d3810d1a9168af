package dev.multipaxos.transport.netty.tls;

import dev.multipaxos.transport.netty.Tls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Base64;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A certificate authority for tests. Java has no API that issues certificates, so this class encodes them according to
 * RFC 5280, section 4.1. A subject alternative name is a URI, unless it has the prefix {@code DNS:}.
 */
public final class Authority {

    /** A certificate and its key. */
    public record Signed(PrivateKey key, X509Certificate certificate) {

        /** Writes the certificate, the key and the trusted CA certificates to a directory, creating it if necessary. */
        public Tls files(Path directory, Authority... trusted) throws IOException {
            Files.createDirectories(directory);
            StringBuilder authorities = new StringBuilder();
            for (Authority authority : trusted) {
                authorities.append(pem(authority.certificate));
            }
            replace(directory.resolve("cert.pem"), pem(certificate));
            replace(directory.resolve("key.pem"), pem("PRIVATE KEY", key.getEncoded()));
            replace(directory.resolve("ca.pem"), authorities);
            return Tls.pem(directory.resolve("cert.pem"), directory.resolve("key.pem"), directory.resolve("ca.pem"));
        }

        /** Replaces a file atomically, so that a running node never reads it half written. */
        private static void replace(Path file, CharSequence content) throws IOException {
            Path written = Files.writeString(file.resolveSibling(file.getFileName() + ".new"), content);
            Files.move(written, file, StandardCopyOption.ATOMIC_MOVE);
        }
    }

    public static final Duration LONG = Duration.ofDays(365);

    private static final byte[] ECDSA_WITH_SHA256 = Der.of(0x30, oid(0x2a, 0x86, 0x48, 0xce, 0x3d, 0x04, 0x03, 0x02));
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'").withZone(ZoneOffset.UTC);
    private static final AtomicInteger SERIALS = new AtomicInteger();

    public final X509Certificate certificate;
    private final KeyPair keys;
    private final String name;

    public Authority(String name) {
        this(name, keys("EC", 256), null, Instant.now().plus(LONG));
    }

    private Authority(String name, KeyPair keys, @Nullable Authority issuer, Instant until) {
        this.name = name;
        this.keys = keys;
        certificate = (issuer == null ? this : issuer)
                .certificate(name, keys, Instant.now().minus(LONG), until, true);
    }

    /** {@return an intermediate authority that is valid for a year} */
    public Authority intermediate(String subject) {
        return new Authority(subject, keys("EC", 256), this, Instant.now().plus(LONG));
    }

    /** {@return the other authority with the same name and key, cross-signed by this authority} */
    public Authority certify(Authority other, Instant until) {
        return new Authority(other.name, other.keys, this, until);
    }

    /** {@return a certificate that is valid for a year} */
    public Signed sign(String... uris) {
        return sign(keys("EC", 256), Instant.now().plus(LONG), uris);
    }

    /** {@return a certificate that is valid from a year ago until the given time} */
    public Signed sign(Instant until, String... uris) {
        return sign(keys("EC", 256), until, uris);
    }

    /** {@return a certificate with the given common name} */
    public Signed signAs(String subject, String... uris) {
        KeyPair own = keys("EC", 256);
        Instant now = Instant.now();
        return new Signed(own.getPrivate(), certificate(subject, own, now.minus(LONG), now.plus(LONG), false, uris));
    }

    /** {@return a certificate with one extended key usage: 1 for {@code serverAuth}, or 2 for {@code clientAuth}} */
    public Signed signFor(int usage, String... uris) {
        KeyPair own = keys("EC", 256);
        byte[] usages = extension(0x25, Der.of(0x30, oid(0x2b, 6, 1, 5, 5, 7, 3, usage)));
        Instant now = Instant.now();
        return new Signed(own.getPrivate(), certificate("limited", own, now.minus(LONG), now.plus(LONG), usages, uris));
    }

    public Signed sign(KeyPair keys, Instant until, String... uris) {
        Instant from = Instant.now().minus(LONG);
        return new Signed(
                keys.getPrivate(), certificate("of " + String.join(" ", uris), keys, from, until, false, uris));
    }

    public static KeyPair keys(String algorithm, int bits) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
            generator.initialize(bits);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    private X509Certificate certificate(
            String subject, KeyPair keys, Instant from, Instant until, boolean signs, String... uris) {
        byte[] basics = extension(0x13, Der.of(0x30, signs ? Der.of(0x01, new byte[] {-1}) : new byte[0]));
        return certificate(subject, keys, from, until, basics, uris);
    }

    private X509Certificate certificate(
            String subject, KeyPair keys, Instant from, Instant until, byte[] extension, String... uris) {
        byte[][] names = Arrays.stream(uris)
                .map(uri -> Der.of(
                        uri.startsWith("DNS:") ? 0x82 : 0x86,
                        uri.replaceFirst("^DNS:", "").getBytes(StandardCharsets.US_ASCII)))
                .toArray(byte[][]::new);
        byte[] alternatives = names.length == 0 ? new byte[0] : extension(0x11, Der.of(0x30, names));
        byte[] content = Der.of(
                0x30,
                Der.of(0xa0, Der.of(0x02, new byte[] {2})), // version 3
                Der.of(0x02, BigInteger.valueOf(SERIALS.incrementAndGet()).toByteArray()),
                ECDSA_WITH_SHA256,
                name(name),
                Der.of(0x30, time(from), time(until)),
                name(subject),
                keys.getPublic().getEncoded(),
                Der.of(0xa3, Der.of(0x30, extension, alternatives)));
        try {
            Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(this.keys.getPrivate());
            signature.update(content);
            byte[] signed = Der.of(0x30, content, ECDSA_WITH_SHA256, Der.of(0x03, new byte[1], signature.sign()));
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(signed));
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    private static byte[] extension(int id, byte[] value) {
        return Der.of(0x30, oid(0x55, 0x1d, id), Der.of(0x04, value));
    }

    private static byte[] name(String commonName) {
        byte[] text = Der.of(0x0c, commonName.getBytes(StandardCharsets.UTF_8));
        return Der.of(0x30, Der.of(0x31, Der.of(0x30, oid(0x55, 0x04, 0x03), text)));
    }

    private static byte[] time(Instant at) {
        return Der.of(0x18, TIME.format(at).getBytes(StandardCharsets.US_ASCII));
    }

    private static byte[] oid(int... bytes) {
        byte[] content = new byte[bytes.length];
        for (int i = 0; i < bytes.length; i++) {
            content[i] = (byte) bytes[i];
        }
        return Der.of(0x06, content);
    }

    public static String pem(X509Certificate certificate) {
        try {
            return pem("CERTIFICATE", certificate.getEncoded());
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    public static String pem(String label, byte[] content) {
        String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
        return "-----BEGIN " + label + "-----\n" + text + "\n-----END " + label + "-----\n";
    }
}
