package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.Bookmark;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.LeaderTerm;
import dev.multipaxos.OrderedStateMachine;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.testkit.CalledGroup.Tally;
import dev.multipaxos.testkit.CalledGroup.Way;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests three features: checking commands before they are proposed ({@code admit}), executing a session's commands in
 * order, and running application code on the leader ({@code whileLeading}). Each is tested with every {@link Way} to
 * call a group.
 */
@Timeout(180)
class GroupHooksTest {
    /** Refuses or rewrites some commands. A command {@code from N} returns N, and all others return the count. */
    private static final class Gate extends Tally
            implements AdmittingStateMachine<String, Long>, OrderedStateMachine<String, Long> {
        @Override
        public String admit(Sender sender, String command) {
            return switch (command) {
                case "forbidden" -> throw new PaxosException.NotExecuted("over quota");
                case "bug" -> throw new AssertionError("a bug in admit");
                case "grow" -> "x".repeat(CalledGroup.VALUE_BYTES + 1);
                case "garble" -> CalledGroup.MALFORMED;
                case "who" -> "from " + sender.member();
                default -> command;
            };
        }

        @Override
        public Long apply(Context at, String command) {
            return command.startsWith("from ") ? Long.valueOf(command.substring(5)) : super.apply(at, command);
        }
    }

    @ParameterizedTest
    @EnumSource(Way.class)
    @Tag("slow")
    void admission_ordering_and_leader_tasks_work_across_a_failover(Way way, @TempDir Path directory) {
        boolean isRemote = way == Way.PAXOS_CLIENT || way == Way.HOST_CLIENT;
        try (CalledGroup members = new CalledGroup(way, directory, Gate::new)) {
            List<LeaderTerm<String, Long>> terms = new CopyOnWriteArrayList<>();
            List<Watch> registrations = CalledGroup.MEMBERS.stream()
                    .map(id -> members.member(id).whileLeading(terms::add))
                    .toList();
            await(() -> terms.stream().anyMatch(GroupHooksTest::canPropose));
            int leader = members.leader();
            int follower = leader % 3 + 1;
            CalledGroup.Caller caller = members.caller(follower);
            try {
                checkAdmission(members.member(leader), leader);
                checkAdmission(caller.group(), isRemote ? 0 : follower);
                checkOrder(members.member(leader), () -> {});
                checkOrder(caller.group(), () -> {});
                checkOrder(caller.group(), () -> members.stop(leader));
                await(() -> registrations.get(leader - 1).ended().isCompletedExceptionally());
                await(() -> terms.stream().anyMatch(GroupHooksTest::canPropose));
            } finally {
                caller.close().run();
            }
        }
    }

    private static boolean canPropose(LeaderTerm<String, Long> term) {
        return term.propose("add", new Bookmark())
                .handle((count, failure) -> failure == null)
                .join();
    }

    private static void checkAdmission(GroupHandle<String, Long> group, int sender) {
        long before = group.propose("add").join();
        assertThat(group.propose("who").join()).isEqualTo(sender);
        Map.of("forbidden", "over quota", "bug", "a bug in admit", "grow", "valueBytes", "garble", "cannot be decoded")
                .forEach((command, reason) ->
                        assertThatThrownBy(group.propose(command)::join).hasMessageContaining(reason));
        // A refused command fails with NotExecuted only if it was sent just once. On a slow machine it may be sent
        // again, so retry.
        await(() -> group.propose("forbidden")
                .handle((count, failure) -> failure instanceof PaxosException.NotExecuted)
                .join());
        assertThat(group.propose("add").join()).isEqualTo(before + 1);
    }

    private static void checkOrder(GroupHandle<String, Long> group, Runnable midway) {
        List<CompletableFuture<Long>> accepted = new ArrayList<>();
        List<CompletableFuture<Long>> refused = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            accepted.add(group.propose("add"));
            if (i % 3 == 0) {
                refused.add(group.propose("forbidden"));
            } else if (i == 4) {
                midway.run();
            }
        }
        assertThat(accepted.stream().map(CompletableFuture::join).toList())
                .isSorted()
                .doesNotHaveDuplicates();
        refused.forEach(call -> assertThatThrownBy(call::join).hasMessageContaining("over quota"));
    }
}
