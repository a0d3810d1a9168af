package dev.multipaxos.examples.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.StateMachine;
import dev.multipaxos.examples.locks.Request.Kind;
import dev.multipaxos.testkit.junit.ClusterSimulation;
import dev.multipaxos.testkit.junit.ClusterTest;
import dev.multipaxos.testkit.sim.Workload;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@SuppressWarnings("deprecation")
class LockServiceTest {

    private record At(long slot, Instant logTime, long session) implements StateMachine.Context {}

    private final LockService service = new LockService();

    private Reply ask(long session, Kind kind, String name, long number) {
        return service.apply(new At(1, Instant.EPOCH, session), Request.of(kind, name, number));
    }

    private long served(String name) {
        return service.query(Request.of(Kind.SERVED, name)).number();
    }

    /** The service gives a number to each client that enters the waiting line of a lock. */
    @Test
    void waiters_are_served_in_order_and_their_numbers_only_increase() {
        long ann = ask(7, Kind.ENTER, "lock/a", 0).number();
        long bob = ask(8, Kind.ENTER, "lock/a", 0).number();
        long eve = ask(9, Kind.ENTER, "lock/a", 0).number();
        assertThat(List.of(ann, bob, eve)).isSorted().doesNotHaveDuplicates();
        assertThat(served("lock/a")).isEqualTo(ann);

        assertThat(ask(9, Kind.REMOVE, "lock/a", ann))
                .as("a session cannot remove the entry of another session")
                .isEqualTo(Reply.NONE);
        service.sessionEnded(new At(2, Instant.EPOCH, 0), 8);
        assertThat(ask(7, Kind.REMOVE, "lock/a", ann).number()).isEqualTo(ann);
        assertThat(served("lock/a")).isEqualTo(eve);

        assertThat(ask(9, Kind.REMOVE, "lock/a", eve).number()).isEqualTo(eve);
        long next = served("lock/a");
        assertThat(next).as("the number of the next waiter").isGreaterThan(eve);
        assertThat(ask(7, Kind.ENTER, "lock/a", 0).number()).isEqualTo(next);
    }

    @Test
    void an_item_taken_by_a_session_that_ends_returns_to_the_head_of_the_queue() {
        service.apply(new At(1, Instant.EPOCH, 7), new Request(Kind.PUT, "queue/q", 0, "one"));
        service.apply(new At(1, Instant.EPOCH, 7), new Request(Kind.PUT, "queue/q", 0, "two"));
        Reply one = ask(8, Kind.TAKE, "queue/q", 0);
        assertThat(one.item()).isEqualTo("one");
        service.sessionEnded(new At(2, Instant.EPOCH, 0), 8);
        assertThat(ask(8, Kind.REMOVE, "queue/q", one.number())).isEqualTo(Reply.NONE);
        assertThat(ask(9, Kind.TAKE, "queue/q", 0)).isEqualTo(one);
        assertThat(ask(9, Kind.TAKE, "queue/q", 0).item()).isEqualTo("two");
        assertThat(ask(9, Kind.TAKE, "queue/q", 0)).isEqualTo(Reply.NONE);
    }

    @Test
    void a_client_without_a_session_gets_no_lock_and_no_item() {
        assertThat(ask(0, Kind.ENTER, "lock/a", 0)).isEqualTo(Reply.NOT_YET);
        assertThat(ask(0, Kind.TAKE, "queue/q", 0)).isEqualTo(Reply.NOT_YET);
    }

    @Test
    void a_later_fencing_token_is_higher_even_if_the_service_has_lost_its_counter() {
        Request token = Request.of(Kind.SERVED, "lock/a", LockService.WITH_TOKEN);
        assertThat(ask(7, Kind.ENTER, "lock/a", 0))
                .as("the numbering that stored logs rely on")
                .isEqualTo(Reply.of(1));
        ask(7, Kind.REMOVE, "lock/a", 1);
        Reply before = service.query(new At(2, Instant.ofEpochMilli(5), 0), token);
        Reply after = new LockService().query(new At(1, Instant.ofEpochMilli(6), 0), token);
        assertThat(Long.parseLong(after.item())).isGreaterThan(Long.parseLong(before.item()));
    }

    private static final class Clients implements Workload<Request, Reply> {
        private static final List<Kind> COMMANDS = List.of(Kind.ENTER, Kind.PUT, Kind.TAKE, Kind.REMOVE, Kind.RETURN);

        @Override
        public StateMachine<Request, Reply> stateMachine() {
            return new LockService();
        }

        @Override
        public Codec<Request> commands() {
            return Request.CODEC;
        }

        @Override
        public Codec<Reply> answers() {
            return Reply.CODEC;
        }

        @Override
        public Request command(SplittableRandom random) {
            Kind kind = COMMANDS.get(random.nextInt(COMMANDS.size()));
            String name = kind == Kind.ENTER || random.nextBoolean() ? "lock/a" : "queue/q";
            return new Request(kind, name, random.nextLong(100), kind == Kind.PUT ? "item" : "");
        }

        @Override
        public Request query(SplittableRandom random) {
            return Request.of(random.nextBoolean() ? Kind.SERVED : Kind.NEXT, "lock/a");
        }

        @Override
        public boolean snapshotsAreCanonical() {
            return true;
        }
    }

    @ClusterTest(seeds = 20)
    @Tag("slow")
    void locks_and_queues_are_identical_on_all_replicas(ClusterSimulation cluster) {
        cluster.run(new Clients());
    }
}
