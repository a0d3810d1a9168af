package dev.multipaxos.runtime.base.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeListener;
import dev.multipaxos.runtime.base.loop.TimeSource;
import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ListenerDispatcherTest {

    @Test
    void every_kind_of_event_reaches_the_listener_in_order_on_the_listener_thread() throws Exception {
        List<String> received = new CopyOnWriteArrayList<>();
        CompletableFuture<Void> last = new CompletableFuture<>();
        NodeListener listener = (NodeListener) Proxy.newProxyInstance(
                NodeListener.class.getClassLoader(), new Class<?>[] {NodeListener.class}, (proxy, event, arguments) -> {
                    received.add(
                            event.getName() + " on " + Thread.currentThread().getName());
                    if (event.getName().equals("stopped")) {
                        last.complete(null);
                    }
                    return null;
                });
        ListenerDispatcher listenerDispatcher = new ListenerDispatcher(1, listener, new Meters(1, TimeSource.SYSTEM));
        listenerDispatcher.begin(work -> new Thread(work, "listener-thread"));
        List<String> happened = new ArrayList<>();
        for (Method event : NodeListener.class.getMethods()) {
            if (!event.getName().equals("stopped") && !event.isAnnotationPresent(Deprecated.class)) {
                fireEvent(event, listenerDispatcher);
                happened.add(event.getName() + " on listener-thread");
            }
        }
        listenerDispatcher.stopped(new IllegalStateException());
        happened.add("stopped on listener-thread");
        listenerDispatcher.finish();
        last.join();
        assertThat(received).isEqualTo(happened);
    }

    private static void fireEvent(Method event, ListenerDispatcher listenerDispatcher)
            throws ReflectiveOperationException {
        Class<?>[] types = event.getParameterTypes();
        Object[] arguments = new Object[types.length];
        for (int i = 0; i < types.length; i++) {
            arguments[i] = Array.get(Array.newInstance(types[i], 1), 0); // The default value: 0, false or null.
        }
        event.invoke(listenerDispatcher, arguments);
    }

    @Test
    void a_blocked_listener_gets_a_bounded_backlog_and_is_still_notified_of_the_stop() throws Exception {
        CountDownLatch go = new CountDownLatch(1);
        List<Integer> leaders = new CopyOnWriteArrayList<>();
        CompletableFuture<Throwable> stopped = new CompletableFuture<>();
        ListenerDispatcher listenerDispatcher = new ListenerDispatcher(
                1,
                new NodeListener() {
                    @Override
                    public void leaderChanged(int leader) {
                        try {
                            go.await();
                        } catch (InterruptedException e) {
                            throw new IllegalStateException(e);
                        }
                        leaders.add(leader);
                    }

                    @Override
                    public void stopped(Throwable cause) {
                        stopped.complete(cause);
                    }
                },
                new Meters(1, TimeSource.SYSTEM));
        listenerDispatcher.begin(Thread::new);
        for (int leader = 1; leader <= 5_000; leader++) {
            listenerDispatcher.leaderChanged(leader);
        }
        Throwable cause = new IllegalStateException();
        listenerDispatcher.stopped(cause);
        listenerDispatcher.finish();
        go.countDown();
        assertThat(stopped.get()).isSameAs(cause);
        assertThat(leaders).startsWith(1, 2, 3).hasSizeBetween(1_000, 1_001).isSorted();
    }

    @Test
    void a_node_without_threads_notifies_the_listener_immediately() {
        List<Integer> leaders = new ArrayList<>();
        NodeListener listener = new NodeListener() {
            @Override
            public void leaderChanged(int leader) {
                leaders.add(leader);
            }
        };
        ListenerDispatcher listenerDispatcher = new ListenerDispatcher(1, listener, new Meters(1, TimeSource.SYSTEM));
        listenerDispatcher.leaderChanged(2);
        assertThat(leaders).containsExactly(2);
        listenerDispatcher.finish();
    }
}
