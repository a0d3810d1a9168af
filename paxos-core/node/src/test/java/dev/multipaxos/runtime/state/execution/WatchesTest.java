package dev.multipaxos.runtime.state.execution;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.StateMachine;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests watches, which are queries that run again after a change that may affect their results. */
class WatchesTest {

    private record At(long slot, Instant logTime) implements StateMachine.Context {}

    private static final At AT = new At(7, Instant.EPOCH);

    private final Watches watches = new Watches();
    private final List<String> asked = new ArrayList<>();

    private Watches.WatchedQuery watchedQuery(String name, boolean again) {
        return at -> {
            asked.add(name);
            return again;
        };
    }

    @Test
    void a_watch_is_evaluated_when_its_topic_may_have_changed() {
        watches.add("a", watchedQuery("about a", true));
        watches.add("b", watchedQuery("about b", true));
        watches.add(null, watchedQuery("about all", true));
        Turns.reevaluate(watches, AT);
        assertThat(asked).as("nothing has changed").isEmpty();

        watches.changed("a");
        watches.changed("a");
        Turns.reevaluate(watches, AT);
        Turns.reevaluate(watches, AT);
        assertThat(asked).containsExactlyInAnyOrder("about a", "about all");

        asked.clear();
        watches.changed("c");
        watches.changed(null);
        Turns.reevaluate(watches, AT);
        assertThat(asked).containsExactlyInAnyOrder("about a", "about b", "about all");
    }

    @Test
    void a_completed_or_removed_watch_is_not_retained() {
        Watches.WatchedQuery forgotten = watchedQuery("forgotten", true);
        watches.add("a", watchedQuery("answered", false));
        watches.add("b", forgotten);
        watches.remove("b", forgotten);
        watches.remove("b", forgotten);
        watches.changed(null);
        Turns.reevaluate(watches, AT);
        assertThat(asked).containsExactly("answered");
        assertThat(watches.isEmpty()).isTrue();
    }
}
