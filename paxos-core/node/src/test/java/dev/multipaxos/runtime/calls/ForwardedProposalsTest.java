package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ForwardedProposalsTest {

    private static final int MEGABYTE = 1 << 20;

    private final ForwardedProposals forwardedProposals = new ForwardedProposals();
    private final RequestBudget requestBudget = new RequestBudget(1_000, 1_000L * MEGABYTE);

    private ProposeCall<Bytes> call() {
        return new ProposeCall<>(requestBudget, Bytes.wrap(new byte[MEGABYTE]), Codec.bytes(), Long.MAX_VALUE, null);
    }

    private ProposeCall<Bytes> sent() {
        ProposeCall<Bytes> call = call();
        assertThat(forwardedProposals.add(call)).isTrue();
        call.forwarded(1, 0);
        return call;
    }

    @Test
    void forwarded_bytes_are_limited_and_completed_calls_free_capacity() {
        ProposeCall<Bytes> first = sent();
        for (int i = 1; i < 8; i++) {
            sent();
        }
        ProposeCall<Bytes> next = call();
        assertThat(forwardedProposals.add(next)).isFalse();
        assertThat(forwardedProposals.add(first)).as("again").isTrue();

        forwardedProposals.forgetEnded();
        assertThat(forwardedProposals.add(next)).isFalse();
        first.expire();
        forwardedProposals.forgetEnded();
        assertThat(forwardedProposals.add(next)).isTrue();
    }

    @Test
    void a_refusal_or_a_leader_change_frees_forwarding_capacity() {
        ProposeCall<Bytes> refused = sent();
        for (int i = 1; i < 8; i++) {
            sent();
        }
        refused.forwardRefused(0);
        forwardedProposals.forgetEnded();
        sent();
        assertThat(forwardedProposals.add(call())).isFalse();
        forwardedProposals.clear();
        sent();
    }

    @Test
    void a_completed_call_frees_capacity_once_and_calls_resent_to_a_new_leader_count_again() {
        sent().expire();
        List<ProposeCall<Bytes>> open = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            forwardedProposals.forgetEnded();
            open.add(sent());
        }
        assertThat(forwardedProposals.add(call())).isFalse();
        forwardedProposals.clear();
        assertThat(open).allMatch(forwardedProposals::add);
        assertThat(forwardedProposals.add(call())).isFalse();
    }
}
