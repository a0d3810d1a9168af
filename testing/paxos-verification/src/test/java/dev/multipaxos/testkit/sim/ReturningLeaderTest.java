package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.testkit.sim.SteppedCluster.Member;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.locks.LockCall;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockResponse;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that the state of a term ends with its ballot, even if the same member leads the next term too. */
class ReturningLeaderTest {
    private static final Duration TICK = Duration.ofMillis(10);
    private static final Duration LONG = Duration.ofSeconds(60);

    /** This is shorter than the timeouts after which a member repeats or forgets a request. */
    private static final Duration SOON = Duration.ofMillis(500);

    private final class AdmittingSum extends SteppedCluster.Sum implements AdmittingStateMachine<Long, Long> {
        @Override
        public Long admit(Sender sender, Long command) {
            return admission.applyAsLong(command);
        }
    }

    private LongUnaryOperator admission = LongUnaryOperator.identity();
    private final SteppedCluster cluster = new SteppedCluster(id -> new AdmittingSum(), TICK);
    private Member leader;
    private Member interim;
    private Member follower;

    @BeforeEach
    void elect() throws Exception {
        cluster.pass(SOON);
        leader = cluster.member(cluster.member(1).node.replica().leader());
        interim = cluster.member(leader.id % SteppedCluster.SIZE + 1);
        follower = cluster.member(interim.id % SteppedCluster.SIZE + 1);
        assertThat(cluster.propose(follower.id, 0, LONG)).isCompletedWithValue(0L);
    }

    private void lose(BiPredicate<Envelope, Object> isLost) {
        cluster.loses = frame -> {
            boolean[] lost = new boolean[1];
            try {
                PeerCodec.decode(frame, new PeerFrames() {
                    @Override
                    public void onMessage(Envelope envelope, Message message) {
                        lost[0] = isLost.test(envelope, message);
                    }

                    @Override
                    public void onControlMessage(Envelope envelope, ControlMessage message) {
                        lost[0] = isLost.test(envelope, message);
                    }
                });
            } catch (WireException e) {
                throw new AssertionError(e);
            }
            return lost[0];
        };
    }

    private void loseNothing() {
        cluster.loses = frame -> false;
    }

    private void passUntil(BooleanSupplier condition) throws Exception {
        for (long left = LONG.dividedBy(TICK); !condition.getAsBoolean(); left--) {
            assertThat(left).as("ticks left").isPositive();
            cluster.pass(TICK);
        }
    }

    /** Moves the leadership away and back between two ticks. The follower hears nothing of it. */
    private void leaveAndReturn() throws Exception {
        lose((envelope, message) -> envelope.to() == follower.id);
        CompletableFuture<Integer> away = leader.node.transferLeadership(interim.id, LONG);
        cluster.settle();
        CompletableFuture<Integer> back = interim.node.transferLeadership(leader.id, LONG);
        cluster.settle();
        assertThat(away).isCompletedWithValue(interim.id);
        assertThat(back).isCompletedWithValue(leader.id);
        loseNothing();
    }

    /** Makes a call whose message is lost with the leader's term, and lets a short time pass in the next term. */
    private <T> CompletableFuture<T> callInEndingTerm(
            Class<? extends ControlMessage> lostKind, Callable<CompletableFuture<T>> start) throws Exception {
        lose((envelope, message) -> lostKind.isInstance(message));
        CompletableFuture<T> call = start.call();
        cluster.settle();
        leaveAndReturn();
        assertThat(call).isNotDone();
        cluster.pass(SOON);
        return call;
    }

    private static Members membersAt(Member member) {
        return Members.by(member.node::changeMembers);
    }

    @Test
    void a_follower_that_missed_the_elections_resends_its_command_at_the_first_heartbeat() throws Exception {
        lose((envelope, message) -> message instanceof ControlMessage.Forward);
        CompletableFuture<Long> call = follower.node.propose(1L, LONG);
        cluster.settle();
        leaveAndReturn();

        cluster.pass(TICK);

        assertThat(call).isCompletedWithValue(1L);
    }

    private CompletableFuture<LockResponse> lock(String name) {
        LockRequest join = new LockRequest(LockRequest.Kind.JOIN, name, new UUID(1, 1), LONG.toMillis(), "");
        CompletableFuture<Bytes> response =
                follower.node.group().feed(LockCall.of(join).encode(), LONG);
        return response.thenApply(LockResponse::decode);
    }

    @Test
    void a_lock_request_is_resent_in_the_next_term() throws Exception {
        passUntil(lock("enables locks")::isDone);

        assertThat(callInEndingTerm(ControlMessage.Forward.class, () -> lock("a")))
                .isCompletedWithValueMatching(response -> response.reply() != null);
    }

    @Test
    void a_cursor_update_is_resent_in_the_next_term() throws Exception {
        ChangeFeed<Long> feed = ChangeFeed.by(follower.node.group()::feed, Codec.int64(), LONG);
        passUntil(feed.openCursor("enables cursors")::isDone);

        assertThat(callInEndingTerm(ControlMessage.Forward.class, () -> feed.openCursor("a")))
                .isCompleted();
    }

    @Test
    void a_transfer_is_requested_again_in_the_next_term() throws Exception {
        assertThat(callInEndingTerm(
                        ControlMessage.TransferLeadership.class,
                        () -> follower.node.transferLeadership(interim.id, LONG)))
                .isCompletedWithValue(interim.id);
    }

    @Test
    void a_forwarded_command_that_was_admitted_in_an_earlier_term_is_admitted_again() throws Exception {
        admission = command -> {
            admission = again -> 2;
            leader.isApplyHeldUp = true;
            try {
                leaveAndReturn();
            } catch (Exception e) {
                throw new AssertionError(e);
            }
            leader.isApplyHeldUp = false;
            return 1;
        };

        assertThat(cluster.propose(follower.id, 0, LONG)).isCompletedWithValue(2L);
    }

    @Test
    void a_membership_change_does_not_wait_for_a_request_of_an_earlier_term() throws Exception {
        MembershipChange abandoned = membersAt(follower).add(4);
        passUntil(() -> abandoned.progress().node() == 4);
        cluster.kill(follower.id);
        leaveAndReturn();

        MembershipChange change = membersAt(leader).remove(follower.id);
        cluster.pass(SOON);

        assertThat(change.future()).isCompletedWithValue(Set.of(leader.id, interim.id));
    }

    @Test
    void a_cancellation_does_not_deny_a_change_that_the_leader_proposed_in_an_earlier_term() throws Exception {
        lose((envelope, message) ->
                message instanceof Message.Accept || message instanceof ControlMessage.ChangeProgress);
        MembershipChange change = membersAt(follower).remove(interim.id);
        passUntil(leader.node.replica()::hasProposedChange);
        lose((envelope, message) -> true);
        passUntil(() -> !leader.node.replica().isLeader());
        change.cancel();
        lose((envelope, message) -> message instanceof Message.Accept
                || (message instanceof Message.PreVote && envelope.from() != leader.id));
        passUntil(leader.node.replica()::isLeader);
        cluster.pass(SOON);

        loseNothing();
        passUntil(() -> !follower.node.replica().register().members().contains(interim.id));
        passUntil(change.future()::isDone);

        assertThat(change.future()).isCompletedWithValue(Set.of(leader.id, follower.id));
    }
}
