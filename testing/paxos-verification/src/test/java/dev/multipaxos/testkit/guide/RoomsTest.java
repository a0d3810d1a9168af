package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.guide.Rooms.Answer;
import dev.multipaxos.testkit.guide.Rooms.Book;
import dev.multipaxos.testkit.guide.Rooms.Booked;
import dev.multipaxos.testkit.history.Specification;
import dev.multipaxos.testkit.history.Specification.Step;
import dev.multipaxos.testkit.junit.ClusterSimulation;
import dev.multipaxos.testkit.junit.ClusterTest;
import dev.multipaxos.testkit.sim.Simulation;
import dev.multipaxos.testkit.sim.SimulationConfig;
import dev.multipaxos.testkit.sim.Timed;
import dev.multipaxos.testkit.sim.Workload;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the meeting room example of {@code docs/guide/timers.md}. */
@Tag("slow")
class RoomsTest {

    private record At(long slot, Instant logTime, long sessionId) implements StateMachine.Context {}

    private static At at(long seconds, long session) {
        return new At(seconds, Instant.ofEpochSecond(seconds), session);
    }

    @Test
    void a_room_is_released_when_its_booking_expires_or_its_session_ends() {
        Rooms rooms = new Rooms();
        assertThat(rooms.apply(at(1, 7), new Book(3, 60))).isEqualTo(new Answer(7, 7));
        assertThat(rooms.apply(at(2, 8), new Book(3, 60))).isEqualTo(new Answer(8, 7));
        assertThat(rooms.nextTimer()).isEqualTo(Instant.ofEpochSecond(61));

        rooms.onTimer(at(61, 0));
        assertThat(rooms.apply(at(62, 8), new Book(3, 60))).isEqualTo(new Answer(8, 8));

        rooms.sessionEnded(at(63, 0), 8);
        assertThat(rooms.nextTimer()).isNull();
    }

    private static class Office implements Workload<Book, Answer> {
        @Override
        public StateMachine<Book, Answer> stateMachine() {
            return new Rooms();
        }

        @Override
        public Codec<Book> commands() {
            return Rooms.COMMANDS;
        }

        @Override
        public Codec<Answer> answers() {
            return Rooms.ANSWERS;
        }

        @Override
        public Book command(SplittableRandom random) {
            return new Book(random.nextInt(3), random.nextLong(1, 90));
        }

        @Override
        public Specification<Booked, Timed<Book>, Answer> timedSpecification() {
            return Specification.of(new Booked(0, Instant.EPOCH), Office::step)
                    .partitionedBy(book -> book.command().room());
        }

        static Step<Booked, Answer> step(Booked now, Timed<Book> book) {
            assertThat(book.sessionId())
                    .as("the session of a command in a cluster that has had timers from its start")
                    .isNotZero();
            boolean free = !now.until().isAfter(book.logTime()) || book.hasEnded(now.session());
            Booked next = free
                    ? new Booked(
                            book.sessionId(),
                            book.logTime().plusSeconds(book.command().seconds()))
                    : now;
            return new Step<>(next, new Answer(book.sessionId(), next.session()));
        }

        @Override
        public boolean snapshotsAreCanonical() {
            return true;
        }
    }

    @ClusterTest(seeds = 10)
    void all_replicas_agree_on_the_bookings(ClusterSimulation cluster) {
        cluster.run(new Office());
    }

    /** A workload whose specification ignores part of its input. */
    private static final class Forgetful extends Office {
        private final UnaryOperator<Timed<Book>> memory;

        Forgetful(UnaryOperator<Timed<Book>> memory) {
            this.memory = memory;
        }

        /** Books a room for only one second, because a longer booking would rarely expire during a simulation. */
        @Override
        public Book command(SplittableRandom random) {
            return new Book(random.nextInt(3), 1);
        }

        @Override
        public Specification<Booked, Timed<Book>, Answer> timedSpecification() {
            return Specification.of(
                            new Booked(0, Instant.EPOCH),
                            (Booked now, Timed<Book> book) -> step(now, memory.apply(book)))
                    .partitionedBy(book -> book.command().room());
        }
    }

    @Test
    @Tag("extended")
    void a_specification_that_ignores_log_time_or_ended_sessions_fails_the_check() {
        Forgetful timeless = new Forgetful(
                book -> new Timed<>(book.command(), book.slot(), Instant.EPOCH, book.sessionId(), book.ended()));
        Forgetful trusting = new Forgetful(
                book -> new Timed<>(book.command(), book.slot(), book.logTime(), book.sessionId(), gone -> false));
        for (Office forgetful : List.of(timeless, trusting)) {
            assertThatThrownBy(() -> {
                        for (long seed = 1; seed <= 100; seed++) {
                            new Simulation(seed, SimulationConfig.DEFAULT, forgetful).run(5_000);
                        }
                    })
                    .hasMessageContaining("linearizability: answers");
        }
    }
}
