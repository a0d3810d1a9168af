package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.Garbage;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.sender.ClientSession;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.peer.ControlMessage;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class PendingProposalsTest {

    private static final long RETRY_NANOS = 1_000;
    private static final long SESSION = 77;

    private final Mailbox<CallEvents> mailbox = new Mailbox<>(100);
    private final ClientSession<ProposeCall<?>> session = new ClientSession<>(SessionRules.STANDARD.window());
    private final PendingProposals proposals =
            new PendingProposals(session, () -> 1, RETRY_NANOS, SessionRules.STANDARD, 0);
    private final ProposalOutcomes outcomes = new ProposalOutcomes(session, mailbox);
    private final RequestBudget requestBudget = new RequestBudget(100, 1_000);
    private final SilentLeader leader = new SilentLeader();

    /** A leader that accepts every command and never responds. */
    private static final class SilentLeader implements PendingProposals.Target {
        private final List<Command> taken = new ArrayList<>();
        private long nowNanos;
        private long forward; // 0 if the commands are proposed locally

        @Override
        public boolean exists() {
            return true;
        }

        @Override
        public void send(Command command, @Nullable ProposeCall<?> call) {
            taken.add(command);
            if (call != null && forward != 0) {
                call.forwarded(forward, nowNanos);
            } else if (call != null) {
                call.proposed(nowNanos);
            }
        }
    }

    private void openSession() {
        proposals.submit(leader, 0);
        proposals.onOpened(1, SESSION);
        leader.taken.clear();
    }

    /**
     * Regression test for seed 1000533: commands that were waiting in a slow leader's queue were retried. The retries
     * slowed the leader further, until no new command got through.
     */
    @Test
    void retries_to_a_slow_leader_back_off() {
        assertThat(requestBudget.enter(1, 1)).isTrue();
        proposals.add(new ProposeCall<>(requestBudget, Bytes.utf8("x"), Codec.utf8(), Long.MAX_VALUE, null));
        openSession();

        wait(0, 100);

        assertThat(leader.taken).hasSizeBetween(3, 8);
    }

    /**
     * Regression test for seed 500388: every retry of an {@code OPEN} command opens another session. If the session
     * table is full, each new session evicts an existing one.
     */
    @Test
    void opening_a_session_is_retried_with_backoff_if_the_leader_is_slow() {
        assertThat(requestBudget.enter(1, 1)).isTrue();
        proposals.add(new ProposeCall<>(requestBudget, Bytes.utf8("x"), Codec.utf8(), Long.MAX_VALUE, null));

        wait(0, 100);
        assertThat(leader.taken).hasSizeBetween(3, 8);
        assertThat(leader.taken).allMatch(command -> command.kind() == Command.Kind.OPEN);
        leader.taken.clear();

        proposals.leaderChanged();
        wait(101, 102);
        assertThat(leader.taken).as("a new leader gets the request immediately").isNotEmpty();
    }

    private ProposeCall<String> added() {
        assertThat(requestBudget.enter(1, 1)).isTrue();
        ProposeCall<String> call =
                new ProposeCall<>(requestBudget, Bytes.utf8("x"), Codec.utf8(), Long.MAX_VALUE, null);
        proposals.add(call);
        return call;
    }

    /** Sends the pending calls in the forward with the given id. */
    private void forward(long id, long nowNanos) {
        leader.forward = id;
        leader.nowNanos = nowNanos;
        proposals.submit(leader, nowNanos);
    }

    @Test
    void a_lost_forward_holds_up_no_other_command_while_it_waits_for_its_retry() {
        long second = 1_000_000_000;
        ForwardPacer forwards = new ForwardPacer();
        ProposeCall<String> lost = added();
        lost.forwarded(9, 0);
        forwards.onSent(lost, 40_000, 0);
        assertThat(forwards.room(second)).isZero();

        forwards.forgetLost(LeaderLink.UNMEASURED, second);

        assertThat(forwards.room(second)).isPositive();
    }

    @Test
    void a_lost_forward_is_no_queue_even_if_a_slow_delivery_keeps_it_from_being_overdue() {
        long second = 1_000_000_000;
        ForwardPacer forwards = new ForwardPacer();
        ProposeCall<String> slow = added();
        slow.forwarded(8, 0);
        forwards.onSent(slow, 100, 0);
        forwards.endFlight(0);
        forwards.confirm(8);
        assertThat(forwards.room(3 * second)).isPositive();
        ProposeCall<String> lost = added();
        lost.forwarded(9, 3 * second);
        forwards.onSent(lost, 40_000, 3 * second);
        assertThat(forwards.hasQueue(7 * second)).isTrue();

        forwards.forgetLost(LeaderLink.UNMEASURED, 7 * second);

        assertThat(forwards.hasQueue(7 * second)).isFalse();
    }

    @Test
    void the_forward_of_an_expired_call_holds_up_no_command_after_a_stall_has_lengthened_the_latency() {
        long second = 1_000_000_000;
        ForwardPacer forwards = new ForwardPacer();
        ProposeCall<String> stalled = added();
        stalled.forwarded(8, 0);
        forwards.onSent(stalled, 40_000, 0);
        assertThat(requestBudget.enter(1, 1)).isTrue();
        ProposeCall<String> expired = new ProposeCall<>(requestBudget, Bytes.utf8("x"), Codec.utf8(), 7 * second, null);
        expired.forwarded(9, 0);
        forwards.onSent(expired, 100, 0);
        forwards.endFlight(0);
        assertThat(forwards.room(5 * second)).isZero();
        forwards.confirm(8);
        assertThat(forwards.room(6 * second))
                .as("the link must first run empty")
                .isZero();
        expired.expire();

        forwards.forgetLost(LeaderLink.UNMEASURED, 8 * second);

        assertThat(forwards.room(8 * second)).isPositive();
    }

    @Test
    void a_refusal_fails_the_commands_that_it_names_with_overloaded() {
        ProposeCall<String> first = added();
        ProposeCall<String> second = added();
        openSession();
        forward(9, 0);

        proposals.onReceipt(new ControlMessage.ForwardReceipt(9, 2, 2));

        assertThat(first.future()).isNotDone();
        assertThat(second.future())
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(PaxosException.Overloaded.class);
    }

    @Test
    void a_refused_retry_of_a_command_that_may_be_in_the_log_is_sent_again() {
        ProposeCall<String> call = added();
        openSession();
        forward(9, 0);
        proposals.leaderChanged();
        forward(10, 0);

        proposals.onReceipt(new ControlMessage.ForwardReceipt(10, 1, 1));
        proposals.onReceipt(new ControlMessage.ForwardReceipt(10, 1, 1)); // The network may duplicate it.
        forward(11, 1_000_000_000);

        assertThat(call.future()).isNotDone();
        assertThat(leader.taken).hasSize(3);
    }

    @Test
    void a_command_that_the_leader_has_confirmed_is_not_resent_when_it_is_late_or_the_connection_is_new() {
        added();
        openSession();
        forward(9, 0);
        proposals.onReceipt(new ControlMessage.ForwardReceipt(9, 0, 0));

        wait(1, 30);
        proposals.onConnected();
        forward(10, 30 * RETRY_NANOS);

        assertThat(leader.taken).hasSize(1);
    }

    /** The snapshot may already include the command's effect, so the retry must be recognizable as a duplicate. */
    @Test
    void a_call_is_resent_with_the_same_sequence_number_after_a_snapshot_is_installed() {
        added();
        openSession();
        proposals.submit(leader, 0);
        Command sent = leader.taken.get(0);
        leader.taken.clear();
        outcomes.skipped();
        proposals.sendAgain();
        proposals.submit(leader, 1);

        assertThat(leader.taken).containsExactly(sent);
        outcomes.ended(CommandAt.of(sent), ClientMessage.Status.OK, Bytes.utf8("found in the snapshot"));
        leader.taken.clear();
        proposals.sendAgain();
        proposals.submit(leader, 2);
        assertThat(leader.taken).isEmpty();
    }

    @Test
    void a_call_has_an_unknown_outcome_if_its_session_is_missing_from_an_installed_snapshot() {
        ProposeCall<String> before = added();
        openSession();
        proposals.submit(leader, 0);
        outcomes.skipped();
        ProposeCall<String> behind = added();
        proposals.submit(leader, 0);
        leader.taken.forEach(
                command -> outcomes.ended(CommandAt.of(command), ClientMessage.Status.SESSION_EXPIRED, Bytes.EMPTY));

        assertThat(mayHaveBeenApplied(before)).isTrue();
        assertThat(mayHaveBeenApplied(behind)).isFalse();
    }

    @Test
    void a_node_is_not_idle_until_its_call_completes() {
        added();
        assertThat(proposals.isIdle()).isFalse();
        openSession();
        proposals.submit(leader, 0);
        assertThat(proposals.isIdle()).isFalse();
        outcomes.ended(CommandAt.of(leader.taken.get(0)), ClientMessage.Status.OK, Bytes.utf8("done"));
        assertThat(proposals.isIdle()).isTrue();
    }

    @Test
    void a_full_disk_fails_only_the_calls_that_have_not_been_sent() {
        ProposeCall<String> left = added();
        openSession();
        proposals.submit(leader, 0);
        ProposeCall<String> here = added();
        proposals.refuse(() -> new PaxosException.DiskFull("no room"));

        assertThat(here.future()).isCompletedExceptionally();
        assertThat(left.future()).isNotDone();
    }

    private static boolean mayHaveBeenApplied(ProposeCall<?> call) {
        try {
            call.future().join();
            throw new AssertionError("the call did not fail");
        } catch (CompletionException e) {
            assertThat(e).hasCauseInstanceOf(PaxosException.SessionExpired.class);
            return e.getCause() instanceof PaxosException cause && cause.mayHaveBeenApplied();
        }
    }

    private void wait(int from, int to) {
        for (long now = from * RETRY_NANOS; now <= to * RETRY_NANOS; now += RETRY_NANOS / 10) {
            leader.nowNanos = now;
            proposals.retry(now);
            proposals.submit(leader, now);
        }
    }

    private WeakReference<byte[]> addOne() {
        assertThat(requestBudget.enter(1, 10)).isTrue();
        byte[] payload = new byte[10];
        proposals.add(new ProposeCall<>(requestBudget, Bytes.wrap(payload), Codec.utf8(), 1_000, null));
        return new WeakReference<>(payload);
    }

    @Test
    @Timeout(60)
    void calls_that_expire_while_there_is_no_leader_are_not_retained() {
        PendingProposals.Target nobody = new PendingProposals.Target() {
            @Override
            public boolean exists() {
                return false;
            }

            @Override
            public void send(Command command, @Nullable ProposeCall<?> call) {
                throw new AssertionError("there is no leader");
            }
        };
        WeakReference<byte[]> unnumbered = addOne();
        proposals.checkTimeouts(2_000);
        Garbage.await(unnumbered);
        WeakReference<byte[]> unsent = addOne();
        openSession();
        proposals.submit(nobody, 0);
        proposals.checkTimeouts(2_000);
        Garbage.await(unsent);
        assertThat(requestBudget.bytes()).isZero();
    }

    @Test
    @Timeout(60)
    void a_completed_call_is_not_retained() {
        WeakReference<byte[]> answered = addOne();
        openSession();
        proposals.submit(leader, 0);
        leader.taken.clear();
        outcomes.ended(
                CommandAt.of(new Command(Command.Kind.APPLY, SESSION, 1, 1, Bytes.EMPTY)),
                ClientMessage.Status.OK,
                Bytes.utf8("done"));
        Garbage.await(answered);
        assertThat(requestBudget.bytes()).isZero();
    }
}
