package dev.multipaxos.runtime.state.clock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.WireException;
import java.util.List;
import org.junit.jupiter.api.Test;

class SessionRefreshTest {
    private static final int TWO_COMMANDS = 2 * Commands.OVERHEAD_BYTES;

    private final SessionRefresh sessionRefresh = new SessionRefresh(() -> 500, () -> {});

    /**
     * A refresh batch holds keep-alives, each of which keeps one session from expiring. The batch is complete if it
     * covers every session, and its timestamp is then allowed to jump ahead by any amount. If a batch wrongly counted
     * as complete, the missing sessions would expire.
     */
    @Test
    void a_refresh_batch_is_complete_only_if_every_session_fits_into_it() throws WireException {
        sessionRefresh.begin(500);
        sessionRefresh.onOpenSessions(List.of(7L, 8L, 9L));
        assertThat(sessionRefresh.canRenewAll(TWO_COMMANDS + Commands.OVERHEAD_BYTES))
                .isTrue();
        assertThat(sessionRefresh.canRenewAll(TWO_COMMANDS)).isFalse();
        assertThat(Commands.count(sessionRefresh.take(TWO_COMMANDS))).isEqualTo(2);
        sessionRefresh.proposed(1);
        assertThat(sessionRefresh.finish(1)).isEqualTo(SessionRefresh.NONE);
        assertThat(sessionRefresh.canRenewAll(TWO_COMMANDS))
                .as("the remainder does not cover all sessions")
                .isFalse();
        assertThat(Commands.count(sessionRefresh.take(TWO_COMMANDS))).isOne();
        sessionRefresh.proposed(2);
        assertThat(sessionRefresh.finish(2)).isEqualTo(500);
    }
}
