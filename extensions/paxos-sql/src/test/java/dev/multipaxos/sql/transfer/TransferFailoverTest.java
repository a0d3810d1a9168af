package dev.multipaxos.sql.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Membership;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.sql.machine.SqlCodec;
import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.session.RemoteEndpoint;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.transport.netty.PaxosClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class TransferFailoverTest {
    private final List<SqlDatabase> members = new ArrayList<>();
    private int failovers;

    /** Stops the leader once an import has grown too large to be replayed on the next leader. */
    private final class FailingEndpoint implements Endpoint {
        private final Endpoint real;
        private long writtenBytes;

        FailingEndpoint(Endpoint real) {
            this.real = real;
        }

        @Override
        public Channel open(long caller) {
            Channel channel = real.open(caller);
            return new Channel() {
                @Override
                public Response write(Write write) {
                    if (failovers == 0 && writtenBytes > 4_500_000) {
                        for (SqlDatabase member : List.copyOf(members)) {
                            if (failovers == 0 && member.node().status().isLeader()) {
                                failovers++;
                                members.remove(member);
                                member.close();
                            }
                        }
                    }
                    writtenBytes += write.getSerializedSize();
                    return channel.write(write);
                }

                @Override
                public Response read(Read read) {
                    return channel.read(read);
                }

                @Override
                public void cancel() {
                    channel.cancel();
                }
            };
        }

        @Override
        public Duration retryTimeout() {
            return real.retryTimeout();
        }
    }

    /** Waits until bootstrap is complete. If a member stopped earlier, the other members would wait for it. */
    private void awaitBootstrap() {
        members.forEach(member -> Cluster.awaitBootstrapped(member.node()));
    }

    @Test
    @Tag("slow")
    void a_large_import_that_loses_its_leader_starts_again_and_takes_effect_once(@TempDir Path directory)
            throws Exception {
        Path source = PlainSqlite.create(
                directory.resolve("source"),
                "CREATE TABLE t AS WITH RECURSIVE ids(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids WHERE id < 60)"
                        + " SELECT randomblob(100000) AS value FROM ids");
        List<String> addresses = Ports.freeAddresses(3);
        Membership membership =
                Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1), "3=" + addresses.get(2));
        try (PaxosClient<Request, Reply> client = PaxosClient.builder(SqlCodec.REQUESTS, SqlCodec.RESULTS)
                .servers(addresses.toArray(String[]::new))
                .start()) {
            for (int id = 1; id <= 3; id++) {
                members.add(SqlDatabase.builder(directory.resolve("member-" + id))
                        .member(id, membership)
                        .start());
            }
            awaitBootstrap();

            assertThat(Importer.runWhenAvailable(new Sessions(new FailingEndpoint(new RemoteEndpoint(client))), source))
                    .isTrue();

            assertThat(failovers).isOne();
            for (SqlDatabase member : members) {
                PlainSqlite.assertSame(PlainSqlite.content(member), PlainSqlite.content(source));
            }
        } finally {
            members.forEach(SqlDatabase::close);
        }
    }
}
