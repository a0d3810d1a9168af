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
    void some_megabytes_are_with_the_leader_and_more_follow_when_calls_have_ended() {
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
    void what_a_leader_refused_is_not_with_it_nor_is_anything_with_the_next_one() {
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
    void what_has_ended_makes_room_once_and_what_is_sent_to_the_next_leader_counts_again() {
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
