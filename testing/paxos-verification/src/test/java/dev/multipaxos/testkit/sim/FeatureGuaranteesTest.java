package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.OrderedStateMachine;
import dev.multipaxos.PaxosException;
import dev.multipaxos.RequestId;
import dev.multipaxos.RequestTable;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.testkit.sim.AutomaticCluster.Kind;
import dev.multipaxos.testkit.sim.ReleaseCluster.Member;
import dev.multipaxos.testkit.sim.SteppedCluster.Sum;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.locks.LockCall;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockResponse;
import dev.multipaxos.wire.peer.Hello;
import dev.multipaxos.wire.peer.HelloCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A feature that waits for a feature level works, or its calls are refused, whichever members are down or old. */
@Tag("slow")
class FeatureGuaranteesTest {

    private static final int BEFORE_SPANS = 12;

    /** Appends each command to the state as a decimal digit. */
    private static class Digits extends Sum {
        @Override
        public Long apply(Context at, Long digit) {
            sum = digit == 0 ? sum : 10 * sum + digit;
            return sum;
        }
    }

    private static final class OrderedDigits extends Digits implements OrderedStateMachine<Long, Long> {}

    /** Sets a timer with each command, and returns how many timers have fired, or -1 if the caller has no session. */
    @SuppressWarnings("deprecation") // session() is 0 until the callbacks are enabled.
    private static final class Alarm extends Sum {
        private @Nullable Instant due;

        @Override
        public Long apply(Context at, Long command) {
            due = at.logTime().plusMillis(100);
            return at.session() == 0 ? -1 : sum;
        }

        @Override
        public @Nullable Instant nextTimer() {
            return due;
        }

        @Override
        public void onTimer(Context at) {
            due = null;
            sum++;
        }
    }

    private static final class Version extends Sum {
        @Override
        public Long apply(Context at, Long command) {
            return (long) at.version();
        }
    }

    /** Takes a command as the time of a request id, and returns 1 if the request is executed. */
    private static final class Requests extends Sum {
        private final RequestTable<Long> table = new RequestTable<>(Codec.int64(), Duration.ofHours(1), 100);

        @Override
        public Long apply(Context at, Long millis) {
            RequestId id = new RequestId(millis, new UUID(0, 0));
            return table.executeOnce(at, id, () -> ++sum).state() == RequestTable.State.EXECUTED ? 1L : 0L;
        }
    }

    enum Feature {
        ORDER(OrderedDigits::new, FeatureGuaranteesTest::checkOrder),
        TIMERS(Alarm::new, FeatureGuaranteesTest::checkTimers),
        VERSION(
                Version::new,
                cluster ->
                        assertThat(cluster.await(cluster.follower().propose(0))).isCompletedWithValue(2L)),
        REQUEST_IDS(
                Requests::new,
                cluster -> assertThat(cluster.await(cluster.follower().propose(1)))
                        .as("an id from a clock that is decades behind log time")
                        .isCompletedWithValue(1L));

        @SuppressWarnings("ImmutableEnumChecker")
        final Supplier<StateMachine<Long, Long>> machines;

        @SuppressWarnings("ImmutableEnumChecker")
        final Consumer<ReleaseCluster> check;

        Feature(Supplier<StateMachine<Long, Long>> machines, Consumer<ReleaseCluster> check) {
            this.machines = machines;
            this.check = check;
        }
    }

    /** The ways in which a group of version 2 comes into being. */
    enum Start {
        ALL_RUN,
        ONE_OF_FIVE_NEVER_STARTS,
        ONE_IS_DOWN_BEFORE_THE_FIRST_LEADER,
        HOST_IS_DOWN_AND_THE_OTHERS_HAVE_RESTARTED;

