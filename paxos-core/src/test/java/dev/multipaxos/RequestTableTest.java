package dev.multipaxos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.RequestTable.Outcome;
import dev.multipaxos.RequestTable.State;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RequestTableTest {
    private record At(long slot, Instant logTime) implements StateMachine.Context {}

    private final RequestTable<Long> requests = new RequestTable<>(Codec.int64(), Duration.ofMillis(100), 3);
    private long balance;

    private static At at(long millis) {
        return new At(1, Instant.ofEpochMilli(millis));
    }

    private static RequestId id(long millis) {
        return new RequestId(millis, new UUID(1, 2));
    }

    private Outcome<Long> deposit(At at, RequestId id, long amount) {
        return requests.executeOnce(at, id, () -> balance += amount);
    }

    @Test
    void a_repeated_request_is_not_executed_again_before_or_after_its_first_result_expires() {
        Outcome<Long> first = deposit(at(0), id(0), 5);
        assertThat(first).isEqualTo(new Outcome<>(State.EXECUTED, 5L));
        assertThat(deposit(at(100), id(0), 5)).isEqualTo(first);
        assertThat(requests.resolve(at(100), id(0))).isEqualTo(first);
        assertThat(deposit(at(101), id(0), 5).state()).isEqualTo(State.EXPIRED);
        assertThat(requests.resolve(at(101), id(0)).state()).isEqualTo(State.EXPIRED);
        assertThat(balance).isEqualTo(5);
    }

    @Test
    void an_attempt_that_arrives_after_resolve_is_not_executed() {
        assertThat(requests.resolve(at(0), id(0)).state()).isEqualTo(State.CANCELLED);
        assertThat(deposit(at(1), id(0), 5).state()).isEqualTo(State.CANCELLED);
        assertThat(balance).isZero();
    }

    @Test
    void a_new_request_is_refused_if_the_table_is_full_or_the_clock_of_the_caller_is_ahead() {
        assertThat(deposit(at(0), id(101), 1).state()).isEqualTo(State.CLOCK_AHEAD);
        for (int i = 0; i < 3; i++) {
            deposit(at(0), id(i), 1);
        }
        assertThat(deposit(at(0), id(3), 1).state()).isEqualTo(State.TABLE_FULL);
        assertThat(deposit(at(0), id(0), 1).result()).isEqualTo(1);
        assertThat(deposit(at(101), id(3), 1).result()).isEqualTo(4);
    }

    @Test
    void a_snapshot_has_the_golden_format_and_restores_every_outcome() throws IOException {
        deposit(at(101), id(1), 5);
        requests.resolve(at(101), id(2));
        requests.executeOnce(at(101), id(3), () -> null);
        Snapshot snapshot = requests.snapshot();
        deposit(at(500), id(500), 1);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        snapshot.writeTo(out);
        assertThat(HexFormat.of().formatHex(out.toByteArray()))
                .isEqualTo("01000000000000000100000003"
                        + "000000000000000100000000000000010000000000000002000000080000000000000005"
                        + "000000000000000200000000000000010000000000000002ffffffff"
                        + "000000000000000300000000000000010000000000000002fffffffe");

        requests.restore(new ByteArrayInputStream(out.toByteArray()));
        assertThat(deposit(at(101), id(1), 1).result()).isEqualTo(5);
        assertThat(deposit(at(101), id(2), 1).state()).isEqualTo(State.CANCELLED);
        assertThat(deposit(at(101), id(3), 1)).isEqualTo(new Outcome<Long>(State.EXECUTED, null));
        assertThatThrownBy(() -> requests.restore(new ByteArrayInputStream(out.toByteArray(), 0, 45)))
                .isInstanceOf(IOException.class);
    }

    @Test
    void an_id_is_parsed_from_its_text() {
        RequestId id = RequestId.create();
        assertThat(RequestId.parse(id.toString())).isEqualTo(id);
        assertThatThrownBy(() -> RequestId.parse("7")).isInstanceOf(IllegalArgumentException.class);
    }
}
