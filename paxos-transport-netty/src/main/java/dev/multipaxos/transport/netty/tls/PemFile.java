package dev.multipaxos.transport.netty.tls;

import dev.multipaxos.bytes.Bytes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Extracts certificates and private keys from one PEM or DER file. Text outside the PEM blocks is ignored, and so are
 * blocks of a kind that the caller does not ask for.
 */
final class PemFile {

    private static final Pattern BLOCK = Pattern.compile(
            "-----BEGIN ([A-Z0-9 #.]+)-----(.*?)(-----END \\1-----|(?=-----BEGIN )|\\z)", Pattern.DOTALL);

    /** White space, including the escaped line breaks of a value that was copied from JSON or a variable. */
    private static final Pattern SPACE = Pattern.compile("[\\s\\h]|\\\\[rn]");

    private static final Set<String> CERTIFICATES = Set.of("CERTIFICATE", "X509 CERTIFICATE", "PKCS7");
    private static final String PKCS8 = "PRIVATE KEY";
    private static final Set<String> KEYS = Set.of(PKCS8, "RSA " + PKCS8, "EC " + PKCS8, "DSA " + PKCS8);
    private static final String BEGIN_IN_BASE64 = "LS0tLS1CRUdJTi";

    private record Block(String label, String body, boolean isComplete) {}

    private final Path path;
    private final byte[] content;
    private final String text;
    private final List<Block> blocks = new ArrayList<>();

    PemFile(Path path, byte[] content) {
        this.path = path;
        this.content = content;
        this.text = new String(content, StandardCharsets.UTF_8); // The content may be DER, and only the blocks count.
        Matcher block = BLOCK.matcher(text);
        while (block.find()) {
            blocks.add(new Block(block.group(1), block.group(2), !block.group(3).isEmpty()));
        }
    }

    /**
     * Returns the certificates in the order of the file, without duplicates.
     *
     * @throws IOException if the file has no certificate, or a certificate is corrupt
     */
    List<X509Certificate> certificates() throws IOException {
        List<X509Certificate> found = new ArrayList<>();
        if (isDer()) {
            found.addAll(parse(content));
        }
        for (Block block : blocks) {
            checkComplete(block);
            if (CERTIFICATES.contains(block.label())) {
                found.addAll(parse(decode(block)));
            }
        }
        if (found.isEmpty()) {
            throw missing("has no certificate", "CERTIFICATE");
        }
        return found.stream().distinct().toList();
    }

    private List<X509Certificate> parse(byte[] der) throws IOException {
        try {
            return CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(der)).stream()
                    .map(X509Certificate.class::cast)
                    .toList();
        } catch (CertificateException e) {
            throw new IOException(path + " has a certificate that cannot be read: " + e.getMessage(), e);
        }
    }

    /**
     * Returns the DER encodings of the private keys in the order of the file.
     *
     * @throws IOException if the file has no unencrypted key, or a key is corrupt
     */
    List<Bytes> keys() throws IOException {
        if (isDer()) {
            return List.of(Bytes.wrap(content));
        }
        List<Bytes> found = new ArrayList<>();
        for (Block block : blocks) {
            checkComplete(block);
            if (KEYS.contains(block.label()) && !isEncrypted(block)) {
                found.add(Bytes.wrap(decode(block)));
            }
        }
        if (found.isEmpty() && blocks.stream().anyMatch(PemFile::isEncrypted)) {
            throw new IOException(
                    path + " has an encrypted key, which is not supported. Decrypt it with openssl pkey -in " + path
                            + " -out …, or use a key store, Tls.keyStore");
        } else if (found.isEmpty()) {
            throw missing("has no key", PKCS8);
        }
        return Collections.unmodifiableList(found);
    }

    /** {@return whether the file has a PEM block of any kind} */
    boolean isPem() {
        return !blocks.isEmpty();
    }

    private static boolean isEncrypted(Block block) {
        return block.label().startsWith("ENCRYPTED") || block.body().contains(",ENCRYPTED");
    }

    private boolean isDer() {
        return !isPem() && Der.isSequence(content) && !isKeyStore();
    }

    /** A PKCS#12 file is a sequence that begins with version 3, and a JKS file begins with FEEDFEED. */
    private boolean isKeyStore() {
        return Der.startsWith(content, 0, 0xfe, 0xed, 0xfe, 0xed)
                || (Der.isSequence(content) && Der.startsWith(content, Der.contentStart(content, 0), 2, 1, 3));
    }

    private void checkComplete(Block block) throws IOException {
        if (!block.isComplete()) {
            throw new IOException(path + " ends in the middle of a block, or has a corrupt block: the line -----END "
                    + block.label() + "----- is missing");
        }
    }

    private byte[] decode(Block block) throws IOException {
        try {
            return Base64.getDecoder().decode(SPACE.matcher(block.body()).replaceAll(""));
        } catch (IllegalArgumentException e) {
            throw new IOException(path + " has a corrupt block, " + block.label() + ": " + e.getMessage(), e);
        }
    }

    private IOException missing(String what, String label) {
        return new IOException(path + " " + what + ": " + describe() + ". A PEM file with a line -----BEGIN " + label
                + "----- is expected");
    }

    /** Describes the file's actual contents, without quoting any part that may be secret. */
    private String describe() {
        List<String> labels = blocks.stream().map(Block::label).distinct().toList();
        if (labels.contains("TRUSTED CERTIFICATE")) {
            return "it holds a TRUSTED CERTIFICATE, whose trust settings only OpenSSL reads; convert it with openssl"
                    + " x509 -in " + path;
        } else if (!labels.isEmpty()) {
            return "it holds only " + String.join(", ", labels);
        } else if (text.isBlank()) {
            return "it is empty";
        } else if (isKeyStore()) {
            return "it is a key store, which Tls.keyStore reads";
        } else if (text.strip().startsWith(BEGIN_IN_BASE64)) {
            return "it is a PEM file with an extra layer of Base64 encoding; decode it with base64 -d";
        }
        return "it is neither PEM in UTF-8 nor DER; if it is text in another encoding, save it as UTF-8";
    }
}
