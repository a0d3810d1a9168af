package dev.multipaxos.transport.netty.client.routing;

import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.client.Callbacks;
import dev.multipaxos.transport.netty.client.ClientCall;
import dev.multipaxos.transport.netty.client.ClientSettings;
import dev.multipaxos.transport.netty.client.ClientThread;
import dev.multipaxos.transport.netty.io.EventLoops;
import dev.multipaxos.transport.netty.io.Resolver;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientCodec;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The state of a running {@link HostClient}. It dispatches calls, responses and timer events to the groups in use.
 * Owned by one event loop. While the loop runs callbacks, {@link Callbacks} lets other threads fail calls.
 */
@SuppressWarnings("FutureReturnValueIgnored") // No caller waits for the tasks scheduled on the loop.
public final class HostClientRuntime implements ClientThread.Work, HostLinks.User {
    private static final long SWEEP_MILLIS = 20;

    private final Callbacks callbacks;
    private final HostLinks links;
    private final GroupCalls.Shared shared;
    private final Map<String, GroupCalls> byName = new HashMap<>();

    /** The busy groups. Every group that is waiting for a response is in this set. */
    private final Set<GroupCalls> busy = new LinkedHashSet<>();

    /** The groups that may have new requests to send. */
    private final Set<GroupCalls> touched = new LinkedHashSet<>();

    private boolean sweeping;
    private boolean closed;

    public HostClientRuntime(
            ClientSettings settings, EventLoops loops, Callbacks callbacks, Resolver resolver, long outboundBytesMax) {
        this.callbacks = callbacks;
        this.links = new HostLinks(settings, loops, callbacks.loop(), resolver, outboundBytesMax, this);
        this.shared = new GroupCalls.Shared(settings, links);
    }

    @Override
    public void start() {
        callbacks.begin();
        links.search();
        long nanos = shared.idleNanos / 4;
        callbacks.loop().scheduleWithFixedDelay(this::checkIdleGroups, nanos, nanos, TimeUnit.NANOSECONDS);
    }

    /** Queues a call; {@link #flush} sends it. */
    public void add(String name, ClientCall<Object> call, boolean isNear) {
        if (closed) {
            ClientRuntime.endClosed(call);
            return;
        }
        GroupCalls group = byName.computeIfAbsent(name, unknown -> new GroupCalls(name, shared));
        if (isNear) {
            group.addNear(call);
        } else {
            group.add(call, links.nanoTime());
        }
        wake(group);
    }

    private void wake(GroupCalls group) {
        busy.add(group);
        touched.add(group);
        sweepSoon();
    }

    private void sweepSoon() {
        if (!sweeping && !closed && !busy.isEmpty()) {
            sweeping = true;
            callbacks.loop().schedule(this::sweep, SWEEP_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void sweep() {
        sweeping = false;
        expire();
        busy.removeIf(group -> !group.isBusy());
        long now = links.nanoTime();
        busy.forEach(group -> group.onTime(now));
        touched.addAll(busy);
        sweepSoon();
        onBurstEnd();
    }

    private void checkIdleGroups() {
        long now = links.nanoTime();
        byName.values().removeIf(group -> group.endIfIdle(now));
        for (GroupCalls group : byName.values()) {
            if (group.renewIfDue(now)) {
                wake(group);
            }
        }
        flush();
    }

    @Override
    public void flush() {
        if (!closed) {
            long now = links.nanoTime();
            for (var each = touched.iterator(); each.hasNext(); each.remove()) {
                each.next().send(now);
            }
        }
        links.flush();
    }

    /**
     * Dispatches a response to its group. Other messages, such as a notice that the catalog group has a new leader,
     * affect no call.
     */
    @Override
    public void onMessage(int host, ClientMessage message) throws WireException {
        if (message instanceof ClientMessage.Routed routed) {
            GroupCalls group = shared.byId.get(routed.group());
            if (group != null) {
                group.onMessage(host, ClientCodec.decode(routed.frame()));
                touched.add(group);
            }
        } else if (message instanceof ClientMessage.Located answer) {
            GroupCalls group = shared.byLocateRequest.get(answer.id());
            if (group != null) {
                group.onLocated(host, answer);
                touched.add(group);
            }
        }
    }

    @Override
    public void onBurstEnd() {
        flush();
        callbacks.run();
    }

    @Override
    public void onDisconnected(int host) {
        byName.values().forEach(group -> group.onDisconnected(host));
    }

    @Override
    public void expire() {
        long now = links.nanoTime();
        busy.forEach(group -> group.expire(now));
    }

    @Override
    public void endAll() {
        closed = true;
        busy.forEach(group -> group.removeIf(ClientRuntime::endClosed));
    }

    @Override
    public void close(Runnable done) {
        endAll();
        Set<GroupCalls> closing = new HashSet<>();
        for (GroupCalls group : byName.values()) {
            Runnable answered = () -> {
                if (closing.remove(group) && closing.isEmpty()) {
                    done.run();
                }
            };
            if (group.closeSession(answered)) {
                closing.add(group);
            }
        }
        if (closing.isEmpty()) {
            done.run();
        }
        links.flush();
    }

    @Override
    public void disconnect() {
        links.close();
    }
}
