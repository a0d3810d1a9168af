package dev.multipaxos.spring;

import dev.multipaxos.util.OneLineLog;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;

/**
 * Stops the delivery of a state machine's events before Spring destroys the first bean. The member outlives the beans
 * that use it, and a closed listener that threw from {@code apply} would stop it. Events from other sources still pass:
 * a feed's handler, for example, would otherwise acknowledge changes that no listener has seen. See decision 92.
 * Thread-safe.
 */
final class ShutdownGate implements ApplicationContextAware, ApplicationListener<ContextClosedEvent>, SmartLifecycle {
    private static final OneLineLog LOG = OneLineLog.of(ShutdownGate.class);
    private static final String STATE_MACHINE_CALLER = "dev.multipaxos.runtime.execution.";
    private static final Duration LISTENER_TIMEOUT = Duration.ofSeconds(30);

    private final Set<Thread> publishers = ConcurrentHashMap.newKeySet();
    private volatile @Nullable ApplicationContext context;
    private volatile boolean isContextClosing;
    private volatile boolean isClosed;

    /** {@return whether Spring has begun to destroy beans} */
    boolean isClosed() {
        return isClosed;
    }

    /** Runs the delivery of an event, unless the gate is closed and a state machine has published the event. */
    void pass(Runnable delivery) {
        Thread thread = Thread.currentThread();
        if (!publishers.add(thread)) { // A listener that is already running publishes this event.
            delivery.run();
            return;
        }
        try {
            if (!isClosed || !runsStateMachine(thread)) {
                delivery.run();
            }
        } catch (RuntimeException e) {
            if (!isContextClosing || !runsStateMachine(thread)) {
                throw e;
            }
            // The listener may use an executor or a connection that Spring has already stopped.
            LOG.warn("a listener of the state machine's events threw an exception during shutdown", e);
        } finally {
            publishers.remove(thread);
        }
    }

    private static boolean runsStateMachine(Thread thread) {
        return Stream.of(thread.getStackTrace())
                .anyMatch(frame -> frame.getClassName().startsWith(STATE_MACHINE_CALLER));
    }

    private void close() throws InterruptedException {
        if (isClosed) {
            return;
        }
        isClosed = true;
        long startNanos = System.nanoTime();
        for (Thread thread : Set.copyOf(publishers)) {
            while (!thread.equals(Thread.currentThread()) && publishers.contains(thread) && runsStateMachine(thread)) {
                if (System.nanoTime() - startNanos > LISTENER_TIMEOUT.toNanos()) {
                    LOG.warn(
                            "an event listener still runs on thread {} after {} s; the shutdown continues",
                            thread.getName(),
                            LISTENER_TIMEOUT.toSeconds());
                    return;
                }
                Thread.sleep(10);
            }
        }
    }

    /** Spring has no callback for the start of destruction, but it destroys the latest registration first. */
    void closeBeforeExistingBeans() {
        ApplicationContext own = context;
        if (own != null && own.getAutowireCapableBeanFactory() instanceof DefaultSingletonBeanRegistry registry) {
            registry.registerDisposableBean("paxosShutdownGate-" + UUID.randomUUID(), this::close);
        }
    }

    @Override
    public void setApplicationContext(ApplicationContext context) {
        this.context = context;
    }

    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        if (event.getApplicationContext().equals(context)) {
            isContextClosing = true;
        }
    }

    /** Spring calls this last, after the web server has finished its requests, which may create lazy beans. */
    @Override
    public void stop() {
        closeBeforeExistingBeans();
    }

    @Override
    public void start() {}

    /** Always true, so that Spring also calls {@link #stop} when it closes a context that was stopped before. */
    @Override
    public boolean isRunning() {
        return true;
    }

    @Override
    public int getPhase() {
        return Integer.MIN_VALUE;
    }
}
