package dev.multipaxos.wire;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Register;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** What a client that is no member, and the member that serves it, say to each other. The protocol never sees it. */
public sealed interface ClientMessage {

    /**
     * Commands, in the layout of {@link Commands}: everything submitted since the client's last flush. A member that
     * leads proposes them; one that does not answers {@link NotLeader}, and none of them entered a slot.
     *
     * @param id the client's name for this frame, ascending
     * @param commands the commands
     */
    record Submit(long id, Bytes commands) implements ClientMessage {}

    /**
     * A read.
     *
     * @param id the client's name for it
     * @param terms how fresh it must be
     * @param known 0: it is answered once. Else the {@link Digest} of the answer that the client has: it is answered
     *     when it has another, or {@link Status#UNKNOWN} after some seconds without a change
     * @param query the application's bytes, for {@code StateMachine.query}
     */
    record Query(long id, ReadTerms terms, long known, Bytes query) implements ClientMessage {
        /**
         * Asks for a guarantee alone.
         *
         * @param id as above
         * @param guarantee what it must see
         * @param query as above
         */
        public Query(long id, ReadTerms.Guarantee guarantee, Bytes query) {
            this(id, new ReadTerms(guarantee), 0, query);
        }
    }

    /** How a command or a query ended. */
    enum Status {
        /** It was executed; the payload is the answer. */
        OK,
        /** Definite: not executed, the member's queues are full. */
        OVERLOADED,
        /** Definite: not executed, its sequence is further ahead of the lowest open one than the session's window. */
        OUTSIDE_WINDOW,
        /**
         * The session is not known (any more); may have been executed, unless this was the first time it was submitted.
         */
        SESSION_EXPIRED,
        /** Executed before, and its answer was already acknowledged. */
        ALREADY_ACKNOWLEDGED,
        /** Not known: the member stopped waiting. May be submitted again in the session. */
        UNKNOWN,
        /**
         * The state machine refuses queries, or the query failed; or a command was executed, but its answer cannot be
         * encoded or is too large for a frame. The payload is a text that says why.
         */
        QUERY_FAILED,
        /** The group has stopped on this member: ask another. */
        STOPPED,
        /** Definite: not executed, the cluster cannot take such a command. The payload is a text that says why. */
        REFUSED
    }

    /**
     * How one command ended.
     *
     * @param session as in the command
     * @param sequence as in the command
     * @param status how it ended
     * @param payload the state machine's answer; for a session that was opened its id, 8 bytes, big-endian
     */
    record Result(long session, long sequence, Status status, Bytes payload) {}

    /**
     * How commands ended: everything since the member's last flush.
     *
     * @param results one for each
     * @param slot who has executed up to there has seen all these commands; 0: the member does not say it
     */
    record Results(List<Result> results, long slot) implements ClientMessage {
        /** Freezes the list. */
        public Results {
            results = List.copyOf(results);
        }

        /**
         * Of commands that were not executed.
         *
         * @param results as above
         */
        public Results(List<Result> results) {
            this(results, 0);
        }
    }

    /**
     * How a query ended.
     *
     * @param id the query
     * @param status how
     * @param payload the answer
     * @param slot the last slot that was executed then; 0: it was not answered, or the member does not say it
     */
    record QueryResult(long id, Status status, Bytes payload, long slot) implements ClientMessage {
        /**
         * Of a query that was not answered.
         *
         * @param id as above
         * @param status as above
         * @param payload as above
         */
        public QueryResult(long id, Status status, Bytes payload) {
            this(id, status, payload, 0);
        }
    }

    /**
     * Asks a member, whether it leads or not, who it is and what it knows of the members: what a node needs to join
     * them. As long as the connection lasts a client is told again, with the id 0, when there are other members or they
     * are elsewhere.
     *
     * @param id the asker's name for it
     */
    record Describe(long id) implements ClientMessage {}

