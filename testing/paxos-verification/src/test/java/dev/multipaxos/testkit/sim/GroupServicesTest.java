package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.calls.GroupService;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.state.execution.Execution;
import dev.multipaxos.service.RequestService;
import dev.multipaxos.service.ServiceLink;
import dev.multipaxos.spi.Authorizer.Action;
import dev.multipaxos.testkit.sim.SteppedCluster.Member;
import dev.multipaxos.wire.ServiceId;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.locks.LockCall;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockResponse;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests what all services of a group have in common. */
class GroupServicesTest {

    private static final Duration TICK = Duration.ofMillis(10);
    private static final Duration LONG = Duration.ofSeconds(60);

    private static final class ServingSum extends SteppedCluster.Sum implements RequestService<Long, Long> {
        @Override
        public void attach(ServiceLink<Long, Long> link) {}

        @Override
        public boolean serve(Long request, Responder<Long> responder) {
            responder.respond(request);
            return true;
        }
    }

    /** A service that the library does not know. */
    private static final class Echo implements GroupService {
        static final ServiceId ID = new ServiceId("echo");
        final List<String> events = new ArrayList<>();

        @Override
        public ServiceId id() {
            return ID;
        }

        @Override
        public Request decode(Bytes request) {
            return new Request(
                    Action.READ, true, Budget.CALLS, deadlineNanos -> CompletableFuture.completedFuture(request));
        }

        @Override
        public void onLeaderChanged(int leader) {
            events.add("leader " + leader);
        }

        @Override
        public void onConnection(int member, boolean isConnected) {
            events.add((isConnected ? "connected " : "disconnected ") + member);
        }

        @Override
        public void stop(StopReason stopReason) {
            events.add("stopped");
        }
    }

    private final SteppedCluster cluster = new SteppedCluster(id -> new ServingSum(), TICK);
    private Member leader;
    private Member follower;

    @BeforeEach
    void elect() throws Exception {
        cluster.pass(Duration.ofMillis(500));
        leader = cluster.member(cluster.member(1).node.replica().leader());
        follower = cluster.member(leader.id % SteppedCluster.SIZE + 1);
        enableService(leader);
        assertThat(cluster.propose(follower.id, 0, LONG)).isCompletedWithValue(0L);
    }

    @SuppressWarnings("unchecked") // The cluster's commands and results are Longs.
    private static void enableService(Member member) {
        ((Execution<Long, Long>) member.node.group().assembly().execution()).enableService((ServingSum) member.machine);
    }

    static Stream<Named<Function<GroupRuntime<Long, Long>, CompletableFuture<?>>>> requests() {
        LockRequest join = new LockRequest(LockRequest.Kind.JOIN, "a", new UUID(1, 1), LONG.toMillis(), "");
        return Stream.of(
                Named.of(
                        "locks",
                        group -> group.feed(LockCall.of(join).encode(), LONG)
                                .thenAccept(response -> assertThat(
                                                LockResponse.decode(response).reply())
                                        .isNotNull())),
                Named.of(
                        "the change feed",
                        group -> ChangeFeed.by(group::feed, Codec.int64(), LONG).openCursor("a")),
                Named.of("the request service", group -> group.callLeader(7L, LONG)));
    }

    @ParameterizedTest
    @MethodSource("requests")
    void a_request_that_was_lost_with_its_connection_is_resent_on_reconnection(
            Function<GroupRuntime<Long, Long>, CompletableFuture<?>> request) throws Exception {
        List<Bytes> lost = new ArrayList<>();
        cluster.loses = frame -> isRequest(frame) && lost.add(frame);
        CompletableFuture<?> call = request.apply(follower.node.group());
        cluster.pass(TICK.multipliedBy(3));
        assertThat(lost).hasSize(1);

        cluster.loses = frame -> false;
        cluster.pass(TICK.multipliedBy(10));
        assertThat(call).isNotDone();

        follower.loseConnectionTo(leader.id);
        cluster.pass(TICK.multipliedBy(3));
        assertThat(call).isCompleted();
    }

    private static boolean isRequest(Bytes frame) {
        boolean[] isRequest = new boolean[1];
        try {
            PeerCodec.decode(frame, new PeerFrames() {
                @Override
                public void onMessage(Envelope envelope, Message message) {}

                @Override
                public void onControlMessage(Envelope envelope, ControlMessage message) {
                    isRequest[0] = message instanceof ControlMessage.Forward
                            || message instanceof ControlMessage.ServiceRequest;
                }
            });
        } catch (WireException e) {
            throw new AssertionError(e);
        }
        return isRequest[0];
    }

    @Test
    void a_fourth_service_needs_only_to_be_registered() throws Exception {
        Echo echo = new Echo();
        GroupRuntime<Long, Long> group = follower.node.group();
        group.assembly().services().register(echo);

        CompletableFuture<Bytes> response = group.callService(Echo.ID, Bytes.utf8("text"), LONG);
        cluster.settle();
        assertThat(response).isCompletedWithValue(Bytes.utf8("text"));

        follower.loseConnectionTo(leader.id);
        cluster.pass(TICK);
        CompletableFuture<Integer> transfer = leader.node.transferLeadership(follower.id, LONG);
        cluster.pass(TICK.multipliedBy(10));
        assertThat(transfer).isCompletedWithValue(follower.id);
        follower.node.close();
        assertThat(echo.events)
                .containsSubsequence(
                        "disconnected " + leader.id, "connected " + leader.id, "leader " + follower.id, "stopped");
    }
}
