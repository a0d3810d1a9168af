package dev.multipaxos.runtime.host;

import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.cluster.startup.DeferredRuntime;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.group.ReplicaScope;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.work.WorkOwner;
import dev.multipaxos.work.WorkProblems;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The scope of work on a group of a host. The work runs whenever the group has a running replica on this host. It ends
 * when the host stops, or when the group is removed. A later group of the same name is another group, with other
 * positions and fencing tokens.
 *
 * <p>The local catalog may still list an earlier group of the name. The scope therefore remembers the group's id only
 * after the catalog has caught up. The work does not wait for that, because groups serve without a catalog leader.
 *
 * @param <S> the state machine type
 * @param <C> the command type
 * @param <R> the result type
 */
public final class HostedScope<S extends StateMachine<C, R>, C, R> implements ReplicaScope<C, R> {
    private final DeferredRuntime<HostRuntime> host;
    private final GroupType<S, C, R> type;
    private final String name;
    private final AtomicBoolean hasQueriedCatalog = new AtomicBoolean();
    private boolean isCatalogCurrent; // guarded by this
    private @Nullable Integer groupId; // guarded by this

    public HostedScope(DeferredRuntime<HostRuntime> host, GroupType<S, C, R> type, String name) {
        this.host = host;
        this.type = type;
        this.name = name;
    }

    @Override
    public State check() {
        HostRuntime started = host.get();
        StopReason why =
                started == null ? host.stopReason() : started.catalogNode().stopReason();
        if (why != null) {
            throw why.exception(false);
        } else if (started == null) {
            return State.WAITING;
        }
        if (!hasQueriedCatalog.getAndSet(true)) {
            CompletableFuture<?> unused = started.catalogNode().readBarrier().whenComplete((slot, failure) -> {
                if (failure == null) {
                    onCatalogCurrent(started);
                } else {
                    hasQueriedCatalog.set(false);
                }
            });
        }
        return state(started);
    }

    private synchronized void onCatalogCurrent(HostRuntime started) {
        isCatalogCurrent = true;
        groupId = listedId(started);
    }

    private synchronized State state(HostRuntime started) {
        Integer listed = listedId(started);
        if (groupId != null && !groupId.equals(listed)) {
            throw new PaxosException.NotHere("group " + PeerText.quoted(name) + " was removed", List.of());
        } else if (listed == null) {
            return isCatalogCurrent ? State.MISSING : State.WAITING;
        }
        groupId = isCatalogCurrent ? listed : null;
        return replica() == null ? State.WAITING : State.READY;
    }

    private @Nullable Integer listedId(HostRuntime started) {
        GroupEntry entry = started.catalog().group(name);
        return entry == null || entry.ending() || !entry.type().equals(type.name()) ? null : entry.id();
    }

    @Override
    public @Nullable GroupRuntime<C, R> replica() {
        HostRuntime started = host.get();
        HostedGroup<S, C, R> group = started == null ? null : started.calls().find(type, name);
        HostedGroup.Open<S, C, R> open = group == null ? null : group.running();
        return open == null ? null : open.node();
    }

    @Override
    public WorkOwner owner() {
        return host.work();
    }

    @Override
    public @Nullable WorkProblems problems() {
        HostRuntime started = host.get();
        return started == null ? null : started.catalogNode().workProblems();
    }

    @Override
    public Object groupKey() {
        return keyOf(type, name);
    }

    /** {@return the {@link #groupKey} of a group} Work on a handle of another type never reaches that group. */
    public static Object keyOf(GroupType<?, ?, ?> type, String name) {
        return List.of(type.name(), name);
    }

    @Override
    public String group() {
        return name;
    }
}
