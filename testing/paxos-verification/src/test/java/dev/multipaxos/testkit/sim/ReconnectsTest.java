package dev.multipaxos.testkit.sim;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.testkit.sim.SteppedCluster.Member;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.Digest;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.ReadTerms;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the queues, budgets and retry delays of complete nodes stay correct through hundreds of reconnects. */
class ReconnectsTest {

    private static final int ROUNDS = 300;

    private static List<Member> members(SteppedCluster cluster) {
        return IntStream.rangeClosed(1, SteppedCluster.SIZE)
                .mapToObj(cluster::member)
                .toList();
    }

    private static Member leader(SteppedCluster cluster) throws Exception {
        for (int seconds = 0; seconds < 100; seconds++) {
            for (Member member : members(cluster)) {
                if (member.node.replica().isLeader()) {
                    return member;
                }
            }
            cluster.pass(ofSeconds(1));
        }
        throw new AssertionError("no member leads");
    }

    /** {@link LeakCheck} reads private fields, so this test loads the library outside its Java module. */
    @Test
    @Tag("slow")
    void hundreds_of_reconnects_with_calls_in_flight_leave_every_queue_and_budget_empty() {
        assertThat(new MutantLoader(Map.of())
                        .test("testkit.sim.ReconnectsTest.reconnectWithCallsInFlight")
                        .apply(1))
                .isNull();
    }

    void reconnectWithCallsInFlight() throws Exception {
        SteppedCluster cluster = new SteppedCluster();
        Random random = new Random(1);
        List<CompletableFuture<Long>> commands = new ArrayList<>();
        List<CompletableFuture<Long>> reads = new ArrayList<>();
        long session = openSession(cluster);

        for (int round = 1; round <= ROUNDS; round++) {
            Member cutOff = cluster.member(1 + random.nextInt(SteppedCluster.SIZE));
            for (Member member : members(cluster)) {
                commands.add(member.node.propose(1L, ofSeconds(1 + random.nextInt(20))));
                reads.add(member.node.read(Consistency.LINEARIZABLE, () -> member.machine.sum, ofSeconds(5)));
                sendClientRequests(member, round, session);
            }
            for (int turns = random.nextInt(3); turns > 0; turns--) {
                members(cluster).forEach(member -> member.node.turn());
            }
            cluster.kill(cutOff.id);
            int seconds = random.nextBoolean() ? 0 : 10; // In a 10 s outage, the others elect a leader.
            boolean closesFirst = random.nextBoolean();
            cluster.pass(ofSeconds(closesFirst ? 0 : seconds));
            for (Member member : members(cluster)) {
                member.receiver().onClientClosed(round);
            }
            cluster.pass(ofSeconds(closesFirst ? seconds : 0));
            cluster.resume(cutOff.id);
            cluster.pass(ofSeconds(1));
        }
        cluster.pass(ofSeconds(30));

        assertThat(reads).allMatch(CompletableFuture::isDone);
        assertThat(commands).allMatch(CompletableFuture::isDone);
        long succeeded = commands.stream()
                .filter(call -> !call.isCompletedExceptionally())
                .count();
        long possible = commands.stream().filter(ReconnectsTest::mayHaveRun).count();
        assertThat(succeeded).isGreaterThan(ROUNDS);
        for (Member member : members(cluster)) {
            assertThat(member.machine.sum).isBetween(succeeded, possible);
            LeakCheck leakCheck = new LeakCheck();
            for (int looks = 0; looks < 30 && !leakCheck.areNone(); looks++) {
                cluster.pass(ofSeconds(1));
                leakCheck.scan(List.of(member.node));
            }
            assertThat(leakCheck.areNone())
                    .as("node %d: %s", member.id, leakCheck)
                    .isTrue();
        }
    }

    private static boolean mayHaveRun(CompletableFuture<Long> call) {
        return call.handle((sum, failure) -> !(failure instanceof PaxosException known) || known.mayHaveBeenApplied())
                .join();
    }

