package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.testkit.MemoryStorage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A node or host of a {@link ResourceCluster}. Its disk and its {@code apply} take time. Times are in microseconds. */
abstract class ResourceProcess extends SimulatedProcess {

    /** The cost of an operation that hangs until the cost is changed. */
    static final long FOREVER = Long.MAX_VALUE;

    static final int STEP_MICROS = 40;
    static final int BACKGROUND_STEP_MICROS = 400;

    private static final int POLL_MICROS = 10_000;
    private static final int IDLE_MICROS = 50_000;

    /** The time that {@code apply} takes for one command. */
    long applyMicros;

    /** The time that {@code snapshot} takes. */
    long captureMicros;

    /** The time that an fsync takes, in addition to the time for its bytes. */
    long fsyncMicros = 1_000;

    long diskBytesPerSecond = 400_000_000;

    /** The leader priority of a standalone node, from its next start. */
    int priority;

    final ResourceCluster cluster;

    private final int id;
    private SimulatedClock clock;
    private final List<Worker> workers = new ArrayList<>();
    private final List<SuspendableThread> threads = new ArrayList<>();
    private MemoryStorage storage = new MemoryStorage();
    private @Nullable SimulatedTransport transport;
    private int life;
    private long pausedUntil;
    private long alarmAt;
    private long unsyncedBytes;
    private boolean isWriting;
    private long idleAt;

    ResourceProcess(ResourceCluster cluster, int id) {
        this.cluster = cluster;
        this.id = id;
        this.clock = new SimulatedClock(cluster, id, 1);
    }

    /** Starts the library's code, and adds its threads other than the loop and the journal's. */
    abstract void open(DurableStorage disk) throws IOException;

    abstract boolean hasMail();

    abstract long nextTickNanos();

    abstract void turn();

    abstract boolean hasRecords();

    abstract void write() throws IOException;

    abstract void sync() throws IOException;

    abstract void idle() throws IOException;

    /** {@return the protocol state of a group, or null if the group is not open yet} */
    abstract @Nullable Replica replica(int group);

    abstract CompletableFuture<Long> propose(int group, Bytes command, Duration deadline);

    abstract CompletableFuture<Long> snapshot(int group);

    abstract CompletableFuture<Integer> transferLeadership(int group, int to);

    abstract NodeHealth health();

    abstract GroupRuntime<Bytes, Long> group(int group);

    /** {@return the stall of a group's state machine, as the status of this process reports it} */
    abstract Duration executing(int group);

    // ---- lifecycle

    final void start() {
        life++;
        alarmAt = 0;
        isWriting = false;
        transport = new SimulatedTransport(cluster.network(), this) {
            @Override
            SimulatedNetwork.Parcel parcel(int peer, Bytes frame) {
                return new SimulatedNetwork.Parcel(frame, null, "", false);
            }

            @Override
            SimulatedNetwork.Parcel bulkParcel(int peer, Bytes frame) {
                return new SimulatedNetwork.Parcel(frame, null, "", true);
            }
        };
        run(() -> open(new MeteredStorage()));
        addThread(STEP_MICROS, () -> hasMail() || nextTickNanos() <= clock.nanoTime(), this::turn);
        addThread(STEP_MICROS, () -> !isWriting && (hasRecords() || idleAt <= cluster.now()), this::beginWrite);
        wakeLoop();
    }

    @Override
    final void crash(boolean powerLost) {
        stop();
        storage = storage.crash();
        cluster.network().closeConnectionsTo(id);
    }

    @Override
    final void stop() {
        life++;
        workers.clear();
        threads.forEach(SuspendableThread::finish);
        threads.clear();
        transport = null;
    }

    // ---- threads

    final void addThread(int stepMicros, BooleanSupplier hasWork, HostThreads.Work step) {
        workers.add(new Worker(stepMicros, hasWork, step, null));
    }

    /** Adds a thread that runs state machines, and whose steps therefore take {@link #applyMicros} per command. */
    final void addApplyThread(BooleanSupplier hasWork, HostThreads.Work step) {
        SuspendableThread thread = new SuspendableThread(cluster, this);
        threads.add(thread);
        workers.add(new Worker(STEP_MICROS, hasWork, step, thread));
    }

    /** Called by a state machine for each command. */
    final void spendApplyTime(int factor) {
        boolean isRunning = true;
        while (applyMicros == FOREVER && isRunning) {
            isRunning = SuspendableThread.spend(POLL_MICROS);
        }
        if (applyMicros > 0) {
            wakeLoop(); // The previous commands may have produced work for the other threads.
            SuspendableThread.spend(factor * applyMicros);
        }
    }

