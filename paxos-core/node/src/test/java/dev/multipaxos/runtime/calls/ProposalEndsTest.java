package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.sender.ClientSession;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests how an application's call completes, and which commands are sent to a remote leader until then. */
class ProposalEndsTest {
    private static final long BEGUN = 7_000_000_000_000L; // A monotonic clock need not start at 0.
    private static final long RETRY_NANOS = 1_000;
    private static final long THIRD_OF_TIMEOUT_NANOS = SessionRules.STANDARD.timeoutMillis() * 1_000_000 / 3;
    private static final long NONCE = -5;
    private static final long SESSION = 77;
    private static final long FORWARD = 3;

    /** A leader that receives all commands in one forwarded message and never responds. */
    private final class Leader implements PendingProposals.Target {
        @Override
        public boolean exists() {
            return true;
        }

        @Override
        public void send(Command command, @Nullable ProposeCall<?> call) {
            sent.add(command);
            if (call != null) {
                call.forwarded(FORWARD, BEGUN + nanos);
            }
        }
    }

    private final Mailbox<CallEvents> mailbox = new Mailbox<>(10_000);
    private final ClientSession<ProposeCall<?>> session = new ClientSession<>(SessionRules.STANDARD.window());
    private final PendingProposals proposals =
            new PendingProposals(session, () -> NONCE, RETRY_NANOS, SessionRules.STANDARD, BEGUN);
    private final CallOutcomes outcomes =
            new CallOutcomes(new ProposalOutcomes(session, mailbox), new ClientOutcomes(1_000, 1_000, mailbox));
    private final RequestBudget requestBudget = new RequestBudget(100, 1_000);
    private final Bookmark bookmark = new Bookmark();
    private final List<Command> sent = new ArrayList<>();
    private long nanos; // The time since BEGUN.

    private ProposeCall<String> add(long deadline) {
        assertThat(requestBudget.enter(1, 1)).isTrue();
        ProposeCall<String> call =
                new ProposeCall<>(requestBudget, Bytes.utf8("x"), Codec.utf8(), BEGUN + deadline, bookmark);
        proposals.add(call);
        return call;
    }

    /** {@return the commands that an iteration of the event loop sends at the given time} */
    private List<Command> turn(long at) {
        nanos = at;
        sent.clear();
        proposals.submit(new Leader(), BEGUN + at);
        return List.copyOf(sent);
    }

    /** {@return the first call, after it has been sent as command 1 of a newly opened session} */
    private ProposeCall<String> sendFirstCall(long deadline) {
        ProposeCall<String> call = add(deadline);
        assertThat(turn(0)).extracting(Command::kind).containsExactly(Command.Kind.OPEN);
        proposals.onOpened(NONCE, SESSION);
        assertThat(turn(0)).containsExactly(command(1, 1));
        return call;
    }

    private static Command command(long sequence, long floor) {
        return new Command(Command.Kind.APPLY, SESSION, sequence, floor, Bytes.utf8("x"));
    }

    private void end(Command command, Status status) {
        outcomes.ended(CommandAt.of(command), status, Bytes.utf8("answered"));
    }

    private static void assertFailed(ProposeCall<?> call, Class<? extends PaxosException> how) {
        assertThat(call.future()).isCompletedExceptionally();
        assertThatThrownBy(call.future()::join).hasCauseInstanceOf(how);
    }

    /** A bookmark records the last slot that the caller has seen. */
    @Test
    void a_result_advances_the_bookmark_and_is_acknowledged_with_the_next_command() {
        ProposeCall<String> call = sendFirstCall(100);
        outcomes.executes(12);
        end(command(1, 1), Status.OK);
        assertThat(call.future()).isCompletedWithValue("answered");
        assertThat(call.mayBeInSkippedSlots()).isFalse();
        assertThat(bookmark.slot()).isEqualTo(12);
        assertThat(outcomes.respondedUpTo()).isEqualTo(12);
        assertThat(mailbox.drain()).as("the session stays open").isEmpty();
        add(100);
        assertThat(turn(1)).containsExactly(command(2, 2));
    }

    @Test
    void the_loop_is_notified_only_when_its_own_session_opens_or_expires() {
        add(100);
        Command open = turn(0).get(0);
        end(new Command(Command.Kind.OPEN, NONCE - 1, 0, 0, Bytes.EMPTY), Status.OK);
        assertThat(mailbox.drain()).isEmpty();
        end(open, Status.OK);
        assertThat(mailbox.drain()).hasSize(1);
        proposals.onOpened(NONCE, SESSION);
        end(new Command(Command.Kind.KEEP_ALIVE, SESSION + 1, 0, 0, Bytes.EMPTY), Status.SESSION_EXPIRED);
        assertThat(mailbox.drain()).isEmpty();
        end(new Command(Command.Kind.KEEP_ALIVE, SESSION, 0, 0, Bytes.EMPTY), Status.SESSION_EXPIRED);
        assertThat(mailbox.drain()).hasSize(1);
    }

