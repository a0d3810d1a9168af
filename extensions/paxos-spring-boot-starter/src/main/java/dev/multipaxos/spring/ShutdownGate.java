package dev.multipaxos.spring;

import dev.multipaxos.util.CallOrigin;
import dev.multipaxos.util.OneLineLog;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;

/**
 * Ends the background work, and then the delivery of a state machine's events, before Spring destroys the first bean.
 * The member outlives the beans that use it, and a closed listener that threw from {@code apply} would stop it. An
 * event of background work is refused unless all beans exist, so that a feed's handler never acknowledges a change that
 * a listener has missed. Other events always pass. See decision 92. Thread-safe.
 */
final class ShutdownGate implements ApplicationContextAware, ApplicationListener<ContextClosedEvent>, SmartLifecycle {
    private static final OneLineLog LOG = OneLineLog.of(ShutdownGate.class);
    private static final Duration LISTENER_TIMEOUT = Duration.ofSeconds(30);

    private final BackgroundWork work;
    private final Set<Thread> publishers = ConcurrentHashMap.newKeySet(); // the threads of state machines
    private volatile @Nullable ApplicationContext context;
    // The thread that starts or closes the context, which may itself be background work; null while all beans exist.
    private volatile @Nullable Thread lifecycleThread = Thread.currentThread();
    private volatile boolean isContextClosing;
    private volatile boolean isClosed;

    ShutdownGate(BackgroundWork work) {
        this.work = work;
    }

    /** Starts the background work, because all beans exist. */
    void open() {
        lifecycleThread = null;
        work.start();
    }

    /** {@return whether Spring has begun to destroy beans} */
    boolean isClosed() {
        return isClosed;
    }

    /** Runs the delivery of an event, or drops or refuses the event. */
    void pass(Runnable delivery) {
        CallOrigin origin = CallOrigin.current();
        Thread thread = Thread.currentThread();
        Thread lifecycle = lifecycleThread;
        if (origin == CallOrigin.WORK && lifecycle != null && !lifecycle.equals(thread)) {
            throw new IllegalStateException("background work has published a Spring event while the application is "
                    + (isClosed ? "shutting down" : "starting")
                    + ", so a listener could miss it. Declare the work's node, host or client as a bean; the starter"
                    + " then runs the work only while all beans exist");
        } else if (origin != CallOrigin.STATE_MACHINE || !publishers.add(thread)) {
            delivery.run(); // A listener that is already running may publish further events.
            return;
        }
        try {
            if (!isClosed) {
                delivery.run();
            }
        } catch (RuntimeException e) {
            if (!isContextClosing) {
                throw e;
            }
            // The listener may use an executor or a connection that Spring has already stopped.
            LOG.warn("a listener of the state machine's events threw an exception during shutdown", e);
        } finally {
            publishers.remove(thread);
        }
    }

    private void close() throws InterruptedException {
        if (isClosed) {
            return;
        }
        work.close();
        isClosed = true;
        lifecycleThread = Thread.currentThread();
        long startNanos = System.nanoTime();
        for (Thread thread : Set.copyOf(publishers)) {
            while (!thread.equals(Thread.currentThread()) && publishers.contains(thread)) {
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
