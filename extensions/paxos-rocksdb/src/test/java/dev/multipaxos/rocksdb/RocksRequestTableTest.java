package dev.multipaxos.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.RequestId;
import dev.multipaxos.RequestTable.Outcome;
import dev.multipaxos.RequestTable.State;
import dev.multipaxos.StateMachine;
import dev.multipaxos.requestids.SpanContext;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.AbstractComparator;

class RocksRequestTableTest {
    private final RocksRequestTable<String> requests = new RocksRequestTable<>(Codec.utf8(), Duration.ofSeconds(1));

    /** The context of a group at feature level 13. */
    private record Upgraded(long slot, Instant logTime, boolean permitsSpans)
            implements StateMachine.Context, SpanContext {
        Upgraded(long millis) {
            this(1, Instant.ofEpochMilli(millis), true);
        }
    }

    private static Table.At at(long millis) {
        return new Table.At(1, Instant.ofEpochMilli(millis));
    }

    private static RequestId id(long millis) {
        return new RequestId(millis, new UUID(1, 2));
    }

    @Test
    void a_request_is_executed_once_and_never_after_it_was_cancelled_or_has_expired(@TempDir Path directory)
            throws IOException {
        try (Table table = new Table(RocksStore.at(directory))) {
            table.start();
            table.write(rows ->
                    IntStream.range(0, 6).forEach(i -> requests.executeOnce(at(9), rows, id(i), () -> "first")));
            table.write(rows -> {
                byte[] key = HexFormat.of()
                        .parseHex("5f5f72657175657374732f" + "0000000000000003" + "0000000000000001"
                                + "0000000000000002");
                assertThat(rows.get(key)).isEqualTo(Table.bytes("\2first"));
                assertThat(requests.executeOnce(at(9), rows, id(3), () -> "second"))
                        .isEqualTo(new Outcome<>(State.EXECUTED, "first"));
                assertThat(requests.resolve(at(9), rows, id(7)).state()).isEqualTo(State.CANCELLED);
                assertThat(requests.executeOnce(at(9), rows, id(7), () -> "late")
                                .state())
                        .isEqualTo(State.CANCELLED);
                assertThat(requests.resolve(at(9), rows, id(5_000)).state()).isEqualTo(State.CLOCK_AHEAD);
            });
            table.write(
                    rows -> List.of(5_000, 5_001).forEach(millis -> requests.resolve(at(millis), rows, id(millis))));
            table.write(rows -> {
                assertThat(rows.scan(KeyRange.all()))
                        .as("two requests and the expiry times")
                        .hasSize(3);
                RocksRequestTable<String> longer = new RocksRequestTable<>(Codec.utf8(), Duration.ofDays(1));
                assertThat(longer.executeOnce(at(5_001), rows, id(3), () -> "again")
                                .state())
                        .isEqualTo(State.EXPIRED);
            });
        }
    }

    @Test
    void requests_are_executed_and_expire_after_log_time_and_a_caller_were_a_year_ahead(@TempDir Path directory)
            throws IOException {
        long year = Duration.ofDays(365).toMillis();
        try (Table table = new Table(RocksStore.at(directory))) {
            table.start();
            table.write(rows -> {
                requests.executeOnce(at(0), rows, id(0), () -> "old");
                requests.executeOnce(at(2_000), rows, id(2_000), () -> "kept");
                requests.executeOnce(new Upgraded(year), rows, id(year), () -> "ahead");
                assertThat(requests.resolve(new Upgraded(year), rows, id(0)).state())
                        .isEqualTo(State.EXPIRED);
                assertThat(requests.resolve(new Upgraded(year), rows, id(2_000)).result())
                        .isEqualTo("kept");
            });
            for (long millis = 2_100; millis <= 9_000; millis += 100) {
                long now = millis;
                table.write(
                        rows -> assertThat(requests.executeOnce(new Upgraded(year + now), rows, id(now), () -> "new"))
                                .isEqualTo(new Outcome<>(State.EXECUTED, "new")));
            }
            table.write(rows -> {
                assertThat(rows.scan(KeyRange.all()))
                        .as("the requests of the last second, the one from the future, and the spans")
                        .hasSize(11 + 1 + 1);
                assertThat(requests.resolve(new Upgraded(year + 9_000), rows, id(2_000))
                                .state())
                        .isEqualTo(State.EXPIRED);
                assertThat(HexFormat.of().formatHex(rows.get(Table.bytes("__requests/"))))
                        .startsWith("01" + "0000000000000000" + "0000000000001edd" + "0000000000001edd");
            });
        }
    }

    @Test
    void a_custom_comparator_makes_the_table_neither_delete_other_rows_nor_confuse_requests(@TempDir Path directory)
            throws IOException {
        // This order ignores case and the prefix of the table's keys.
        Comparator<String> order =
                Comparator.comparing(key -> key.replace("__requests/", ""), String.CASE_INSENSITIVE_ORDER);
        byte[] other = {0, 0, 0, 0, 0, 0, 0, 1};
        try (AbstractComparator comparator = TextComparator.of("suffix", order);
                Table table = new Table(RocksStore.at(directory)
                        .withFamilyOptions((family, options) -> options.setComparator(comparator)))) {
            table.start();
            table.write(rows -> {
                rows.put(other, other);
                requests.resolve(at(1_010), rows, id('a'));
                assertThat(rows.get(other)).isEqualTo(other);
                assertThat(requests.resolve(at(1_010), rows, id('a')).state()).isEqualTo(State.CANCELLED);
                assertThatThrownBy(() -> requests.resolve(at(1_010), rows, id('A')))
                        .hasMessageContaining("comparator");
            });
        }
    }
}
