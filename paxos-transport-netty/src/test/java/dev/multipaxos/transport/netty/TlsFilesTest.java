package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.transport.netty.tls.Authority;
import dev.multipaxos.transport.netty.tls.Authority.Signed;
import dev.multipaxos.transport.netty.tls.Certificates;
import dev.multipaxos.transport.netty.tls.Der;
import dev.multipaxos.transport.netty.tls.LoadedTlsContext;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the common formats of key and certificate files, and the errors for unusable files. */
class TlsFilesTest {

    private static final String NODE = "multipaxos://orders/node/1";

    private final Authority authority = new Authority("our authority");
    private final Signed signed = authority.sign(NODE);

    @TempDir
    private Path directory;

    private static LoadedTlsContext read(Tls tls) throws IOException {
        try (Certificates certificates = Certificates.load(tls.settings(), "test")) {
            assertThat(certificates.own()).isNotNull();
        }
        List<byte[]> contents = new ArrayList<>();
        for (Path file : tls.settings().files().paths()) {
            contents.add(Files.readAllBytes(file));
        }
        return LoadedTlsContext.of(tls.settings(), contents);
    }

    private void fails(Tls tls, String... texts) {
        assertThatThrownBy(() -> read(tls)).isInstanceOf(IOException.class).hasMessageContainingAll(texts);
    }

    private Path write(String file, String content) throws IOException {
        return Files.writeString(directory.resolve(file), content, StandardCharsets.UTF_8);
    }

    @ParameterizedTest
    @CsvSource({"EC, 256", "EC, 384", "EC, 521", "RSA, 2048", "Ed25519, 255"})
    void keys_of_all_kinds_are_read(String algorithm, int bits) throws IOException {
        KeyPair keys = Authority.keys(algorithm, bits);
        Signed other = authority.sign(keys, Instant.now().plus(Authority.LONG), NODE);
        LoadedTlsContext read = read(other.files(directory, authority));
        assertThat(read.credentials().key()).isEqualTo(keys.getPrivate());
        assertThat(read.names().nodes()).containsExactly(1);
        assertThat(read.flaw()).isNull();
    }

    /** The members might trust the CA that issued the client's certificate even if the client does not. */
    @Test
    void a_client_need_not_trust_its_own_certificate() throws IOException {
        Authority ofClients = new Authority("an authority for clients");
        String client = "multipaxos://orders/client/billing";
        assertThat(read(ofClients.sign(client).files(directory, authority)).flaw())
                .isNull();
        Signed over = ofClients.sign(Instant.now().minusSeconds(60), client);
        assertThat(read(over.files(directory, authority)).flaw()).contains("is not trusted");
    }

    @Test
    void a_client_certificate_with_extended_key_usages_needs_client_auth() throws IOException {
        String client = "multipaxos://orders/client/billing";
        assertThat(read(authority.signFor(2, client).files(directory, authority))
                        .flaw())
                .isNull();
        assertThat(read(authority.signFor(1, client).files(directory, authority))
                        .flaw())
                .contains("lacks clientAuth");
    }

    /**
     * {@return the key inside a PKCS #8 structure} Older programs write this bare key without the surrounding
     * structure.
     */
    private static byte[] bare(byte[] pkcs8) {
        int version = Der.contentStart(pkcs8, 0);
        int kind = version + Der.element(pkcs8, version).length;
        int key = kind + Der.element(pkcs8, kind).length;
        byte[] octets = Der.element(pkcs8, key);
        return Arrays.copyOfRange(octets, Der.contentStart(octets, 0), octets.length);
    }

