package dev.multipaxos.sender;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.wire.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/**
 * Tests the client side of a session. The sequence numbers of the pending calls must lie within a window of fixed size.
 */
class ClientSessionTest {

    private static final int WINDOW = 4;

    private record Call(long sequence) implements NumberedCall {}

    private final AtomicLong nonces = new AtomicLong(-100);
    private final ClientSession<Call> session = new ClientSession<>(WINDOW);

    private void open(long id) {
        Command asked = session.openCommand(nonces::incrementAndGet, 0);
        assertThat(session.opened(asked.session(), id)).isTrue();
    }

    private Call add() {
        assertThat(session.hasCapacity()).isTrue();
        Call call = new Call(session.next());
        session.add(call);
        return call;
    }

    private List<Call> pendingCalls() {
        List<Call> calls = new ArrayList<>();
        session.forEach(calls::add);
        return calls;
    }

    @Test
    void all_attempts_to_open_a_session_use_one_nonce_and_the_first_response_wins() {
        Command first = session.openCommand(nonces::incrementAndGet, 0);
        Command again = session.openCommand(nonces::incrementAndGet, 1);

        assertThat(again).isEqualTo(first);
        assertThat(session.opened(first.session() - 1, 7))
                .as("the response to another client's nonce")
                .isFalse();
        assertThat(session.hasCapacity()).isFalse();
        assertThat(session.opened(first.session(), 7)).isTrue();
        assertThat(session.opened(again.session(), 8)).isFalse();
        assertThat(session.id()).isEqualTo(7);
    }

    @Test
    void the_window_advances_only_when_the_oldest_pending_call_is_removed() {
        open(7);
        Call first = add();
        Call second = add();
        add();
        add();
        assertThat(session.hasCapacity()).isFalse();

        assertThat(session.take(second)).isTrue();
        session.raiseFloor();
        assertThat(session.floor()).isEqualTo(1);
        assertThat(session.hasCapacity()).isFalse();

        assertThat(session.take(first)).isTrue();
        session.raiseFloor();
        assertThat(session.floor()).isEqualTo(3);
        assertThat(add().sequence()).isEqualTo(5);
    }

    @Test
    void a_call_is_removed_only_once_and_is_not_found_by_another_sequence_with_the_same_ring_index() {
        open(7);
        Call first = add();
        assertThat(session.find(1)).isSameAs(first);
        assertThat(session.find(1 + WINDOW)).isNull();

        assertThat(session.take(first)).isTrue();
        assertThat(session.take(first)).isFalse();
        assertThat(session.find(1)).isNull();
    }

    @Test
    void the_calls_of_a_lost_session_are_returned_in_order_and_sequences_restart_at_one() {
        open(7);
        Call first = add();
        Call second = add();
        List<Call> lost = new ArrayList<>();
        session.lost(lost::add);

        assertThat(lost).containsExactly(first, second);
        assertThat(session.isOpen()).isFalse();
        assertThat(pendingCalls()).isEmpty();
        open(8);
        assertThat(add().sequence()).isEqualTo(1);
    }

    @Test
    void the_idle_time_of_a_session_is_measured_from_its_last_request() {
        open(7);
        session.recordSent(10);

        assertThat(session.isSilent(15, 5)).isFalse();
        assertThat(session.isSilent(16, 5)).isTrue();
    }

    private ClientSession<Call> wide() {
        ClientSession<Call> wide = new ClientSession<>(256);
        wide.opened(wide.openCommand(nonces::incrementAndGet, 0).session(), 7);
        return wide;
    }

    @Test
    void no_call_is_lost_while_the_rings_grow_and_shrink() {
        SplittableRandom random = new SplittableRandom(1);
        ClientSession<Call> wide = wide();
        List<Call> open = new ArrayList<>();
        for (int round = 0; round < 300; round++) {
            for (int more = random.nextInt(2 << random.nextInt(9)); more > 0 && wide.hasCapacity(); more--) {
                Call call = new Call(wide.next());
                wide.add(call);
                open.add(call);
            }
            for (int left = random.nextInt(4); open.size() > left; ) {
                Call call = open.remove(random.nextInt(open.size()));
                assertThat(wide.find(call.sequence())).isSameAs(call);
                if (random.nextBoolean()) {
                    wide.remove(call);
                } else {
                    assertThat(wide.take(call)).isTrue();
                }
                assertThat(wide.take(call)).isFalse();
            }
            wide.raiseFloor();
            wide.shrink();

            assertThat(wide.floor())
                    .isEqualTo(open.isEmpty() ? wide.next() : open.get(0).sequence());
            List<Call> pendingCalls = new ArrayList<>();
            wide.forEachUnordered(pendingCalls::add);
            assertThat(pendingCalls).containsExactlyInAnyOrderElementsOf(open);
        }
    }

    @Test
    void each_call_is_removed_exactly_once_when_another_thread_removes_calls_while_the_rings_grow() {
        ClientSession<Call> wide = wide();
        CompletableFuture<Void> over = new CompletableFuture<>();
        CompletableFuture<List<Call>> other = CompletableFuture.supplyAsync(() -> {
            List<Call> taken = new ArrayList<>();
            while (!over.isDone()) {
                wide.forEachUnordered(call -> {
                    if (wide.take(call)) {
                        taken.add(call);
                    }
                });
            }
            return taken;
        });
        List<Call> all = new ArrayList<>();
        try {
            for (int round = 0; round < 200; round++) {
                while (wide.hasCapacity()) {
                    wide.add(new Call(wide.next()));
                }
                wide.takeAll(all::add);
                wide.shrink();
            }
        } finally {
            over.complete(null);
        }
        all.addAll(other.join());
        assertThat(all.stream().distinct().count()).isEqualTo(all.size()).isEqualTo(wide.next() - 1);
    }
}
