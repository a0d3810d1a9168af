package dev.multipaxos.verification.explore;

import static dev.multipaxos.verification.explore.SafetyViolation.check;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.driver.Driver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs one turn of a node: the node handles an input and produces its output. The turn uses the real replica and the
 * real durability gate, both restored to a given state. Every outgoing message is immediately checked against the disk.
 */
final class Turn implements Driver.Journal, Driver.Network, Driver.Application {

    /** A message that was sent. */
    record Sent(int to, Message message) {}

    private final NodeState before;
    private final boolean durableAtOnce;
    private final boolean respondsBeforeDurable;
    private final Driver driver;
    private final List<Sent> sent = new ArrayList<>();
    private final List<Record.Accepted> votes = new ArrayList<>();
    private final ArrayDeque<Input> readBack = new ArrayDeque<>();
    private Disk disk;
    private long executed;
    // Counts the records that were not yet durable when this turn began, and the records appended during the turn.
    private long appended;
    private long synced; // the number of those records that are on disk

    Turn(NodeState before, Replica replica, boolean durableAtOnce, boolean respondsBeforeDurable) {
        this.before = before;
        this.durableAtOnce = durableAtOnce;
        this.respondsBeforeDurable = respondsBeforeDurable;
        this.disk = before.disk();
        this.executed = replica.chosenUpTo();
        this.driver = new Driver(replica, this, this, this);
        driver.restore(before.gate());
        this.appended = before.gate().appended();
    }

    Replica replica() {
        return driver.replica();
    }

    List<Sent> sent() {
        return sent;
    }

    /** Returns the votes that became durable in this turn. */
    List<Record.Accepted> votes() {
        return votes;
    }

    void addVotes(List<Record> durable) {
        for (Record record : durable) {
            if (record instanceof Record.Accepted vote) {
                votes.add(vote);
            }
        }
    }

    /** Handles one input and ends the turn. */
    void take(Input input) {
        driver.handle(input);
        driver.endTurn();
        for (Input found = readBack.poll(); found != null; found = readBack.poll()) {
            driver.handle(found);
            driver.endTurn();
        }
    }

    /** Ends a turn without an input. */
    void end() {
        driver.endTurn();
    }

    /** Completes the pending sync. */
    void sync() {
        long ticket = before.gate().syncing();
        reached(ticket);
        driver.durable(ticket);
        driver.endTurn();
    }

    NodeState after() {
        return new NodeState(before.node(), replica().state(), driver.held(), disk);
    }

    private void reached(long ticket) {
        addVotes(disk.unsynced().subList(0, (int) (ticket - synced)));
        disk = disk.sync(ticket - synced);
        synced = ticket;
    }

    // ---- the ports ----

    @Override
    public void append(Record record, Ballot promised) {
        appended++;
        disk = disk.append(record);
        if (durableAtOnce) {
            reached(appended);
        }
        if (durableAtOnce || respondsBeforeDurable) {
            driver.durable(appended);
        }
    }

    @Override
    public void sync(long ticket) {
        check(!durableAtOnce, () -> "a sync was requested although all records are durable");
    }

    @Override
    public void send(int to, Message message) {
        Safety.checkDurable(before.node(), message, disk.durable());
        sent.add(new Sent(to, message));
    }

    @Override
    public void flush() {}

    @Override
    public void execute(long slot, Value value) {
        long expected = ++executed;
        check(slot == expected, () -> "order: slot " + slot + " is executed, but the next slot is " + expected);
        check(
                value.equals(replica().value(slot)),
                () -> "order: " + value + " is executed in slot " + slot + ", which holds "
                        + replica().value(slot));
    }

    @Override
    public void readReady(long token, long slot) {}

    @Override
    public void readRefused(long token) {}

    @Override
    public void readLog(int to, long fromSlot, long toSlot, int maxBytes) {
        readBack.add(new Input.LogRead(to, fromSlot, disk.executed().subList((int) fromSlot - 1, (int) toSlot)));
    }
}
