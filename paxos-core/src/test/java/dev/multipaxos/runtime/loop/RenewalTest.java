package dev.multipaxos.runtime.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.WireException;
import java.util.List;
import org.junit.jupiter.api.Test;

class RenewalTest {
    private static final int TWO_COMMANDS = 2 * Commands.OVERHEAD_BYTES;

    private final Renewal renewal = new Renewal(() -> 500, () -> {});

    /** A batch that counts as complete may carry any timestamp, so a session that is missing from it would expire. */
    @Test
    void a_refresh_batch_is_complete_only_if_every_session_fits_into_it() throws WireException {
        renewal.begin(500);
        renewal.onOpenSessions(List.of(7L, 8L, 9L));
        assertThat(renewal.isWhole(TWO_COMMANDS + Commands.OVERHEAD_BYTES)).isTrue();
        assertThat(renewal.isWhole(TWO_COMMANDS)).isFalse();
        assertThat(Commands.count(renewal.take(TWO_COMMANDS))).isEqualTo(2);
        renewal.proposed(1);
        assertThat(renewal.finish(1)).isEqualTo(Renewal.NONE);
        assertThat(renewal.isWhole(TWO_COMMANDS))
                .as("the remainder does not cover all sessions")
                .isFalse();
        assertThat(Commands.count(renewal.take(TWO_COMMANDS))).isOne();
        renewal.proposed(2);
        assertThat(renewal.finish(2)).isEqualTo(500);
    }
}