    @ParameterizedTest
    @CsvSource({"EC, 256", "RSA, 2048"})
    void a_key_in_the_traditional_rsa_or_ec_format_is_read(String algorithm, int bits) throws IOException {
        KeyPair keys = Authority.keys(algorithm, bits);
        Tls tls = authority.sign(keys, Instant.now().plus(Authority.LONG), NODE).files(directory, authority);
        write(
                "key.pem",
                "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n"
                        + Authority.pem(
                                algorithm + " PRIVATE KEY",
                                bare(keys.getPrivate().getEncoded())));
        assertThat(read(tls).credentials().key().getAlgorithm()).isEqualTo(algorithm);
    }

    @Test
    void a_byte_order_mark_crlf_line_endings_and_text_outside_pem_blocks_are_tolerated() throws IOException {
        Tls tls = signed.files(directory, authority);
        for (String file : List.of("cert.pem", "key.pem", "ca.pem")) {
            String content = Files.readString(directory.resolve(file));
            write(file, "\uFEFFBag Attributes\r\n    friendlyName: node-1\r\n" + content.replace("\n", "\r\n"));
        }
        assertThat(read(tls).credentials().certificate()).isEqualTo(signed.certificate());
    }

    /** The formats are escaped line breaks, indented lines, and a missing final newline. */
    @Test
    void unusual_text_formats_are_read() throws IOException {
        List<Function<String, byte[]>> forms = List.of(
                text -> text.replace("\n", "\\n").getBytes(StandardCharsets.UTF_8),
                text -> text.replace("\n", "\n \u00a0\t").getBytes(StandardCharsets.UTF_8),
                text -> (text.strip() + text.strip()).getBytes(StandardCharsets.UTF_8));
        for (Function<String, byte[]> form : forms) {
            Tls tls = signed.files(directory, authority);
            for (Path file : tls.settings().files().paths()) {
                Files.write(file, form.apply(Files.readString(file)));
            }
            assertThat(read(tls).credentials().chain()).containsExactly(signed.certificate());
        }
    }

    @Test
    void a_file_in_utf_16_is_refused_with_the_remedy() throws IOException {
        Tls tls = signed.files(directory, authority);
        Path file = directory.resolve("cert.pem");
        Files.writeString(file, Files.readString(file), StandardCharsets.UTF_16);

        assertThatThrownBy(() -> read(tls)).hasMessageContainingAll(file.toString(), "save it as UTF-8");
    }

    @Test
    void der_files_and_pkcs7_bundles_are_read() throws GeneralSecurityException, IOException {
        Authority intermediate = authority.intermediate("intermediate");
        Signed leaf = intermediate.sign(NODE);
        Tls tls = leaf.files(directory, authority);
        byte[] bundle = CertificateFactory.getInstance("X.509")
                .generateCertPath(List.of(leaf.certificate(), intermediate.certificate))
                .getEncoded("PKCS7");
        Files.write(directory.resolve("key.pem"), leaf.key().getEncoded());
        Files.write(directory.resolve("ca.pem"), authority.certificate.getEncoded());
        Files.write(directory.resolve("cert.pem"), bundle);
        assertThat(read(tls).credentials().chain()).containsExactly(leaf.certificate(), intermediate.certificate);
        write("cert.pem", Authority.pem("PKCS7", bundle));
        assertThat(read(tls).credentials().chain()).containsExactly(leaf.certificate(), intermediate.certificate);
    }

    private void writeBundle(List<X509Certificate> bundle) throws IOException {
        write("cert.pem", bundle.stream().map(Authority::pem).collect(Collectors.joining()));
    }

    /** The bundle is in any order, and contains roots, duplicates and unrelated certificates. */
    @Test
    void the_chain_is_extracted_from_an_untidy_bundle() throws IOException {
        Authority upper = authority.intermediate("upper");
        Authority lower = upper.intermediate("lower");
        Signed leaf = lower.sign(NODE);
        Tls tls = leaf.files(directory, authority);
        List<X509Certificate> bundle = new ArrayList<>(List.of(
                leaf.certificate(),
                leaf.certificate(),
                lower.certificate,
                upper.certificate,
                upper.certificate,
                authority.certificate,
                upper.intermediate("lower").certificate, // This CA has the same name but another key.
                lower.sign(NODE).certificate()));
        for (int seed = 0; seed < 8; seed++) {
            Collections.shuffle(bundle, new Random(seed));
            writeBundle(bundle);
            LoadedTlsContext read = read(tls);
            assertThat(read.credentials().chain())
                    .containsExactly(leaf.certificate(), lower.certificate, upper.certificate);
            assertThat(read.flaw()).isNull();
        }
    }

