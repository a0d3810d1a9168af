package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.host.workers.WorkerPool;
import dev.multipaxos.runtime.state.execution.ApplyStall;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** The threads of one run of a host's process. Each step of a thread is one event. */
final class HostThreads {

    static final String LOOP = "loop";
    static final String STORAGE = "storage";

    private static final String APPLY = "apply";
    private static final int STEP_MICROS = 300;
    private static final int SYNC_MICROS = 2_000;
    private static final int SLOW_READING_MICROS = 2_000; // see SimulatedClock.runSlowly
    private static final int SLOW_STEPS = 16; // with a slow disk or state machine, one in this many steps is slow

    /** One step of a thread. */
    interface Work {
        void run() throws IOException;
    }

    private final SimulatedHosts<?> world;
    private final SimulatedHost host;
    private final HostRuntime runtime;
    private final int incarnation;
    private final Map<String, Worker> workers = new LinkedHashMap<>();
    private final Worker loop;
    private final DeadlineCheck deadlineCheck;
    private final List<ApplyStall> hung = new ArrayList<>();
    private boolean isSyncing;
    private long idleAt;

    HostThreads(SimulatedHosts<?> world, SimulatedHost host, HostRuntime runtime) {
        this.world = world;
        this.host = host;
        this.runtime = runtime;
        this.deadlineCheck = new DeadlineCheck(world.timing.heartbeatTicks());
        this.incarnation = host.incarnationNumber();
        loop = new Worker(
                Event.Kind.TURN,
                () -> runtime.hasEvents()
                        || runtime.nextTickNanos() <= host.clock().nanoTime(),
                host::turn);
        workers.put(LOOP, loop);
        workers.put(
                STORAGE,
                new Worker(
                        Event.Kind.SYNCED,
                        () -> isSyncing || runtime.storage().hasWork() || idleAt <= world.now(),
                        this::store));
        for (WorkerPool pool : runtime.pools()) {
            workers.put(pool.name(), new Worker(Event.Kind.EXECUTED, pool::hasWork, () -> work(pool)));
        }
    }

    List<String> names() {
        return List.copyOf(workers.keySet());
    }

    /** Stalls one thread until the given time. */
    void stall(String thread, long until) {
        Worker worker = requireNonNull(workers.get(thread), thread);
        worker.stalledUntil = until;
        world.at(until, Event.Kind.TICK, host, incarnation, 0, worker::wake);
    }

    /** Begins a write that does not return until {@link #endHangs}. */
    void hangDisk() {
        requireNonNull(workers.get(STORAGE)).stalledUntil = Long.MAX_VALUE;
        if (!isSyncing) {
            isSyncing = true;
            host.guarded(runtime.storage()::write);
        }
    }

    /** Makes each state machine occupy an apply thread until {@link #endHangs}. */
    void hangApply() {
        for (HostedGroup<?, ?, ?> group : runtime.groups()) {
            HostedGroup.Open<?, ?, ?> open = group.running();
            if (open != null) {
                hung.add(open.node().assembly().apply().stall());
                requireNonNull(workers.get(APPLY)).stalledUntil = Long.MAX_VALUE;
            }
        }
        hung.forEach(stall -> stall.onRunning(host.clock().nanoTime()));
    }

    void endHangs() {
        hung.forEach(ApplyStall::onIdle);
        hung.clear();
        stall(STORAGE, world.now());
        stall(APPLY, world.now());
    }

    /** Closes the host like a real one, whose storage thread first completes all writes. */
    void close() throws IOException {
        if (isSyncing) {
            store();
        }
        runtime.closeWithoutThreads();
    }

    void wakeLoop() {
        loop.wake();
    }

    /** Wakes the threads that have work, and repeats that at every tick of the host's clock. */
    void tick() {
        workers.values().forEach(Worker::wake);
        long micros = host.clock().micros(world.timing.tick().toNanos());
        world.at(world.now() + micros, Event.Kind.TICK, host, incarnation, 0, () -> {
            host.checkOpenedGroups();
            host.checkNoneHasQuit();
            host.checkNoneHasDiverged();
            String late = deadlineCheck.findLateGroup(runtime);
            world.witness.check(
                    late == null,
                    "deadlines: host %d does not run a due task of group \"%s\"",
                    host.id,
                    String.valueOf(late));
            tick();
        });
    }

    private void store() throws IOException {
        if (isSyncing) {
            isSyncing = false;
            runtime.storage().sync();
        } else if (runtime.storage().hasWork()) {
            isSyncing = true;
            runtime.storage().write();
        } else {
            runtime.storage().idle();
        }
        idleAt = world.now() + world.timing.heartbeat().toNanos() / 1_000;
    }

    private void work(WorkerPool pool) {
        if (pool.name().equals(APPLY) && world.injects(Fault.SLOW_STATE_MACHINE)) {
            long cost = world.random.nextInt(SLOW_READING_MICROS);
            stall(APPLY, world.now() + host.clock().runSlowly(cost, () -> runTasks(pool)));
        } else {
            runTasks(pool);
        }
    }

    private void runTasks(WorkerPool pool) {
        for (int left = 1 << world.random.nextInt(7); left > 0 && pool.hasWork() && !host.disk.hasFailed(); left--) {
            pool.work();
        }
    }

    /** Simulates a thread. When it has work, it runs its next step after a random delay. */
    private final class Worker {
        private final Event.Kind kind;
        private final BooleanSupplier hasWork;
        private final Work step;
        private boolean isDue;
        private long stalledUntil;

        Worker(Event.Kind kind, BooleanSupplier hasWork, Work step) {
            this.kind = kind;
            this.hasWork = hasWork;
            this.step = step;
        }

        void wake() {
            if (!isDue && stalledUntil <= world.now() && hasWork.getAsBoolean()) {
                isDue = true;
                world.at(
                        world.now() + 1 + world.random.nextLong(delayMicrosMax()),
                        kind,
                        host,
                        incarnation,
                        0,
                        this::run);
            }
        }

        private long delayMicrosMax() {
            Fault slowness = kind == Event.Kind.SYNCED ? Fault.SLOW_DISK : Fault.SLOW_STATE_MACHINE;
            if (kind != Event.Kind.TURN && world.injects(slowness) && world.random.nextInt(SLOW_STEPS) == 0) {
                world.observer().struck(slowness);
                return world.elections(1).toNanos() / 1_000;
            }
            return kind == Event.Kind.SYNCED ? SYNC_MICROS : STEP_MICROS;
        }

        private void run() {
            isDue = false;
            if (stalledUntil <= world.now()) {
                host.guarded(step);
                if (host.incarnationNumber() == incarnation) {
                    workers.values().forEach(Worker::wake);
                }
            }
        }
    }
}
