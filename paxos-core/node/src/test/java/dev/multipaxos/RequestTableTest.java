package dev.multipaxos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.RequestTable.Outcome;
import dev.multipaxos.RequestTable.State;
import dev.multipaxos.requestids.SpanContext;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RequestTableTest {
    private record At(long slot, Instant logTime) implements StateMachine.Context {}

    /** The context of a group at feature level 13. */
    private record Upgraded(long slot, Instant logTime, boolean permitsSpans)
            implements StateMachine.Context, SpanContext {
        Upgraded(long millis) {
            this(1, Instant.ofEpochMilli(millis), true);
        }
    }

    private static final long YEAR = Duration.ofDays(365).toMillis();

    private final RequestTable<Long> requests = new RequestTable<>(Codec.int64(), Duration.ofMillis(100), 3);
    private long balance;

    private static At at(long millis) {
        return new At(1, Instant.ofEpochMilli(millis));
    }

    private static RequestId id(long millis) {
        return new RequestId(millis, new UUID(1, 2));
    }

    private Outcome<Long> deposit(StateMachine.Context at, RequestId id, long amount) {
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
    void requests_are_executed_and_expire_whichever_clock_was_wrong_before() {
        // Each row has the errors of log time and of the caller's clock during the fault. Log time never falls.
        for (long[] errors : new long[][] {{YEAR, YEAR}, {YEAR, 0}, {0, YEAR}, {0, -YEAR}, {-YEAR, 0}}) {
            RequestTable<Long> table = new RequestTable<>(Codec.int64(), Duration.ofSeconds(1), 120);
            long start = 2 * YEAR;
            for (long now = start; now < start + 10_000; now += 10) {
                boolean isFaulty = now >= start + 2_000 && now < start + 5_000;
                long logMillis = now + (now >= start + 2_000 || errors[0] < 0 ? errors[0] : 0);
                RequestId id = id(now + (isFaulty ? errors[1] : 0));
                State state =
                        table.executeOnce(new Upgraded(logMillis), id, () -> 1L).state();
                assertThat(state)
                        .as("errors %d and %d, after %d ms", errors[0], errors[1], now - start)
                        .isEqualTo(State.EXECUTED);
            }
            Upgraded end = new Upgraded(start + 10_000 + errors[0]);
            assertThat(table.resolve(end, id(start + 9_010)).state()).isEqualTo(State.EXECUTED);
            assertThat(table.resolve(end, id(start + 8_000)).state()).isEqualTo(State.EXPIRED);
            assertThat(table.resolve(end, id(start)).state()).isEqualTo(State.EXPIRED);
        }
    }

    @Test
    void no_request_is_executed_twice_or_after_a_final_outcome_while_all_clocks_jump() throws IOException {
        for (int seed = 0; seed < 20; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            RequestTable<Long> table = new RequestTable<>(Codec.int64(), Duration.ofMillis(100), 200);
            List<RequestId> ids = new ArrayList<>();
            Set<RequestId> decided = new HashSet<>();
            long logMillis = YEAR;
            long callerMillis = YEAR;
            for (int step = 0; step < 2_000; step++) {
                logMillis += random.nextInt(random.nextInt(50) == 0 ? 10_000 : 10);
                callerMillis += random.nextInt(20) == 0 ? random.nextInt(-5_000, 5_000) : random.nextInt(10);
                ids.add(new RequestId(callerMillis, new UUID(random.nextLong(), step)));
                RequestId id = ids.get(random.nextBoolean() ? step : random.nextInt(step + 1));
                StateMachine.Context at = step < 20 * seed ? at(logMillis) : new Upgraded(logMillis);
                State state = table.executeOnce(at, id, () -> {
                            assertThat(decided).doesNotContain(id);
                            return 1L;
                        })
                        .state();
                if (state != State.TABLE_FULL && state != State.CLOCK_AHEAD) {
                    decided.add(id);
                }
                if (step % 100 == 0) {
                    byte[] snapshot = snapshot(table);
                    assertThat(snapshot.length).isLessThan(12_000);
                    table = new RequestTable<>(Codec.int64(), Duration.ofMillis(100), 200);
                    table.restore(new ByteArrayInputStream(snapshot));
                }
            }
        }
    }

    @Test
    void a_table_keeps_its_outcomes_and_expired_ids_when_it_switches_to_the_second_format() throws IOException {
        deposit(at(0), id(0), 5);
        deposit(at(150), id(150), 5);
        assertThat(deposit(new Upgraded(151), id(150), 5).result()).isEqualTo(10);
        assertThat(deposit(new Upgraded(151), id(0), 5).state()).isEqualTo(State.EXPIRED);
        assertThat(HexFormat.of().formatHex(snapshot(requests)))
                .isEqualTo("0200000032"
                        + "01000000000000000000000000000000320000000000000032"
                        + "00000000000000009600000000000000970000000000000096"
                        + "00000001"
                        + "00000000000000960000000000000001000000000000000200000008000000000000000a");
    }

    private static byte[] snapshot(RequestTable<Long> table) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        table.snapshot().writeTo(out);
        return out.toByteArray();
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
