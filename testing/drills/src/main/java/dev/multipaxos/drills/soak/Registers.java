package dev.multipaxos.drills.soak;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.examples.kv.KvAnswer;
import dev.multipaxos.examples.kv.KvCodec;
import dev.multipaxos.examples.kv.KvCommand;
import dev.multipaxos.testkit.history.History;
import dev.multipaxos.testkit.history.LinearizabilityChecker;
import dev.multipaxos.testkit.history.Operation;
import dev.multipaxos.testkit.history.Recorder;
import dev.multipaxos.testkit.history.Specification;
import dev.multipaxos.testkit.history.Specification.Step;
import dev.multipaxos.testkit.history.Verdict;
import dev.multipaxos.transport.netty.PaxosClient;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Runs clients that read, write and compare-and-set a few keys (the registers). Each client makes one request at a
 * time. The history of the requests is divided into rounds and checked for linearizability. Each round uses its own
 * keys, so its history can be checked and discarded separately, and a run of several hours fits into memory. Used by
 * one thread.
 */
final class Registers implements AutoCloseable {
    /** The prefix of all register keys. */
    static final String PREFIX = "register/";

    private static final int CLIENTS = 5;
    private static final int KEYS = 5;
    private static final Duration DEADLINE = Duration.ofSeconds(4);
    private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(5);
    /**
     * The check skips this many of the latest rounds, because their requests may still be in flight. In any older
     * round, each request either has completed or will never complete.
     */
    private static final int ROUNDS_OPEN = 3;

    private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(8);

    private static final String WRITTEN = "written";
    private static final String IS = "is ";

    private static final LinearizabilityChecker<String, KvCommand, String> CHECKER = new LinearizabilityChecker<>(
            Specification.<String, KvCommand, String>of("", Registers::step).partitionedBy(Registers::key));

    private record Round(int number, Recorder<KvCommand, String> recorder) {
        String key(int index) {
            return PREFIX + number + "/" + index;
        }
    }

    private final List<Thread> threads = new ArrayList<>();
    private final List<PaxosClient<KvCommand, KvAnswer>> clients = new ArrayList<>();
    private final Deque<Round> rounds = new ArrayDeque<>();
    private final List<String> problems = new ArrayList<>();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private volatile Round round = new Round(1, new Recorder<>());
    private volatile boolean stopped;
    private long roundNanos = System.nanoTime();
    private long answered;
    private int checked;
    private int undecided;

    /**
     * Starts the clients.
     *
     * @param servers the addresses of all current and future servers
     * @param random the source of the clients' random choices
     */
    Registers(Collection<String> servers, Random random) {
        rounds.add(round);
        for (int i = 1; i <= CLIENTS; i++) {
            int id = i;
            PaxosClient<KvCommand, KvAnswer> client = PaxosClient.builder(KvCodec.commands(), KvCodec.answers())
                    .servers(servers.toArray(String[]::new))
                    .deadline(DEADLINE)
                    .start();
            clients.add(client);
            Random own = new Random(random.nextLong());
            Thread thread = new Thread(() -> run(id, client, own), "kv-register-" + i);
            thread.setDaemon(true);
            threads.add(thread);
        }
        threads.forEach(Thread::start);
    }

    // ---- the sequential specification ----

    private static String key(KvCommand command) {
        return command instanceof KvCommand.Write write ? write.key() : ((KvCommand.Get) command).key();
    }

    /** Applies a command to the model of one register. An empty value means that the key is absent. */
    private static Step<String, String> step(String value, KvCommand command) {
        if (command instanceof KvCommand.Put put) {
            return new Step<>(put.value(), WRITTEN);
        } else if (command instanceof KvCommand.CompareAndSet change) {
            return ((KvCommand.Expected.Value) change.expected()).value().equals(value)
                    ? new Step<>(change.value(), WRITTEN)
                    : new Step<>(value, IS + value);
        }
        return new Step<>(value, IS + value);
    }

