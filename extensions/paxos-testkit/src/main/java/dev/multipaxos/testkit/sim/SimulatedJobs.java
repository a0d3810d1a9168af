package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.node.SteppedNode;
import java.util.SplittableRandom;

/**
 * The background jobs of one incarnation of a node. In a real process each job has a thread. In the simulation, each
 * step of a job is an event. Whenever a job has work, its next step is scheduled after a random delay.
 */
final class SimulatedJobs {

    private static final long LATE_NANOS_MAX = 120_000_000; // a lazy timer may wait for the end of a sleep
    private static final int IDLE_TICKS = 50;
    // the mean interval between an operator's requests for a snapshot
    private static final int SNAPSHOT_REQUEST_TICKS = 1_000;
    private static final int SLOW_READING_MICROS = 500; // see SimulatedClock.runSlowly
    private static final int FROZEN_SCRUB_MICROS = 2_000_000; // maximum pause between two rounds in the frozen phase
    private static final int SCRUB_PAUSE_MICROS = 1_000; // maximum pause between two steps

    private final NodeSimulation simulation;
    private final Swarm swarm;
    private final SplittableRandom random;
    private final SimulatedNode owner;
    private final SteppedNode<Bytes, Bytes> node;
    private final ObservedMachine machine;
    private final DurableFacts facts;
    private final SimulatedScrubber scrubber;
    private final int incarnation;

    // The jobs in progress.
    private boolean turnPlanned;
    private boolean writing;
    private boolean executing;
    private boolean servingCatchUp;
    private boolean capturing;
    private boolean transferring;
    private int applyHolds; // the number of strikes that are holding up the apply thread
    private boolean isDiskHung;
    private boolean isSyncDue; // whether the fsync would have returned if the disk did not hang
    private boolean isApplyHung;
    private int idleTicks;
    private long applyBusyUntil;

    SimulatedJobs(
            NodeSimulation simulation,
            Swarm swarm,
            SplittableRandom random,
            SimulatedNode owner,
            SteppedNode<Bytes, Bytes> node,
            ObservedMachine machine,
            DurableFacts facts,
            SimulatedScrubber scrubber) {
        this.simulation = simulation;
        this.swarm = swarm;
        this.random = random;
        this.owner = owner;
        this.node = node;
        this.machine = machine;
        this.facts = facts;
        this.scrubber = scrubber;
        this.incarnation = owner.incarnationNumber();
    }

    private boolean hasEnded() {
        return owner.incarnationNumber() != incarnation;
    }

    /**
     * Schedules the node's first tick. Also schedules the first round of the scrubber, which checks the disk for
     * corruption. These two events trigger all other jobs.
     */
    void begin() {
        planTick();
        if (swarm.scrubMicros() > 0 && owner.impostor() == null) {
            planScrub(swarm.scrubMicros());
        }
    }

    /** {@return whether records were written but not yet synced} */
    boolean isWriting() {
        return writing;
    }

    // ---- the loop ----

    private void after(long micros, Event.Kind kind, Runnable action) {
        simulation.at(simulation.now() + micros, kind, owner, incarnation, 0, action);
    }

    /** Plans an event for each tick, because the input of an idle node may end its sleep at any time. */
    private void planTick() {
        long nanos = node.nextTickNanos() - owner.clock().nanoTime();
        long tickNanos = Swarm.TICK_MICROS * 1_000L;
        after(
                Math.max(1, owner.clock().micros(nanos - Math.max(0, nanos - tickNanos / 2) / tickNanos * tickNanos)),
                Event.Kind.TICK,
                this::tick);
    }

