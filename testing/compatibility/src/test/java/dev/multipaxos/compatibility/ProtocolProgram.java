package dev.multipaxos.compatibility;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Effects;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/** Drives three replicas until each has executed one command. No replica crashes, so the program keeps no journal. */
final class ProtocolProgram implements Effects {
    private static final Configuration MEMBERS = Configuration.majority(1, 2, 3);

    private record Delivery(int to, Input input) {}

    private final Replica replica;
    private final Queue<Delivery> network;

    private ProtocolProgram(int id, Queue<Delivery> network) {
        this.replica = new Replica(id, MEMBERS, Parameters.DEFAULT, Durable.EMPTY);
        this.network = network;
    }

    public static void main(String[] args) {
        Queue<Delivery> network = new ArrayDeque<>();
        List<ProtocolProgram> nodes = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            nodes.add(new ProtocolProgram(id, network));
        }
        boolean hasProposed = false;
        for (int tick = 0; tick < 1_000; tick++) {
            for (ProtocolProgram node : nodes) {
                node.turn(new Input.Tick());
                if (!hasProposed && node.replica.openSlots() > 0) {
                    node.turn(new Input.Propose(new Value.Batch(0, Bytes.utf8("hello"))));
                    hasProposed = true;
                }
            }
            for (Delivery next = network.poll(); next != null; next = network.poll()) {
                nodes.get(next.to() - 1).turn(next.input());
            }
        }
    }

    private void turn(Input input) {
        replica.handle(input, this);
        replica.endTurn(this);
    }

    @Override
    public void send(int to, Message message) {
        network.add(new Delivery(to, new Input.Received(replica.self(), message)));
    }

    @Override
    public void execute(long slot, Value value) {
        if (value instanceof Value.Batch batch) {
            System.out.println(replica.self() + " executed " + batch.commands().toUtf8());
        }
        network.add(new Delivery(replica.self(), new Input.Executed(slot)));
    }

    @Override
    public void append(Record record) {}

    @Override
    public void readLog(int to, long fromSlot, long toSlot, int maxBytes) {}

    @Override
    public void readReady(long token, long slot) {}

    @Override
    public void readRefused(long token) {}
}
