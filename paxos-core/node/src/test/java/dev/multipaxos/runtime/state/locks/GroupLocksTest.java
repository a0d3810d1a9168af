package dev.multipaxos.runtime.state.locks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.FeedRequest;
import dev.multipaxos.wire.client.FeedResponse;
import dev.multipaxos.wire.locks.LockCall;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import dev.multipaxos.wire.locks.LockResponse;
import dev.multipaxos.wire.locks.LockUpdate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class GroupLocksTest {
    private static final long NOW = 1_800_000_000_000L;
    private static final long HOUR = 3_600_000;

    private GroupLocks locks = new GroupLocks(true);
    private long cluster = 1;
    private long wallMillis = NOW;
    private long logTimeMillis = NOW;

    private LockUpdate update(Kind kind, String name, long claim) {
        return new LockUpdate(new LockRequest(kind, name, new UUID(1, claim), 2_000, "o"), cluster, wallMillis);
    }

    private LockReply apply(Kind kind, String name, long claim) {
        return Objects.requireNonNull(locks.execute(logTimeMillis, 1, update(kind, name, claim), true));
    }

    private static String hex(Bytes bytes) {
        return HexFormat.of().formatHex(bytes.toArray());
    }

    @Test
    void a_command_below_the_feature_level_changes_nothing_and_gets_no_reply() {
        List<LockReply> replies = new ArrayList<>();
        locks.awaitReply(1, replies::add);
        locks.execute(NOW, 1, update(Kind.JOIN, "a", 1), false);
        assertThat(replies).isEmpty();
        assertThat(locks.capture()).isEmpty();
        assertThat(locks.with(List.of())).isEmpty();
        assertThat(locks.appendTo(Bytes.EMPTY, 0)).isEqualTo(Bytes.EMPTY);
        LockReply reply = apply(Kind.JOIN, "a", 1);
        assertThat(replies).containsExactly(reply);
    }

    @Test
    void lock_messages_and_metadata_messages_are_not_mistaken_for_each_other() throws WireException {
        LockUpdate update = update(Kind.JOIN, "a", 1);
        Bytes payload = update.toCommand(1).payload();
        assertThat(LockUpdate.of(payload)).isEqualTo(update);
        assertThatThrownBy(() -> MetadataUpdate.decode(payload)).isInstanceOf(WireException.class);
        MetadataUpdate cursor = new MetadataUpdate(MetadataUpdate.Kind.OPEN_CURSOR, "c", 1, 2, 3, 0);
        assertThat(LockUpdate.of(cursor.toCommand(1).payload())).isNull();
        assertThat(LockCall.of(new FeedRequest(cursor, 1, 2, 3).encode())).isNull();
        assertThat(FeedRequest.decode(new LockCall(update.request(), 5).encode()))
                .isEqualTo(new FeedRequest(null, 0, 0, 0));
        assertThat(LockResponse.decode(FeedResponse.page(List.of(), 1, 0).encode()))
                .isEqualTo(LockResponse.NOT_ENABLED);
    }

    @Test
    void a_late_copy_of_a_join_does_not_take_a_released_lock() {
        apply(Kind.JOIN, "a", 1);
        apply(Kind.RELEASE, "a", 1);
        assertThat(apply(Kind.JOIN, "a", 1).token()).isZero();
        assertThat(apply(Kind.JOIN, "a", 2).token()).isPositive();
    }

    @Test
    @Tag("slow")
    void a_full_table_refuses_new_claims_and_keeps_the_others() {
        locks = new GroupLocks(false);
        int held = 0;
        while (apply(Kind.JOIN, "lock-" + held, held).number() != LockReply.TABLE_FULL) {
            held++;
        }
        assertThat(held).isBetween(30_000, 50_000);
        assertThat(apply(Kind.JOIN, "lock-7", 7).token()).isPositive();
        apply(Kind.RELEASE, "lock-7", 7);
        apply(Kind.RELEASE, "lock-8", 8);
        assertThat(apply(Kind.JOIN, "other", -1).token()).isPositive();
    }

    @Test
    void tokens_increase_across_a_restore_although_log_time_is_ahead() throws WireException {
        logTimeMillis += 1_000 * HOUR;
        apply(Kind.JOIN, "a", 1);
        List<Bytes> backup = locks.capture();
        logTimeMillis += HOUR;
        wallMillis += HOUR;
        long highest = apply(Kind.JOIN, "b", 2).token();

        locks.restore(Bytes.EMPTY, backup);
        cluster++;
        logTimeMillis -= HOUR;
        wallMillis += 1_000;
        assertThat(apply(Kind.JOIN, "b", 3).token()).isGreaterThan(highest);
    }

    @Test
    void the_age_of_a_restored_cluster_does_not_count_for_the_next_one() throws WireException {
        locks.execute(NOW, 1, new LockUpdate(LockRequest.of(Kind.UPTIME, 7), cluster, NOW), false);
        assertThat(locks.takeMetadataChanged()).isTrue();
        GroupLocks other = new GroupLocks(false);
        other.restore(locks.appendTo(Bytes.EMPTY, 0), List.of());
        assertThat(other.ageNanos(cluster)).isEqualTo(7);
        assertThat(other.ageNanos(cluster + 1)).isZero();
    }

    @Test
    void the_changed_entries_add_up_to_the_table() throws WireException {
        Map<Bytes, Entry> store = new HashMap<>();
        for (int i = 0; i < 60; i++) {
            apply(i % 3 == 2 ? Kind.RELEASE : Kind.JOIN, "lock-" + i / 3 % 7, i % 3 == 2 ? i - 2 : i);
            apply(Kind.RELEASE, "lock-" + i / 3 % 7, i - 22);
            locks.with(List.of()).forEach(entry -> store.put(entry.key(), entry));
        }
        store.values().removeIf(entry -> entry.value() == null);
        GroupLocks opened = new GroupLocks(true);
        assertThat(opened.load(List.copyOf(store.values()))).isEmpty();
        assertThat(opened.capture()).isEqualTo(locks.capture());
        assertThat(opened.with(List.of())).isEmpty();
    }

    @Test
    void the_stored_formats_do_not_change() {
        assertThat(hex(update(Kind.RELEASE, "a", 2).toCommand(1).payload()))
                .isEqualTo("7101000000000000007a1e010201610000000000000001000000000000000200000000000007d0016f"
                        + "800180a0f1c2b134");
        apply(Kind.RELEASE, "a", 2);
        assertThat(locks.with(List.of()).stream()
                        .map(entry -> hex(entry.key()) + " " + hex(Objects.requireNonNull(entry.value()))))
                .containsExactly(
                        "6c92ea17f1c94cdfe632c49cc4de601a1e "
                                + "000d5f5f6c6f636b732f636c6f636b010000000000000001000001a3185c5000",
                        "6c42824fe3f72ea415a528270733ce454d "
                                + "00125f5f6c6f636b732f72656c65617365642f320100000000000000010000000000000002");
        assertThat(hex(locks.appendTo(Bytes.EMPTY, 2))).isEqualTo("800102");
    }
}
