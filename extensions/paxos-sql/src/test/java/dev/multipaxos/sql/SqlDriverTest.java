package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.sql.JdbcCluster.Route;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.Tls;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.ServiceLoader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** URLs, data sources and TLS. */
class SqlDriverTest {
    @TempDir
    Path directory;

    @Test
    void the_driver_is_found_by_the_service_loader_and_ignores_other_urls() throws SQLException {
        assertThat(ServiceLoader.load(Driver.class)).hasAtLeastOneElementOfType(SqlDriver.class);
        assertThat(new SqlDriver().connect("jdbc:sqlite::memory:", new Properties()))
                .isNull();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            127.0.0.1:1                                        | must have the form
            //127.0.0.1                                        | must have the form
            //127.0.0.1:1/db                                   | must have the form
            //me:secret@127.0.0.1:1                            | must have the form
            //127.0.0.1:1?lockTimeOut=1s                       | setting 'lockTimeOut' is unknown
            //127.0.0.1:1?password=a&secret                    | the setting after password
            //127.0.0.1:1?password=secret%                     | value of password has a %
            //127.0.0.1:1?timeout=1s;password=secret           | timeout
            //127.0.0.1:1?timeout                              | timeout has no value
            //127.0.0.1:1?timeout=1s&timeout=2s                | timeout occurs twice
            //127.0.0.1:1?password=secret&lockTimeout=5        | lockTimeout is '5'
            //127.0.0.1:1?transactionMode=lazy                 | one of [immediate, deferred]
            //127.0.0.1:1?foreignKeys=no                       | foreignKeys is 'no'
            //127.0.0.1:1?dateStringFormat=qq                  | dateStringFormat is 'qq'
            //127.0.0.1:1?tlsKey=a                             | set tlsCertificate
            //127.0.0.1:1?tlsKey=a&tlsKeyStorePassword=secret  | but not both
            //127.0.0.1:1?tlsKeyStore=nope.p12&tlsKeyStorePassword=secret | nope.p12
            //127.0.0.1:1?tlsToken=                            | the token is empty
            //127.0.0.1:1?tlsToken=a&secret                    | the setting after tlsToken
            //127.0.0.1:1?tlsToken=secret&tlsKey=a             | set only one of
            //127.0.0.1:1,0.0.0.0:1?password=secret            | 0.0.0.0:1 is not a loopback address
            //0.0.0.0:1?insecure=false                         | set insecure=true
            """)
    void a_bad_url_is_refused_without_showing_a_password(String rest, String expected) {
        SQLException failure = assertState(
                "08001",
                () -> DriverManager.getConnection("jdbc:multipaxos:" + rest).close());
        assertThat(failure.getMessage()).contains(expected).doesNotContain("secret");
    }

    @Test
    void connections_share_a_client_but_not_their_settings() throws SQLException {
        int before = SharedClients.count();
        Properties properties = new Properties();
        properties.putAll(Map.of("user", "sa", "password", "", "foreignKeys", "false", "colour", "red"));
        try (JdbcCluster cluster = new JdbcCluster(directory, 1);
                Connection first =
                        new SqlDataSource(cluster.url("password=secret&legacyAlterTable=true")).getConnection()) {
            try (Connection second =
                    DriverManager.getConnection(first.getMetaData().getURL(), properties)) {
                assertThat(SharedClients.count()).isEqualTo(before + 1);
                assertThat(query(second, "PRAGMA foreign_keys")).isEqualTo("0");
                assertThat(second.getWarnings().getMessage()).contains("colour");
            }
            assertThat(query(first, "PRAGMA foreign_keys")).isEqualTo("1");
            assertThat(query(first, "PRAGMA legacy_alter_table")).isEqualTo("1");
            assertThat(first.getMetaData().getURL())
                    .isEqualTo("jdbc:multipaxos:sqlite://" + cluster.addresses()[0] + "?legacyAlterTable=true");
        }
        assertThat(SharedClients.count()).isEqualTo(before);
    }

    @Test
    void closing_a_connection_of_a_clients_data_source_does_not_close_the_client() throws SQLException {
        try (JdbcCluster cluster = new JdbcCluster(directory, 1);
                SqlClient client = SqlClient.connect(cluster.addresses())) {
            client.dataSource().getConnection().close();
            try (Connection connection = client.dataSource("foreignKeys=false").getConnection("sa", "")) {
                assertThat(query(connection, "PRAGMA foreign_keys")).isEqualTo("0");
            }
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> client.dataSource("tlsKey=a"))
                    .withMessageContaining("tlsKey");
        }
    }

    @Test
    void a_server_that_does_not_respond_fails_at_the_login_timeout() throws IOException {
        int before = SharedClients.count();
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            SqlDataSource source = new SqlDataSource();
            source.setUrl("jdbc:multipaxos://127.0.0.1:" + silent.getLocalPort() + "/?timeout=5m");
            source.setLoginTimeout(1);
            assertThat(assertState("08001", source::getConnection).getMessage()).contains("1000 ms");
        }
        assertThat(SharedClients.count()).isEqualTo(before);
    }

    /**
     * Retries until a connection is open. A short timeout in the settings also limits each attempt to connect, which
     * may take longer than that on a busy machine.
     */
    private static Connection awaitConnection(JdbcCluster cluster, String settings) throws Exception {
        List<Connection> opened = new ArrayList<>();
        Await.until("a connection is open", () -> {
            try {
                return opened.add(cluster.connect(Route.REMOTE, settings));
            } catch (SQLTransientConnectionException timedOut) {
                return false;
            }
        });
        return opened.get(0);
    }

    @Test
    @Tag("slow")
    void a_write_without_a_quorum_is_a_connection_failure() throws Exception {
        try (JdbcCluster cluster = new JdbcCluster(directory, 1);
                Connection connection = awaitConnection(cluster, "timeout=1s")) {
            cluster.stopLeader();
            assertThatThrownBy(() -> update(connection, "CREATE TABLE t(a)"))
                    .isInstanceOfSatisfying(
                            SQLException.class, e -> assertThat(e.getSQLState()).isIn("08006", "08007"));
            assertThat(connection.isValid(1)).isFalse();
            assertThat(connection.isClosed()).isFalse();
        }
    }

    private void openssl(String arguments) throws IOException, InterruptedException {
        CertificateAuthority.openssl(directory, arguments);
    }

    private void createCertificates() throws Exception {
        assumeTrue(CertificateAuthority.isAvailable(), "OpenSSL 3 is needed to make certificates");
        String request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365";
        openssl(request + " -subj /CN=ca -keyout ca.key -out ca.pem");
        for (String owner : List.of("node/1", "client/app", "client/viewer", "client/guest")) {
            openssl(request
                    + (" -CA ca.pem -CAkey ca.key -subj /CN=%1$s -keyout %1$s.key -out %1$s.pem"
                                    + " -addext basicConstraints=CA:FALSE"
                                    + " -addext subjectAltName=URI:multipaxos://test/%2$s")
                            .formatted(owner.replace('/', '-'), owner));
        }
        openssl("pkcs12 -export -in client-app.pem -inkey client-app.key -out app.p12 -passout pass:se&cret");
        char[] password = "se&cret".toCharArray();
        KeyStore store = KeyStore.getInstance(directory.resolve("app.p12").toFile(), password);
        try (InputStream in = Files.newInputStream(directory.resolve("ca.pem"));
                OutputStream out = Files.newOutputStream(directory.resolve("app.p12"))) {
            store.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
            store.store(out, password);
        }
    }

    private String pem(String name) {
        return "tlsCertificate=%1$s/%2$s.pem&tlsKey=%1$s/%2$s.key&tlsAuthorities=%1$s/ca.pem"
                .formatted(directory, name);
    }

    @Test
    void a_cluster_with_a_secret_accepts_a_token_and_the_secret_and_no_url_shows_them() throws SQLException {
        String secret = "Vn2xq0e6c8mJ+tYw5uHb7rKd/sAz3fGp4LiNoEQ=";
        String token = Tls.secret(secret).clientToken("app");
        try (JdbcCluster cluster = new JdbcCluster(directory, 1, () -> NettyTransport.tls(Tls.secret(secret)));
                Connection writer = cluster.connect(Route.REMOTE, "tlsToken=" + token);
                Connection reader = cluster.connect(Route.REMOTE, "tlsSecret=" + secret)) {
            update(writer, "CREATE TABLE t(a); INSERT INTO t VALUES(1)");
            assertThat(query(reader, "SELECT * FROM t")).isEqualTo("1");
            assertThat(writer.getMetaData().getURL() + reader.getMetaData().getURL())
                    .doesNotContain(token, secret);
        }
    }

    @Test
    @Tag("slow")
    void a_tls_cluster_accepts_pem_files_and_key_stores() throws Exception {
        createCertificates();
        Tls tls =
                Tls.pem(directory.resolve("node-1.pem"), directory.resolve("node-1.key"), directory.resolve("ca.pem"));
        String keyStore = "tlsKeyStore=" + directory.resolve("app.p12") + "&tlsKeyStorePassword=se%26cret";
        try (JdbcCluster cluster = new JdbcCluster(
                        directory,
                        1,
                        () -> NettyTransport.tls(tls)
                                .withAuthorizer((client, action) -> client.equals("app")
                                        || (client.equals("viewer") && action == Authorizer.Action.READ)));
                Connection writer = cluster.connect(Route.REMOTE, pem("client-app"));
                Connection reader = cluster.connect(Route.REMOTE, keyStore)) {
            update(writer, "CREATE TABLE t(a); INSERT INTO t VALUES(1)");
            assertThat(query(reader, "SELECT * FROM t")).isEqualTo("1");
            assertThat(reader.getMetaData().getURL()).doesNotContain("cret");
            try (Connection viewer = cluster.connect(Route.REMOTE, pem("client-viewer"))) {
                assertState("42501", () -> update(viewer, "DELETE FROM t"));
                assertThat(query(viewer, "SELECT * FROM t")).isEqualTo("1");
            }
            assertState(
                    "28000",
                    () -> cluster.connect(Route.REMOTE, pem("client-guest")).close());
            assertState(
                    "08001",
                    () -> cluster.connect(Route.REMOTE, "timeout=300ms").close());
        }
    }

    @Test
    @Tag("slow")
    void the_url_can_list_the_names_in_the_certificates_of_the_members() throws Exception {
        createCertificates();
        openssl("req -x509 -CA ca.pem -CAkey ca.key -key node-1.key -subj /CN=db -out db.pem"
                + " -addext basicConstraints=CA:FALSE -addext subjectAltName=URI:spiffe://example.org/db");
        Tls tls = Tls.pem(directory.resolve("db.pem"), directory.resolve("node-1.key"), directory.resolve("ca.pem"))
                .withMembers("spiffe://example.org/db", "multipaxos://test");
        String settings = pem("client-app") + "&tlsMembers=";
        try (JdbcCluster cluster = new JdbcCluster(directory, 1, () -> NettyTransport.tls(tls));
                Connection connection = cluster.connect(Route.REMOTE, settings + "db-*.svc,spiffe://example.org/db")) {
            assertThat(query(connection, "SELECT 1")).isEqualTo("1");
            assertThatThrownBy(() ->
                            cluster.connect(Route.REMOTE, settings + "db:7001").close())
                    .hasMessageContaining("the setting tlsMembers");
        }
    }
}
