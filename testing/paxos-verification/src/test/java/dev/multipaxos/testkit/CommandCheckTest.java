package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException.NotExecuted;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Checks that a codec that blocks or fails on a remote command affects only that command. */
@Timeout(120)
class CommandCheckTest {

    private static final class Echo implements StateMachine<String, String> {
        @Override
        public String apply(Context at, String command) {
            return command;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private static Codec<String> decoding(Codec<String> texts, UnaryOperator<String> decoded) {
        return new Codec<>() {
            @Override
            public Bytes encode(String value) {
                return texts.encode(value);
            }

            @Override
            public String decode(Bytes bytes) {
                return decoded.apply(texts.decode(bytes));
            }
        };
    }

    @Test
    @Tag("slow")
    void a_codec_that_blocks_on_a_client_command_stalls_neither_the_protocol_nor_local_requests() throws IOException {
        CountDownLatch released = new CountDownLatch(1);
        Codec<String> waits = decoding(Codec.utf8(), text -> {
            if (text.equals("wait") && released.getCount() > 0) {
                try {
                    released.await();
                } catch (InterruptedException e) {
                    throw new IllegalStateException(e);
                }
            }
            return text;
        });
        try (Service<String, String> service = Service.steady(Echo::new, id -> waits, Codec.utf8())) {
            assertThat(service.client.propose("first").join()).isEqualTo("first");
            // The call must outlast the loop below, however slow the machine is.
            CompletableFuture<String> waiting = service.client.propose("wait", Duration.ofHours(1));
            try {
                PaxosNode<String, String> leader = service.node(SteadyLeader.LEADER);
                for (int i = 0; i < 200; i++) {
                    assertThat(leader.propose("own " + i).join()).isEqualTo("own " + i);
                }
                assertThat(waiting).isNotDone();
            } finally {
                released.countDown(); // Otherwise the blocked thread would make later tests fail.
            }
            assertThat(waiting.join()).isEqualTo("wait");
        }
    }

    @Test
    void an_interrupt_flag_set_by_a_codec_fails_no_request() throws IOException {
        Codec<String> interrupts = decoding(Codec.utf8(), text -> {
            // Set the flag only on a member's thread, because the client uses this codec too.
            if (text.equals("interrupt") && Thread.currentThread().getName().matches("paxos-\\d.*")) {
                Thread.currentThread().interrupt();
            }
            return text;
        });
        try (Service<String, String> service = new Service<>(Echo::new, id -> interrupts, interrupts)) {
            for (String text : List.of("interrupt", "then", "interrupt", "on")) {
                assertThat(service.client.propose(text).join()).isEqualTo(text);
                for (PaxosNode<String, String> node : service.nodes) {
                    assertThat(node.propose(text).join()).isEqualTo(text);
                }
            }
        }
    }

    /** Returns a codec that decodes the command "new" only on members with the newer application version. */
    private static Codec<String> versioned(BooleanSupplier newer) {
        return decoding(Codec.utf8(), text -> {
            if (text.equals("new") && !newer.getAsBoolean()) {
                throw new IllegalArgumentException("never heard of it");
            }
            return text;
        });
    }

    @Test
    @Tag("slow")
    void a_command_that_the_leader_cannot_decode_is_rejected_for_any_sender_and_stops_no_member() throws IOException {
        AtomicInteger upgraded = new AtomicInteger();
        try (Service<String, String> service = Service.steady(
                Echo::new, id -> id == 0 ? Codec.utf8() : versioned(() -> id == upgraded.get()), Codec.utf8())) {
            Throwable refused =
                    service.client.propose("new").handle((answer, why) -> why).join();
            assertThat(refused)
                    .isInstanceOf(NotExecuted.class)
                    .hasMessageContaining("3 bytes cannot be decoded at node " + SteadyLeader.LEADER)
                    .hasMessageContaining("never heard of it");
            int follower = SteadyLeader.LEADER % 3 + 1;
            upgraded.set(follower);
            Throwable forwarded = service.node(follower)
                    .propose("new")
                    .handle((answer, why) -> why)
                    .join();
            assertThat(forwarded)
                    .isInstanceOf(NotExecuted.class)
                    .hasMessageContainingAll("3 bytes cannot be decoded at node", "never heard of it");
            int other = follower % 3 + 1;
            assertThat(service.node(other).propose("new"))
                    .as("the local codec cannot decode the command")
                    .failsWithin(Duration.ZERO)
                    .withThrowableOfType(ExecutionException.class)
                    .havingCause()
                    .isInstanceOf(NotExecuted.class)
                    .withMessageContaining("cannot be decoded at node " + other);
            for (PaxosNode<String, String> node : service.nodes) {
                assertThat(node.propose("known").join()).isEqualTo("known");
            }
        }
    }
}
