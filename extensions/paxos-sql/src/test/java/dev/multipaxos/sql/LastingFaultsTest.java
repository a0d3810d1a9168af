package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.update;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Membership;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.PortForwarder;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that JDBC callers are served while a fault lasts. */
@Tag("slow")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LastingFaultsTest {
    private static final Duration NEVER = Duration.ofHours(1);

    @TempDir
    private Path directory;

    private volatile int cutOff;

    /** {@return a transport that loses the frames between the member {@link #cutOff} and the other members} */
    private Transport cuttable(int self) {
        return new ForwardingTransport(NettyTransport.tcp()) {
            @Override
            public boolean send(int to, Bytes head, Bytes body) {
                return self == cutOff || to == cutOff || super.send(to, head, body);
            }
        };
    }

    /** The leader would wait for an hour, and so would the client. */
    @Test
    void a_write_leaves_a_leader_that_is_cut_off_from_the_other_members() throws Exception {
        AtomicInteger started = new AtomicInteger();
        Timing timing = Timing.defaults().withCallDeadline(NEVER);
        try (Trio trio = Trio.overTcp(
                        directory,
                        member -> member.node(
                                node -> node.timing(timing).transport(cuttable(started.incrementAndGet()))));
                SqlClient client = SqlClient.connect(
                        settings -> settings.servers(trio.addresses()).deadline(NEVER));
                Connection connection = client.dataSource().getConnection()) {
            trio.awaitBootstrap();
            update(connection, "CREATE TABLE t(n)");

            cutOff = trio.awaitLeader();
            update(connection, "INSERT INTO t VALUES(1)");

            assertThat(query(connection, "SELECT * FROM t")).isEqualTo("1");
        }
    }

    /** A replay would draw another random number, and so fail. The member that the caller uses pauses. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_pause_well_below_the_election_timeout_ends_no_transaction(boolean isRemote) throws Exception {
        List<Transport> transports = new ArrayList<>();
        Timing timing =
                Timing.defaults().withElectionTimeout(Duration.ofSeconds(15)).withCallDeadline(NEVER);
        try (Trio trio = Trio.overTcp(directory, member -> {
                    Transport transport = NettyTransport.tcp();
                    transports.add(transport);
                    member.idleLockTimeout(NEVER)
                            .node(node -> node.timing(timing).transport(transport));
                });
                SqlClient client = SqlClient.connect(
                        settings -> settings.servers(trio.addresses()).deadline(NEVER));
                Connection connection = (isRemote
                                ? client.dataSource()
                                : trio.member(trio.awaitLeader() % 3 + 1).dataSource())
                        .getConnection()) {
            trio.awaitBootstrap();
            update(connection, "CREATE TABLE t(n)");
            int leader = trio.awaitLeader();
            connection.setAutoCommit(false);
            update(connection, "INSERT INTO t VALUES(random())");
            String drawn = query(connection, "SELECT n FROM t");

            var pause = new CompletableFuture<Boolean>().completeOnTimeout(true, 5, TimeUnit.SECONDS);
            requireNonNull(transports.get(isRemote ? leader - 1 : leader % 3).host())
                    .execute(pause::join);
            update(connection, "UPDATE t SET n = n");
            connection.commit();

            assertThat(query(connection, "SELECT n FROM t")).isEqualTo(drawn);
            assertThat(trio.awaitLeader()).isEqualTo(leader);
        }
    }

    /** The member's connections stay open, so only its silence can end its transaction. */
    @Test
    void a_silent_member_loses_the_write_lock_and_its_transaction_takes_effect_once_when_it_returns() throws Exception {
        AtomicInteger started = new AtomicInteger();
        Timing timing = Timing.defaults().withCallDeadline(NEVER);
        try (Trio trio = Trio.overTcp(
                directory,
                member -> member.idleLockTimeout(NEVER)
                        .lockTimeout(NEVER)
                        .node(node -> node.timing(timing).transport(cuttable(started.incrementAndGet()))))) {
            trio.awaitBootstrap();
            int leader = trio.awaitLeader();
            int follower = leader % 3 + 1;
            try (Connection holder = trio.member(follower).dataSource().getConnection()) {
                update(holder, "CREATE TABLE t(who)");
                holder.setAutoCommit(false);
                update(holder, "INSERT INTO t VALUES('silent')");

                cutOff = follower;
                trio.member(leader).transact(sql -> sql.update("INSERT INTO t VALUES('next')"));
                cutOff = 0;
                holder.commit();

                assertThat(query(holder, "SELECT * FROM t")).isEqualTo("next silent");
            }
        }
    }

    /** If the waiter got the lock while it is silent, it would block the next writer and then be rolled back. */
    @Test
    void a_waiter_that_has_stopped_polling_does_not_get_the_write_lock_and_continues_when_it_returns()
            throws Exception {
        int port = Ports.free(1)[0];
        try (PortForwarder route = new PortForwarder(() -> port);
                SqlDatabase member = SqlDatabase.builder(directory)
                        .member(1, Membership.of("1=" + route.address()))
                        .lockTimeout(NEVER)
                        .idleLockTimeout(Duration.ofSeconds(5))
                        .node(node -> node.bind("127.0.0.1:" + port))
                        .start();
                SqlClient client = SqlClient.connect(settings ->
                        settings.servers(route.address()).deadline(NEVER).retryInterval(Duration.ofMinutes(1)));
                Connection waiter = client.dataSource().getConnection();
                Connection holder = member.dataSource().getConnection()) {
            update(waiter, "CREATE TABLE t(who)");
            holder.setAutoCommit(false);
            update(holder, "INSERT INTO t VALUES('idle holder')");
            waiter.setAutoCommit(false);
            long sent = route.bytes.get();
            FutureTask<?> insert = new FutureTask<>(() -> update(waiter, "INSERT INTO t VALUES('waiter')"));
            new Thread(insert).start();
            Await.until("the request has passed", () -> route.bytes.get() > sent + "INSERT INTO t VALUES".length());

            route.isStalled = true;
            member.transact(sql -> sql.update("INSERT INTO t VALUES('next')"));
            route.isStalled = false;

            insert.get();
            waiter.commit();
            assertThat(query(waiter, "SELECT * FROM t")).isEqualTo("next waiter");
        }
    }
}
