package dev.multipaxos.runtime.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.execution.AgreedLevels;
import dev.multipaxos.wire.FoundingRecord;
import dev.multipaxos.wire.FoundingRecord.Founder;
import dev.multipaxos.wire.FoundingRecordCodec;
import dev.multipaxos.wire.HelloCodec;
import dev.multipaxos.wire.Levels;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class RaisingTest {

    private static final FoundingRecord FOUNDING = new FoundingRecord(
            1,
            1_024,
            1 << 20,
            4 << 20,
            "majority",
            2,
            2,
            List.of(new Founder(1, "a:1"), new Founder(2, "b:2"), new Founder(3, "c:3")));

    private final Set<Integer> connected = new TreeSet<>();
    private boolean usesEvents;
    private final Handshake handshake = new Handshake(identity(1, 1, new Levels(1, 2, 0, 0)));
    private final AgreedLevels agreed = new AgreedLevels(1, new Levels(1, 9, 64 << 20, 128 << 20));

    private static NodeIdentity identity(int node, long life, Levels levels) {
        return NodeIdentity.of(node, FOUNDING, FoundingRecordCodec.encode(FOUNDING), node, life, life)
                .reading(levels);
    }

    private Raising raising(Levels own) {
        return new Raising(
                identity(1, 1, own), 64 << 10, 260 << 10, agreed, usesEvents, handshake, () -> Set.copyOf(connected));
    }

    private void greets(int node, long life, Levels levels) {
        Bytes hello = HelloCodec.encode(identity(node, life, levels).hello(1, 0, 0, 0));
        assertThat(handshake.judge(node, "", hello).node()).isEqualTo(node);
        connected.add(node);
    }

    private static Levels next(Raising raising) {
        raising.look();
        Levels raised = Levels.raisedBy(raising.next());
        return raised == null ? Levels.NONE : raised;
    }

    @Test
    void the_version_is_raised_to_the_lowest_supported_one_once_all_members_are_connected() {
        Raising raising = raising(new Levels(1, 3, 0, 0));
        greets(2, 1, new Levels(1, 2, 0, 0));
        assertThat(next(raising)).isEqualTo(Levels.NONE);
        greets(3, 1, new Levels(1, 4, 0, 0));
        connected.remove(2);
        assertThat(next(raising)).isEqualTo(Levels.NONE);
        connected.add(2);

        assertThat(next(raising)).isEqualTo(new Levels(1, 2, 0, 0));
        assertThat(next(raising)).as("already proposed").isEqualTo(Levels.NONE);

        raising.leaderChanged();
        assertThat(next(raising)).isEqualTo(new Levels(1, 2, 0, 0));
    }

    @Test
    void no_upgrade_is_proposed_if_a_member_does_not_support_levels_or_none_is_needed() {
        greets(2, 1, new Levels(1, 0, 0, 0));
        greets(3, 1, Levels.NONE);
        assertThat(next(raising(new Levels(1, 1, 0, 0)))).isEqualTo(Levels.NONE);

        greets(3, 2, new Levels(1, 0, 0, 0));
        assertThat(next(raising(new Levels(1, 0, 0, 0)))).isEqualTo(Levels.NONE);
    }

    @Test
    void timers_are_enabled_once_all_members_run_the_versions_of_a_leader_that_uses_them() {
        AgreedLevels known = new AgreedLevels(1, new Levels(Levels.KNOWN, 9, 0, 0));
        Levels own = new Levels(Levels.KNOWN, 2, 0, 0);
        Raising idle = new Raising(identity(1, 1, own), 1, 1, known, false, handshake, () -> Set.copyOf(connected));
        Raising raising = new Raising(identity(1, 1, own), 1, 1, known, true, handshake, () -> Set.copyOf(connected));
        greets(2, 1, own);
        greets(3, 1, new Levels(Levels.KNOWN, 1, 0, 0));
        assertThat(next(raising))
                .as("the application on node 3 may not support timers")
                .isEqualTo(new Levels(1, 1, 0, 0));
        greets(3, 2, new Levels(Levels.EVENTS.level() - 1, 2, 0, 0));
        assertThat(next(raising))
                .as("the library on node 3 does not support timers")
                .isEqualTo(new Levels(1, 2, 0, 0));
        greets(3, 3, own);
        assertThat(next(idle)).as("this leader does not use timers").isEqualTo(new Levels(1, 2, 0, 0));
        assertThat(next(raising)).isEqualTo(new Levels(Levels.EVENTS.level(), 2, 0, 0));
        assertThat(next(raising)).as("already proposed").isEqualTo(Levels.NONE);
    }

    @Test
    void limits_are_raised_to_the_lowest_ones_only_if_that_frame_size_fits_the_messages_of_all() {
        Raising raising = raising(new Levels(1, 0, 16 << 20, 64 << 20));
        greets(2, 1, new Levels(1, 0, 3 << 20, 8 << 20));
        greets(3, 1, new Levels(1, 0, (8 << 20) - 4_096, 8 << 20));
        assertThat(next(raising)).isEqualTo(new Levels(1, 0, 3 << 20, 8 << 20));

        greets(2, 2, new Levels(1, 0, (8 << 20) - 4_096, 8 << 20));
        assertThat(next(raising))
                .as("the frame has no headroom beyond the largest value")
                .isEqualTo(Levels.NONE);
    }

    @Test
    void a_level_upgrade_is_detected_in_accept_catch_up_and_promise_messages() {
        greets(2, 1, new Levels(1, 1, 0, 0));
        greets(3, 1, new Levels(1, 1, 0, 0));
        Raising raising = raising(new Levels(1, 1, 0, 0));
        Value value = new Value.Batch(0, raising.next());
        Levels raised = new Levels(1, 1, 0, 0);
        Ballot ballot = new Ballot(1, 1);

        assertThat(Raising.raisedBy(new Message.Accept(ballot, 1, value, 0))).isEqualTo(raised);
        assertThat(Raising.raisedBy(new Message.CatchUpReply(1, List.of(Value.NO_OP, value), 2)))
                .isEqualTo(raised);
        assertThat(Raising.raisedBy(new Message.Promise(
                        ballot, 1, 1, 1, List.of(new Message.Entry(1, ballot, value, false)), 0, 0)))
                .isEqualTo(raised);
        assertThat(Raising.raisedBy(new Message.Accept(ballot, 1, Value.NO_OP, 0)))
                .isNull();
    }

    @Test
    void identical_limits_on_all_members_need_no_frame_headroom() {
        Levels tight = new Levels(1, 0, (8 << 20) - 4_096, 8 << 20);
        greets(2, 1, tight);
        greets(3, 1, tight);
        assertThat(next(raising(tight))).isEqualTo(tight);
    }

    @Test
    void a_frame_with_exactly_the_required_headroom_is_sufficient() {
        Levels lowest = new Levels(1, 0, (8 << 20) - (260 << 10), 8 << 20);
        greets(2, 1, lowest);
        greets(3, 1, lowest);
        assertThat(next(raising(new Levels(1, 0, 16 << 20, 64 << 20)))).isEqualTo(lowest);
    }
}
