package dev.multipaxos.testkit.sim;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.state.execution.SlotExecution;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.WireException;
import java.util.function.LongConsumer;

/**
 * Inserts the invariant checker and a test's fault hooks between the components of a node, and supplies the parameters
 * that were chosen at random for the run.
 */
final class SimulatedWiring implements Wiring {

    // A batch's timestamp is allowed to be this far ahead of the log time. Both limits include a margin of 500 ms,
    // because a snapshot may advance the log time, and this class notices the advance only after a delay.
    private static final long STAMP_AHEAD_MILLIS = 5_000 + 500;
    private static final long STAMP_AHEAD_RENEWED_MILLIS = 30_000 + 500;
    private static final long STAMP_SLEW = 100;

    private final SimulatedNode node;
    private final Swarm swarm;
    private final FaultHook faultHook;
    private final InvariantChecker invariantChecker;
    private final DurableFacts facts;
    private final ObservedMachine machine;
    private final Observer observer;
    private final OutageCheck outages;
    private final long startNanos;
    private final long awaitedNanos; // how long a lease that the node granted before this start may last
    private final int clockJumpsAtStart;
    // Whether the wall clock was behind the log time at this start. The node may then take the clock for unset.
    private final boolean startedBehindLog;
    // The latest log time of any batch that the node has executed or proposed. The initial value is the node's wall
    // clock time at startup.
    private long logMillis;
    private long logNanos; // the node's monotonic time when logMillis was set
    // Whether the node has renewed the sessions after a jump of its wall clock, and after its timestamps last jumped.
    private boolean renewed;
    private long chosenUpTo; // the last slot that was passed on for execution since the node started

    SimulatedWiring(
            SimulatedNode node,
            Swarm swarm,
            FaultHook faultHook,
            InvariantChecker invariantChecker,
            DurableFacts facts,
            ObservedMachine machine,
            Observer observer) {
        this.node = node;
        this.swarm = swarm;
        this.faultHook = faultHook;
        this.invariantChecker = invariantChecker;
        this.facts = facts;
        this.machine = machine;
        this.observer = observer;
        this.outages = new OutageCheck(
                node.id(), invariantChecker.sessions(), swarm.sessions().timeoutMillis());
        this.logNanos = node.clock().nanoTime();
        this.logMillis = node.clock().currentTimeMillis();
        this.startNanos = logNanos;
        this.awaitedNanos = node.hasGrantedLease() ? swarm.parameters().leaseNanos() : 0;
        this.clockJumpsAtStart = node.clock().jumps();
        this.startedBehindLog = logMillis < invariantChecker.sessions().latestLogTimeMillis();
    }

    @Override
    public TimeSource time() {
        return node.clock();
    }

    /**
     * Returns an accelerated clock. A simulated run is so short that the timeouts of snapshot transfers, which last
     * seconds, would otherwise practically never expire.
     */
    @Override
    public TimeSource transferTime() {
        return new TimeSource() {
            @Override
            public long nanoTime() {
                return node.clock().nanoTime() * swarm.transferSpeedUp();
            }

            @Override
            public long currentTimeMillis() {
                return node.clock().currentTimeMillis();
            }
        };
    }

    @Override
    public long intervalMillis() {
        return swarm.intervalMillis();
    }

    @Override
    public int javaVersion() {
        return node.javaVersion();
    }

    @Override
    public SessionRules sessions() {
        return swarm.sessions();
    }

    @Override
    public Parameters parameters(Parameters computed) {
        return swarm.parameters();
    }

    @Override
    public Configuration configuration(Configuration initial) {
        return faultHook.configuration(node.id(), initial);
    }

    @Override
    public Driver.Journal journal(Driver.Journal journal, LongConsumer durable) {
        if (node.impostor() != null) {
            return journal; // An impostor's records are not checked, because no peer trusts an impostor.
        }
        return faultHook.journal(
                node.id(),
                new Driver.Journal() {
                    @Override
                    public void append(Record record, Ballot promised) {
                        observer.appended(record);
                        if (record instanceof Record.Accepted vote) {
                            node.work().votes();
                            if (vote.slot() <= chosenUpTo) {
                                invariantChecker.consensus().votesForChoice(node.id(), vote);
                            }
                        }
                        journal.append(record, promised);
                    }

                    @Override
                    public void sync(long ticket) {
                        journal.sync(ticket);
                        if (node.alwaysSyncsOnLoop()) {
                            observer.hit(Situation.FORCED_ON_LOOP);
                        }
                    }
                },
                durable);
    }

    @Override
    public Driver.Network network(Driver.Network network) {
        return new Driver.Network() {
            @Override
            public void send(int to, Message message) {
                if (message instanceof Message.Accept accept && accept.value() instanceof Value.Batch batch) {
                    checkStamp(accept, batch);
                } else if (message instanceof Message.Prepare prepare && node.impostor() == null) {
                    outages.onPrepare(prepare, node.clock().nanoTime());
                } else if (message instanceof Message.Heartbeat) {
                    observeStateTime(); // A leader's clock runs on from that time, even if it proposes nothing.
                }
                if (node.impostor() == null) {
                    invariantChecker.checkSent(facts, message);
                    checkEarlierLeases(message);
                }
                node.transport().nextMessage(message);
                network.send(to, message);
                node.transport().nextMessage(null); // Flow control may have dropped the message.
            }

            @Override
            public void flush() {
                network.flush();
            }
        };
    }