    @Test
    void each_call_fails_at_its_own_deadline_with_an_unknown_outcome_only_if_it_was_sent() {
        ProposeCall<String> left = sendFirstCall(100);
        ProposeCall<String> here = add(200);
        assertThat(proposals.checkTimeouts(BEGUN + 99)).isFalse();
        assertThat(left.future()).isNotDone();
        assertThat(proposals.checkTimeouts(BEGUN + 100)).isTrue();
        assertFailed(left, PaxosException.OutcomeUnknown.class);
        assertThat(here.future()).isNotDone();
        assertThat(proposals.nanosToDeadline(BEGUN + 100)).isEqualTo(100);
        proposals.checkTimeouts(BEGUN + 200);
        assertFailed(here, PaxosException.Unavailable.class);
        assertThat(proposals.isIdle()).isTrue();
    }

    @Test
    void a_call_refused_by_the_leader_is_retried_after_a_delay_and_counts_as_never_sent() {
        ProposeCall<String> call = sendFirstCall(100);
        proposals.forwardRefused(FORWARD, BEGUN + 50);
        assertThat(turn(49)).isEmpty();
        assertThat(turn(50)).containsExactly(command(1, 1));
        proposals.forwardRefused(FORWARD, BEGUN + 150);
        proposals.checkTimeouts(BEGUN + 100);
        assertFailed(call, PaxosException.Unavailable.class);
    }

    @Test
    void a_new_leader_immediately_receives_each_pending_command_once() {
        sendFirstCall(100);
        proposals.forwardRefused(FORWARD, BEGUN + 50);
        add(100);
        assertThat(turn(1)).containsExactly(command(2, 1));
        proposals.leaderChanged();
        assertThat(turn(2)).containsExactly(command(1, 1), command(2, 1));
    }

    @Test
    void a_command_is_resent_after_the_retry_interval_and_then_after_twice_the_interval() {
        sendFirstCall(100 * RETRY_NANOS);
        List<Long> again = new ArrayList<>();
        for (long at = 1; at < 4 * RETRY_NANOS; at++) {
            proposals.retry(BEGUN + at);
            if (!turn(at).isEmpty()) {
                again.add(at);
            }
        }
        assertThat(again).containsExactly(RETRY_NANOS + 1, 3 * RETRY_NANOS + 2);
    }

    @Test
    void a_loop_that_sleeps_until_the_due_time_misses_no_pause_retry_or_deadline() {
        proposals.letSessionLapse();
        ProposeCall<String> call = sendFirstCall(2 * RETRY_NANOS);
        proposals.forwardRefused(FORWARD, BEGUN + 50);
        turn(0);

        List<Long> sentAt = new ArrayList<>();
        while (!call.isDone()) {
            long dueNanos = proposals.dueInNanos(BEGUN + nanos);
            assertThat(dueNanos).isPositive();
            long at = nanos + dueNanos;
            proposals.checkTimeouts(BEGUN + at);
            proposals.retry(BEGUN + at);
            if (!turn(at).isEmpty()) {
                sentAt.add(at);
            }
        }

        assertThat(sentAt).containsExactly(50L, 50 + RETRY_NANOS + RETRY_NANOS / 4);
        assertThat(nanos).isEqualTo(2 * RETRY_NANOS);
        assertThat(proposals.dueInNanos(BEGUN + nanos)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void a_full_disk_fails_a_call_that_was_sent_but_refused_by_the_leader() {
        ProposeCall<String> numbered = sendFirstCall(100);
        proposals.forwardRefused(FORWARD, BEGUN + 50);
        add(100);
        proposals.refuse(() -> new PaxosException.DiskFull("no room"));
        assertFailed(numbered, PaxosException.DiskFull.class);
        assertThat(proposals.isIdle()).isTrue();
    }

    @Test
    void a_keep_alive_is_sent_after_a_session_is_idle_for_a_third_of_its_timeout() {
        sendFirstCall(100);
        end(command(1, 1), Status.OK);
        add(100);
        turn(10);
        end(command(2, 2), Status.OK);
        assertThat(turn(10 + THIRD_OF_TIMEOUT_NANOS)).isEmpty();
        assertThat(turn(11 + THIRD_OF_TIMEOUT_NANOS))
                .containsExactly(new Command(Command.Kind.KEEP_ALIVE, SESSION, 0, 3, Bytes.EMPTY));
    }

    @Test
    void no_keep_alive_is_sent_if_the_session_is_allowed_to_expire_and_the_next_call_opens_a_new_session() {
        proposals.letSessionLapse();
        sendFirstCall(100);
        end(command(1, 1), Status.OK);
        assertThat(turn(1 + THIRD_OF_TIMEOUT_NANOS)).isEmpty();
        add(2 * THIRD_OF_TIMEOUT_NANOS);
        assertThat(turn(2 + THIRD_OF_TIMEOUT_NANOS)).extracting(Command::kind).containsExactly(Command.Kind.OPEN);
    }

    @Test
    void a_lost_session_fails_its_calls_and_the_next_call_opens_a_new_one() {
        ProposeCall<String> call = sendFirstCall(100);
        proposals.onLost(SESSION);
        assertFailed(call, PaxosException.SessionExpired.class);
        add(100);
        assertThat(turn(1)).extracting(Command::kind).containsExactly(Command.Kind.OPEN);
    }
}