    /**
     * The answer to {@link Describe}.
     *
     * @param id the question
     * @param foundingRecord what the cluster was founded with, encoded
     * @param node who answers
     * @param register what the log says of the members, as far as the member has executed it
     * @param contacts where nodes can be reached
     * @param leader the leader that the member knows of; 0 if none
     * @param instanceId the member's {@link InstanceId}
     * @param stale whether the node knows no leader or is still catching up, so that the members may have changed since
     */
    record Description(
            long id,
            Bytes foundingRecord,
            int node,
            Register register,
            List<Contact> contacts,
            int leader,
            long instanceId,
            boolean stale)
            implements ClientMessage {
        /** Freezes the list. */
        public Description {
            contacts = List.copyOf(contacts);
        }

        /** Creates the response of a version that reports neither an instance id nor staleness. */
        public Description(
                long id, Bytes foundingRecord, int node, Register register, List<Contact> contacts, int leader) {
            this(id, foundingRecord, node, register, contacts, leader, InstanceId.UNKNOWN, false);
        }

        /**
         * Names no leader.
         *
         * @param id as above
         * @param foundingRecord as above
         * @param node as above
         * @param register as above
         * @param contacts as above
         */
        public Description(long id, Bytes foundingRecord, int node, Register register, List<Contact> contacts) {
            this(id, foundingRecord, node, register, contacts, 0);
        }

        /** {@return the slot of the last change of the members that the member knows of; 0: they are the founders} */
        public long version() {
            return register.version();
        }

        /** {@return the id of the first change of the members that the member knows of; 0 if none} */
        public long firstChange() {
            return register.firstChange();
        }

        /** {@return the members' ids, ascending} */
        public Set<Integer> members() {
            return register.members().nodes();
        }

        /** {@return whether a node was a member, and was removed} */
        public boolean isRemoved(int node) {
            return register.isRemoved(node);
        }

        /** {@return where members can be reached, by their ids; those of whom nobody has said it are missing} */
        public Map<Integer, String> addresses() {
            Map<Integer, String> addresses = new TreeMap<>();
            for (Contact contact : contacts) {
                if (register.members().contains(contact.node())) {
                    addresses.put(contact.node(), contact.address());
                }
            }
            return addresses;
        }

        /** {@return whether the last change took effect, and whoever it removed is not needed any more} */
        public boolean isSettled() {
            return register.isSettled();
        }

        /**
         * Looks for a change of the members.
         *
         * @param change its id
         * @return whether it took effect, and whoever it removed is not needed any more
         */
        public boolean isSettled(long change) {
            long slot = register.slotOf(change);
            return slot != 0 && (slot != register.version() || register.isSettled());
        }
    }

    /**
     * The members are to be changed. A member that leads answers {@link ChangeProgress}; another one {@link NotLeader}
     * with the id 0.
     *
     * @param wish what is wanted
     */
    record ChangeMembers(Wish wish) implements ClientMessage {}

    /**
     * The answer to {@link ChangeMembers}.
     *
     * @param progress how far it is
     */
    record ChangeProgress(WishProgress progress) implements ClientMessage {}

    /**
     * The member does not lead: nothing of the frame or query was executed. Also sent unasked when the leader changes.
     *
     * @param id the {@link Submit} or {@link Query} that is refused; 0 if it is only news
     * @param leader the leader that it knows of, or 0
     * @param members every member's address, {@code host:port}, by node id
     * @param diskFull not empty if the member could take no command though it led, and knows nobody who could: whose
     *     disk is full, for people
     */
    record NotLeader(long id, int leader, Map<Integer, String> members, String diskFull) implements ClientMessage {
        /** Freezes the map, in ascending order: that of {@code Map.copyOf} differs from process to process. */
        public NotLeader {
            members = Collections.unmodifiableMap(new TreeMap<>(members));
        }

        /**
         * Says nothing of a disk.
         *
         * @param id as above
         * @param leader as above
         * @param members as above
         */
        public NotLeader(long id, int leader, Map<Integer, String> members) {
            this(id, leader, members, "");
        }
    }

