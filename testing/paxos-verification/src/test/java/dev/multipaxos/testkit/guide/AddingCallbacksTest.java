package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.StateMachine.Context;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Rolls out the releases that {@code docs/guide/timers.md} describes. Each restart replays the whole log. */
@SuppressWarnings("deprecation") // The earlier releases call session().
class AddingCallbacksTest {

    /** Records the session that it sees for each command. */
    private static class Seats extends Counter {
        final List<Long> buyers = new CopyOnWriteArrayList<>();
        final List<Long> released = new CopyOnWriteArrayList<>();
        private final ToLongFunction<Context> buyer;

        Seats(ToLongFunction<Context> buyer) {
            this.buyer = buyer;
        }

        @Override
        public Long apply(Context at, Long seat) {
            buyers.add(buyer.applyAsLong(at));
            return buyer.applyAsLong(at);
        }
    }

    private static final class WithCallback extends Seats {
        WithCallback(ToLongFunction<Context> buyer) {
            super(buyer);
        }

        @Override
        public void sessionEnded(Context at, long session) {
            if (at.version() >= 2) { // the version that added this callback
                release(session);
            }
        }

        private void release(long session) {
            released.add(session);
        }
    }

    private final Cluster cluster = new Cluster(3);

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void a_release_that_adds_the_first_callback_renames_the_call() {
        deploy(1, () -> new Seats(Context::session));
        long first = sell();

        deploy(2, () -> new WithCallback(Context::sessionId));

        assertThat(first).isNotZero();
        assertBuyers(first, sell());
    }

    @Test
    void a_release_that_adds_the_first_callback_and_keeps_the_call_does_not_start() {
        deploy(1, () -> new Seats(Context::session));
        long first = sell();
        cluster.node(1).close();
        cluster.crash(1);

        assertThatThrownBy(() -> cluster.start(1, new WithCallback(Context::session)))
                .hasMessageContaining("gives other responses than this member gave before");

        cluster.start(1, new Seats(Context::session));
        assertBuyers(first);
    }

    @Test
    void a_program_that_always_had_callbacks_renames_the_call_without_a_new_version() {
        deploy(2, () -> new WithCallback(Context::session));
        long first = sell();

        deploy(2, () -> new WithCallback(Context::sessionId));

        assertThat(first).isNotZero();
        assertBuyers(first, sell());
    }

    @Test
    void a_program_that_has_added_its_callbacks_switches_with_a_new_version() {
        deploy(1, () -> new Seats(at -> 0));
        sell();
        deploy(2, () -> new WithCallback(Context::session));
        long second = sell();

        deploy(
                3,
                () -> new WithCallback(at -> {
                    long session = at.version() >= 3 ? at.sessionId() : at.session();
                    return session;
                }));
        long third = sell();

        assertThat(List.of(second, third)).doesNotContain(0L);
        assertBuyers(0L, second, third);
    }

    /** Starts or restarts the members one at a time, and waits until the cluster has reached the version. */
    private void deploy(int version, Supplier<Seats> release) {
        cluster.customizer = (id, builder) -> builder.version(version);
        for (int id = 1; id <= 3; id++) {
            if (cluster.nodes.containsKey(id)) {
                cluster.crash(id);
            }
            cluster.start(id, release.get());
        }
        Cluster.awaitBootstrapped(cluster.node(1), cluster.node(2), cluster.node(3));
        Cluster.await(() -> cluster.node(1).status().membership().version() == version);
    }

    private long sell() {
        return cluster.node(1).propose(1L).join();
    }

    private void assertBuyers(Long... sessions) {
        for (int id = 1; id <= 3; id++) {
            assertThat(cluster.node(id)
                            .reader(Seats.class)
                            .read(Consistency.LINEARIZABLE, seats -> List.copyOf(seats.buyers))
                            .join())
                    .containsExactly(sessions);
        }
    }
}
