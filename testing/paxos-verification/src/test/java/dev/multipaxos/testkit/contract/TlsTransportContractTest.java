package dev.multipaxos.testkit.contract;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the transport contract (the test suite that every transport must pass) on the Netty transport with TLS between
 * the nodes. The clients use plaintext.
 */
@Tag("slow")
class TlsTransportContractTest extends NettyTransportContractTest {

    private static final String KEY = " -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

    @TempDir
    private static Path files;

    @BeforeAll
    static void create_a_certificate_authority() throws InterruptedException {
        assumeTrue(CertificateAuthority.isAvailable(), "OpenSSL 3 is needed to make certificates");
        openssl("req -x509 -days 365 -subj /CN=authority -keyout ca.key -out ca.pem" + KEY);
    }

    private static void openssl(String arguments) {
        try {
            CertificateAuthority.openssl(files, arguments);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    protected Transport newTransport(int node) {
        openssl("req -x509 -days 365 -CA ca.pem -CAkey ca.key -subj /CN=node -addext basicConstraints=CA:FALSE"
                + " -addext subjectAltName=URI:multipaxos://contract/node/" + node
                + " -keyout " + node + ".key -out " + node + ".pem" + KEY);
        Tls tls = Tls.pem(files.resolve(node + ".pem"), files.resolve(node + ".key"), files.resolve("ca.pem"));
        return NettyTransport.tls(
                tls.withPlainToo(true),
                NettyOptions.defaults().withReconnect(Duration.ofMillis(5), Duration.ofMillis(50)));
    }
}
