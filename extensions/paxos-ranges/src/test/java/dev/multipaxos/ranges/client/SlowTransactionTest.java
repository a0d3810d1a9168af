package dev.multipaxos.ranges.client;

import static dev.multipaxos.ranges.client.SimulatedRanges.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Transactions over three ranges, one of which has a clock that is ahead. Range 1 is the coordinator. */
class SlowTransactionTest {

    private static final List<String> KEYS = List.of("a", "m", "z");

    private static SimulatedRanges threeRanges(long roundTripMillis, int rangeAhead) {
        SimulatedRanges ranges = new SimulatedRanges(Duration.ofMillis(roundTripMillis));
        ranges.split("h", "t");
        ranges.setAhead(rangeAhead, Duration.ofMinutes(5));
        put(ranges, KEYS.get(rangeAhead - 1), "old");
        return ranges;
    }

    private static void put(SimulatedRanges ranges, String key, String value) {
        ClientTransaction transaction = ranges.client().transaction();
        transaction.attempt().put(bytes(key), bytes(value), null);
        assertThat(ranges.await(transaction.commit())).isTrue();
    }

    private static ClientTransaction readAndWriteAll(SimulatedRanges ranges, RangeClient client) {
        ClientTransaction transaction = client.transaction();
        for (String key : KEYS) {
            ranges.await(transaction.attempt().get(bytes(key), null));
            transaction.attempt().put(bytes(key), bytes("new"), null);
        }
        return transaction;
    }

    @ParameterizedTest
    @CsvSource({"1, 3, 2", "2, 3, 2", "1, 600, 2", "3, 600, 2", "1, 3, 600", "2, 3, 600"})
    void a_slow_transaction_without_a_rival_commits_at_its_first_attempt(
            int rangeAhead, int workSeconds, int roundTripMillis) {
        SimulatedRanges ranges = threeRanges(roundTripMillis, rangeAhead);
        ClientTransaction transaction = readAndWriteAll(ranges, ranges.client());
        ranges.pass(Duration.ofSeconds(workSeconds));

        assertThat(ranges.await(transaction.commit())).isTrue();
        for (String key : KEYS) {
            Page page = ranges.await(ranges.client().get(bytes(key)));
            assertThat(page.value()).contains(bytes("new"));
            assertThat(page.newest()).isEqualTo(transaction.timestamp());
        }
    }

    @Test
    void a_write_between_an_expired_commit_and_its_repetition_is_a_conflict() {
        SimulatedRanges ranges = threeRanges(2, 1);
        ClientTransaction rival = ranges.client().transaction();
        rival.attempt().put(bytes("z"), bytes("rival"), null);
        RangeClient client = ranges.client(ranges.new Link() {
            @Override
            public CompletableFuture<Response> propose(int group, Request command) {
                CompletableFuture<Response> answer = super.propose(group, command);
                return group == 3 && command.hasFinish() && rival.timestamp() == 0
                        ? answer.thenCompose(aborted -> rival.commit().thenApply(committed -> aborted))
                        : answer;
            }
        });
        ClientTransaction transaction = readAndWriteAll(ranges, client);
        ranges.pass(Duration.ofSeconds(3));

        assertThat(ranges.await(transaction.commit())).isFalse();
        assertThat(ranges.await(client.get(bytes("z"))).value()).contains(bytes("rival"));
        assertThat(ranges.await(client.get(bytes("a"))).value()).contains(bytes("old"));
    }

    @Test
    void a_commit_that_always_expires_ends_with_an_error() {
        SimulatedRanges ranges = threeRanges(3_000, 1);
        ClientTransaction transaction = readAndWriteAll(ranges, ranges.client());

        assertThatThrownBy(() -> ranges.await(transaction.commit()))
                .hasCauseInstanceOf(PaxosException.Unavailable.class)
                .hasMessageContaining("took more than 2 s");
    }
}
