package dev.multipaxos.examples.core;

import dev.multipaxos.Codec;
import dev.multipaxos.CoreCodec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Effects;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Replay;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;

/** Drives one replica. Its state machine is the list of executed commands. One thread owns the node. */
final class CoreNode implements Effects {
    private static final Codec<Message> MESSAGES = CoreCodec.messages();
    private static final Codec<Record> RECORDS = CoreCodec.records();

    record Packet(int from, int to, Bytes message) {}

    private final Replica replica;
    private final List<Bytes> disk; // Only this list survives a crash.
    private final Queue<Packet> network;
    private final List<Bytes> unsynced = new ArrayList<>();
    private final List<Packet> held = new ArrayList<>();
    private final Queue<Input> inputs = new ArrayDeque<>();
    private final List<String> commands = new ArrayList<>();
    private final NavigableMap<Long, Value> chosen = new TreeMap<>(); // Lagging members fetch these values by slot.

    /** Starts a node from the records on its disk, which is empty at the first start. */
    CoreNode(int id, Configuration members, Parameters parameters, List<Bytes> disk, Queue<Packet> network) {
        this.disk = disk;
        this.network = network;
        Replay replay = new Replay(0, this::apply);
        disk.forEach(bytes -> replay.record(RECORDS.decode(bytes)));
        replica = new Replica(id, members, parameters, replay.finish());
    }

    void tick() {
        turn(new Input.Tick());
        chosen.headMap(replica.clearedUpTo(), true).clear();
    }

    void receive(Packet packet) {
        turn(new Input.Received(packet.from(), MESSAGES.decode(packet.message())));
    }

    /** Proposes a command, and returns false if this node does not lead or has no open slot. */
    boolean propose(String command) {
        if (replica.openSlots() == 0) {
            return false;
        }
        turn(new Input.Propose(new Value.Batch(0, Bytes.utf8(command))));
        return true;
    }

    private void turn(Input first) {
        inputs.add(first);
        while (!inputs.isEmpty()) {
            replica.handle(inputs.remove(), this);
            if (inputs.isEmpty()) {
                replica.endTurn(this);
            }
        }
        if (!held.isEmpty()) {
            disk.addAll(unsynced); // A real disk writes the records and calls fsync here.
            unsynced.clear();
            network.addAll(held);
            held.clear();
        }
    }

    @Override
    public void append(Record record) {
        unsynced.add(RECORDS.encode(record));
    }

    @Override
    public void send(int to, Message message) {
        Packet packet = new Packet(replica.self(), to, MESSAGES.encode(message));
        if (message instanceof Message.Binding) {
            held.add(packet);
        } else {
            network.add(packet);
        }
    }

    @Override
    public void execute(long slot, Value value) {
        apply(slot, value);
        inputs.add(new Input.Executed(slot));
    }

    private void apply(long slot, Value value) {
        chosen.put(slot, value);
        if (value instanceof Value.Batch batch) { // The log also has the no-ops with which a new leader fills gaps.
            commands.add(batch.commands().toUtf8());
        }
    }

    @Override
    public void readLog(int to, long fromSlot, long toSlot, int maxBytes) {
        if (!chosen.containsKey(fromSlot)) {
            return; // The request was delayed, and its sender already holds that slot.
        }
        List<Value> values = new ArrayList<>();
        long bytes = 0;
        for (Value value : chosen.subMap(fromSlot, true, toSlot, true).values()) {
            values.add(value);
            bytes += value.bytes();
            if (bytes >= maxBytes) {
                break;
            }
        }
        inputs.add(new Input.LogRead(to, fromSlot, values));
    }

    @Override
    public void readReady(long token, long slot) {} // This node requests no reads.

    @Override
    public void readRefused(long token) {}

    /** {@return the executed commands} */
    List<String> commands() {
        return List.copyOf(commands);
    }

    /** {@return the number of values that this node keeps for lagging members} */
    int keptValues() {
        return chosen.size();
    }
}