    /** Checks that a restarted node stays out of elections for as long as its earlier grants may be valid. */
    private void checkEarlierLeases(Message message) {
        if (message instanceof Message.HeartbeatAck ack && ack.leaseNanos() != 0) {
            node.onLeaseGranted();
        } else if (message instanceof Message.Promise
                || message instanceof Message.Prepare
                || (message instanceof Message.PreVoteReply reply && reply.granted())) {
            long upNanos = node.clock().nanoTime() - startNanos;
            Checks.check(
                    upNanos >= awaitedNanos,
                    () -> "leases: node " + node.id() + " sends " + message + " only " + upNanos
                            + " ns after its restart, but has granted leases of " + awaitedNanos + " ns");
        }
    }

    /**
     * Checks that a new batch's timestamp is not so far ahead of the current log time that client sessions would
     * expire. The current log time is the latest known log time plus the time that has since passed on the node's
     * clock. Normally, the limit is the largest allowed jump of the wall clock. If the node has already renewed the
     * sessions, the limit is half the session timeout, and a further renewal may have any timestamp. So may the first
     * renewal, if the wall clock may have been unset.
     */
    private void checkStamp(Message.Accept accept, Value.Batch batch) {
        if (invariantChecker.consensus().isProposed(accept.slot(), batch)) {
            return;
        }
        observeStateTime();
        long ahead = batch.stampMillis() - logTime();
        boolean renews = keepsAlive(batch);
        outages.onNewBatch(accept, batch, renews, machine.slot(), node.clock().nanoTime());
        Checks.check(
                (renews && (renewed || startedBehindLog))
                        || ahead <= (renewed ? STAMP_AHEAD_RENEWED_MILLIS : STAMP_AHEAD_MILLIS),
                () -> "timestamps: node " + node.id() + " timestamps a batch " + ahead
                        + " ms ahead of the log time, more than a wall clock may jump: " + accept);
        boolean hasJumped = node.clock().jumps() > clockJumpsAtStart;
        renewed = (renews && hasJumped) || (renewed && ahead <= STAMP_AHEAD_MILLIS);
        observeLogTime(batch.stampMillis());
    }

    private static boolean keepsAlive(Value.Batch batch) {
        try {
            CommandReader command = new CommandReader(batch.commands());
            return command.next() && command.kind() == Command.Kind.KEEP_ALIVE;
        } catch (WireException e) {
            throw new AssertionError("validity: the batch cannot be decoded into commands: " + batch, e);
        }
    }

    private long logTime() {
        long passed = (node.clock().nanoTime() - logNanos) / 1_000_000 + 1;
        return logMillis + passed + passed / STAMP_SLEW;
    }

    /** Observes the log time of the state, which may have come from a snapshot. */
    private void observeStateTime() {
        if (machine.slot() > 0) {
            observeLogTime(invariantChecker.sessions().logTimeMillis(machine.slot()));
        }
    }

    private void observeLogTime(long millis) {
        if (millis > logTime()) {
            logMillis = millis;
            logNanos = node.clock().nanoTime();
        }
    }

    @Override
    public Driver.Application application(Driver.Application application) {
        if (node.impostor() != null) {
            return application;
        }
        return new Driver.Application() {
            @Override
            public void execute(long slot, Value value) {
                invariantChecker
                        .consensus()
                        .counted(node.id(), slot, node.isUp() ? node.replica().ballot() : Ballot.ZERO);
                if (node.isUp()) {
                    node.responses().checkVotes(node.replica(), slot);
                }
                invariantChecker.chosen(node.id(), slot, value);
                chosenUpTo = Math.max(chosenUpTo, slot);
                application.execute(slot, value);
            }

            @Override
            public void readReady(long token, long slot) {
                // Only a leader confirms reads with a round of messages at its ballot. Other nodes query the members
                // directly, so there is no round to check.
                if (node.replica().isLeader()) {
                    invariantChecker
                            .consensus()
                            .confirmed(node.id(), node.replica().ballot(), slot);
                }
                application.readReady(token, slot);
            }

            @Override
            public void readRefused(long token) {
                application.readRefused(token);
            }

            @Override
            public void readLog(int to, long fromSlot, long toSlot, int maxBytes) {
                application.readLog(to, fromSlot, toSlot, maxBytes);
            }
        };
    }

    @Override
    public SlotExecution execution(SlotExecution execution) {
        return (slot, value, resultSink) -> {
            invariantChecker.chosen(node.id(), slot, value);
            if (value instanceof Value.Batch batch) {
                observeLogTime(batch.stampMillis());
            }
            machine.begin(slot);
            try {
                execution.execute(slot, value, (command, status, result) -> {
                    machine.ended(command.command(), status, result);
                    resultSink.ended(command, status, result);
                });
            } catch (SimulatedPowerLoss e) { // All commands have run, and the store may reopen at this slot.
                invariantChecker.executed(node.id(), slot, machine.hash());
                throw e;
            }
            machine.end();
        };
    }
}
