package dev.multipaxos.ranges.client;

import static dev.multipaxos.ranges.client.SimulatedRanges.bytes;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.wire.Span;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A client whose commands the authorizer denies. The keys "a" and "z" are in the ranges 1 and 2. */
class ReadOnlyClientTest {

    private static final List<ByteString> KEYS = List.of(bytes("a"), bytes("z"));

    private final SimulatedRanges ranges = new SimulatedRanges(Duration.ofMillis(2));

    private class ReadOnly extends SimulatedRanges.Link {
        ReadOnly() {
            ranges.super();
        }

        @Override
        public CompletableFuture<Response> propose(int group, Request command) {
            return failedFuture(new PaxosException.NotExecuted("client viewer may not propose commands"));
        }
    }

    @BeforeEach
    void split() {
        ranges.split("m");
    }

    private CompletableFuture<Boolean> put(RangeClient client, String value, String... keys) {
        ClientTransaction transaction = client.transaction();
        for (String key : keys) {
            transaction.attempt().put(bytes(key), bytes(value), null);
        }
        return transaction.commit();
    }

    private List<String> readAll(Source source) {
        return ranges.await(source.getAll(KEYS, null)).stream()
                .map(value -> value.orElseThrow().toStringUtf8())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "500, 0", "300000, 0", "-300000, -300000", "0, -300000"})
    void a_view_reads_idle_ranges_whatever_their_clocks_are(long firstAheadMillis, long secondAheadMillis) {
        ranges.pass(Duration.ofMinutes(10));
        ranges.setAhead(1, Duration.ofMillis(firstAheadMillis));
        ranges.setAhead(2, Duration.ofMillis(secondAheadMillis));
        ranges.await(put(ranges.client(), "2", "z"));
        ranges.await(put(ranges.client(), "1", "a"));

        assertThat(readAll(ranges.client(new ReadOnly()).view())).containsExactly("1", "2");
    }

    @Test
    void a_view_that_begins_in_an_idle_range_includes_a_recent_write_to_another_range() {
        ranges.await(put(ranges.client(), "old", "a", "z"));
        RangeClient viewer = ranges.client(new ReadOnly());
        assertThat(readAll(viewer.view())).containsExactly("old", "old");
        ranges.pass(Duration.ofSeconds(1));
        ranges.await(put(ranges.client(), "new", "z"));

        assertThat(readAll(viewer.view())).containsExactly("old", "new");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reads_wait_for_the_cleanup_after_a_client_that_died_in_its_commit(boolean hasDecided) {
        ranges.await(put(ranges.client(), "old", "a", "z"));
        ranges.pass(Duration.ofSeconds(1));
        RangeClient dying = ranges.client(ranges.new Link() {
            @Override
            public CompletableFuture<Response> propose(int group, Request command) {
                isDead |= hasDecided ? command.hasFinish() : command.hasDecide();
                return super.propose(group, command);
            }
        });
        var unused = put(dying, "new", "a", "z");
        ranges.pass(Duration.ofMillis(50));
        RangeClient viewer = ranges.client(new ReadOnly());

        CompletableFuture<Page> got = viewer.get(bytes("z"));
        CompletableFuture<List<Optional<ByteString>>> viewed = viewer.view().getAll(KEYS, null);
        ClientTransaction transaction = viewer.transaction();
        String expected = hasDecided ? "new" : "old";
        List<String> read;
        do {
            read = readAll(transaction.attempt());
        } while (!ranges.await(transaction.commit()));

        assertThat(read).containsOnly(expected);
        assertThat(ranges.await(got).value()).contains(bytes(expected));
        assertThat(ranges.await(viewed)).containsOnly(Optional.of(bytes(expected)));
    }

    @Test
    void a_server_that_does_not_know_a_clock_that_is_ahead_reads_it_from_the_range_that_the_reader_names() {
        RangeClient server = ranges.client();
        ranges.setAhead(1, Duration.ofMinutes(5));
        RangeClient writer = ranges.client();
        ranges.await(put(writer, "1", "a"));

        for (int request = 0; request < 2; request++) {
            server.advanceClockForReader(2, writer.caller.seenSource());
            ranges.pass(Duration.ofMillis(10));
        }

        assertThat(ranges.await(ranges.client().caller.readClock(2)).getClock())
                .isGreaterThanOrEqualTo(writer.caller.seen());
    }

    @Test
    void a_reader_cannot_push_a_clock_into_the_future() {
        RangeClient viewer = ranges.client(new ReadOnly());
        long future = ranges.await(viewer.caller.time.now()).getLatest() + 3_600_000_000L;

        assertThatThrownBy(() -> ranges.await(SnapshotRead.at(viewer, future).read(Span.ALL, 1)))
                .hasMessageContaining("the clock of range 1 has not reached");
        assertThat(viewer.caller.seen()).isLessThan(future - 3_000_000_000L);
    }
}
