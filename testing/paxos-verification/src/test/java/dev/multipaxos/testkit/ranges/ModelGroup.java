package dev.multipaxos.testkit.ranges;

import dev.multipaxos.StateMachine;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/**
 * A model of a group that never fails. The group has a leader, which executes each command immediately, and a follower,
 * which lags. The leader is occasionally restored from a snapshot. The leader and the follower must return the same
 * results.
 */
final class ModelGroup {

    private record Entry(long slot, Instant logTime, Request command, Response answer)
            implements StateMachine.Context {}

    private record At(long slot, Instant logTime) implements StateMachine.Context {}

    private final Supplier<StateMachine<Request, Response>> factory;
    private final RangeHistoryChecker rangeHistoryChecker;
    private final SplittableRandom random;
    private final long skewMicros;
    private final List<Entry> log = new ArrayList<>();
    private StateMachine<Request, Response> leader;
    private StateMachine<Request, Response> follower;
    private int followed;
    private long logMicros;
    private long stampedNanos;

    ModelGroup(
            Supplier<StateMachine<Request, Response>> factory,
            RangeHistoryChecker rangeHistoryChecker,
            SplittableRandom random,
            long skewMicros) {
        this.factory = factory;
        this.rangeHistoryChecker = rangeHistoryChecker;
        this.random = random;
        this.skewMicros = skewMicros;
        this.leader = factory.get();
        this.follower = factory.get();
    }

    int slots() {
        return log.size();
    }

    /**
     * Applies a command. As in a real group, log time jumps forward if the clock is ahead of it. If the clock is
     * behind, log time still advances, but more slowly than real time.
     */
    Response apply(long nanos, long jumpMicros, Request command) {
        logMicros = Math.max(
                World.EPOCH + skewMicros + jumpMicros + nanos / 1_000, logMicros + (nanos - stampedNanos) * 9 / 10_000);
        stampedNanos = nanos;
        if (random.nextInt(40) == 0) {
            leader = restored(leader);
        }
        At at = new At(log.size() + 1, Instant.ofEpochMilli(logMicros / 1_000));
        Response answer = leader.apply(at, command);
        log.add(new Entry(at.slot(), at.logTime(), command, answer));
        rangeHistoryChecker.executed(command, answer);
        return answer;
    }

    Response query(Request query, boolean mayLag) {
        if (!mayLag) {
            return leader.query(query);
        }
        for (int upTo = Math.max(followed, log.size() - random.nextInt(6)); followed < upTo; followed++) {
            Entry entry = log.get(followed);
            if (!follower.apply(entry, entry.command()).equals(entry.answer())) {
                rangeHistoryChecker.fail("replicas diverge: in slot " + entry.slot() + ", " + entry.command(), null);
            }
        }
        return follower.query(query);
    }

    private StateMachine<Request, Response> restored(StateMachine<Request, Response> machine) {
        try {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            machine.snapshot().writeTo(bytes);
            StateMachine<Request, Response> fresh = factory.get();
            fresh.restore(new ByteArrayInputStream(bytes.toByteArray()));
            return fresh;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