    private void tick() {
        if (node.nextTickNanos() - owner.clock().nanoTime() < Swarm.TICK_MICROS * 500L) {
            turn();
        }
        if (hasEnded()) {
            return;
        }
        planTick();
        if (!writing && !node.hasRecords() && ++idleTicks >= IDLE_TICKS) {
            idleTicks = 0;
            if (!owner.work().onDisk(() -> node.idle())) {
                return;
            }
        }
        if (random.nextInt(SNAPSHOT_REQUEST_TICKS) == 0 && owner.impostor() == null && !simulation.isFrozen()) {
            requestSnapshot();
        }
    }

    /** Wakes the event loop, usually immediately. */
    void wakeLoop() {
        if (!hasEnded() && node.hasEvents() && !turnPlanned) {
            if (random.nextInt(4) == 0 || owner.clock().isRunningSlowly()) {
                turnPlanned = true;
                after(random.nextInt(200), Event.Kind.TURN, this::turn);
            } else {
                turn();
            }
        }
    }

    private void turn() {
        turnPlanned = false;
        try {
            if (!owner.work().onDisk(node::turn)) { // the loop itself may fsync
                return;
            }
        } catch (PaxosException.StorageRefused e) {
            owner.isRefused(e);
            return;
        }
        owner.turned(node);
        checkDeadlines();
        write();
        serveCatchUp();
        execute();
        transfer();
        if (simulation.faultsStopped()) { // No slot may follow, after which a waiting snapshot would be promoted.
            writeSnapshot();
        }
    }

    /** Checks that a turn has run the tasks that were due, and that the next turn is not planned long after one. */
    private void checkDeadlines() {
        long lateNanos = -node.group().assembly().deadlines().nanosUntilDue(node.nextTickNanos());
        check(
                lateNanos <= LATE_NANOS_MAX,
                () -> "deadlines: " + owner + " plans its next turn " + lateNanos / 1_000_000 + " ms after a deadline");
    }

    /** Starts a write. Only one fsync runs at a time, and records that arrive meanwhile wait for the next fsync. */
    private void write() {
        if (!hasEnded() && !writing && (isDiskHung || node.hasRecords())) {
            idleTicks = 0;
            writing = true;
            owner.note(Step.Kind.SYNC, () -> "writes records and starts an fsync");
            if (owner.work().onDisk(() -> node.write())) {
                boolean slow = swarm.has(Fault.SLOW_DISK) && !simulation.faultsStopped() && random.nextInt(8) == 0;
                if (slow) {
                    owner.observer().struck(Fault.SLOW_DISK);
                }
                int most = slow ? 2 * swarm.parameters().electionTicks() * Swarm.TICK_MICROS : 100;
                after(random.nextInt(most), Event.Kind.SYNCED, this::sync);
            }
        }
    }

    private void sync() {
        isSyncDue = isDiskHung;
        if (!isDiskHung && owner.work().onDisk(() -> node.sync())) {
            writing = false;
            owner.note(Step.Kind.SYNCED, () -> "completes the fsync");
            wakeLoop();
            write();
        }
    }

    /** Reads values from the journal to serve a member that is catching up. */
    private void serveCatchUp() {
        if (!hasEnded() && !servingCatchUp && node.hasCatchUpRequests()) {
            servingCatchUp = true;
            after(random.nextInt(500), Event.Kind.LOG_READ, () -> {
                if (owner.work().onDisk(() -> node.serveCatchUpRequest())) {
                    owner.observer().hit(Situation.CATCH_UP_FROM_JOURNAL);
                    servingCatchUp = false;
                    wakeLoop();
                    serveCatchUp();
                }
            });
        }
    }

    // ---- hangs ----

    void hangDisk() {
        isDiskHung = true;
        write();
    }

    void hangApply() {
        isApplyHung = true;
        holdUpApply();
        node.group().assembly().apply().stall().onRunning(owner.clock().nanoTime());
    }

    void endHangs() {
        if (isApplyHung) {
            isApplyHung = false;
            node.group().assembly().apply().stall().onIdle();
            releaseApply();
        }
        isDiskHung = false;
        if (isSyncDue) {
            sync();
        }
    }

    // ---- the state machine ----

