package dev.multipaxos.locks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.state.locks.LockRules;
import dev.multipaxos.testkit.junit.ClusterSimulation;
import dev.multipaxos.testkit.junit.ClusterTest;
import dev.multipaxos.testkit.sim.Workload;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LockStateMachineTest {
    private record At(long slot, Instant logTime) implements StateMachine.Context {}

    private final AtomicLong nanos = new AtomicLong();
    private final LockStateMachine machine = new LockStateMachine(nanos::get);
    private At at = new At(1, Instant.ofEpochMilli(1));

    private static byte[] request(Kind kind, String name, int claim, long number) {
        return new LockRequest(kind, name, new UUID(0, claim), number, "o").encode();
    }

    private LockReply apply(Kind kind, String name, int claim, long number) {
        return LockReply.decode(machine.apply(at, request(kind, name, claim, number)));
    }

    private LockReply query(Kind kind, long number) {
        return LockReply.decode(machine.query(request(kind, "a", 0, number)));
    }

    private byte[] snapshot() throws IOException {
        var out = new ByteArrayOutputStream();
        machine.snapshot().writeTo(out);
        return out.toByteArray();
    }

    @Test
    void a_holder_expires_only_by_the_monotonic_clock_and_not_if_it_renews_in_the_meantime() {
        LockReply first = apply(Kind.JOIN, "a", 1, 2_000);
        at = new At(2, Instant.parse("2100-01-01T00:00:00Z"));
        nanos.set(1_999_999_999);
        assertThat(apply(Kind.JOIN, "a", 2, 2_000)).isEqualTo(first);
        assertThat(query(Kind.INSPECT, 0).number()).isZero();
        nanos.incrementAndGet();
        long stale = query(Kind.INSPECT, 0).number();
        assertThat(stale).isPositive();
        apply(Kind.RENEW, "a", 1, 0);
        assertThat(apply(Kind.EXPIRE, "a", 1, stale)).isEqualTo(first);
        nanos.addAndGet(2_000_000_000);
        LockReply second = apply(Kind.EXPIRE, "a", 1, query(Kind.INSPECT, 0).number());
        assertThat(second.token()).isGreaterThan(first.token());
        assertThat(apply(Kind.RENEW, "a", 1, 0)).isEqualTo(second);
    }

    @Test
    void a_holder_from_a_snapshot_gets_a_full_timeout() throws IOException {
        apply(Kind.JOIN, "a", 1, 2_000);
        LockStateMachine other = new LockStateMachine(nanos::get);
        nanos.set(9_000_000_000L);
        other.restore(new ByteArrayInputStream(snapshot()));
        byte[] inspect = request(Kind.INSPECT, "a", 0, 0);
        assertThat(LockReply.decode(other.query(inspect)).number()).isZero();
        nanos.addAndGet(2_000_000_000);
        assertThat(LockReply.decode(other.query(inspect)).number()).isPositive();
    }

    @Test
    void sample_queries_find_every_lock_and_released_locks_leave_no_records() throws IOException {
        List.of("a", "b", "c").forEach(name -> apply(Kind.JOIN, name, 1, 2_000));
        apply(Kind.RELEASE, "a", 1, 0);
        assertThat(List.of(query(Kind.SAMPLE, 0).name(), query(Kind.SAMPLE, -1).name()))
                .containsExactly("c", "b");
        List.of("c", "b").forEach(name -> apply(Kind.RELEASE, name, 1, 0));
        assertThat(new String(snapshot(), UTF_8)).doesNotContain("/lock/", "/index/");
    }

    @Test
    void a_full_queue_refuses_new_claims_but_renews_existing_ones() {
        for (int claim = 0; claim < LockRules.CLAIMS_MAX; claim++) {
            LockChannel.checked(apply(Kind.JOIN, "a", claim, 2_000));
        }
        assertThatThrownBy(() -> LockChannel.checked(apply(Kind.JOIN, "a", -1, 2_000)))
                .isInstanceOf(PaxosException.Overloaded.class);
        assertThat(apply(Kind.JOIN, "a", 5, 2_000).number()).isZero();
    }

    @Test
    void invalid_commands_change_nothing() throws IOException {
        byte[] join = request(Kind.JOIN, "a", 1, 2_000);
        for (int length = 0; length < join.length; length++) {
            assertThat(machine.apply(at, Arrays.copyOf(join, length)))
                    .isEqualTo(LockReply.of(LockReply.INVALID).encode());
        }
        for (Kind kind : List.of(Kind.JOIN, Kind.RAISE, Kind.UPTIME)) {
            assertThat(apply(kind, "a", 1, Long.MAX_VALUE).number()).isEqualTo(LockReply.INVALID);
        }
        assertThat(snapshot()).isEmpty();
    }

    @Test
    void format_1_is_unchanged() throws IOException {
        HexFormat hex = HexFormat.of();
        String id = "00000000000000000000000000000007";
        String join = "01000161" + id + "00000000000007d0016f";
        String stored = "0100000004"
                + "0000000d5f5f6c6f636b732f636f756e7400000009010000000000000001"
                + "0000000f5f5f6c6f636b732f696e6465782f3000000003010161"
                + "0000000e5f5f6c6f636b732f6c6f636b2f610000003301000000000000000000000000000003e8"
                + id + "016f00000000000007d000000000000003e8"
                + "0000000f5f5f6c6f636b732f76657273696f6e000000090100000000000003e8";
        assertThat(Arrays.toString(Kind.values()))
                .startsWith("[JOIN, RENEW, RELEASE, EXPIRE, RAISE, HOLDER, INSPECT, SAMPLE, UPTIME");
        assertThat(hex.formatHex(request(Kind.JOIN, "a", 7, 2_000))).isEqualTo(join);
        assertThat(hex.formatHex(machine.apply(at, hex.parseHex(join))))
                .isEqualTo("010161" + id + "016f00000000000003e80000000000000000");
        assertThat(hex.formatHex(snapshot())).isEqualTo(stored);
        machine.restore(new ByteArrayInputStream(hex.parseHex(stored)));
        assertThat(Locks.holderOf(query(Kind.HOLDER, 0))).contains(new LockHolder("o", 1_000));
    }

    @ClusterTest(seeds = 5)
    @Tag("slow")
    void all_replicas_agree_under_faults(ClusterSimulation cluster) {
        cluster.run(new Workload<byte[], byte[]>() {
            @Override
            public StateMachine<byte[], byte[]> stateMachine() {
                return new LockStateMachine();
            }

            @Override
            public Codec<byte[]> commands() {
                return LockStateMachine.CODEC;
            }

            @Override
            public Codec<byte[]> answers() {
                return LockStateMachine.CODEC;
            }

            @Override
            public byte[] command(SplittableRandom random) {
                // An EXPIRE command takes effect only if its number is the claim's version. A RAISE command moves the
                // versions close to 2^60, so that some of the random numbers below match.
                Kind kind = List.of(Kind.values()).get(random.nextInt(6));
                long number = kind == Kind.JOIN ? 2_000 : (1L << 60) + random.nextInt(12);
                return request(kind, "lock" + random.nextInt(3), random.nextInt(3), number);
            }

            @Override
            public byte[] query(SplittableRandom random) {
                return request(Kind.HOLDER, "lock" + random.nextInt(3), 0, 0);
            }

            @Override
            public boolean snapshotsAreCanonical() {
                return true;
            }
        });
    }
}
