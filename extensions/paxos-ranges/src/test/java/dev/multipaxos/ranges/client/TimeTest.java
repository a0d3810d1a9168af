package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.machine.DirectoryMachine;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Route;
import dev.multipaxos.ranges.wire.Span;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests a client that gets the time from a host whose clock has an error bound of 1 ms. */
class TimeTest {

    private static final long WRITTEN_MICROS = 50_000;

    private final Deque<Long> tripsMillis = new ArrayDeque<>();
    private final ScriptedGroups groups = new ScriptedGroups(this::answer);
    private final Caller caller = new Caller(groups, null, Duration.ofSeconds(10));

    /**
     * Simulates a single range. Every read finds a write that is still in commit wait: the writer is waiting until the
     * commit timestamp is certainly in the past.
     */
    private CompletableFuture<Response.Builder> answer(Request question) {
        Response.Builder answer = Response.newBuilder();
        return switch (question.getKindCase()) {
            case LOOKUP ->
                completedFuture(answer.addRoutes(
                        Route.newBuilder().setKeys(Span.ALL.toKeys()).setRange(1)));
            case READ -> completedFuture(answer.setTimestamp(WRITTEN_MICROS).setNewest(WRITTEN_MICROS));
            default -> timeResponse();
        };
    }

    /** Advances the simulated time by one round trip, and responds with the new time. */
    private CompletableFuture<Response.Builder> timeResponse() {
        groups.nanos += (tripsMillis.size() > 1 ? tripsMillis.remove() : tripsMillis.element()) * 1_000_000;
        long micros = groups.nanos / 1_000;
        return completedFuture(Response.newBuilder()
                .setNow(Interval.newBuilder()
                        .setEarliest(micros - 1_000)
                        .setLatest(micros + 1_000)
                        .setBounded(true)));
    }

    private long stampAheadMicros() {
        return caller.stamp().join() - groups.nanos / 1_000;
    }

    @Test
    void the_time_is_requested_again_after_a_slow_response() {
        tripsMillis.addAll(List.of(3_000L, 1L));
        assertThat(stampAheadMicros()).isEqualTo(1_000 + 1_200);
    }

    @Test
    void a_client_with_a_long_round_trip_gets_a_wider_bound() {
        tripsMillis.add(300L);
        assertThat(stampAheadMicros()).isEqualTo(1_000 + 360_000);
    }

    @Test
    void a_view_ends_only_after_the_timestamps_it_has_read_are_certainly_in_the_past() {
        tripsMillis.add(0L);
        SnapshotRead view = new RangeClient(caller).view();
        view.read(Span.ALL, 1).thenCompose(page -> view.end()).join();
        assertThat(groups.nanos / 1_000).isGreaterThan(WRITTEN_MICROS + 1_000);
    }

    @Test
    void a_single_read_returns_only_after_its_timestamp_is_certainly_in_the_past() {
        tripsMillis.add(0L);
        new RangeClient(caller).get(ByteString.EMPTY).join();
        assertThat(groups.nanos / 1_000).isGreaterThan(WRITTEN_MICROS + 1_000);
    }

    @Test
    void a_client_learns_why_the_clock_of_the_host_failed() {
        DirectoryMachine directory = new DirectoryMachine(
                () -> {
                    throw new RangesException.WrongClock("chronyd is away");
                },
                () -> true);
        Groups hosts = new ScriptedGroups(question -> completedFuture(directory.query(question).toBuilder()));
        assertThatThrownBy(new Caller(hosts, null, Duration.ofSeconds(1)).stamp()::join)
                .hasCauseInstanceOf(RangesException.WrongClock.class)
                .hasMessageContaining("chronyd is away");
    }

    @Test
    void getting_the_time_fails_if_the_responses_stay_slow() {
        tripsMillis.add(3_000L);
        assertThatThrownBy(this::stampAheadMicros)
                .hasMessageContaining("reading the time from the hosts takes 3000 ms");
    }
}
