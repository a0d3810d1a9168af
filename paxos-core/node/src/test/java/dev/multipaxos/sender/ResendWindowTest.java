package dev.multipaxos.sender;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests which commands a session sends after the log has deferred some of them. */
class ResendWindowTest {
    private record Call(long sequence) implements NumberedCall {}

    private final ClientSession<Call> session = new ClientSession<>(128);
    private final ResendWindow window = new ResendWindow(session);

    ResendWindowTest() {
        session.opened(0, 7);
        LongStream.rangeClosed(1, 100).forEach(sequence -> session.add(new Call(sequence)));
    }

    private void end(long first, long last) {
        LongStream.rangeClosed(first, last).forEach(sequence -> session.remove(new Call(sequence)));
    }

    private long lastAllowed() {
        return LongStream.rangeClosed(session.floor(), 101)
                .filter(window::allows)
                .max()
                .orElseThrow();
    }

    @Test
    void commands_behind_a_gap_wait_until_the_floor_has_passed_it() {
        end(1, 20);
        end(25, 25);
        end(30, 30);
        window.begin();
        assertThat(window.allows(24)).isTrue();
        assertThat(window.allows(26)).isFalse();

        end(21, 24);
        assertThat(window.allows(29)).isTrue();
        assertThat(window.allows(31)).isFalse();
    }

    @Test
    void the_window_follows_the_progress_between_deferrals() {
        end(1, 60);
        window.begin();
        assertThat(lastAllowed()).isEqualTo(101);

        end(61, 63);
        window.begin();
        assertThat(lastAllowed()).isEqualTo(69);

        end(64, 69);
        assertThat(lastAllowed()).isEqualTo(81);
    }
}
