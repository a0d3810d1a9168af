package dev.multipaxos.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the shell against a member that {@code paxos sql serve} has started. Each test uses its own tables. */
class SqlCommandTest {
    @TempDir
    private static Path directory;

    private static Server server;

    private record Output(int code, String out, String err) {}

    private record Server(String address, Thread thread) implements AutoCloseable {
        static Server start(String name, String... options) {
            String address = Ports.freeAddresses(1).get(0);
            String[] arguments = Stream.concat(
                            Stream.of("serve", directory.resolve(name).toString(), "--members", "1=" + address),
                            Stream.of(options))
                    .toArray(String[]::new);
            StringWriter text = new StringWriter();
            PrintWriter out = new PrintWriter(text);
            Thread thread =
                    new Thread(() -> SqlCommand.commandLine("paxos sql", InputStream.nullInputStream(), false, out, out)
                            .execute(arguments));
            thread.start();
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> !thread.isAlive() || text.toString().contains("is running"));
            assertThat(text.toString()).contains("is running");
            return new Server(address, thread);
        }

        @Override
        public void close() {
            thread.interrupt();
            await().atMost(Duration.ofSeconds(60)).until(() -> !thread.isAlive());
        }
    }

    @BeforeAll
    static void serve() {
        server = Server.start("member");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static Output run(String input, boolean isTerminal, String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = SqlCommand.commandLine(
                        "paxos sql",
                        new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
                        isTerminal,
                        new PrintWriter(out),
                        new PrintWriter(err))
                .execute(arguments);
        return new Output(code, out.toString().replace(System.lineSeparator(), "\n"), err.toString());
    }

    private static String succeed(String... arguments) {
        Output output = run("", false, arguments);
        assertThat(output.code()).as(output.err()).isZero();
        return output.out();
    }

    @Test
    @Tag("slow")
    void the_paxos_command_leaves_the_arguments_and_errors_to_the_shell() {
        Launcher.Result result = Launcher.java(Paxos.class)
                .options(Launcher.SHORT_RUN)
                .arguments("sql", "--client-names=app")
                .run();

        assertThat(result.assertCode(2)).contains("sql: Unknown option", "See 'paxos sql --help'");
    }

    @Test
    void an_argument_that_java_could_not_decode_is_refused() {
        Output output = run("", false, server.address(), "SELECT 'caf\uFFFD'");

        assertThat(output.code()).isNotZero();
        assertThat(output.err()).contains("LC_ALL=C.UTF-8");
    }

    @Test
    void rows_are_printed_as_a_table_or_as_csv() {
        String query =
                "SELECT 12000000.5 AS amount, 'a,\"b\"' || char(10) AS text, NULL AS absent, '' AS empty, x'0f' AS b";

        assertThat(succeed(server.address(), query)).isEqualTo("""
                        amount      text     absent  empty  b
                        ----------  -------  ------  -----  -----
                        12000000.5  a,"b"\\n  NULL           x'0f'
                        """);
        assertThat(succeed(server.address(), "--csv", query))
                .isEqualTo("amount,text,absent,empty,b\n12000000.5,\"a,\"\"b\"\"\n\",,\"\",x'0f'\n");
    }

    @Test
    void piped_input_stops_at_the_first_error_with_a_failing_exit_code() {
        Output output = run(
                "CREATE TABLE piped(n);\n.tables pip%\n.schema piped\nSELEKT;\nDROP TABLE piped;",
                false, server.address());

        assertThat(output.code()).isOne();
        assertThat(output.out()).isEqualTo("piped\nCREATE TABLE piped(n);\n");
        assertThat(output.err()).startsWith("sql: standard input, line 4: near \"SELEKT\"");
        assertThat(succeed(server.address(), ".tables piped")).isEqualTo("piped\n");
    }

    @Test
    @Tag("slow")
    void a_terminal_user_continues_the_transaction_after_an_error() {
        Output output = run("""
                .mode csv
                BEGIN; CREATE TABLE typed(n UNIQUE);
                INSERT INTO typed VALUES(1), (1); DROP TABLE typed;
                INSERT INTO typed
                VALUES(2) RETURNING n;
                COMMIT;
                .quit
                DROP TABLE typed;
                """, true, server.address());

        assertThat(output.code()).isOne();
        assertThat(output.out()).endsWith("sql> sql> sql*> sql*> ...> n\n2\nsql*> sql> ");
        assertThat(output.err()).startsWith("error: UNIQUE constraint failed").hasLineCount(1);
        assertThat(succeed(server.address(), "--csv", "SELECT n FROM typed")).isEqualTo("n\n2\n");
    }

    @Test
    void foreign_keys_are_off_only_while_dot_read_runs_a_script() throws IOException {
        Path script = Files.writeString(
                directory.resolve("tree.sql"),
                "CREATE TABLE tree(id INTEGER PRIMARY KEY, up REFERENCES tree); INSERT INTO tree VALUES(1, 9) RETURNING up");

        Output output =
                run("", false, server.address(), "--csv", ".read '" + script + "'", "INSERT INTO tree VALUES(2, 9)");

        assertThat(output.out()).isEqualTo("up\n9\n");
        assertThat(output.err()).contains("FOREIGN KEY constraint failed");
    }

    /** One file is exported from a running cluster, and another from a backup of that cluster. */
    @Test
    @Tag("slow")
    void a_new_cluster_can_import_an_exported_database() throws IOException {
        String export = directory.resolve("export.db").toString();
        String fromBackup = directory.resolve("from-backup.db").toString();
        Path backup = directory.resolve("backup.paxos");
        succeed(server.address(), "CREATE TABLE moved AS SELECT 7 AS n", ".export '" + export + "'");
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            operator.backUp(List.of(server.address()), backup, BackupOptions.defaults());
        }
        assertThat(succeed("export-backup", backup.toString(), fromBackup)).contains("the database up to slot");

        try (Server first = Server.start("first", "--import", export);
                Server second = Server.start("second")) {
            assertThat(succeed(first.address(), "--csv", "SELECT n FROM moved")).isEqualTo("n\n7\n");
            assertThat(succeed(second.address(), "--csv", ".import '" + fromBackup + "'", "SELECT n FROM moved"))
                    .isEqualTo("n\n7\n");
            assertThat(run("", false, first.address(), ".import '" + export + "'")
                            .err())
                    .contains("already imported");
        }
    }

    @Test
    void a_sqlite3_command_without_effect_causes_a_warning() {
        assertThat(run("", false, server.address(), ".headers off"))
                .extracting(Output::code, output -> output.err().strip())
                .containsExactly(0, "warning: .headers has no effect in this shell; see .help");
    }

    @Test
    @Tag("slow")
    void the_server_and_the_shell_use_tls_when_given_certificates() throws Exception {
        assumeTrue(CertificateAuthority.isAvailable(), "OpenSSL 3 is needed to make certificates");
        String newKey = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
        openssl(newKey + " -subj /CN=authority -keyout ca.key -out ca.pem");
        for (String name : List.of("node", "client")) {
            openssl(newKey + " -CA ca.pem -CAkey ca.key -subj /CN=" + name + " -addext basicConstraints=CA:FALSE"
                    + " -addext subjectAltName=URI:multipaxos://shop/" + name + "/1 -keyout " + name + ".key -out "
                    + name + ".pem");
        }
        try (Server secure = Server.start("secure", tlsOptions("node").toArray(String[]::new))) {
            List<String> arguments = new ArrayList<>(tlsOptions("client"));
            arguments.addAll(List.of("--csv", secure.address(), "SELECT 1 AS n"));
            assertThat(succeed(arguments.toArray(String[]::new))).isEqualTo("n\n1\n");
        }
    }

    /** A machine certificate contains a DNS name instead of a node id. */
    @Test
    @Tag("slow")
    void the_server_and_the_shell_accept_machine_certificates() throws Exception {
        assumeTrue(CertificateAuthority.isAvailable(), "OpenSSL 3 is needed to make certificates");
        String newKey = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
        openssl(newKey + " -subj /CN=authority -keyout ca.key -out ca.pem");
        for (String name : List.of("db-0", "app")) {
            openssl(newKey + " -CA ca.pem -CAkey ca.key -subj /CN=" + name + " -addext basicConstraints=CA:FALSE"
                    + " -addext subjectAltName=DNS:" + name + ".svc -keyout " + name + ".key -out " + name + ".pem");
        }
        List<String> options = new ArrayList<>(tlsOptions("db-0"));
        options.addAll(List.of("--member-names=db-*.svc", "--client-names=web.svc, app.svc"));
        try (Server secure = Server.start("machines", options.toArray(String[]::new))) {
            List<String> arguments = new ArrayList<>(tlsOptions("app"));
            arguments.addAll(List.of("--csv", "--member-names", "db-*.svc", secure.address(), "SELECT 1 AS n"));
            assertThat(succeed(arguments.toArray(String[]::new))).isEqualTo("n\n1\n");
        }
    }

    private static List<String> tlsOptions(String name) {
        return List.of(
                "--certificate=" + directory.resolve(name + ".pem"),
                "--key=" + directory.resolve(name + ".key"),
                "--trust=" + directory.resolve("ca.pem"));
    }

    private static void openssl(String arguments) throws IOException, InterruptedException {
        CertificateAuthority.openssl(directory, arguments);
    }

    @Test
    void a_key_store_together_with_a_pem_file_is_refused() {
        Output output =
                run("", false, server.address(), "--key-store=k", "--password-file=p", "--trust=ca.pem", "SELECT 1");

        assertThat(output.code()).isEqualTo(2);
        assertThat(output.err()).contains("TLS needs either");
    }

    @Test
    void an_invalid_command_line_exits_with_code_2_and_advice() {
        for (Output output : List.of(
                run("", false),
                run("", false, "no-port", "SELECT 1"),
                run("", false, server.address(), "--key", "client.key", "SELECT 1"),
                run("", false, "serve", directory.toString(), "--client-names=app"),
                run("", false, "export-backup", "monday.paxos", "monday.db", "--trust=ca.pem"),
                run("", false, "serve", directory.toString(), "--members", "1=127.0.0.1:1,2=127.0.0.1:2"))) {
            assertThat(output.code()).as(output.err()).isEqualTo(2);
            assertThat(output.err()).startsWith("sql: ").containsAnyOf("--help", "host:port");
        }
    }
}
