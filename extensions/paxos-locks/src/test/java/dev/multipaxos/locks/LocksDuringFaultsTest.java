package dev.multipaxos.locks;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests a remote lock holder while a fault of the leader lasts. No deadline expires before the test's own timeout. */
@Tag("slow")
@Timeout(120)
class LocksDuringFaultsTest {
    private static final Duration LONG = Duration.ofMinutes(10);

    enum Fault {
        FROZEN,
        CUT_FROM_MEMBERS,
        HUNG_APPLY
    }

    private final List<String> addresses = Ports.freeAddresses(3);
    private final List<Transport> transports = new ArrayList<>();
    private final List<PaxosNode<String, String>> nodes = new ArrayList<>();
    private final CompletableFuture<Boolean> faultEnds = new CompletableFuture<>();
    private volatile int cutOff;
    private volatile int hung;

    @TempDir
    private Path data;

    private final class Hangable implements StateMachine<String, String> {
        private final int self;

        Hangable(int self) {
            this.self = self;
        }

        @Override
        public String apply(Context at, String command) {
            if (self == hung) {
                faultEnds.join();
            }
            return command;
        }

        @Override
        public Snapshot snapshot() {
            return out -> {};
        }

        @Override
        public void restore(InputStream in) {}
    }

    private Transport cuttable(int self) {
        return new ForwardingTransport(NettyTransport.tcp()) {
            @Override
            public boolean send(int to, Bytes head, Bytes body) {
                return self == cutOff || to == cutOff || super.send(to, head, body);
            }
        };
    }

    private PaxosClient<String, String> start(Timing timing) {
        Membership members = Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1), "3=" + addresses.get(2));
        for (int id = 1; id <= 3; id++) {
            transports.add(cuttable(id));
            nodes.add(PaxosNode.builder(new Hangable(id), Codec.utf8(), Codec.utf8())
                    .member(id, members)
                    .storage(FileStorage.at(data.resolve("n" + id)).withSegmentBytes(FileStorage.SEGMENT_BYTES_MIN))
                    .transport(transports.get(id - 1))
                    .timing(timing.withCallDeadline(LONG))
                    .start());
        }
        Await.until(
                "all members are ready",
                () -> nodes.stream().allMatch(node -> node.status().health().isReady()));
        return PaxosClient.builder(Codec.utf8(), Codec.utf8())
                .servers(addresses.toArray(String[]::new))
                .deadline(LONG)
                .start();
    }

    @AfterEach
    void stop() {
        faultEnds.complete(true);
        cutOff = 0;
        nodes.forEach(PaxosNode::close);
    }

    private int awaitLeader() {
        int[] leader = new int[1];
        Await.until(
                "a leader is known", () -> (leader[0] = nodes.get(0).status().leader()) != 0);
        return leader[0];
    }

    /** Blocks the thread that runs a member's connections and its event loop. */
    private void freeze(int member) {
        requireNonNull(transports.get(member - 1).host()).execute(faultEnds::join);
    }

    @ParameterizedTest
    @EnumSource
    void the_holder_keeps_its_lock_and_is_served(Fault fault) throws Exception {
        try (var client = start(Timing.defaults());
                Locks locks = Locks.on(client).sessionTimeout(LONG).start()) {
            FencedLock held = locks.acquire("held");

            int leader = awaitLeader();
            switch (fault) {
                case FROZEN -> freeze(leader);
                case CUT_FROM_MEMBERS -> cutOff = leader;
                case HUNG_APPLY -> hung = leader;
            }
            client.propose("x").get();

            assertThat(locks.acquire("other").release().get()).isTrue();
            assertThat(held.release().get()).isTrue();
        }
    }

    /** The pause outlasts the members' connections. */
    @Test
    void a_pause_of_the_leader_well_below_the_election_timeout_costs_no_lock() throws Exception {
        try (var client = start(Timing.defaults().withElectionTimeout(Duration.ofSeconds(15)));
                Locks locks =
                        Locks.on(client).sessionTimeout(Duration.ofSeconds(30)).start()) {
            FencedLock held = locks.acquire("held");
            int leader = awaitLeader();

            freeze(leader);
            var unused = faultEnds.completeOnTimeout(true, 5, TimeUnit.SECONDS);
            client.propose("x").get();

            assertThat(nodes).extracting(node -> node.status().leader()).isSubsetOf(0, leader);
            assertThat(held.release().get()).isTrue();
        }
    }
}
