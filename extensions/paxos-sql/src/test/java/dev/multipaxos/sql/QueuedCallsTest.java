package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.multipaxos.PaxosException;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.service.RequestService;
import dev.multipaxos.sql.leader.Timeouts;
import dev.multipaxos.sql.proto.SqlProto.Call;
import dev.multipaxos.sql.proto.SqlProto.CallResponse;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.session.RemoteChannel;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.store.CrashPoints;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests calls that end before they have run, because their caller is gone or its timeout has passed. */
class QueuedCallsTest {
    private static final Duration NEVER = Duration.ofHours(1);
    private static final Statement INSERT =
            Statement.newBuilder().setSql("INSERT INTO t VALUES(1)").build();
    private static final ByteString WRITE = Write.newBuilder()
            .setCaller(1)
            .setTransaction(1)
            .addStatements(INSERT)
            .setEnd(Write.End.AUTO_COMMIT)
            .build()
            .toByteString();

    /** A request on a connection that ends when {@code disconnected} completes. */
    private record Exchange(CompletableFuture<Void> disconnected, CompletableFuture<Reply> answer)
            implements RequestService.Responder<Reply> {
        @Override
        public void respond(Reply response) {
            answer.complete(response);
        }

        @Override
        public void redirect() {
            answer.completeExceptionally(new AssertionError("the leader has redirected a call"));
        }

        @Override
        public @Nullable String writeRefusal() {
            return null;
        }
    }

    private LocalMember member;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        member = new LocalMember(directory, new ArrayList<>(), CrashPoints.NONE, new Timeouts(NEVER, NEVER, NEVER));
        member.upgrade();
        member.migrate("1", "CREATE TABLE t(n)");
    }

    @AfterEach
    void stop() {
        member.close();
    }

    private synchronized CompletableFuture<Reply> send(Request request, CompletableFuture<Void> disconnected) {
        Exchange exchange = new Exchange(disconnected, new CompletableFuture<>());
        member.machine().serve(request, exchange);
        return exchange.answer();
    }

    /** {@return the immediate response to a call, or else PENDING} The call's connection then closes. */
    private CallResponse sendAndDisconnect(Call.Builder call) {
        CompletableFuture<Void> disconnected = new CompletableFuture<>();
        Reply answer =
                send(Request.newBuilder().setCall(call).build(), disconnected).getNow(Reply.getDefaultInstance());
        disconnected.complete(null);
        return answer.getCall();
    }

    /** Sends the first bytes of a write, and polls on short connections until the member has noticed a gap. */
    private CallResponse outcomeAfterDisconnecting(int bytes) {
        Call.Builder call =
                Call.newBuilder().setCaller(1).setNumber(1).setWrite(true).setRequestBytes(WRITE.size());
        call.setServer(sendAndDisconnect(call).getServer());
        sendAndDisconnect(call.setData(WRITE.substring(0, bytes)));
        call.clearData().setRequestOffset(bytes);
        Await.until("the end of the call", () -> sendAndDisconnect(call).getStatus() != CallResponse.Status.PENDING);
        return sendAndDisconnect(call);
    }

    @Test
    void a_caller_that_is_gone_leaves_the_queue_for_the_write_lock() throws InvalidProtocolBufferException {
        try (Session holder = member.sessions().open()) {
            holder.setAutoCommit(false);
            holder.execute(INSERT, 0);
            CallResponse outcome = outcomeAfterDisconnecting(WRITE.size());
            assertThat(Response.parseFrom(outcome.getData()).getStatus()).isEqualTo(Response.Status.LOST);
        }
        assertThat(member.update("DELETE FROM t")).isZero();
    }

    @Test
    void a_caller_that_is_gone_loses_its_incomplete_upload() {
        assertThat(outcomeAfterDisconnecting(WRITE.size() / 2).getStatus()).isEqualTo(CallResponse.Status.UNKNOWN);
    }

    /** The outcome is unknown if the leader is slow to confirm the cancellation, so the test may need several calls. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_write_that_times_out_behind_a_stalled_batch_had_no_effect(boolean isRemote) {
        CompletableFuture<Request> proposed = new CompletableFuture<>();
        CompletableFuture<Reply> stalled = new CompletableFuture<>();
        member.setProposer(command -> {
            proposed.complete(command);
            return stalled;
        });
        CompletableFuture<Void> disconnected = new CompletableFuture<>();
        RemoteChannel.Link link = new RemoteChannel.Link((request, options) -> send(request, disconnected));
        try (Session session =
                impatient(isRemote ? caller -> new RemoteChannel(link, caller) : member.endpoint()::open)) {
            Await.until(
                    "a stalled batch", () -> proposed.isDone() || (mayHaveBeenApplied(session) && proposed.isDone()));
            Await.until("a call without effect", () -> !mayHaveBeenApplied(session));
        } finally {
            stalled.completeExceptionally(new PaxosException.Unavailable("the test is over"));
        }
    }

    private static boolean mayHaveBeenApplied(Session session) {
        return assertThrows(PaxosException.class, () -> session.execute(INSERT, 0))
                .mayHaveBeenApplied();
    }

    private static Session impatient(LongFunction<Endpoint.Channel> channels) {
        return new Sessions(new Endpoint() {
                    @Override
                    public Channel open(long caller) {
                        return channels.apply(caller);
                    }

                    @Override
                    public Duration retryTimeout() {
                        return Duration.ofMillis(100);
                    }
                })
                .open();
    }
}