        ReleaseCluster run(Kind kind, Feature feature) {
            ReleaseCluster cluster =
                    new ReleaseCluster(kind, this == ONE_OF_FIVE_NEVER_STARTS ? 5 : 3, feature.machines);
            cluster.start(2, 1, 2, 3);
            if (this == ONE_OF_FIVE_NEVER_STARTS) {
                cluster.start(2, 4);
            } else if (this != ALL_RUN) {
                cluster.pass(kind == Kind.HOSTS ? Duration.ofSeconds(5) : Duration.ofMillis(300));
                cluster.kill(3);
            }
            if (this == HOST_IS_DOWN_AND_THE_OTHERS_HAVE_RESTARTED) {
                cluster.start(2, 1, 2);
            }
            cluster.await(cluster.create()).join();
            return cluster;
        }
    }

    static Stream<Arguments> starts() {
        List<Arguments> rows = new ArrayList<>();
        for (Feature feature : Feature.values()) {
            for (Start start : Start.values()) {
                rows.add(Arguments.of(Kind.HOSTS, start, feature));
                if (start != Start.HOST_IS_DOWN_AND_THE_OTHERS_HAVE_RESTARTED) {
                    rows.add(Arguments.of(Kind.NODES, start, feature));
                }
            }
        }
        return rows.stream();
    }

    @ParameterizedTest
    @MethodSource("starts")
    void a_new_group_has_its_features_from_the_first_command(Kind kind, Start start, Feature feature) {
        feature.check.accept(start.run(kind, feature));
    }

    /** Loses every other command once on its way to the leader. */
    private static void checkOrder(ReleaseCluster cluster) {
        Member caller = cluster.follower();
        cluster.await(caller.propose(0)).join();
        List<CompletableFuture<Long>> calls = new ArrayList<>();
        for (int digit = 1; digit <= 4; digit++) {
            caller.losesFrames = digit % 2 == 1;
            calls.add(caller.propose(digit));
            cluster.pass(Duration.ofMillis(30));
        }
        assertThat(calls.stream().map(call -> cluster.await(call).join())).containsExactly(1L, 12L, 123L, 1234L);
    }

    private static void checkTimers(ReleaseCluster cluster) {
        Member caller = cluster.follower();
        assertThat(cluster.await(caller.propose(0))).isCompletedWithValue(0L);
        cluster.pass(Duration.ofSeconds(1));
        assertThat(cluster.await(caller.propose(0))).isCompletedWithValue(1L);
    }

    /** Starts member 3 with an old library. It is down during the election, so that it does not lead. */
    private static ReleaseCluster withOldMember(Kind kind, Feature feature, int level, int version) {
        ReleaseCluster cluster = new ReleaseCluster(kind, 3, feature.machines);
        cluster.start(2, 1, 2);
        cluster.startAtLevel(3, level, version);
        cluster.pass(kind == Kind.HOSTS ? Duration.ofSeconds(5) : Duration.ofMillis(300));
        cluster.kill(3);
        cluster.await(cluster.create()).join();
        cluster.leader();
        cluster.startAtLevel(3, level, version);
        cluster.pass(Duration.ofSeconds(2));
        return cluster;
    }

