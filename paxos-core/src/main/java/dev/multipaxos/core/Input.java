package dev.multipaxos.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** What may happen to a {@link Replica}. */
public sealed interface Input {

    /**
     * A message arrived, perhaps from the replica itself.
     *
     * @param from the node that sent it
     * @param storage the storage with which it did; 0 if nobody asks for it
     * @param message what it says
     */
    record Received(int from, long storage, Message message) implements Input {
        /**
         * A message arrived, where nobody asks for storages.
         *
         * @param from the node that sent it
         * @param message what it says
         */
        public Received(int from, Message message) {
            this(from, 0, message);
        }
    }

    /**
     * A node can be reached of which the log may say nothing yet: whoever leads tells it how far the log is.
     *
     * @param node the node
     * @param storage its storage
     */
    record Met(int node, long storage) implements Input {}

    /**
     * The leader shall have the members changed, as soon as the new ones can take over. It forgets that when it stops to lead.
     *
     * @param wanted the change; null: none is wanted any more, though one that is in the log already is carried out
     * @param unable who could keep no values for now, however well it answers; ascending
     */
    record Change(Value.@Nullable Reconfigure wanted, List<Integer> unable) implements Input {
        /** Freezes the list. */
        public Change {
            unable = List.copyOf(unable);
        }

        /** All are able. */
        public Change(Value.@Nullable Reconfigure wanted) {
            this(wanted, List.of());
        }
    }

    /** One tick of the clock passed. */
    record Tick() implements Input {}

    /**
     * The application wants this value in the log. Only while {@link Replica#openSlots} is positive.
     *
     * @param value the value
     */
    record Propose(Value value) implements Input {}

    /**
     * The state machine has executed every slot up to this one.
     *
     * @param slot the last slot executed
     */
    record Executed(long slot) implements Input {}

    /**
     * A linearizable read wants to know after which slot it may run; answered by {@link Effects#readReady} or {@link
     * Effects#readRefused}.
     *
     * @param token the caller's name for the read
     */
    record Read(long token) implements Input {}

    /**
     * As {@link Read}, but any node can find out, without the leader. It is refused if that takes too long.
     *
     * @param token the caller's name for the read; higher than all earlier ones, those of earlier lives of this node
     *     too
     */
    record QuorumRead(long token) implements Input {}

    /**
     * What {@link Effects#readLog} asked for.
     *
     * @param to the node that wants the values
     * @param fromSlot the slot of the first value
     * @param values chosen values of consecutive slots
     */
    record LogRead(int to, long fromSlot, List<Value> values) implements Input {
        /** Freezes the list. */
        public LogRead {
            values = List.copyOf(values);
        }
    }

    /**
     * A snapshot of the state machine came from another member. It is durable, and the state machine has been set to it.
     *
     * @param upTo the last slot whose effects are in it
     * @param register what the log says of the members up to there; null: as before
     */
    record Installed(long upTo, @Nullable Register register) implements Input {
        /**
         * A snapshot came from another member, and nothing has changed of the members.
         *
         * @param upTo the last slot whose effects are in it
         */
        public Installed(long upTo) {
            this(upTo, null);
        }
    }

    /**
     * A snapshot that this node took of its own state machine is durable.
     *
     * @param upTo the last slot whose effects are in it
     */
    record Snapshotted(long upTo) implements Input {}

    /**
     * Whether this node may campaign and lead; it may until told otherwise. A node that may not, because its disk is nearly
     * full, say, gives leadership up at once, and goes on to vote, to promise and to answer. A restart forgets it.
     *
     * @param may whether it may
     */
    record MayLead(boolean may) implements Input {}

    /**
     * The leader shall have another member lead, without a time in which nobody does. It takes no new values until it has, or until it gives up
     * after T ({@link Replica#isHandingOver}). Asked of a node that does not lead it is forgotten.
     *
     * @param to who shall lead; 0: whoever is furthest
     * @param except who cannot take over, for what the core does not know
     */
    record HandOver(int to, List<Integer> except) implements Input {
        /** Freezes the list. */
        public HandOver {
            except = List.copyOf(except);
        }

        /**
         * Anybody may lead then.
         *
         * @param to who shall lead; 0: whoever is furthest
         */
        public HandOver(int to) {
            this(to, List.of());
        }
    }

    /**
     * The time, which the other inputs of a turn come behind: each of them had happened by then. Only leases need it.
     *
     * @param nanos nanoseconds since this node was started, on its own clock, which never goes back
     */
    record Now(long nanos) implements Input {}

    /**
     * An earlier life of this node may have granted leases: it promises nothing for so long, from now.
     *
     * @param nanos their length
     */
    record AwaitLeases(long nanos) implements Input {}

    /**
     * The disk says that this node may have granted leases, so it may.
     *
     * @param nanosMax their length at most
     */
    record MayGrantLeases(long nanosMax) implements Input {}

    /**
     * Whoever drives this replica has found out, by other means than its ticks, that the leader is gone. From now on it
     * grants pre-votes. Told to a node that does not follow it is forgotten.
     *
     * @param campaigns whether it asks for pre-votes at once; else it leaves others their time
     */
    record LeaderLost(boolean campaigns) implements Input {}

    /**
     * What is executed shall leave memory, whoever lacks it. Slots go once the disk says that they are chosen, so this
     * is repeated while {@link Replica#isExecutedInMemory}.
     */
    record Shed() implements Input {}
}