    /** Wakes the threads that have work, and makes sure that they are woken again for the next tick. */
    @Override
    final void wakeLoop() {
        if (workers.isEmpty()) {
            return;
        }
        workers.forEach(Worker::wake);
        long due =
                cluster.now() + Math.max(STEP_MICROS, clock.micros(Math.min(untilTickNanos(), POLL_MICROS * 1_000L)));
        if (alarmAt <= cluster.now() || due < alarmAt) {
            alarmAt = due;
            after(due - cluster.now(), () -> {
                if (alarmAt <= cluster.now()) {
                    wakeLoop();
                }
            });
        }
    }

    private long untilTickNanos() {
        long due = nextTickNanos();
        return due == Long.MAX_VALUE ? due : due - clock.nanoTime();
    }

    private void after(long micros, Runnable action) {
        cluster.at(cluster.now() + micros, Event.Kind.TURN, this, life, 0, action);
    }

    private static void run(HostThreads.Work work) {
        try {
            work.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private final class Worker {
        private final int stepMicros;
        private final BooleanSupplier hasWork;
        private final HostThreads.Work step;
        private final @Nullable SuspendableThread thread;
        private boolean isBusy;

        Worker(int stepMicros, BooleanSupplier hasWork, HostThreads.Work step, @Nullable SuspendableThread thread) {
            this.stepMicros = stepMicros;
            this.hasWork = hasWork;
            this.step = step;
            this.thread = thread;
        }

        void wake() {
            if (!isBusy && hasWork.getAsBoolean()) {
                isBusy = true;
                after(1 + cluster.random.nextInt(stepMicros), () -> {
                    if (thread == null || (applyMicros == 0 && captureMicros == 0)) {
                        takeStep();
                    } else {
                        thread.begin(this::takeStep);
                    }
                });
            }
        }

        private void takeStep() {
            run(step);
            isBusy = false;
            wakeLoop();
        }
    }

    // ---- the disk

    private void beginWrite() throws IOException {
        idleAt = cluster.now() + IDLE_MICROS;
        if (hasRecords()) {
            isWriting = true;
            write();
            planSync(cluster.now());
        } else {
            idle();
        }
    }

    private void planSync(long begun) {
        if (fsyncMicros == FOREVER) {
            after(POLL_MICROS, () -> planSync(begun));
            return;
        }
        after(fsyncMicros + unsyncedBytes * 1_000_000 / diskBytesPerSecond, () -> {
            clock.rewind(cluster.now() - begun); // The library measures the duration of the fsync.
            run(this::sync);
            clock.rewind(0);
            isWriting = false;
            wakeLoop();
        });
    }

    private final class MeteredStorage extends ForwardingStorage {
        MeteredStorage() {
            super(storage);
        }

        /** Replaces the random storage id, so that the seed determines the run. */
        @Override
        public Identity open(int node, Bytes foundingRecord) throws StorageException {
            Identity opened = super.open(node, foundingRecord);
            return new Identity(SimulatedCluster.mix(~cluster.seed, id, 0) | 1, opened.bootCount(), opened.formatted());
        }

        /** Keeps the event loop from writing, because its steps take no time. */
        @Override
        public boolean takesTwoThreads() {
            return false;
        }

        @Override
        public void append(int group, int kind, long from, long to, long round, int node, Bytes head, Bytes body)
                throws StorageException {
            unsyncedBytes += head.length() + body.length();
            super.append(group, kind, from, to, round, node, head, body);
        }

        @Override
        public void sync() throws StorageException {
            unsyncedBytes = 0;
            clock.rewind(0);
            super.sync();
        }
    }

    // ---- the view of the network and the event queue

    @Override
    final int id() {
        return id;
    }

    @Override
    final String hostName() {
        return "member" + id;
    }

    @Override
    final int incarnationNumber() {
        return life;
    }

    @Override
    final boolean isUp() {
        return transport != null;
    }

    @Override
    final long pausedUntil() {
        return pausedUntil;
    }

    @Override
    final void pauseUntil(long time) {
        pausedUntil = time;
    }

    /** Makes the clocks run faster or slower than the simulation's time. Call this before the start. */
    final void drift(double rate) {
        clock = new SimulatedClock(cluster, id(), rate);
    }

    @Override
    final SimulatedClock clock() {
        return clock;
    }

    @Override
    final SimulatedDisk disk() {
        throw new UnsupportedOperationException(hostName() + " keeps its journal in memory and has no files to damage");
    }

    @Override
    final SimulatedTransport transport() {
        return requireNonNull(transport, "the process is down");
    }

    @Override
    final void note(Step.Kind kind, Supplier<String> what) {}
}