    /** Adds the order to a group in use. The restarted members know nothing of member 3, which is down. */
    private static ReleaseCluster withOrderPending(Kind kind) {
        ReleaseCluster cluster = new ReleaseCluster(kind, 3, Digits::new);
        cluster.start(1, 1, 2, 3);
        cluster.await(cluster.create()).join();
        cluster.await(cluster.follower().propose(0)).join();
        cluster.kill(3);
        cluster.machines = Feature.ORDER.machines;
        cluster.start(1, 1, 2);
        cluster.leader();
        cluster.pass(Duration.ofSeconds(2));
        return cluster;
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void members_keep_the_order_of_their_calls_while_an_absent_member_holds_the_level_back(Kind kind) {
        checkOrder(withOrderPending(kind));
    }

    @Test
    void a_client_may_have_only_one_pending_ordered_command_while_an_absent_member_holds_the_level_back() {
        ReleaseCluster cluster = withOrderPending(Kind.NODES);
        long session = Codec.int64()
                .decode(submit(cluster, new Command(Command.Kind.OPEN, 77, 0, 0, Bytes.EMPTY))
                        .payload());
        Bytes digit = Codec.int64().encode(1L);
        ClientMessage.Result early = submit(cluster, new Command(Command.Kind.APPLY, session, 2, 1, digit));
        assertThat(early.status()).isEqualTo(ClientMessage.Status.REFUSED);
        assertThat(early.payload().toUtf8()).contains("OrderedStateMachine", "3=cannot be reached");
        assertThat(submit(cluster, new Command(Command.Kind.APPLY, session, 2, 2, digit))
                        .status())
                .isEqualTo(ClientMessage.Status.OK);
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void a_busy_group_follows_the_old_rules_until_its_last_member_supports_level_13(Kind kind) {
        ReleaseCluster cluster = withOldMember(kind, Feature.REQUEST_IDS, BEFORE_SPANS, 2);
        Member leader = cluster.leader();
        assertThat(cluster.await(leader.propose(1))).as("an id from long ago").isCompletedWithValue(0L);

        cluster.start(2, 3);
        long nextYear =
                cluster.network.currentTimeMillis() + Duration.ofDays(365).toMillis();
        cluster.await(
                "an id from a wrong clock is executed",
                () -> cluster.await(leader.propose(nextYear)).join() == 1);
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void a_new_group_with_timers_refuses_commands_until_its_old_member_is_upgraded(Kind kind) {
        ReleaseCluster cluster = withOldMember(kind, Feature.TIMERS, BEFORE_SPANS, 1);
        for (Member caller : List.of(cluster.leader(), cluster.follower())) {
            assertThat(cluster.await(caller.propose(0)))
                    .failsWithin(Duration.ZERO)
                    .withThrowableOfType(Exception.class)
                    .havingCause()
                    .isInstanceOf(PaxosException.Unavailable.class)
                    .withMessageContainingAll("uses timers", "3=has");
        }
        if (kind == Kind.NODES) {
            assertThat(submit(cluster, new Command(Command.Kind.OPEN, 77, 0, 0, Bytes.EMPTY))
                            .payload()
                            .toUtf8())
                    .contains("uses timers", "3=has");
        }
        cluster.start(2, 3);
        checkTimers(cluster);
    }

    /** The absent host's version might lack timers, and to assume the new version would prevent a rollback. */
    @Test
    void a_new_group_with_timers_names_the_absent_host_that_keeps_a_deployment_from_ending() {
        ReleaseCluster cluster = new ReleaseCluster(Kind.HOSTS, 3, Feature.TIMERS.machines);
        cluster.start(1, 1, 2, 3);
        cluster.pass(Duration.ofSeconds(5));
        cluster.kill(3);
        cluster.start(2, 1, 2);
        cluster.await(cluster.create()).join();
        for (Member caller : List.of(cluster.leader(), cluster.follower())) {
            assertThat(cluster.await(caller.propose(0)))
                    .failsWithin(Duration.ZERO)
                    .withThrowableOfType(Exception.class)
                    .havingCause()
                    .isInstanceOf(PaxosException.Unavailable.class)
                    .withMessageContainingAll("uses timers", "3=cannot be reached", "remove those that are lost");
        }

        cluster.start(1, 1, 2);
        checkTimers(cluster);
    }

    @ParameterizedTest
    @EnumSource(
            value = Feature.class,
            names = {"ORDER", "TIMERS"})
    void a_cluster_serves_during_a_rollout_that_adds_a_feature_and_has_the_feature_afterwards(Feature feature) {
        ReleaseCluster cluster = new ReleaseCluster(Kind.NODES, 3, Digits::new);
        cluster.start(1, 1, 2, 3);
        cluster.await(cluster.follower().propose(0)).join();
        cluster.machines = feature.machines;
        cluster.responseFormat = 1; // The alarm responds differently to the first command.
        for (int id = 1; id <= 2; id++) {
            cluster.start(2, id);
            assertThat(cluster.await(cluster.member(id).propose(0))).isCompleted();
        }
        cluster.start(2, 3);
        cluster.pass(Duration.ofSeconds(5));
        if (feature == Feature.ORDER) {
            checkOrder(cluster);
        } else {
            assertThat(cluster.await(cluster.follower().propose(0)).join()).isPositive();
        }
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void the_first_lock_is_granted_although_a_member_was_already_down_when_the_others_started(Kind kind) {
        ReleaseCluster cluster = Start.ALL_RUN.run(kind, Feature.VERSION);
        cluster.await(cluster.follower().propose(0)).join();
        cluster.kill(3);
        cluster.start(2, 1, 2);

        LockRequest join = new LockRequest(LockRequest.Kind.JOIN, "printer", new UUID(1, 1), 10_000, "first");
        LockResponse response = LockResponse.decode(
                cluster.await(cluster.leader().group().feed(LockCall.of(join).encode(), Duration.ofSeconds(10)))
                        .join());
        assertThat(response.reply()).as(response.problem()).isNotNull().matches(reply -> reply.token() > 0);

        cluster.start(2, 3);
        assertThat(cluster.await(cluster.member(3).propose(0))).isCompletedWithValue(2L);
    }

    @Test
    void calls_that_are_made_before_a_host_has_opened_the_group_keep_their_order() {
        ReleaseCluster cluster = new ReleaseCluster(Kind.HOSTS, 3, OrderedDigits::new);
        cluster.start(2, 1, 2, 3);
        cluster.pass(Duration.ofSeconds(5));
        Member caller = cluster.member(3);
        caller.losesFrames = true;
        CompletableFuture<?> created = cluster.create();
        List<CompletableFuture<Long>> calls = new ArrayList<>(List.of(caller.propose(1), caller.propose(2)));
        cluster.await(created).join();
        cluster.await("the replica runs", () -> caller.open() != null);
        caller.losesFrames = false;
        calls.add(caller.proposeDirectly(3));
        assertThat(calls.stream().map(call -> cluster.await(call).join())).containsExactly(1L, 12L, 123L);
    }

    @Test
    void request_ids_work_after_the_clock_was_a_year_ahead_at_the_first_start() {
        ReleaseCluster cluster = new ReleaseCluster(Kind.NODES, 1, Requests::new);
        for (Duration error : List.of(Duration.ofDays(365), Duration.ZERO)) {
            cluster.network.wallClockOffset = error;
            cluster.start(0, 1);
            assertThat(cluster.await(cluster.member(1).propose(cluster.network.currentTimeMillis())))
                    .isCompletedWithValue(1L);
        }
    }

    /** Sends a command to the leader as a client does. */
    private static ClientMessage.Result submit(ReleaseCluster cluster, Command command) {
        CompletableFuture<Bytes> response = new CompletableFuture<>();
        cluster.network.new Endpoint()
                .ask(
                        ReleaseCluster.address(cluster.leader().id),
                        HelloCodec.encode(new Hello.Client(Hello.PROTOCOL_VERSION, 0, 1)),
                        ClientCodec.frame(new ClientMessage.Submit(1, Commands.encode(List.of(command)))),
                        new Transport.Answer() {
                            @Override
                            public void answered(Bytes frame) {
                                response.complete(frame);
                            }

                            @Override
                            public void failed(String why) {
                                response.completeExceptionally(new AssertionError(why));
                            }
                        });
        try {
            return ((ClientMessage.Results)
                            ClientCodec.decode(cluster.await(response).join()))
                    .results()
                    .get(0);
        } catch (WireException e) {
            throw new AssertionError(e);
        }
    }
}
