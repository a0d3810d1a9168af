package dev.multipaxos.runtime.cluster.startup;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatusBuilder;
import dev.multipaxos.PaxosException;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.util.CallOrigin;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.stored.ProtocolBuffers;
import dev.multipaxos.work.WorkOwner;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Starts the runtime (the running implementation) of a node, or of a host, which runs many groups. A process with an
 * empty data directory may first have to find its cluster. In that case, a background thread runs the {@link
 * ClusterDiscovery} and then starts the runtime. Thread-safe.
 *
 * @param <T> the type of the runtime
 */
public final class Launcher<T> {
    private static final long POLL_NANOS = 20_000_000;

    /**
     * The steps that differ between nodes and hosts.
     *
     * @param start starts the runtime with the options that the discovery has completed, or throws
     * @param failed notifies the application that a start in the background has failed
     * @param abandoned releases the application's resources if {@code start} is never called
     * @param <T> the type of the runtime
     */
    public record Steps<T>(Function<MemberOptions, T> start, Consumer<Throwable> failed, Runnable abandoned) {}

    private final DeferredRuntime<T> runtime;
    private final @Nullable ClusterDiscovery discovery;
    private final CompletableFuture<Boolean> decided = new CompletableFuture<>(); // the start succeeded or never will
    private volatile boolean isCancelled;

    private Launcher(int callsMax, @Nullable ClusterDiscovery discovery) {
        this.runtime = new DeferredRuntime<>(callsMax);
        this.discovery = discovery;
    }

    /** {@return a launcher for a runtime that has already started} */
    public static <T> Launcher<T> of(T started) {
        Launcher<T> launcher = new Launcher<>(0, null);
        launcher.runtime.started(started);
        launcher.decided.complete(true);
        return launcher;
    }

    /**
     * Starts the runtime at once if the directory has been used before, and otherwise begins the discovery.
     *
     * @throws PaxosException.StartFailed if the check fails, the directory cannot be read or the address cannot be
     *     bound
     */
    public static <T> Launcher<T> start(ClusterDiscovery.Settings settings, StartCheck check, Steps<T> steps) {
        ClusterDiscovery discovery;
        boolean interrupted = Thread.interrupted(); // An interrupt would close the file channels.
        try {
            ProtocolBuffers.check();
            settings.options().transport().check();
            check.beforeOpen();
            discovery = ClusterDiscovery.begin(settings, TimeSource.SYSTEM);
        } catch (IOException e) {
            steps.abandoned().run();
            throw new PaxosException.StartFailed(
                    "the " + settings.kind() + " cannot start: " + FileErrors.explain(e), e);
        } finally {
            InterruptFlag.restore(interrupted);
        }
        if (discovery == null) {
            return of(steps.start().apply(settings.options()));
        }
        Launcher<T> launcher = new Launcher<>(settings.options().limits.pendingCalls(), discovery);
        Thread thread = new Thread(
                () -> CallOrigin.LISTENER.run(() -> launcher.run(settings.kind(), discovery, steps)), "paxos-start");
        thread.setDaemon(false);
        thread.start();
        return launcher;
    }

    private void run(String kind, ClusterDiscovery search, Steps<T> steps) {
        MemberOptions found = null;
        Throwable failure = null;
        try {
            found = awaitDiscovery(kind, search);
            if (found != null) {
                T started = steps.start().apply(found);
                runtime.publish(started);
                decided.complete(true);
                runtime.started(started);
                return;
            }
        } catch (Throwable thrown) {
            failure = thrown;
            OneLineLog.of(Launcher.class).error("the {} stops: {}", kind, thrown.getMessage(), thrown);
        }
        try {
            runtime.stopped(failure);
            search.close();
            if (found == null) {
                steps.abandoned().run();
            }
        } finally {
            decided.complete(false);
        }
        if (failure != null) {
            steps.failed().accept(failure);
        }
    }

    /** {@return the options with which this process starts; null if the start was cancelled} */
    private @Nullable MemberOptions awaitDiscovery(String kind, ClusterDiscovery search) throws IOException {
        WaitLogSchedule schedule = new WaitLogSchedule(System.nanoTime());
        while (!isCancelled) {
            long nowNanos = System.nanoTime();
            MemberOptions found = search.poll(nowNanos);
            if (found != null) {
                return found;
            }
            String reason = search.reason();
            Level level = schedule.due(reason, nowNanos);
            if (level != null) {
                OneLineLog.of(Launcher.class).log(level, "the {} is waiting for its cluster: {}", kind, reason);
            }
            runtime.expire(nowNanos, this::unavailable);
            LockSupport.parkNanos(POLL_NANOS);
        }
        return null;
    }

    public DeferredRuntime<T> runtime() {
        return runtime;
    }

    /** {@return the exception for a call that cannot wait for the runtime any longer} */
    public PaxosException unavailable() {
        StopReason why = runtime.stopReason();
        return why != null
                ? why.exception(false)
                : new PaxosException.Unavailable(
                        "the call was not executed, because this process is waiting for its cluster: "
                                + Objects.requireNonNull(discovery).reason());
    }

    /** {@return the status to report while there is no runtime} */
    public NodeStatus waitingStatus() {
        NodeStatusBuilder status = Objects.requireNonNull(discovery).status();
        StopReason why = runtime.stopReason();
        return why == null
                ? status.build()
                : status.role(NodeStatus.Role.STOPPED)
                        .failure(why.cause())
                        .joining("")
                        .build();
    }

    /** Ends the discovery, waits for a start that is in progress, and closes the runtime if there is one. */
    public void close(BiConsumer<T, WorkOwner> closeRuntime) {
        isCancelled = true;
        decided.join();
        T started = runtime.get();
        if (started != null) {
            closeRuntime.accept(started, runtime.work());
        } else {
            runtime.work().close(unavailable());
        }
    }
}
