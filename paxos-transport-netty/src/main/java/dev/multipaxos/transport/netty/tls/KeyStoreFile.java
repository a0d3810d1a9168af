package dev.multipaxos.transport.netty.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/** A key and certificates in a Java key store. */
public final class KeyStoreFile implements TlsFiles {

    private final Path file;
    private final char[] password;

    public KeyStoreFile(Path file, String password) {
        this.file = file;
        this.password = password.toCharArray();
    }

    @Override
    public List<Path> paths() {
        return List.of(file);
    }

    @Override
    public Path certificateFile() {
        return file;
    }

    @Override
    public Path authorityFile() {
        return file;
    }

    @Override
    public Credentials read(List<byte[]> contents) throws IOException {
        KeyStore store = open(contents.get(0));
        try {
            return read(store);
        } catch (UnrecoverableKeyException e) {
            throw new IOException(
                    "the key in " + file
                            + " has a different password than the key store: use the same password for both",
                    e);
        } catch (GeneralSecurityException e) {
            throw new IOException("the key store " + file + " cannot be read: " + e.getMessage(), e);
        }
    }

    private KeyStore open(byte[] content) throws IOException {
        if (new PemFile(file, content).isPem()) {
            throw new IOException(file + " is a PEM file, not a key store: use Tls.pem");
        }
        try {
            KeyStore store = KeyStore.getInstance("PKCS12"); // The JDK's PKCS12 implementation also reads JKS.
            store.load(new ByteArrayInputStream(content), password);
            return store;
        } catch (GeneralSecurityException | IOException e) {
            throw new IOException(
                    e.getCause() instanceof UnrecoverableKeyException
                            ? "the password of the key store " + file + " is wrong"
                            : file + " is not a key store, or is corrupt: " + e.getMessage(),
                    e);
        }
    }

    private Credentials read(KeyStore store) throws GeneralSecurityException, IOException {
        List<String> keys = new ArrayList<>();
        List<X509Certificate> authorities = new ArrayList<>();
        for (String alias : Collections.list(store.aliases())) {
            if (store.isKeyEntry(alias)) {
                keys.add(alias);
            } else if (store.getCertificate(alias) instanceof X509Certificate trusted) {
                authorities.add(trusted);
            }
        }
        if (keys.size() != 1 || authorities.isEmpty()) {
            throw new IOException("the key store " + file + " has the keys " + keys + " and " + authorities.size()
                    + " trusted certificates, but needs exactly one key and the certificate of the CA that"
                    + " signs the peers' certificates. Add the CA's certificate with keytool -importcert -alias ca"
                    + " -file ca.pem");
        }
        Certificate[] chain = store.getCertificateChain(keys.get(0));
        if (!(store.getKey(keys.get(0), password) instanceof PrivateKey key) || chain == null) {
            throw new IOException("the key store " + file + " has a key without a certificate, " + keys.get(0));
        }
        List<X509Certificate> bundle =
                Arrays.stream(chain).map(X509Certificate.class::cast).toList();
        if (!PrivateKeys.matches(key, bundle.get(0).getPublicKey())) {
            throw new IOException("the key does not belong to the certificate of "
                    + CertificateNames.subject(bundle.get(0)) + " in the key store " + file);
        }
        return Credentials.of(key, bundle.get(0), bundle, authorities);
    }
}
