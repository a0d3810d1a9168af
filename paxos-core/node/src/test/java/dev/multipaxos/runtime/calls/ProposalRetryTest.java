package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.sender.ClientSession;
import dev.multipaxos.wire.Command;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests local commands over hundreds of failures. The retry delays must stay correct. So must the window (the range of
 * a session's pending sequence numbers) and the budgets (the limits on pending and forwarded requests).
 */
class ProposalRetryTest implements PendingProposals.Target {

    private static final int FAILURES = 300;
    private static final long RETRY_NANOS = 1_000;
    private static final int WINDOW = 16;
    private static final long NONCE = -1;

    private long now = Long.MAX_VALUE - 100 * RETRY_NANOS; // The clock overflows during the test.
    private final ClientSession<ProposeCall<?>> session = new ClientSession<>(WINDOW);
    private final PendingProposals proposals =
            new PendingProposals(session, () -> NONCE, RETRY_NANOS, SessionRules.STANDARD, now);
    private final RequestBudget requestBudget = new RequestBudget(100, Long.MAX_VALUE);
    private final List<Command> sent = new ArrayList<>();
    private long forward;

    @Override
    public boolean exists() {
        return true;
    }

    @Override
    public void send(Command command, @Nullable ProposeCall<?> call) {
        sent.add(command);
        if (call != null) {
            call.forwarded(forward, now);
        }
    }

    private ProposeCall<Bytes> call(Bytes payload) {
        assertThat(requestBudget.enter(1, payload.length())).isTrue();
        return new ProposeCall<>(requestBudget, payload, Codec.bytes(), now + 1_000_000 * RETRY_NANOS, null);
    }

    /** {@return the commands that an iteration of the event loop sends after the given delay} */
    private List<Command> turnAfter(long nanos) {
        now += nanos;
        forward++;
        sent.clear();
        proposals.retry(now);
        proposals.submit(this, now);
        return sent;
    }

    private void assertRetriesWithBackoff(int count) {
        Command first = turnAfter(0).get(0);
        for (int failures = 0; failures < count; failures++) {
            assertThat(turnAfter(RETRY_NANOS * (long) Math.min(Math.pow(2, failures), 32)))
                    .isEmpty();
            assertThat(turnAfter(1)).containsExactly(first);
        }
    }

    @Test
    void the_retry_backoff_is_capped_at_32_intervals_and_resets_for_a_new_session() {
        for (long id = 1; id <= 2; id++) {
            proposals.add(call(Bytes.utf8("x")));
            assertRetriesWithBackoff(FAILURES); // These are the retries of the request that opens the session.

            proposals.onOpened(NONCE, id);
            assertRetriesWithBackoff(FAILURES);

            proposals.onLost(id);
        }
    }

    @Test
    void a_command_that_was_refused_hundreds_of_times_counts_as_never_sent() {
        ProposeCall<Bytes> call = call(Bytes.utf8("x"));
        proposals.add(call);
        turnAfter(0);
        proposals.onOpened(NONCE, 1);

        for (int failures = 0; failures < FAILURES; failures++) {
            assertThat(turnAfter(1)).hasSize(1);
            proposals.forwardRefused(forward, now + RETRY_NANOS);
            proposals.forwardRefused(forward, now + RETRY_NANOS);
            assertThat(turnAfter(RETRY_NANOS - 1)).isEmpty();
        }

        assertThat(call.submissions()).isZero();
    }

    @Test
    void the_window_and_the_budget_are_exact_after_hundreds_of_lost_sessions_and_leaders() {
        for (long id = 1; id <= FAILURES; id++) {
            for (int i = requestBudget.count(); i < WINDOW + 3; i++) {
                proposals.add(call(Bytes.utf8("x")));
            }
            turnAfter(0);
            proposals.onOpened(NONCE, id);
            assertThat(turnAfter(0)).hasSize(WINDOW);
            proposals.leaderChanged();
            assertThat(turnAfter(0)).hasSize(WINDOW);
            proposals.leaderChanged();

            proposals.onLost(id);

            assertThat(requestBudget.count())
                    .as("calls that waited for the window")
                    .isEqualTo(3);
            assertThat(requestBudget.bytes()).isEqualTo(3);
        }
    }

    @Test
    void the_forwarding_budget_is_exact_after_hundreds_of_calls_have_expired_or_been_returned() {
        ForwardedProposals forwardedProposals = new ForwardedProposals();
        Bytes megabyte = Bytes.wrap(new byte[1 << 20]);

        for (int round = 0; round < FAILURES; round++) {
            List<ProposeCall<Bytes>> calls = new ArrayList<>();
            for (int i = 0; i < 9; i++) {
                ProposeCall<Bytes> call = call(megabyte);
                calls.add(call);
                call.forwarded(1, now);
                assertThat(forwardedProposals.add(call)).isEqualTo(i < 8);
                assertThat(forwardedProposals.add(call)).as("a retry").isEqualTo(i < 8);
            }
            switch (round % 3) {
                case 0 -> calls.forEach(ProposeCall::expire);
                case 1 -> calls.forEach(ProposeCall::markForResend);
                default -> forwardedProposals.clear();
            }
            forwardedProposals.forgetEnded();
            calls.forEach(ProposeCall::expire);
            forwardedProposals.forgetEnded();
        }

        assertThat(requestBudget.bytes()).isZero();
    }
}
