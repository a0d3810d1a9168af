package peerbench;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** The P-256 key and the certificates of one replica or of the clients, in the forms that the systems need. */
public record Certificates(Path dir, String name) {
    public static final String PASSWORD = "benchmark";

    private static final String NEW_KEY = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

    public static Certificates ofReplica(int id, Env env) {
        return new Certificates(env.dir(), "node-" + (id + 1));
    }

    public static Certificates ofClient(Env env) {
        return new Certificates(env.dir(), "client");
    }

    /** Creates all files with {@code openssl} and {@code keytool}. */
    static void create(Env env) throws IOException, InterruptedException {
        run(env.dir(), NEW_KEY + " -subj /CN=authority -keyout ca.key -out ca.pem");
        run(env.dir(), "keytool -importcert -noprompt -file ca.pem -keystore ca.p12 -storepass " + PASSWORD);
        for (int id = 0; id < env.replicas(); id++) {
            ofReplica(id, env).sign(".member.bench,IP:" + env.host(id));
        }
        ofClient(env).sign(".client.bench");
    }

    private void sign(String namesSuffix) throws IOException, InterruptedException {
        run(
                dir,
                NEW_KEY + " -CA ca.pem -CAkey ca.key -subj /CN=" + name + " -addext basicConstraints=CA:FALSE -addext"
                        + " subjectAltName=DNS:" + name + namesSuffix + " -keyout " + name + ".key -out " + name
                        + ".pem");
        run(
                dir,
                "openssl pkcs12 -export -name server -in " + name + ".pem -inkey " + name + ".key -out " + name
                        + ".p12 -passout pass:" + PASSWORD);
    }

    private static void run(Path dir, String command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command.split(" ", 0))
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(command + " failed: " + said);
        }
    }

    public File certificate() {
        return dir.resolve(name + ".pem").toFile();
    }

    public File key() {
        return dir.resolve(name + ".key").toFile();
    }

    public File authority() {
        return dir.resolve("ca.pem").toFile();
    }

    public File keyStore() {
        return dir.resolve(name + ".p12").toFile();
    }

    public File trustStore() {
        return dir.resolve("ca.p12").toFile();
    }

    public SSLContext context() throws IOException, GeneralSecurityException {
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(KeyStore.getInstance(keyStore(), PASSWORD.toCharArray()), PASSWORD.toCharArray());
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(KeyStore.getInstance(trustStore(), PASSWORD.toCharArray()));
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }
}