    /** What an operator wants of one member, whether it leads or not. */
    enum Task {
        /** Say what you look like. */
        STATUS,
        /** Have a member lead. */
        HAND_OVER,
        /** Have a snapshot that reaches a slot, and say which one it is. */
        SNAPSHOT,
        /** Send a part of it. */
        SNAPSHOT_PART,
        /** Send what is chosen from a slot on. */
        LOG,
        /**
         * Pass a linearizable read barrier, and return the last executed slot. A member that does not know this task
         * treats it as {@link #STATUS}.
         */
        READ_INDEX,
        /**
         * Finish the key rotation. {@code slot} is a token that identifies it, and {@code bytes} is its deadline in
         * milliseconds. The response is {@code UNKNOWN} until it has ended.
         */
        ROTATE_KEYS
    }

    /**
     * An operator wants something of a member, which answers {@link Operated}.
     *
     * @param id the asker's name for it
     * @param task what
     * @param node {@code HAND_OVER}: who shall lead; 0: whoever is furthest
     * @param slot {@code SNAPSHOT}: it must reach this slot; {@code SNAPSHOT_PART}: its last slot; {@code LOG}: the
     *     first slot wanted
     * @param bytes {@code SNAPSHOT_PART}: the size of the whole snapshot
     * @param checksum {@code SNAPSHOT_PART}: its checksum
     * @param offset {@code SNAPSHOT_PART}: where the part begins
     * @param maxBytes {@code SNAPSHOT_PART} and {@code LOG}: about how much is wanted at most
     */
    record Operate(long id, Task task, int node, long slot, long bytes, int checksum, long offset, int maxBytes)
            implements ClientMessage {

        /** Wants what needs no more than a node and a slot. */
        public Operate(Task task, int node, long slot) {
            this(1, task, node, slot, 0, 0, 0, 0);
        }
    }

    /**
     * The answer to {@link Operate}.
     *
     * @param id what was wanted
     * @param status how it ended; {@code UNKNOWN}: not yet, ask again; {@code OVERLOADED}: not now; {@code
     *     OUTSIDE_WINDOW}: the log begins later; {@code REFUSED}: the operator may not
     * @param slot {@code HAND_OVER}: who leads now; {@code SNAPSHOT}: its last slot; {@code LOG}: the last slot of
     *     which the member can say what is chosen
     * @param bytes {@code SNAPSHOT}: its size
     * @param checksum {@code SNAPSHOT}: its checksum
     * @param body a status, a part of a snapshot, a part of the log as a {@link LogPart}; or why there is none, for
     *     people
     */
    record Operated(long id, Status status, long slot, long bytes, int checksum, Bytes body) implements ClientMessage {

        /** Says why it cannot be done, or not yet. */
        public Operated(long id, Status status, String why) {
            this(id, status, 0, 0, 0, Bytes.utf8(why));
        }
    }

    /**
     * A frame for one of a host's groups, or from it.
     *
     * @param group the group's id, which no later group of its name has
     * @param frame a head and a body, as between a client and a member; empty if the group is to forget the client
     */
    record Routed(int group, Bytes frame) implements ClientMessage {}

    /**
     * Asks a host where a group is. It answers {@link Located}.
     *
     * @param id the asker's name for the question
     * @param name the group's name
     */
    record Locate(long id, String name) implements ClientMessage {}

    /** What a host has of a group. */
    enum Presence {
        /** The group does not run there, or not yet. */
        ABSENT,
        /** It runs there. */
        RUNS,
        /** A failure has stopped it there. */
        STOPPED
    }

    /**
     * The answer to {@link Locate}. It may be out of date, unless it says that there is no such group.
     *
     * @param id the question
     * @param group the group's id; 0 if there was none of that name at some time after the question came
     * @param hosts where it is, or will be after its move
     * @param presence what the host that answers has of it
     * @param leader the host that leads it; 0 if that is not known there
     * @param mindsSessions whether it runs there with a state machine that is told when a session ends
     */
    record Located(long id, int group, List<Integer> hosts, Presence presence, int leader, boolean mindsSessions)
            implements ClientMessage {
        /** Freezes the list. */
        public Located {
            hosts = List.copyOf(hosts);
        }
    }
}