    private static String answer(KvAnswer answer) {
        if (answer instanceof KvAnswer.Written) {
            return WRITTEN;
        } else if (answer instanceof KvAnswer.Conflict conflict) {
            return IS + conflict.value();
        } else if (answer instanceof KvAnswer.Found found) {
            return IS + found.value();
        } else if (answer instanceof KvAnswer.NotFound) {
            return IS;
        }
        throw new IllegalStateException("unexpected response to a register operation: " + answer);
    }

    // ---- the clients ----

    private void run(int id, PaxosClient<KvCommand, KvAnswer> client, Random random) {
        try {
            int before = 0;
            Map<String, String> seen = new HashMap<>(); // The last value seen for each key in this round.
            for (int count = 1; !stopped; count++) {
                Round now = round;
                if (now.number() != before) {
                    seen.clear();
                    before = now.number();
                }
                String key = now.key(random.nextInt(KEYS));
                KvCommand command = randomCommand(random, key, id + "-" + count, seen.get(key));
                long operation = now.recorder().invoked(id, command);
                try {
                    String answer =
                            answer(call(client, command, random.nextBoolean()).join());
                    now.recorder().answered(operation, answer);
                    seen.put(key, answer.equals(WRITTEN) ? id + "-" + count : answer.substring(IS.length()));
                } catch (CompletionException e) {
                    if (!(e.getCause() instanceof PaxosException told)) {
                        throw e;
                    } else if (told.mayHaveBeenApplied()) {
                        now.recorder().unknown(operation);
                    } else {
                        now.recorder().notExecuted(operation);
                    }
                }
                LockSupport.parkNanos(random.nextLong(PAUSE_NANOS_MAX));
            }
        } catch (RuntimeException | Error e) {
            failure.compareAndSet(null, e);
        }
    }

    private static KvCommand randomCommand(Random random, String key, String value, @Nullable String known) {
        if (random.nextBoolean()) {
            return new KvCommand.Get(key);
        }
        return known == null || known.isEmpty() || random.nextBoolean()
                ? new KvCommand.Put(key, value)
                : new KvCommand.CompareAndSet(key, new KvCommand.Expected.Value(known), value);
    }

    private static CompletableFuture<KvAnswer> call(
            PaxosClient<KvCommand, KvAnswer> client, KvCommand command, boolean byLease) {
        return command instanceof KvCommand.Write
                ? client.propose(command)
                : client.read(byLease ? Consistency.LEASE : Consistency.LINEARIZABLE, command);
    }

    // ---- the check ----

    /**
     * Starts a new round if one is due. If more than {@link #ROUNDS_OPEN} rounds are then unchecked, checks the oldest
     * round.
     */
    void step() {
        Throwable cause = failure.get();
        if (cause != null) {
            throw new IllegalStateException("a register client failed: " + cause.getMessage(), cause);
        }
        long now = System.nanoTime();
        if (now - roundNanos >= ROUND_NANOS) {
            roundNanos = now;
            round = new Round(round.number() + 1, new Recorder<>());
            rounds.add(round);
            if (rounds.size() > ROUNDS_OPEN) {
                check(rounds.remove());
            }
        }
    }

    private void check(Round over) {
        History<KvCommand, String> history = over.recorder().history();
        answered += history.operations().stream().filter(Operation::isAnswered).count();
        Verdict<KvCommand, String> verdict = CHECKER.check(history);
        checked++;
        if (verdict.kind() == Verdict.Kind.UNDECIDED) {
            undecided++;
        } else if (!verdict.isLinearizable()) {
            problems.add("round " + over.number() + " of the registers: " + verdict);
        }
    }

    /** Stops the clients and checks the remaining rounds. */
    void finish() throws InterruptedException {
        stopped = true;
        for (Thread thread : threads) {
            thread.join(2 * DEADLINE.toMillis());
        }
        step();
        while (!rounds.isEmpty()) {
            check(rounds.remove());
        }
    }

    /** {@return the linearizability violations, or an empty list if there are none} */
    List<String> problems() {
        return problems;
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%,d answers in %d histories, %s",
                answered,
                checked,
                !problems.isEmpty()
                        ? "NOT linearizable"
                        : undecided == 0 ? "all linearizable" : undecided + " undecided, the others linearizable");
    }

    @Override
    public void close() {
        stopped = true;
        clients.forEach(PaxosClient::close);
    }
}
