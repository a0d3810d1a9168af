package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.service.ServiceLink;
import dev.multipaxos.sql.certified.MigrateCommands;
import dev.multipaxos.sql.machine.NodeCluster;
import dev.multipaxos.sql.machine.SqlCodec;
import dev.multipaxos.sql.machine.SqlStateMachine;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Rehearse;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Step;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a database of format 1 with a table, in a cluster whose feature level does not allow the switch yet. */
class BeforeTheSwitchTest {
    private static final String ADVICE = "the database is still in format 1, which accepts no transactions."
            + " It switches to format 2 once every member has connected to the leader. Nothing has taken effect."
            + " Start or remove the members that are down, and try again";

    private volatile boolean maySwitch;
    private String address;
    private SqlStateMachine machine;
    private PaxosNode<Request, Reply> node;
    private Transactions embedded;
    private SqlClient client;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException, SQLException {
        address = Ports.freeAddresses(1).getFirst();
        machine = new SqlStateMachine(directory.resolve("sql"));
        node = PaxosNode.builder(machine, SqlCodec.REQUESTS, SqlCodec.RESULTS)
                .storage(FileStorage.at(directory.resolve("log")))
                .transport(NettyTransport.tcp())
                .member(1, Membership.of("1=" + address))
                .start();
        embedded = new Transactions(machine, new Sessions(machine.start(new NodeCluster(node, new HeldBackLink()))));
        commit(Request.newBuilder()
                .setMigrate(MigrateCommands.after(List.of(), "1", "CREATE TABLE t(id INTEGER PRIMARY KEY)")));
        commit(Request.newBuilder()
                .setCommit(Commit.newBuilder()
                        .setSchema(1)
                        .addSteps(Step.newBuilder().addValues(Cells.of(1L)))));
        client = SqlClient.connect(address);
    }

    private void commit(Request.Builder command) {
        assertThat(node.propose(command.build()).join().hasCommitted()).isTrue();
    }

    @AfterEach
    void close() {
        client.close();
        node.close();
        machine.close();
    }

    @Test
    @Tag("slow")
    void transactions_are_refused_with_advice_until_the_switch_and_queries_work() throws Exception {
        try (ExecutorService callers = Executors.newCachedThreadPool()) { // Each call first waits for the switch.
            List<Future<?>> refusals = List.of(
                    callers.submit(() -> assertThatThrownBy(this::transact)
                            .isInstanceOf(SqlException.Refused.class)
                            .hasMessageContaining(ADVICE)),
                    callers.submit(() -> assertThatThrownBy(this::executeBatch)
                            .isInstanceOf(SqlException.Refused.class)
                            .hasMessageContaining(ADVICE)),
                    callers.submit(() -> assertThatThrownBy(this::updateThroughJdbc)
                            .isInstanceOf(SQLException.class)
                            .hasMessageContaining(ADVICE)));
            for (Future<?> refusal : refusals) {
                refusal.get();
            }
        }
        assertThat(ids()).containsExactly(1L);

        maySwitch = true;

        transact();
        executeBatch();
        updateThroughJdbc();
        assertThat(ids()).containsExactly(1L, 2L, 3L, 4L);
    }

    /** A {@code SqlClient} of release 8685de0a2 sends this query, and writes only once the response is true. */
    @Test
    void a_client_can_ask_whether_the_database_has_switched() {
        Rehearse question = Rehearse.newBuilder().setKnowsFormat2(true).build();
        assertThat(ask(question))
                .isEqualTo(Reply.newBuilder().setUpgraded(false).build());

        maySwitch = true;
        transact();

        assertThat(ask(question).getUpgraded()).isTrue();
    }

    @Test
    void a_client_that_knows_only_format_1_gets_a_failure_before_and_after_the_switch() {
        Reply before = ask(Rehearse.getDefaultInstance());
        assertThat(before.getFailure().getKind()).isEqualTo(Failure.Kind.REFUSED);
        assertThat(before.getFailure().getMessage()).contains("Upgrade the client");

        maySwitch = true;
        transact();

        assertThat(ask(Rehearse.getDefaultInstance())).isEqualTo(before);
    }

    private void transact() {
        embedded.run(sql -> sql.update("INSERT INTO t VALUES(2)"));
    }

    private void executeBatch() {
        client.execute(new SqlBatch().update("INSERT INTO t VALUES(3)"));
    }

    private void updateThroughJdbc() throws SQLException {
        try (Connection connection = client.dataSource().getConnection();
                Statement statement = connection.createStatement()) {
            statement.executeUpdate("INSERT INTO t VALUES(4)");
        }
    }

    private List<Long> ids() {
        return client.query(Consistency.LINEARIZABLE, "SELECT id FROM t ORDER BY id").stream()
                .map(row -> row.getLong("id"))
                .toList();
    }

    private Reply ask(Rehearse question) {
        try (PaxosClient<Request, Reply> plain = PaxosClient.builder(SqlCodec.REQUESTS, SqlCodec.RESULTS)
                .servers(address)
                .start()) {
            return plain.read(
                            Consistency.LINEARIZABLE,
                            Request.newBuilder().setRehearse(question).build())
                    .join();
        }
    }

    /** The node's link, with the feature level that a stored cluster keeps while one of its members is down. */
    private final class HeldBackLink implements ServiceLink<Request, Reply> {
        private final ServiceLink<Request, Reply> link = machine.link();

        @Override
        public boolean isEnabled() {
            return maySwitch && link.isEnabled();
        }

        @Override
        public CompletableFuture<Reply> callLeader(Request request, Duration deadline) {
            return link.callLeader(request, deadline);
        }

        @Override
        public boolean isLeader() {
            return link.isLeader();
        }

        @Override
        public long term() {
            return link.term();
        }

        @Override
        public int commandBytesMax() {
            return link.commandBytesMax();
        }

        @Override
        public Duration callDeadline() {
            return link.callDeadline();
        }
    }
}
