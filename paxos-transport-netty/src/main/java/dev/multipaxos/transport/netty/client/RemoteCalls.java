package dev.multipaxos.transport.netty.client;

import dev.multipaxos.Bookmark;
import dev.multipaxos.ChangeFeed;
import dev.multipaxos.Codec;
import dev.multipaxos.Freshness;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Watch;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.service.ConnectionPin;
import dev.multipaxos.session.PriorityCalls;
import dev.multipaxos.transport.netty.client.connect.ClientSettings;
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
public record RemoteCalls<C, R>(ClientThread thread, String group, Codec<C> commands, Codec<R> results) {

    public CompletableFuture<R> propose(C command, @Nullable Bookmark seen, Duration deadline) {
        return call(ClientCall.Request.command(seen), command, deadline);
    }

    /**
     * Runs a query. If {@code nearest} is true, even a local read with neither a bookmark nor a staleness bound goes to
     * the nearest replica.
     */
    public CompletableFuture<R> read(Freshness freshness, boolean nearest, C query, Duration deadline) {
        return call(ClientCall.Request.read(freshness, nearest, 0), query, deadline);
    }

    public Watch watch(C query, Consumer<? super R> listener) {
        Objects.requireNonNull(listener, "listener");
        Bytes payload = encode(query);
        ClientWatch<R> watch = new ClientWatch<>(
                request -> admit(request, payload, ClientSettings.DEADLINE_MAX),
                thread::submit,
                listener,
                thread.callbacks());
        thread.register(watch);
        watch.sendQuery();
        return watch;
    }

    public ChangeFeed<C> changeFeed(Duration deadline) {
        RemoteCalls<Bytes, Bytes> raw = new RemoteCalls<>(thread, group, Codec.bytes(), Codec.bytes());
        return ChangeFeed.by(
                new ScopedCarrier(
                        (request, timeout) -> raw.call(ClientCall.Request.FEED, request, timeout),
                        () -> WorkScope.remote(thread::checkUsable)),
                commands,
                deadline);
    }

    private CompletableFuture<R> call(ClientCall.Request request, C command, Duration deadline) {
        if (deadline.isNegative() || deadline.isZero()) {
            throw new IllegalArgumentException("the deadline " + deadline + " must be positive");
        }
        ClientCall<R> call;
        try {
            call = admit(request, encode(command), deadline);
        } catch (PaxosException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
        if (!call.isCommand()) {
            call.pin = ConnectionPin.applied();
        }
        thread.submit(call);
        return call;
    }

    private ClientCall<R> admit(ClientCall.Request request, Bytes payload, Duration deadline) {
        boolean isPriority = PriorityCalls.isActive();
        ClientRequestBudget budget = thread.reserve(payload.length(), isPriority);
        ClientCall<R> call = new ClientCall<>(
                group, request, payload, thread.deadlineNanos(deadline), results, budget, thread.callbacks());
        call.isPriority = isPriority;
        return call;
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
