package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.machine.DirectoryMachine;
import dev.multipaxos.ranges.proto.RangesProto.Answer;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Route;
import dev.multipaxos.ranges.wire.Span;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A client that borrows a clock with a bound of 1 ms. */
class TimeTest {

    private static final long WRITTEN_MICROS = 50_000;

    private final Deque<Long> tripsMillis = new ArrayDeque<>();
    private final ScriptedGroups groups = new ScriptedGroups(this::answer);
    private final Caller caller = new Caller(groups, null, Duration.ofSeconds(10));

    /** There is one range, and what is read there was written by a client that still waits for its timestamp. */
    private CompletableFuture<Answer.Builder> answer(Request question) {
        Answer.Builder answer = Answer.newBuilder();
        return switch (question.getKindCase()) {
            case LOOKUP ->
                completedFuture(answer.addRoutes(
                        Route.newBuilder().setKeys(Span.ALL.toKeys()).setRange(1)));
            case READ -> completedFuture(answer.setTimestamp(WRITTEN_MICROS).setNewest(WRITTEN_MICROS));
            default -> tellTime();
        };
    }

    /** The answer is made at the end of its trip. */
    private CompletableFuture<Answer.Builder> tellTime() {
        groups.nanos += (tripsMillis.size() > 1 ? tripsMillis.remove() : tripsMillis.element()) * 1_000_000;
        long micros = groups.nanos / 1_000;
        return completedFuture(Answer.newBuilder()
                .setNow(Interval.newBuilder()
                        .setEarliest(micros - 1_000)
                        .setLatest(micros + 1_000)
                        .setBounded(true)));
    }

    private long stampAheadMicros() {
        return caller.stamp().join() - groups.nanos / 1_000;
    }

    @Test
    void the_time_of_a_slow_answer_is_asked_for_again() {
        tripsMillis.addAll(List.of(3_000L, 1L));
        assertThat(stampAheadMicros()).isEqualTo(1_000 + 1_200);
    }

    @Test
    void a_client_that_is_far_away_gets_a_wider_bound() {
        tripsMillis.add(300L);
        assertThat(stampAheadMicros()).isEqualTo(1_000 + 360_000);
    }

    @Test
    void a_view_ends_when_what_it_has_seen_is_surely_past() {
        tripsMillis.add(0L);
        Sight view = new RangeClient(caller).view();
        view.read(Span.ALL, 1).thenCompose(page -> view.end()).join();
        assertThat(groups.nanos / 1_000).isGreaterThan(WRITTEN_MICROS + 1_000);
    }

    @Test
    void so_does_a_single_read() {
        tripsMillis.add(0L);
        new RangeClient(caller).get(ByteString.EMPTY).join();
        assertThat(groups.nanos / 1_000).isGreaterThan(WRITTEN_MICROS + 1_000);
    }

    @Test
    void a_host_that_cannot_tell_the_time_says_why() {
        DirectoryMachine directory = new DirectoryMachine(() -> {
            throw new RangesException.WrongClock("chronyd is away");
        });
        Groups hosts = new ScriptedGroups(question -> completedFuture(directory.query(question).toBuilder()));
        assertThatThrownBy(new Caller(hosts, null, Duration.ofSeconds(1)).stamp()::join)
                .hasCauseInstanceOf(RangesException.WrongClock.class)
                .hasMessageContaining("chronyd is away");
    }

    @Test
    void answers_that_stay_slow_are_refused() {
        tripsMillis.add(3_000L);
        assertThatThrownBy(this::stampAheadMicros).hasMessageContaining("3000 ms to tell the time");
    }
}
