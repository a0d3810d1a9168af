package dev.multipaxos.sql;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.service.ConnectionPin;
import dev.multipaxos.sql.proto.SqlProto.CallResponse;
import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.RemoteChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests where a remote client sends its polls for the result of a query. */
class RunningQueryTest {
    @Test
    void a_query_follows_the_leader_while_it_waits_and_stays_with_its_member_once_it_runs() {
        List<CallResponse.Builder> responses = List.of(
                CallResponse.newBuilder().setStatus(CallResponse.Status.UNKNOWN),
                CallResponse.newBuilder().setStatus(CallResponse.Status.PENDING).setStalledMillis(300),
                CallResponse.newBuilder().setStatus(CallResponse.Status.PENDING),
                CallResponse.newBuilder().setStatus(CallResponse.Status.DONE));
        ConnectionPin.Anchor connection = new ConnectionPin.Anchor();
        List<Boolean> stays = new ArrayList<>();
        RemoteChannel.Link link = new RemoteChannel.Link((request, options) -> {
            CallResponse.Builder response = responses.get(stays.size()).setServer(7);
            ConnectionPin pin = requireNonNull(options.pin());
            stays.add(pin.route() != null);
            pin.attach(connection);
            return CompletableFuture.completedFuture(
                    Reply.newBuilder().setCall(response).build());
        });

        new RemoteChannel(link, 1)
                .read(Read.newBuilder()
                        .setStatement(Statement.newBuilder().setSql("SELECT 1"))
                        .build());

        assertThat(stays).containsExactly(false, false, false, true);
        assertThat(connection.isPinned()).isFalse();
    }
}