    @Test
    void a_bundle_with_expired_and_cross_signed_certificates_gives_the_chain_that_is_trusted() throws IOException {
        Instant past = Instant.now().minusSeconds(60);
        Instant future = Instant.now().plus(Authority.LONG);
        Authority otherRoot = new Authority("another root");
        Authority intermediate = authority.intermediate("intermediate");
        KeyPair keys = Authority.keys("EC", 256);
        Signed leaf = intermediate.sign(keys, future, NODE);
        Tls tls = leaf.files(directory, authority);
        writeBundle(List.of(
                intermediate.sign(keys, past, NODE).certificate(),
                leaf.certificate(),
                authority.certify(intermediate, past).certificate,
                otherRoot.certify(intermediate, future.plus(Authority.LONG)).certificate,
                intermediate.certificate,
                otherRoot.certify(authority, past).certificate));
        LoadedTlsContext read = read(tls);
        assertThat(read.credentials().chain()).containsExactly(leaf.certificate(), intermediate.certificate);
        assertThat(read.flaw()).isNull();
    }

    @Test
    void one_file_can_hold_the_key_and_the_chain() throws IOException {
        signed.files(directory, authority);
        Path both = write(
                "both.pem",
                Authority.pem(authority.certificate)
                        + Authority.pem("ENCRYPTED PRIVATE KEY", new byte[100])
                        + Authority.pem("PRIVATE KEY", signed.key().getEncoded())
                        + Authority.pem(signed.certificate()));
        LoadedTlsContext read = read(Tls.pem(both, both, directory.resolve("ca.pem")));
        assertThat(read.credentials().chain()).containsExactly(signed.certificate());
    }

    @Test
    void the_error_for_a_file_of_the_wrong_kind_describes_its_content() throws GeneralSecurityException, IOException {
        Tls tls = signed.files(directory, authority);
        Path file = directory.resolve("cert.pem");
        fails(Tls.keyStore(file, "secret"), "cert.pem is a PEM file, not a key store");
        Files.write(file, Base64.getEncoder().encode(Files.readAllBytes(file)));
        fails(tls, "cert.pem has no certificate", "base64 -d");
        write("cert.pem", Authority.pem("CERTIFICATE REQUEST", new byte[100]));
        fails(tls, "cert.pem has no certificate: it holds only CERTIFICATE REQUEST");
        write("cert.pem", Authority.pem("TRUSTED CERTIFICATE", new byte[100]));
        fails(tls, "cert.pem has no certificate", "openssl x509 -in");
        for (String type : List.of("PKCS12", "JKS")) {
            Files.write(
                    file,
                    Files.readAllBytes(keyStore(type, "secret", "secret", true)
                            .settings()
                            .files()
                            .certificateFile()));
            fails(tls, "cert.pem has no certificate: it is a key store");
        }
    }

    @Test
    void the_error_for_a_truncated_corrupt_or_missing_file_names_the_file() throws IOException {
        Tls tls = signed.files(directory, authority);
        String certificate = Files.readString(directory.resolve("cert.pem"));
        write("cert.pem", certificate.substring(0, 200));
        fails(tls, "cert.pem", "ends in the middle of a block");
        write("cert.pem", certificate.replace("MI", "**"));
        fails(tls, "cert.pem", "has a corrupt block");
        write("cert.pem", "");
        fails(tls, "cert.pem", "has no certificate", "BEGIN CERTIFICATE");
        write("cert.pem", certificate);
        write("key.pem", certificate);
        fails(tls, "key.pem", "has no key", "BEGIN PRIVATE KEY");
        Files.delete(directory.resolve("key.pem"));
        fails(tls, "key.pem", "cannot read the TLS file");
    }

