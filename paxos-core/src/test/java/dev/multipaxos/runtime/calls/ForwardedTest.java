package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.loop.Room;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ForwardedTest {

    private static final int MEGABYTE = 1 << 20;

    private final Forwarded forwarded = new Forwarded();
    private final Room room = new Room(1_000, 1_000L * MEGABYTE);

    private ProposeCall<Bytes> call() {
        return new ProposeCall<>(room, Bytes.wrap(new byte[MEGABYTE]), Codec.bytes(), Long.MAX_VALUE);
    }

    private ProposeCall<Bytes> sent() {
        ProposeCall<Bytes> call = call();
        assertThat(forwarded.add(call)).isTrue();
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
        assertThat(forwarded.add(next)).isFalse();
        assertThat(forwarded.add(first)).as("again").isTrue();

        forwarded.forgetEnded();
        assertThat(forwarded.add(next)).isFalse();
        first.expire();
        forwarded.forgetEnded();
        assertThat(forwarded.add(next)).isTrue();
    }

    @Test
    void a_refusal_or_a_leader_change_frees_forwarding_capacity() {
        ProposeCall<Bytes> refused = sent();
        for (int i = 1; i < 8; i++) {
            sent();
        }
        refused.forwardRefused(0);
        forwarded.forgetEnded();
        sent();
        assertThat(forwarded.add(call())).isFalse();
        forwarded.clear();
        sent();
    }

    @Test
    void a_completed_call_frees_capacity_once_and_calls_resent_to_a_new_leader_count_again() {
        sent().expire();
        List<ProposeCall<Bytes>> open = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            forwarded.forgetEnded();
            open.add(sent());
        }
        assertThat(forwarded.add(call())).isFalse();
        forwarded.clear();
        assertThat(open).allMatch(forwarded::add);
        assertThat(forwarded.add(call())).isFalse();
    }
}
