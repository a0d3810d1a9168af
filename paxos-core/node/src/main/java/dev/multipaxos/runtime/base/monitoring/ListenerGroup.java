package dev.multipaxos.runtime.base.monitoring;

import dev.multipaxos.HostListener;
import dev.multipaxos.NodeListener;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.memory.OutOfMemoryGuard;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Combines the listeners of a node or host into one, which calls them in order. An exception or an interrupt flag of
 * one listener does not affect the others. Immutable.
 *
 * @param <L> the type of the listeners
 */
public final class ListenerGroup<L> {
    private final List<L> listeners;
    /** The listeners' {@code stopped} methods. They are bound in advance, because the heap may be full at the stop. */
    private final List<Consumer<Throwable>> stoppedMethods = new ArrayList<>();

    private ListenerGroup(Collection<L> listeners, Function<L, Consumer<Throwable>> stoppedMethod) {
        this.listeners = List.copyOf(listeners);
        for (L listener : listeners) {
            stoppedMethods.add(stoppedMethod.apply(listener));
        }
    }

    /** {@return a listener that calls all the given listeners of a node} */
    public static NodeListener ofNode(Collection<NodeListener> listeners) {
        if (listeners.size() == 1) {
            return listeners.iterator().next();
        }
        ListenerGroup<NodeListener> group = new ListenerGroup<>(listeners, listener -> listener::stopped);
        return new NodeEventForwarder() {
            @Override
            void dispatch(Consumer<NodeListener> event) {
                group.call(event);
            }

            @Override
            public void stopped(Throwable cause) {
                group.callStopped(cause);
            }
        };
    }

    /** {@return a listener that calls all the given listeners of a host} */
    public static HostListener ofHost(Collection<HostListener> listeners) {
        if (listeners.size() == 1) {
            return listeners.iterator().next();
        }
        ListenerGroup<HostListener> all = new ListenerGroup<>(listeners, listener -> listener::stopped);
        return new HostListener() {
            @Override
            public void groupStopped(String group, Throwable cause) {
                all.call(to -> to.groupStopped(group, cause));
            }

            @Override
            public void groupLeaderless(String group) {
                all.call(to -> to.groupLeaderless(group));
            }

            @Override
            public void groupLeaderChanged(String group, int leader, long term) {
                all.call(to -> to.groupLeaderChanged(group, leader, term));
            }

            @Override
            public void groupHostsChanged(String group, List<Integer> hosts) {
                all.call(to -> to.groupHostsChanged(group, hosts));
            }

            @Override
            public void groupLeft(String group, int store) {
                all.call(to -> to.groupLeft(group, store));
            }

            @Override
            public void stopped(Throwable cause) {
                all.callStopped(cause);
            }
        };
    }

    private void call(Consumer<L> event) {
        for (L listener : listeners) {
            try {
                InterruptFlag.isolate(() -> event.accept(listener));
            } catch (Throwable thrown) {
                logThrown(listener, thrown);
            }
        }
    }

    private void callStopped(Throwable cause) {
        for (int i = 0; i < listeners.size(); i++) { // An iterator would allocate.
            try {
                OutOfMemoryGuard.retry(stoppedMethods.get(i), cause);
            } catch (Throwable thrown) {
                logThrown(listeners.get(i), thrown);
            }
            Thread.interrupted();
        }
    }

    private void logThrown(L listener, Throwable thrown) {
        try {
            // No static logger, because a builder uses this class before it has checked that SLF4J is present.
            NodeLog.of(ListenerGroup.class)
                    .warn(
                            "the listener {} threw; the exception is ignored",
                            listener.getClass().getName(),
                            thrown);
        } catch (OutOfMemoryError ignored) {
            // Calling the remaining listeners matters more than the log line.
        }
    }
}
