package dev.multipaxos.runtime.base.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.base.loop.Mailbox.Part;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the mailbox, which is the event loop's input queue. */
@Timeout(60)
class MailboxTest {

    private record TestEvent(int from, int number) implements LoopEvent<Object> {
        @Override
        public void deliverTo(Object loop) {}
    }

    private final Mailbox<Object> mailbox = new Mailbox<>(800);

    private boolean add(Part part, int bytes) {
        return mailbox.add(part, new TestEvent(1, bytes), bytes);
    }

    @Test
    void events_are_drained_once_and_in_order() {
        mailbox.add(new TestEvent(1, 1));
        mailbox.add(new TestEvent(1, 2));
        assertThat(mailbox.drain()).containsExactly(new TestEvent(1, 1), new TestEvent(1, 2));
        assertThat(mailbox.drain()).isEmpty();
    }

    @Test
    void frames_over_the_limit_are_dropped_and_counted_but_internal_events_are_accepted() {
        assertThat(add(Part.MEMBERS, 1_000)).isTrue();
        assertThat(add(Part.MEMBERS, 1)).isFalse();
        assertThat(mailbox.add(new TestEvent(2, 1))).isTrue();
        assertThat(mailbox.dropped()).isEqualTo(1);
        assertThat(mailbox.drain()).hasSize(2);
        mailbox.drain();
        assertThat(add(Part.MEMBERS, 300)).isTrue();
        assertThat(add(Part.MEMBERS, 1)).isFalse();
    }

    @Test
    void each_kind_of_traffic_has_its_own_byte_limit_within_a_total_limit() {
        assertThat(add(Part.CLIENTS, 1_000)).isTrue();
        assertThat(add(Part.CLIENTS, 1)).isFalse();
        assertThat(add(Part.MEMBERS, 300)).isTrue();
        assertThat(add(Part.BULK, 100)).isTrue();
        assertThat(add(Part.BULK, 1)).isFalse();
        assertThat(add(Part.RESPONSES, 200)).isTrue();
        assertThat(add(Part.RESPONSES, 1)).isFalse();
        assertThat(add(Part.LOG, 50)).isTrue();
        assertThat(add(Part.LOG, 1)).isFalse();
        assertThat(mailbox.drain()).hasSize(5);
        mailbox.drain();
        assertThat(add(Part.CLIENTS, 194)).isTrue();
        assertThat(add(Part.CLIENTS, 7)).isFalse();
    }

    @Test
    void large_frames_leave_capacity_for_small_ones() {
        Mailbox<Object> large = new Mailbox<>(16 << 20); // Frames from members may use 6 MiB of this.
        int taken = 0;
        while (large.add(Part.MEMBERS, new TestEvent(2, taken), 100_000)) {
            taken++;
        }
        assertThat(taken).isBetween(50, 60);
        for (int i = 0; i < 1_000; i++) {
            assertThat(large.add(Part.MEMBERS, new TestEvent(2, i), 100)).isTrue();
        }
    }

    @Test
    void drained_frames_count_against_the_limit_until_the_next_drain() {
        add(Part.MEMBERS, 200);
        assertThat(mailbox.bytes()).isEqualTo(200);
        mailbox.drain();
        assertThat(mailbox.bytes()).isEqualTo(200);
        assertThat(add(Part.MEMBERS, 101)).isFalse();
        assertThat(add(Part.MEMBERS, 100)).isTrue();
        mailbox.drain();
        assertThat(mailbox.bytes()).isEqualTo(100);
        mailbox.drain();
        assertThat(mailbox.bytes()).isZero();
    }

    @Test
    void close_returns_the_remaining_events_and_later_events_are_rejected() {
        mailbox.add(new TestEvent(1, 1));
        assertThat(mailbox.close()).containsExactly(new TestEvent(1, 1));
        assertThat(mailbox.add(new TestEvent(1, 2))).isFalse();
        assertThat(add(Part.MEMBERS, 1)).isFalse();
    }

    @Test
    void close_also_returns_the_last_drained_events_because_the_loop_may_have_failed_on_them() {
        mailbox.add(new TestEvent(1, 1));
        mailbox.drain();
        mailbox.add(new TestEvent(1, 2));
        mailbox.add(new TestEvent(1, 3));
        mailbox.drain();
        mailbox.add(new TestEvent(1, 4));
        assertThat(mailbox.close()).containsExactly(new TestEvent(1, 2), new TestEvent(1, 3), new TestEvent(1, 4));
    }

    @Test
    void concurrent_senders_lose_no_event_and_no_wakeup() throws InterruptedException {
        int threads = 4;
        int each = 20_000;
        CountDownLatch go = new CountDownLatch(1);
        List<Thread> senders = new ArrayList<>();
        for (int sender = 0; sender < threads; sender++) {
            int from = sender;
            Thread thread = new Thread(() -> {
                try {
                    go.await();
                } catch (InterruptedException e) {
                    throw new IllegalStateException(e);
                }
                for (int number = 0; number < each; number++) {
                    mailbox.add(new TestEvent(from, number));
                }
            });
            thread.start();
            senders.add(thread);
        }
        go.countDown();
        int[] next = new int[threads];
        for (int taken = 0; taken < threads * each; ) {
            mailbox.await(60_000_000_000L); // A lost wakeup would make the test time out.
            for (LoopEvent<? super Object> loopEvent : mailbox.drain()) {
                TestEvent testEvent = (TestEvent) loopEvent;
                assertThat(testEvent.number()).isEqualTo(next[testEvent.from()]++);
                taken++;
            }
        }
        for (Thread sender : senders) {
            sender.join();
        }
    }

    @Test
    void an_event_wakes_the_loop_and_keeps_it_from_sleeping() {
        List<String> woken = new ArrayList<>();
        mailbox.wakeBy(() -> woken.add("woken"));
        assertThat(mailbox.hasEvents()).isFalse();
        mailbox.add(new TestEvent(1, 1));
        assertThat(woken).hasSize(1);
        assertThat(mailbox.hasEvents()).isTrue();
    }

    @Test
    void poke_wakes_the_loop_without_adding_an_event() {
        mailbox.poke();
        mailbox.await(60_000_000_000L);
        assertThat(mailbox.drain()).isEmpty();
    }

    @Test
    void a_poke_runs_the_custom_wakeup_action() {
        List<String> woken = new ArrayList<>();
        mailbox.wakeBy(() -> woken.add("woken"));
        mailbox.poke();
        assertThat(woken).hasSize(1);
    }

    @Test
    void queued_and_drained_frames_share_the_limit_for_their_kind_of_traffic() {
        add(Part.MEMBERS, 150);
        mailbox.drain();
        assertThat(add(Part.MEMBERS, 150)).isTrue();
        assertThat(add(Part.MEMBERS, 1)).isFalse();
    }
}
