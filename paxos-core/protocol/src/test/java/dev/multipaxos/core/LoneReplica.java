package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message.PreVote;
import dev.multipaxos.core.Message.PreVoteReply;
import dev.multipaxos.core.Message.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/** The replica of node 1, whose peers the test plays. Node n has storage id n × 100 unless the test names another. */
final class LoneReplica implements Effects {
    final Replica replica;
    /** The messages to other nodes. */
    final List<Message> sent = new ArrayList<>();

    final List<Long> readyReads = new ArrayList<>();
    final List<Long> refusedReads = new ArrayList<>();
    private final Queue<Input> own = new ArrayDeque<>();

    LoneReplica(Configuration members, Parameters parameters, Durable restored) {
        replica = new Replica(1, 100, members, parameters, restored);
    }

    LoneReplica(int... members) {
        this(Configuration.majority(members), Parameters.DEFAULT, Durable.EMPTY);
    }

    /** Handles an input, and then the replica's messages to itself. It executes each chosen slot at once. */
    void step(Input input) {
        for (Input next = input; next != null; next = own.poll()) {
            replica.step(next, this);
        }
    }

    void receive(int from, Message message) {
        step(new Input.Received(from, from * 100L, message));
    }

    /** Wins the pre-vote with the support of the given nodes, and returns the ballot of phase 1. */
    Ballot campaign(int... supporters) {
        sent.clear();
        for (int tick = 0; tick < 1_000 && sent(PreVote.class).isEmpty(); tick++) {
            step(new Input.Tick());
        }
        Ballot asked = sent(PreVote.class).get(0).ballot();
        for (int node : supporters) {
            receive(node, new PreVoteReply(asked, true, Ballot.ZERO, 0));
        }
        return replica.ballot();
    }

    /** Wins an election with empty promises from the given nodes, and returns the ballot. */
    Ballot lead(int... supporters) {
        Ballot ballot = campaign(supporters);
        for (int node : supporters) {
            promise(node, List.of(), 0);
        }
        assertThat(replica.isLeader()).isTrue();
        return ballot;
    }

    /** Receives a complete response to the last {@link Message.Prepare}. */
    void promise(int from, List<Message.Entry> entries, long chosenUpTo) {
        Message.Prepare asked = last(Message.Prepare.class);
        long first = asked.fromSlot();
        receive(
                from,
                new Promise(asked.ballot(), first, first, Long.MAX_VALUE, entries, chosenUpTo, 0, List.of(), false));
    }

    <M extends Message> List<M> sent(Class<M> type) {
        return sent.stream().filter(type::isInstance).map(type::cast).toList();
    }

    <M extends Message> M last(Class<M> type) {
        List<M> all = sent(type);
        return all.get(all.size() - 1);
    }

    @Override
    public void send(int to, Message message) {
        if (to == 1) {
            own.add(new Input.Received(1, 100, message));
        } else {
            sent.add(message);
        }
    }

    @Override
    public void append(Record record) {}

    @Override
    public void execute(long slot, Value value) {
        own.add(new Input.Executed(slot));
    }

    @Override
    public void readReady(long token, long slot) {
        readyReads.add(token);
    }

    @Override
    public void readRefused(long token) {
        refusedReads.add(token);
    }

    @Override
    public void readLog(int to, long fromSlot, long toSlot, int maxBytes) {}
}
