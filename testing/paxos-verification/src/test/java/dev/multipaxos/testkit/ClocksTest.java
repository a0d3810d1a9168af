package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.node.SteppedNode;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs a complete node on fake clocks, and checks the log time after a clock was wrong or paused. */
class ClocksTest {

    private static final long DAY = Duration.ofDays(1).toMillis();

    /** Returns the log time for every command. */
    private static final class Clock implements StateMachine<Long, Long> {
        @Override
        public Long apply(Context at, Long command) {
            return at.logTime().toEpochMilli();
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private long wall = 1_700_000_000_000L;
    private long nanos;
    private MemoryStorage storage = new MemoryStorage();
    private SteppedNode<Long, Long> node = start();

    private SteppedNode<Long, Long> start() {
        TimeSource time = new TimeSource() {
            @Override
            public long nanoTime() {
                return nanos;
            }

            @Override
            public long currentTimeMillis() {
                return wall;
            }
        };
        MemberOptions options = new MemberOptions();
        options.id = 1;
        options.membership = Membership.of("1=one:1");
        options.bind = "one:1";
        options.storage = storage;
        options.transport = new LocalNetwork(1).transport(1);
        try {
            return SteppedNode.start(
                    new NodeSettings<>(options, new NodeListener() {}, new Clock(), Codec.int64(), Codec.int64()),
                    new Wiring() {
                        @Override
                        public TimeSource time() {
                            return time;
                        }
                    });
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private void restart() {
        stop();
        storage = storage.crash();
        node = start();
    }

    @AfterEach
    void stop() {
        try {
            node.close();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    /** Advances the clocks tick by tick. The disk and the state machine finish all pending work in each tick. */
    private void run(long millis) {
        for (long left = millis; left > 0; left -= 10) {
            wall += 10;
            nanos += 10_000_000;
            node.turn();
            try {
                while (node.hasRecords() || node.hasChosen() || node.hasEvents()) {
                    node.write();
                    node.sync();
                    node.execute(Integer.MAX_VALUE);
                    node.turn();
                }
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        }
    }

    private long logTime() {
        CompletableFuture<Long> answer = node.propose(0L, Duration.ofSeconds(10));
        for (int i = 0; i < 1_000 && !answer.isDone(); i++) {
            run(10);
        }
        return answer.join();
    }

    @Test
    void log_time_keeps_advancing_after_one_start_with_a_clock_100_days_ahead() {
        run(1_000);
        wall += 100 * DAY;
        restart();
        long ahead = logTime();
        assertThat(ahead).isBetween(wall - 100, wall);
        wall -= 100 * DAY;
        restart();
        long before = logTime();
        assertThat(before).isBetween(ahead, ahead + 5_000);
        run(10_000);
        assertThat(logTime() - before).isBetween(8_900L, 9_200L);
    }

    @Test
    @Tag("slow")
    void log_time_catches_up_within_minutes_after_an_idle_node_was_suspended_for_hours() {
        long before = logTime();
        wall += DAY / 3;
        run(1_000);
        assertThat(logTime() - before).as("log time catches up gradually").isLessThan(DAY / 24);
        run(Duration.ofMinutes(10).toMillis());
        assertThat(logTime()).isBetween(wall - 100, wall);
    }

    @Test
    void log_time_is_correct_immediately_after_a_long_shutdown() {
        logTime();
        wall += 100 * DAY;
        restart();
        assertThat(logTime()).isBetween(wall - 100, wall);
    }
}
