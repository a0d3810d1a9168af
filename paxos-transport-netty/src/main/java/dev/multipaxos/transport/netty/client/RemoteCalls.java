package dev.multipaxos.transport.netty.client;

import dev.multipaxos.Bookmark;
import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.Freshness;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.sender.PriorityCalls;
import dev.multipaxos.service.CallOptions;
import dev.multipaxos.transport.netty.client.connect.ClientSettings;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.ServiceId;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.FeedRequest;
import dev.multipaxos.wire.locks.LockCall;
import dev.multipaxos.work.CommandHold;
import dev.multipaxos.work.LongWaits;
import dev.multipaxos.work.ScopedCarrier;
import dev.multipaxos.work.WorkScope;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Validates and encodes an application's calls to one group, and submits them to the client's thread. Thread-safe.
 *
 * @param group the group's name; empty for a standalone cluster
 */
public record RemoteCalls<C, R>(ClientThread thread, String group, Codec<C> commands, Codec<R> results)
        implements CallOptions.Client<C, R> {
    private static final OneLineLog LOG = OneLineLog.of(ClientWatch.class);

    public CompletableFuture<R> propose(C command, @Nullable Bookmark seen, Duration deadline) {
        return call(ClientCall.Request.command(seen), command, deadline, ofThread());
    }

    private static CallOptions ofThread() {
        return PriorityCalls.isActive() ? CallOptions.PRIORITY : CallOptions.NONE;
    }

    /**
     * Runs a query. If {@code nearest} is true, even a local read with neither a bookmark nor a staleness bound goes to
     * the nearest replica.
     */
    public CompletableFuture<R> read(Freshness freshness, boolean nearest, C query, Duration deadline) {
        return call(ClientCall.Request.read(freshness, nearest, 0), query, deadline, ofThread());
    }

    @Override
    public CompletableFuture<R> read(Freshness freshness, C query, Duration deadline, CallOptions options) {
        return call(ClientCall.Request.read(freshness, false, 0), query, deadline, options);
    }

    public Watch watch(C query, Consumer<? super R> listener) {
        Objects.requireNonNull(listener, "listener");
        Bytes payload = encode(query);
        ClientWatch<R> watch = new ClientWatch<>(
                request -> admit(request, payload, ClientSettings.DEADLINE_MAX, CallOptions.NONE),
                thread::submit,
                listener,
                thread.callbacks());
        LongWaits waits = thread.work().longWaits();
        try {
            waits.enter(payload.length());
        } catch (PaxosException.Overloaded full) {
            LOG.warn("a watch was refused: {}", full.getMessage());
            watch.fail(full);
            return watch;
        }
        CompletableFuture<Void> unused = watch.ended().whenComplete((_, _) -> waits.leave(payload.length()));
        thread.register(watch);
        watch.sendQuery();
        return watch;
    }

    public ChangeFeed<C> changeFeed(Duration deadline) {
        return ChangeFeed.by(
                new ScopedCarrier(this, () -> WorkScope.remote(thread.work(), group, thread::checkUsable)),
                commands,
                deadline);
    }

    @Override
    public CompletableFuture<Bytes> send(Bytes request, Duration deadline, CallOptions options) {
        return new RemoteCalls<>(thread, group, Codec.bytes(), Codec.bytes())
                .call(ClientCall.Request.FEED, request, deadline, options);
    }

    private CompletableFuture<R> call(ClientCall.Request request, C command, Duration deadline, CallOptions options) {
        if (deadline.isNegative() || deadline.isZero()) {
            throw new IllegalArgumentException("the deadline " + deadline + " must be positive");
        }
        ClientCall<R> call;
        try {
            call = admit(request, encode(command), deadline, options);
        } catch (PaxosException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
        CommandHold hold =
                call.isCommand() && !options.isPriority() ? thread.work().holdOf(group) : null;
        if (hold == null) {
            thread.submit(call);
        } else {
            thread.submit(call, hold);
        }
        return call;
    }

    private ClientCall<R> admit(ClientCall.Request request, Bytes payload, Duration deadline, CallOptions options) {
        ClientRequestBudget budget = reserve(request, payload, options);
        ClientCall<R> call = new ClientCall<>(
                group, request, payload, thread.deadlineNanos(deadline), results, budget, thread.callbacks());
        call.options = options;
        return call;
    }

    private ClientRequestBudget reserve(ClientCall.Request request, Bytes payload, CallOptions options) {
        if (request.known() != 0 || (request.isFeed() && belongsToWait(payload))) {
            return thread.reserveForWait(payload.length());
        }
        // The commands that wait for a new cursor may fill the budget.
        boolean usesReserve =
                options.isPriority() || (request.isFeed() && thread.work().holdOf(group) != null);
        return thread.reserve(payload.length(), usesReserve);
    }

    private static boolean belongsToWait(Bytes request) {
        if (ServiceId.ofFeedField(request).equals(ServiceId.LOCKS)) {
            LockCall call = LockCall.of(request);
            return call != null && call.belongsToWait();
        }
        try {
            return FeedRequest.decode(request).isLongWait();
        } catch (WireException e) {
            return false; // The member refuses it, with the reason.
        }
    }

    private Bytes encode(C command) {
        Bytes payload = commands.encodeExactly(command);
        ClientSettings settings = thread.settings();
        if (payload.length() > settings.valueBytesMax()) {
            throw new IllegalArgumentException("the command or query has " + payload.length()
                    + " bytes; this client sends at most " + settings.valueBytesMax() + " (" + settings.builder()
                    + ".valueBytes)");
        }
        return payload;
    }
}