    private static long openSession(SteppedCluster cluster) throws Exception {
        Member leader = leader(cluster);
        send(leader, 1, submit(new Command(Command.Kind.OPEN, -1, 0, 0, Bytes.EMPTY)));
        cluster.pass(ofSeconds(1));
        var response = (ClientMessage.Results) ClientCodec.decode(leader.toClients.get(0));
        return response.results().get(0).payload().toByteBuffer().getLong();
    }

    /** Sends a valid command, an invalid command, a read and a watch. None of them changes the sum. */
    private static void sendClientRequests(Member member, int connection, long session) {
        Bytes zero = Codec.int64().encode(0L);
        long sequence = 2L * connection;
        send(
                member,
                connection,
                submit(
                        new Command(Command.Kind.APPLY, session, sequence, sequence, zero),
                        new Command(Command.Kind.APPLY, session, sequence + 1, sequence, Bytes.utf8("?"))));
        send(member, connection, new ClientMessage.Query(2, ReadTerms.Guarantee.LINEARIZABLE, zero));
        ReadTerms quorum = new ReadTerms(ReadTerms.Guarantee.QUORUM);
        send(member, connection, new ClientMessage.Query(3, quorum, Digest.of(zero), zero));
    }

    private static ClientMessage submit(Command... commands) {
        return new ClientMessage.Submit(1, Commands.encode(List.of(commands)));
    }

    private static void send(Member member, long connection, ClientMessage message) {
        Bytes head = ClientCodec.head(message);
        Bytes body = ClientCodec.body(message);
        ByteBuffer frame = ByteBuffer.allocate(head.length() + body.length())
                .put(head.toByteBuffer())
                .put(body.toByteBuffer());
        member.receiver().onClient(connection, Bytes.wrap(frame.array()));
        member.receiver().onBurstEnd();
    }

    @Test
    @Tag("extended")
    void a_preferred_member_whose_requests_are_lost_asks_for_leadership_at_a_steady_rate() throws Exception {
        SteppedCluster cluster = new SteppedCluster();
        int preferred = leader(cluster).id % SteppedCluster.SIZE + 1;
        int[] requests = {0};
        cluster.loses = frame -> isTransferRequest(frame) && ++requests[0] > 0;
        cluster.priorities = id -> 1;
        cluster.restart(preferred, new SteppedCluster.Sum(), 0);
        // The wait between requests starts at 32 s (eight election timeouts of 4 s each), and grows to 16 times that.
        int longestSeconds = 16 * 8 * 4;

        cluster.pass(ofSeconds(longestSeconds));
        assertThat(requests[0]).isEqualTo(4);
        cluster.pass(ofSeconds(70L * longestSeconds + longestSeconds / 2));
        assertThat(requests[0]).isEqualTo(74);

        cluster.loses = frame -> false;
        cluster.pass(ofSeconds(longestSeconds));
        assertThat(leader(cluster).id).isEqualTo(preferred);
        CompletableFuture<Integer> transfer =
                leader(cluster).node.transferLeadership(preferred % SteppedCluster.SIZE + 1, ofSeconds(10));
        cluster.pass(ofSeconds(10));
        assertThat(transfer).isCompletedWithValue(leader(cluster).id);
        cluster.pass(ofSeconds(8 * 4));
        assertThat(leader(cluster).id).isEqualTo(preferred);
    }

    private static boolean isTransferRequest(Bytes frame) {
        List<ControlMessage> edges = new ArrayList<>();
        try {
            PeerCodec.decode(frame, new PeerFrames() {
                @Override
                public void onMessage(Envelope envelope, Message message) {}

                @Override
                public void onControlMessage(Envelope envelope, ControlMessage controlMessage) {
                    edges.add(controlMessage);
                }
            });
        } catch (WireException e) {
            throw new AssertionError(e);
        }
        return edges.stream().anyMatch(ControlMessage.TransferLeadership.class::isInstance);
    }
}