    void holdUpApply() {
        applyHolds++;
    }

    void releaseApply() {
        applyHolds--;
        execute();
    }

    private void execute() {
        if (isApplyHung && !hasEnded() && node.checkCommands()) { // That is the work of another thread.
            after(1, Event.Kind.TURN, this::wakeLoop);
        }
        if (!hasEnded() && !executing && applyHolds == 0 && node.hasChosen()) {
            executing = true;
            boolean slow = swarm.has(Fault.SLOW_STATE_MACHINE) && !simulation.faultsStopped();
            if (slow) {
                owner.observer().struck(Fault.SLOW_STATE_MACHINE);
            }
            long busyMicros = Math.max(0, applyBusyUntil - simulation.now());
            after(busyMicros + random.nextInt(slow ? 20_000 : 50), Event.Kind.EXECUTED, () -> {
                executing = false;
                long first = machine.slot() + 1;
                if (applyHolds > 0 || !owner.work().runNonEssential(() -> executeSome(slow))) {
                    return;
                }
                if (machine.slot() >= first) {
                    owner.note(Step.Kind.EXECUTE, () -> "executes " + MessageText.range(first, machine.slot()));
                }
                wakeLoop();
                execute();
                writeSnapshot();
            });
        }
    }

    private void executeSome(boolean isSlow) {
        int most = 1 + random.nextInt(8);
        long cost = isSlow ? random.nextInt(SLOW_READING_MICROS) : 0;
        applyBusyUntil = simulation.now() + owner.clock().runSlowly(cost, () -> node.execute(most));
    }

    // ---- scrubbing ----

    /**
     * Schedules a step of the scrubber. A round is one complete check of the disk. As on a real node, the scrubber
     * pauses briefly between steps, and longer between rounds.
     */
    private void planScrub(int pauseMicros) {
        after(1L + random.nextInt(pauseMicros), Event.Kind.SCRUB, () -> {
            boolean[] more = new boolean[1];
            if (owner.work().scrub(() -> more[0] = scrubber.step())) {
                wakeLoop();
            }
            if (!hasEnded()) {
                int roundMicros = simulation.isFrozen() ? FROZEN_SCRUB_MICROS : 2 * swarm.scrubMicros();
                planScrub(more[0] ? SCRUB_PAUSE_MICROS : roundMicros);
            }
        });
    }

    // ---- snapshots ----

    /** Requests a snapshot as an operator would, and checks that the reported snapshot is on disk. */
    @SuppressWarnings("FutureReturnValueIgnored") // the callback reports violations to the simulation
    private void requestSnapshot() {
        node.snapshot().whenComplete((slot, failure) -> {
            if (failure == null && !facts.snapshots().reaches(slot)) {
                simulation.found(new AssertionError("durable before sent: node " + owner.id()
                        + " reports a snapshot of slot " + slot + "; snapshot on disk: " + facts.snapshots()));
            }
        });
        wakeLoop();
    }

    /**
     * Writes a snapshot that has been captured. The write happens either promptly or only after further slots have been
     * executed.
     */
    private void writeSnapshot() {
        if (!hasEnded() && !capturing && node.hasCaptured()) {
            capturing = true;
            after(random.nextInt(random.nextInt(4) == 0 ? 20_000 : 500), Event.Kind.SNAPSHOT, () -> {
                if (owner.work().runNonEssential(node::writeSnapshot)) {
                    capturing = false;
                    wakeLoop();
                    writeSnapshot();
                }
            });
        }
    }

    /** Runs snapshot transfers to and from peers. */
    private void transfer() {
        if (!hasEnded() && !transferring && node.hasTransfers()) {
            transferring = true;
            after(random.nextInt(500), Event.Kind.TRANSFER, () -> {
                if (owner.work().runNonEssential(node::transfer)) {
                    transferring = false;
                    wakeLoop();
                }
            });
        }
    }
}
