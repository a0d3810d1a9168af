package dev.multipaxos.driver;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Effects;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Connects a replica to its journal, network and state machine. Some messages, such as promises and votes, must hold
 * even after their sender crashes ({@link Message.Binding}). Such a message is sent only when all previously appended
 * records are durable. All other messages are sent immediately ({@code docs/internals/protocol.md} §2). The running
 * node, the simulator and the tests all use this class, so the tests exercise the production code.
 * <p>A turn consists of any number of calls to {@link #handle} and {@link #durable}, followed by one {@link #endTurn}.
 * Not thread-safe: one thread owns the driver, and the driver calls the journal, the network and the application on
 * that thread.
 */
public final class Driver {

    /** Stores records. */
    public interface Journal {
        /**
         * Appends a record after all earlier records.
         *
         * @param promised the highest promised ballot, including any promise that this record makes
         */
        void append(Record record, Ballot promised);

        /**
         * Makes the first {@code ticket} records durable and then calls {@link Driver#durable}. That callback may
         * happen before or after this method returns.
         *
         * @param ticket the number of records, counted from the start of this driver
         */
        void sync(long ticket);
    }

    /** Sends messages to other nodes. */
    public interface Network {
        /** Queues a message for another node. */
        void send(int to, Message message);

        /** Sends the messages queued in this turn. */
        void flush();
    }

    /** Receives the effects for the state machine. The methods are those of {@link Effects}. */
    @SuppressWarnings("MissingJavadocMethod")
    public interface Application {
        void execute(long slot, Value value);

        void readReady(long token, long slot);

        void readRefused(long token);

        void readLog(int to, long fromSlot, long toSlot, int maxBytes);
    }

    /**
     * The maximum number of messages that wait for the disk. While a sync is in progress, each turn adds a few messages
     * to the queue.
     */
    private static final int PARKED_MAX = 16_384;

    private static final int FEW_MESSAGES = 3;

    /**
     * A message that waits for the disk.
     *
     * @param ticket how many records must be durable before the message is sent
     * @param to the receiver
     */
    public record Parked(long ticket, int to, Message message) {}

    /**
     * An immutable copy of the driver's state between two turns. Its counts and tickets are relative to the last
     * durable record. A driver with nothing pending therefore has the same state as a new driver, regardless of its
     * history.
     *
     * @param appended the number of records that are not durable yet
     * @param syncing the number of those records for which a sync was requested
     * @param parked the waiting messages, ascending by ticket
     */
    public record Held(long appended, long syncing, List<Parked> parked) {

        /** The state without pending records or messages. */
        public static final Held NOTHING = new Held(0, 0, List.of());

        /** Copies the list. */
        public Held {
            parked = List.copyOf(parked);
        }
    }

    private final int self;
    private final Replica replica;
    private final Journal journal;
    private final Network network;
    private final Application application;
    private final Effects effects = new Gate();

    // Null while empty: with thousands of groups, a new queue is cheaper than a reused one (see BatchQueue).
    private @Nullable ArrayDeque<Parked> parked; // ascending tickets
    private @Nullable ArrayDeque<Message> toSelf;
    private long appended; // records appended so far
    private long durable; // records that are durable
    private long syncing; // records for which a sync was requested

    /** Creates a driver, which takes ownership of the replica. */
    public Driver(Replica replica, Journal journal, Network network, Application application) {
        this.self = replica.self();
        this.replica = replica;
        this.journal = journal;
        this.network = network;
        this.application = application;
    }

    /** {@return the pending state; valid only between turns} */
    public Held held() {
        List<Parked> waiting = new ArrayList<>();
        for (Parked next : parked == null ? List.<Parked>of() : parked) {
            waiting.add(new Parked(next.ticket() - durable, next.to(), next.message()));
        }
        return new Held(appended - durable, Math.max(0, syncing - durable), waiting);
    }

    /**
     * Initializes a new driver with a state that {@link #held} returned. Tickets then count from the last record that
     * was durable in that state.
     */
    public void restore(Held held) {
        appended = held.appended();
        syncing = held.syncing();
        parked = held.parked().isEmpty() ? null : new ArrayDeque<>(held.parked());
    }

    /** {@return the replica, for reading only} */
    public Replica replica() {
        return replica;
    }

    /** Passes one input to the replica. */
    public void handle(Input input) {
        OutOfLine.run(() -> replica.handle(input, effects));
    }

    /**
     * Records the progress of the disk, so that the messages waiting for it can be sent.
     *
     * @param ticket how many records are durable
     */
    public void durable(long ticket) {
        durable = Math.max(durable, ticket);
    }

    /**
     * Ends a turn: emits the replica's batched messages, requests a sync if a message is waiting for the disk, and
     * flushes the network. Messages from the node to itself are handled here as soon as they no longer wait for the
     * disk. If {@link Journal#sync} makes the records durable before it returns, nothing is pending at the end of the
     * turn.
     */
    public void endTurn() {
        do {
            OutOfLine.run(() -> replica.endTurn(effects));
            if (parked != null && Math.max(syncing, durable) < parked.getLast().ticket()) {
                syncing = parked.getLast().ticket();
                network.flush(); // send the other messages first, so that they travel during the sync
                journal.sync(syncing);
            }
        } while (release());
        network.flush();
    }

    /**
     * Sends the waiting messages whose records have become durable. Returns whether any message to the node itself was
     * handled.
     */
    private boolean release() {
        while (parked != null && parked.getFirst().ticket() <= durable) {
            Parked next = parked.removeFirst();
            if (parked.isEmpty()) {
                parked = null;
            }
            leave(next.to(), next.message());
        }
        ArrayDeque<Message> own = toSelf;
        if (own == null) {
            return false;
        }
        while (!own.isEmpty()) {
            handle(new Input.Received(self, own.remove()));
        }
        toSelf = null;
        return true;
    }

    /**
     * Queues a message to wait for the disk, unless an equal message is already waiting. If the disk hangs and the
     * queue is full, the message is dropped, which the protocol tolerates.
     */
    private void park(int to, Message message) {
        if (parked == null) {
            parked = new ArrayDeque<>(FEW_MESSAGES);
        }
        for (Parked earlier : parked) {
            if (earlier.to() == to && earlier.message().equals(message)) {
                return;
            }
        }
        if (parked.size() < PARKED_MAX) {
            parked.add(new Parked(appended, to, message));
        }
    }

    private void leave(int to, Message message) {
        if (to == self) {
            if (toSelf == null) {
                toSelf = new ArrayDeque<>(FEW_MESSAGES);
            }
            toSelf.add(message);
        } else if (!replica.withholds(message)) {
            network.send(to, message);
        }
    }

    /** {@return the number of messages that wait for the disk} */
    public int parked() {
        return parked == null ? 0 : parked.size();
    }

    private final class Gate implements Effects {

        @Override
        public void send(int to, Message message) {
            boolean waits = durable < appended || parked != null; // preserve the order of binding messages
            if (message instanceof Message.Binding && waits) {
                park(to, message);
            } else {
                leave(to, message);
            }
        }

        @Override
        public void append(Record record) {
            appended++;
            journal.append(record, replica.promised());
        }

        @Override
        public void execute(long slot, Value value) {
            application.execute(slot, value);
        }

        @Override
        public void readReady(long token, long slot) {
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
    }
}