    @Test
    void an_encrypted_key_is_reported_as_encrypted_rather_than_corrupt() throws IOException {
        Tls tls = signed.files(directory, authority);
        write("key.pem", Authority.pem("ENCRYPTED PRIVATE KEY", new byte[100]));
        fails(tls, "key.pem", "has an encrypted key", "openssl pkey -in ");
        write("key.pem", """
                -----BEGIN RSA PRIVATE KEY-----
                Proc-Type: 4,ENCRYPTED
                DEK-Info: AES-128-CBC,00

                AAAA
                -----END RSA PRIVATE KEY-----
                """);
        fails(tls, "key.pem", "has an encrypted key");
    }

    @Test
    void a_key_must_belong_to_its_certificate() throws IOException {
        Tls tls = signed.files(directory, authority);
        write("key.pem", Authority.pem("PRIVATE KEY", authority.sign(NODE).key().getEncoded()));
        fails(tls, "the key does not belong to the certificate of CN=of " + NODE, "cert.pem", "key.pem");
        write(
                "key.pem",
                Authority.pem(
                        "PRIVATE KEY", Authority.keys("RSA", 2048).getPrivate().getEncoded()));
        fails(tls, "key.pem", "has no key of the kind that", "EC");
    }

    @Test
    void a_certificate_must_name_a_node_or_client_of_exactly_one_cluster() throws IOException {
        fails(authority.sign().files(directory, authority), "cert.pem names no node and no client", "found: none");
        fails(
                authority.sign("multipaxos://orders/node/one", "https://db1").files(directory, authority),
                "names no node and no client",
                "found: multipaxos://orders/node/one, https://db1");
        fails(
                authority.sign(NODE, "multipaxos://stock/node/1").files(directory, authority),
                "names several clusters, [orders, stock]");
        LoadedTlsContext several = read(authority
                .sign(NODE, "MultiPaxos://Orders/node/2", "spiffe://x/y")
                .files(directory, authority));
        assertThat(several.names().nodes()).containsExactly(1, 2);
    }

    private Tls keyStore(String type, String password, String keyPassword, boolean withAuthority)
            throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(type);
        store.load(null, null);
        store.setKeyEntry("node", signed.key(), keyPassword.toCharArray(), new Certificate[] {signed.certificate()});
        if (withAuthority) {
            store.setCertificateEntry("ca", authority.certificate);
        }
        Path file = directory.resolve("node.store");
        try (OutputStream out = Files.newOutputStream(file)) {
            store.store(out, password.toCharArray());
        }
        return Tls.keyStore(file, "secret");
    }

    @ParameterizedTest
    @CsvSource({"PKCS12", "JKS"})
    void a_key_store_is_read(String type) throws GeneralSecurityException, IOException {
        LoadedTlsContext read = read(keyStore(type, "secret", "secret", true));
        assertThat(read.credentials().key()).isEqualTo(signed.key());
        assertThat(read.credentials().authorities()).containsExactly(authority.certificate);
        assertThat(read.flaw()).isNull();
    }

    @Test
    void the_error_for_an_unusable_key_store_names_the_cause() throws GeneralSecurityException, IOException {
        fails(keyStore("PKCS12", "other", "other", true), "the password of the key store", "node.store is wrong");
        fails(keyStore("JKS", "secret", "other", true), "the key in", "has a different password than the key store");
        fails(keyStore("PKCS12", "secret", "secret", false), "has the keys [node] and 0 trusted certificates");
        write("node.store", "not a key store");
        fails(Tls.keyStore(directory.resolve("node.store"), "secret"), "node.store is not a key store, or is corrupt");
    }
}
