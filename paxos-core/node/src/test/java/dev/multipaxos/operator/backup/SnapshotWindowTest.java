package dev.multipaxos.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SnapshotWindowTest {
    private static final long LARGE = 100 << 20;

    private final SnapshotWindow window = new SnapshotWindow();

    private List<Integer> request() {
        return IntStream.range(0, 1_000).filter(window::tryRequest).boxed().toList();
    }

    private int copyAll(long bytes) {
        List<Integer> groups = request();
        groups.forEach(group -> assertThat(window.tryCopy(group, bytes)).isTrue());
        groups.forEach(window::end);
        return groups.size();
    }

    @Test
    void large_snapshots_are_requested_one_at_a_time() {
        assertThat(IntStream.range(0, 5).map(round -> copyAll(LARGE))).containsOnly(1);
    }

    @Test
    void the_window_doubles_while_the_snapshots_are_small() {
        assertThat(IntStream.range(0, 6).map(round -> copyAll(1_000))).containsExactly(1, 2, 4, 8, 16, 32);
    }

    @Test
    void only_one_of_several_unexpectedly_large_snapshots_is_copied() {
        copyAll(1_000);
        copyAll(1_000);
        List<Integer> groups = request();

        assertThat(groups).map(group -> window.tryCopy(group, LARGE)).containsExactly(true, false, false, false);

        groups.forEach(window::end);
        assertThat(request()).hasSize(1);
    }
}
