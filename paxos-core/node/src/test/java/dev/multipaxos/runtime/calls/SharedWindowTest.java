package dev.multipaxos.runtime.calls;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SharedWindowTest {
    private static final long MILLI = 1_000_000;
    private static final int SLOT_BYTES = 300_000;

    private final List<String> proposals = new ArrayList<>();
    private final List<SharedWindow> activated = new ArrayList<>();
    private boolean haveLeft;
    private long nowNanos;
    private final SharedWindow window = new SharedWindow((sentNanos, bytes) -> haveLeft, activated::add);

    /** A group that always has commands to propose. */
    private final class Group {
        private final String name;
        private final SharedWindow.User user;
        private long proposed;
        private long chosen;

        Group(String name) {
            this.name = name;
            this.user = new SharedWindow.User(() -> chosen, this::propose, window);
        }

        void propose() {
            while (user.admit(nowNanos) > 0) {
                user.onProposed(++proposed, SLOT_BYTES, nowNanos);
                proposals.add(name);
            }
        }
    }

    private void pass(long millis) {
        nowNanos += millis * MILLI;
        window.turn(nowNanos);
    }

    @Test
    void groups_take_turns_on_a_full_link() {
        List<Group> groups = List.of(new Group("a"), new Group("b"), new Group("c"));
        groups.forEach(Group::propose);

        for (int round = 0; round < 6; round++) {
            groups.forEach(group -> group.chosen = group.proposed);
            pass(round == 0 ? 1_000 : 5_000);
        }

        assertThat(proposals).startsWith("a", "a", "b", "c", "a");
        assertThat(activated).containsExactly(window);
    }

    @Test
    void a_slot_without_votes_holds_up_the_other_groups_only_while_it_is_in_transit() {
        new SharedWindow.User(() -> 0, () -> {}, window).onProposed(1, SLOT_BYTES, nowNanos);
        new Group("healthy").propose();
        pass(10_000);
        assertThat(proposals).isEmpty();

        haveLeft = true;
        pass(1);

        assertThat(proposals).containsExactly("healthy");
    }
}
