package dev.multipaxos.spring;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.transport.netty.HostClient;
import dev.multipaxos.transport.netty.PaxosClient;
import dev.multipaxos.work.ScopedCarrier;
import dev.multipaxos.work.WorkOwner;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Lets the background work of the nodes, hosts and clients that are beans run only while all beans exist. See decision
 * 92. Thread-safe.
 */
final class BackgroundWork implements BeanPostProcessor {
    private static final String DATABASE = "dev.multipaxos.sql.SqlDatabase"; // The module is optional.
    private static final String ANY_GROUP = "any";
    private static final Set<Class<?>> OWNERS = Set.of(
            PaxosNode.class,
            PaxosHost.class,
            PaxosGroup.class,
            PaxosClient.class,
            HostClient.class,
            HostClient.Group.class);

    // These fields are guarded by this. A client may be a prototype bean, so the set must not keep it alive.
    private final Set<WorkOwner> owners = Collections.newSetFromMap(new WeakHashMap<>());
    private boolean isRunning;

    /** {@return whether beans of the class are nodes, hosts or clients, or stand for one} */
    static boolean isOwner(Class<?> type) {
        return OWNERS.contains(type) || type.getName().equals(DATABASE);
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        GroupHandle<?, ?> handle = isOwner(bean.getClass()) ? handleOf(bean) : null;
        if (handle != null) {
            add(ScopedCarrier.scopeOf(handle).owner());
        }
        return bean;
    }

    /** All handles of a host or client have the same owner, even if their group does not exist. */
    private static @Nullable GroupHandle<?, ?> handleOf(Object bean) {
        if (bean instanceof GroupHandle<?, ?> handle) {
            return handle;
        } else if (bean instanceof PaxosHost host) {
            return host.types().isEmpty() ? null : host.group(host.types().getFirst(), ANY_GROUP);
        } else if (bean instanceof HostClient client) {
            return client.group(ANY_GROUP, Codec.bytes(), Codec.bytes());
        }
        return ((SqlDatabase) bean).node();
    }

    private synchronized void add(WorkOwner owner) {
        if (owners.add(owner) && !isRunning) {
            owner.pause();
        }
    }

    private synchronized List<WorkOwner> setRunning(boolean runs) {
        isRunning = runs;
        return List.copyOf(owners);
    }

    void start() {
        setRunning(true).forEach(WorkOwner::resume);
    }

    /** Closes the work, and waits until it has returned. Work that is registered afterwards does not run. */
    void close() {
        List<WorkOwner> closing = setRunning(false);
        closing.forEach(WorkOwner::pause);
        closing.forEach(WorkOwner::closeRegistrations);
        closing.forEach(WorkOwner::await);
    }
}
