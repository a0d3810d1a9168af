package dev.multipaxos.ranges.client;

import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.ranges.proto.RangesProto.Batch;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.wire.Messages;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Combines concurrent requests to one range into batches. A request is sent at once if few others are in flight.
 * Otherwise the request waits for responses to those others, but for at most a few milliseconds. Thread-safe.
 */
public final class BatchingGroups implements Groups {

    /** By default, a request waits for a batch if at least this many requests are in flight. */
    public static final int DIRECT_MAX = 4;

    private static final int REQUESTS_MAX = 128;
    private static final int BYTES_MAX = 32 << 10;
    private static final long WAIT_NANOS_MAX = 10_000_000;

    /** The destination of a batch. {@code reach} selects the replica for queries, and is null for commands. */
    private record Target(int range, @Nullable Reach reach) {}

    private record Call(Request request, CompletableFuture<Response> result) {}

    private final Groups groups;
    private final int directMax;
    private final Map<Target, Lane> lanes = new ConcurrentHashMap<>();

    public BatchingGroups(Groups groups, int directMax) {
        this.groups = groups;
        this.directMax = directMax;
    }

    @Override
    public CompletableFuture<Response> propose(int group, Request command) {
        return call(new Target(group, null), command);
    }

    @Override
    public CompletableFuture<Response> read(int group, Reach reach, Request query) {
        return call(new Target(group, reach), query);
    }

    private CompletableFuture<Response> call(Target target, Request request) {
        return OutOfLine.get(() ->
                isBatchable(request) ? lanes.computeIfAbsent(target, Lane::new).add(request) : send(target, request));
    }

    private static boolean isBatchable(Request request) {
        boolean isQuick = switch (request.getKindCase()) {
            case COMMIT, PREPARE, DECIDE, FINISH, FORGET, CLAIM, RELEASE, CHECK, TURN -> true;
            case READ -> !request.getRead().getKeys().hasEnd();
            default -> false;
        };
        return isQuick && request.getFormat() >= Messages.FORMAT_2 && request.getSerializedSize() < BYTES_MAX;
    }

    private CompletableFuture<Response> send(Target target, Request request) {
        Reach reach = target.reach();
        return OutOfLine.get(() ->
                reach == null ? groups.propose(target.range(), request) : groups.read(target.range(), reach, request));
    }

    /** The requests for one target. Requests are sent and futures are completed without holding the lock. */
    private final class Lane {
        private final Target target;
        private List<Call> waiting = new ArrayList<>();
        private int waitingBytes;
        private int inFlight;
        private boolean hasTimer;

        Lane(Target target) {
            this.target = target;
        }

        CompletableFuture<Response> add(Request request) {
            Call call = new Call(request, new CompletableFuture<>());
            List<Call> due;
            boolean needsTimer;
            synchronized (this) {
                waiting.add(call);
                waitingBytes += request.getSerializedSize();
                due = takeIf(inFlight < directMax || waiting.size() >= REQUESTS_MAX || waitingBytes >= BYTES_MAX);
                needsTimer = due.isEmpty() && !hasTimer;
                hasTimer |= needsTimer;
            }
            sendAll(due);
            if (needsTimer) {
                var unused = groups.sleep(WAIT_NANOS_MAX).whenComplete((slept, closed) -> sendAll(onTimer()));
            }
            return call.result();
        }

        private synchronized List<Call> onTimer() {
            hasTimer = false;
            return takeIf(true);
        }

        private synchronized List<Call> onResponses(int count) {
            inFlight -= count;
            return takeIf(inFlight < directMax);
        }

        private List<Call> takeIf(boolean isDue) {
            if (!isDue || waiting.isEmpty()) {
                return List.of();
            }
            List<Call> due = waiting;
            waiting = new ArrayList<>();
            waitingBytes = 0;
            inFlight += due.size();
            return due;
        }

        private void sendAll(List<Call> calls) {
            if (calls.isEmpty()) {
                return;
            }
            Request request = calls.get(0).request();
            if (calls.size() > 1) {
                Batch.Builder batch = Batch.newBuilder();
                calls.forEach(call -> batch.addRequests(call.request()));
                request = Request.newBuilder().setBatch(batch).build();
            }
            var unused = send(target, request).whenComplete((response, failure) -> {
                int completed = calls.size();
                if (failure != null) {
                    calls.forEach(call -> call.result().completeExceptionally(failure));
                } else if (calls.size() == 1) {
                    calls.get(0).result().complete(response);
                } else {
                    completed = response.getBatchCount();
                    for (int i = 0; i < completed; i++) {
                        calls.get(i).result().complete(response.getBatch(i));
                    }
                    // The results of these queries did not fit into the response. Commands are always answered.
                    calls.subList(completed, calls.size()).forEach(call -> sendAll(List.of(call)));
                }
                sendAll(onResponses(completed));
            });
        }
    }

    @Override
    public CompletableFuture<Void> sleep(long nanos) {
        return groups.sleep(nanos);
    }

    @Override
    public long nanoTime() {
        return groups.nanoTime();
    }

    @Override
    public long random() {
        return groups.random();
    }
}
