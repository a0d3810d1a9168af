package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.NodeMeter;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.HeapSnapshots;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.state.session.SessionRules;
import dev.multipaxos.runtime.state.session.Sessions;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.util.ArrayList;
import java.util.List;

/** An applier with a clock that the test advances. The thread of the test is its event loop and its apply thread. */
abstract class ApplierFixture {

    /** Records the notifications that it receives. */
    final class RecordingSink implements CompletionSink, NodeMeter {
        @Override
        public void executes(long slot) {
            events.add("executes " + slot);
            nowNanos += slotNanos;
        }

        @Override
        public void ended(CommandReader command, Status status, Bytes answer) {
            events.add("ended");
        }

        @Override
        public void skipped() {
            events.add("skipped");
        }

        @Override
        public void flush() {
            events.add("flush");
        }

        @Override
        public long respondedUpTo() {
            return 0;
        }

        @Override
        public void slotExecuted(long slot, int commands, int bytes, long nanos) {
            events.add("measured " + slot);
        }

        @Override
        public void journalForced(long nanos) {
            events.add("forced");
        }
    }

    final List<String> events = new ArrayList<>();
    final HeapSnapshots store = new HeapSnapshots();
    final Mailbox<ExecutionEvents> mailbox = new Mailbox<>(100);
    final Meters meters = new Meters(1, TimeSource.SYSTEM);
    final Execution<Void, Void> witness = new Execution<>(
            new WitnessStateMachine(),
            WitnessStateMachine.CODEC,
            WitnessStateMachine.CODEC,
            new Sessions(SessionRules.STANDARD));
    long nowNanos = 1;
    long slotNanos; // the time that each slot takes
    final Applier apply = new Applier(
            witness,
            new SnapshotRestorer(store, HeapSnapshots.FOUNDING, witness),
            0,
            new RecordingSink(),
            mailbox,
            meters,
            () -> nowNanos,
            new ApplyStall());

    void execute(long from, long to) {
        for (long slot = from; slot <= to; slot++) {
            apply.execute(
                    slot,
                    new Value.Batch(
                            1_000, Commands.encode(List.of(new Command(Command.Kind.OPEN, -slot, 0, 0, Bytes.EMPTY)))));
        }
    }

    /** Runs turns until no work is left. */
    void work() {
        do {
            runTurn();
        } while (apply.hasWork());
    }

    void runTurn() {
        apply.flush();
        apply.work(Integer.MAX_VALUE);
    }
}
