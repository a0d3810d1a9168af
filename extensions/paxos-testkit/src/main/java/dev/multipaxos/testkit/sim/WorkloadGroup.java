package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.host.HostedGroup;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Makes and checks the calls to one group that runs a {@link Workload} on simulated hosts. A group that is created
 * again under the same name gets a new instance.
 */
final class WorkloadGroup {

    private static final int PADDING_BYTES_MAX = 1_500; // Long commands make the journals grow.
    private static final int LARGE_SNAPSHOT_BYTES = 66 << 10; // too large to be stored in the journal
    private static final int LARGE_FROM = 5; // a snapshot with fewer history entries is never large

    final GroupChecker checker;
    final Load<?, ?> load;

    private final boolean isLarge;
    private final Map<Long, Bytes> commands = new HashMap<>(); // by call id
    private int lastPlainRead; // Reads without a query get negative call ids.

    /**
     * Creates a group. If {@code isLarge} is set, its snapshots are padded until they are too large for the host's
     * journal and need their own files.
     */
    WorkloadGroup(
            GroupChecker checker,
            GuardedWorkload<?, ?> workload,
            boolean isLarge,
            SplittableRandom random,
            LongSupplier clock) {
        this.checker = checker;
        this.isLarge = isLarge;
        this.load = new Load<>(
                workload, PADDING_BYTES_MAX, random, clock, (id, result) -> checker.ended(id.intValue(), result));
    }

    int snapshotPaddingBytes(long entries) {
        return isLarge && entries >= LARGE_FROM ? LARGE_SNAPSHOT_BYTES : 0;
    }

    void recordCall(Load.Call call, boolean isRead) {
        checker.recordCall((int) call.id(), isRead);
        if (!isRead) {
            commands.put(call.id(), call.command());
        }
    }

    /** Records the execution of a command, and returns the number of its call. */
    int executes(Bytes command, long slot, int index) {
        long id = Load.id(command);
        checker.check(
                load.admissions().allows(command, commands.get(id)),
                () -> "validity: no client sent the command in slot " + slot
                        + " to this group, or no leader admitted it");
        load.executed(id, slot, index);
        return (int) id;
    }

    /** Proposes a command at a member. The future returns the number of the call. */
    CompletableFuture<Long> propose(int host, HostedGroup.Open<?, Bytes, Bytes> at, Duration deadline) {
        Load.Call call = load.command(host);
        recordCall(call, false);
        return recorded(call.id(), at.node().propose(call.command(), deadline));
    }

    /** Makes a linearizable read at a member, with the workload's next query if there is one. */
    CompletableFuture<Long> read(int host, HostedGroup.Open<?, Bytes, Bytes> at, Duration deadline) {
        HostedMachine machine = (HostedMachine) requireNonNull(GroupMachine.of(at));
        Freshness linearizable = Freshness.of(Consistency.LINEARIZABLE);
        Load.Call query = load.query(host);
        if (query != null) {
            recordCall(query, true);
            return recorded(
                    query.id(),
                    at.node().read(linearizable, context -> machine.query(context, query.command()), deadline));
        }
        int call = --lastPlainRead;
        checker.recordCall(call, true);
        Function<StateMachine.Context, Long> plain = context -> {
            checker.read(call, machine.count);
            return (long) call;
        };
        return at.node().read(linearizable, plain, deadline);
    }

    /** Records the outcome of a call. The returned future also succeeds if {@code admit} has refused the command. */
    private CompletableFuture<Long> recorded(long id, CompletableFuture<Bytes> call) {
        return call.whenComplete((result, failure) -> checker.guard(() -> load.ended(id, result, failure)))
                .thenApply(result -> id)
                .exceptionallyCompose(failure -> load.admissions().wasRefused(id)
                        ? CompletableFuture.completedFuture(id)
                        : CompletableFuture.failedFuture(failure));
    }
}
