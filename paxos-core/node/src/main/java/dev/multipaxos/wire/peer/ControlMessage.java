package dev.multipaxos.wire.peer;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.ChangeRequest;
import dev.multipaxos.wire.ChangeStatus;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.HistoryDigest;
import dev.multipaxos.wire.ServiceId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A message between members that bypasses the consensus protocol. These messages forward commands and reads on behalf
 * of callers, transfer snapshots, and confirm storage identities.
 */
public sealed interface ControlMessage {

    /** A message of a snapshot transfer. */
    sealed interface SnapshotMessage extends ControlMessage {}

    /**
     * Commands for the leader to propose. The receiver never forwards the commands to another node. The sender learns
     * the outcome by applying the log itself.
     *
     * @param id the request id, chosen by the sender
     * @param commands the commands, in the layout of {@link Commands}
     * @param timeoutMillis the longest time that any of the commands has left; 0 if the sender does not report it
     * @param sheds whether the sender is refusing further commands, because they would wait too long
     * @param isPriority whether the commands use the leader's reserve and pass its queue, like the renewal of a session
     */
    record Forward(long id, Bytes commands, int timeoutMillis, boolean sheds, boolean isPriority)
            implements ControlMessage {}

    /**
     * Reports that a {@link Forward} has reached a busy leader, so that the sender need not repeat it. The leader has
     * refused the commands with the sequence numbers {@code firstRefused} to {@code lastRefused} because it is
     * overloaded. Both numbers are 0 if it has refused none.
     */
    record ForwardReceipt(long id, long firstRefused, long lastRefused) implements ControlMessage {}

    /**
     * Reports that a {@link Forward} was rejected before any of its commands entered a slot.
     *
     * @param id the id of the forward
     * @param overloaded true if the rejecting node is the leader but its queues are full; false if it is not the leader
     * @param leader the leader known to the rejecting node, or 0
     */
    record ForwardRefused(long id, boolean overloaded, int leader) implements ControlMessage {}

    /**
     * Reports that one of the commands in a {@link Forward} was permanently rejected and did not enter the log.
     *
     * @param forward the id of the forward
     * @param session the command's session
     * @param sequence the command's sequence number
     * @param why a human-readable reason
     */
    record CommandRefused(long forward, long session, long sequence, String why) implements ControlMessage {}

    /**
     * Requests the slot that must be applied before a linearizable read may run.
     *
     * @param id the request id, chosen by the sender
     */
    record ReadIndex(long id) implements ControlMessage {}

    /**
     * The response to {@link ReadIndex}.
     *
     * @param id the request id
     * @param ready true if {@code slot} is valid; false if the responding node does not lead
     * @param slot the slot that must be applied before the read may run
     * @param leader the leader known to the responding node, or 0
     */
    record ReadIndexReply(long id, boolean ready, long slot, int leader) implements ControlMessage {}

    /**
     * A request for the state machine of the leader, which handles it outside the log.
     *
     * @param id the request id, chosen by the sender; a repeated request keeps its id
     * @param payload the request, encoded like a command
     * @param service the state machine, or the change feed if the sender asks for a part of the feed that it lacks
     */
    record ServiceRequest(long id, Bytes payload, ServiceId service) implements ControlMessage {
        /** Creates a request for the state machine. */
        public ServiceRequest(long id, Bytes payload) {
            this(id, payload, ServiceId.STATE_MACHINE);
        }
    }

    /**
     * The response to {@link ServiceRequest}.
     *
     * @param id the request id
     * @param status the outcome, which determines the meaning of the payload
     * @param service the service that the request was for
     */
    record ServiceResponse(long id, Status status, Bytes payload, ServiceId service) implements ControlMessage {
        /** Creates a response of the state machine. */
        public ServiceResponse(long id, Status status, Bytes payload) {
            this(id, status, payload, ServiceId.STATE_MACHINE);
        }

        /** The outcome of a request. */
        public enum Status {
            /** The payload is the response, encoded like a result. */
            OK,
            /** The request could not be handled. The payload is the reason, in UTF-8. */
            FAILED,
            /** The request must be sent to the leader. */
            REDIRECTED,
            /** The request was not accepted, and may be sent again later. */
            OVERLOADED
        }
    }

    /**
     * Identifies a snapshot of the group. Members may serialize the same state differently, so chunks can be combined
     * only if their snapshot ids are equal in all fields.
     *
     * @param slot the last slot whose effects the snapshot includes
     * @param bytes the size in bytes
     * @param checksum the CRC-32C of all bytes
     */
    record SnapshotId(long slot, long bytes, int checksum) {}

    /** Offers a snapshot, because the sender's log no longer contains the slots that the receiver has requested. */
    record SnapshotOffer(SnapshotId id) implements SnapshotMessage {}

    /**
     * Requests a chunk of a snapshot. The response, if any, is a {@link SnapshotChunk} or a {@link SnapshotGone}.
     *
     * @param id the snapshot
     * @param offset the first byte requested
     * @param maxBytes the maximum chunk size; 0 requests no data, and only signals that the sender still needs the
     *     slots that follow the snapshot
     */
    record SnapshotRequest(SnapshotId id, long offset, int maxBytes) implements SnapshotMessage {}

    /** A chunk of a snapshot, starting at byte {@code offset}. */
    record SnapshotChunk(SnapshotId id, long offset, Bytes bytes) implements SnapshotMessage {}

    /** Reports that the sender no longer has the requested snapshot. */
    record SnapshotGone(SnapshotId id) implements SnapshotMessage {}

    /**
     * Asks for a snapshot. A witness cannot take snapshots, so it needs another member's snapshot before it can trim
     * its journal. The response, if any, is a {@link SnapshotOffer}.
     *
     * @param fromSlot a slot that the snapshot must include
     */
    record SnapshotWanted(long fromSlot) implements SnapshotMessage {}

    /**
     * Asks the leader to transfer leadership. The sender learns of the new leader in the same way as all other members.
     *
     * @param to the new leader; 0 for the most up-to-date member
     */
    record TransferLeadership(int to) implements ControlMessage {}

    /**
     * The response to {@link TransferLeadership} if the leader keeps its leadership.
     *
     * @param to the new leader that the request asked for
     * @param why a human-readable reason
     */
    record TransferLeadershipRefused(int to, String why) implements ControlMessage {}

    /**
     * Reports whether the sender's disk is too full to accept values. The message is sent whenever this condition
     * changes, and periodically while the disk is full. A node with a request service always repeats it, and adds its
     * free space.
     *
     * @param why a human-readable description; empty if the disk is no longer full
     * @param usableBytes how many bytes the sender can write, including its reserve; 0 if none or not reported
     * @param isLow whether the sender's free space is below its warning watermark; false if not reported
     */
    record DiskFull(String why, long usableBytes, boolean isLow) implements ControlMessage {
        public DiskFull(String why) {
            this(why, 0, false);
        }

        // A start calls this, and the generated method would keep the class loader (docs/decisions/0037).
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof DiskFull that
                    && why.equals(that.why)
                    && usableBytes == that.usableBytes
                    && isLow == that.isLow;
        }

        @Override
        public int hashCode() {
            return Objects.hash(why, usableBytes, isLow);
        }
    }

    /**
     * Reports how fit the sender is to lead ({@code docs/decisions/0080}).
     *
     * @param mayLead false if the sender is a witness, has a full disk, or is rebuilding its state
     */
    record Fitness(Purpose purpose, boolean mayLead, Apply apply, Machine machine, Echo echo)
            implements ControlMessage {

        /**
         * What the report asks of its receiver.
         *
         * @param appoints whether an operator has asked the sender to transfer its leadership to the receiver
         * @param drains whether the sender is measuring its links, so that the receiver should briefly neither
         *     propose nor forward commands
         * @param isDrained whether the sender has done so, and its earlier frames have reached the receiver
         * @param transfers if the sender is about to give up its leadership because it is unfit, the number
         *     of such transfers in the group's recent past, including this one; otherwise 0
         */
        public record Purpose(
                boolean wantsResponse, boolean appoints, boolean drains, boolean isDrained, int transfers) {
            public static final Purpose INFORM = new Purpose(false, false, false, false, 0);
            public static final Purpose REQUEST = new Purpose(true, false, false, false, 0);
            public static final Purpose APPOINT = new Purpose(false, true, false, false, 0);
            public static final Purpose DRAIN = new Purpose(true, false, true, false, 0);
            public static final Purpose DRAINED = new Purpose(false, false, false, true, 0);
        }

        /**
         * The state of the sender's state machine.
         *
         * @param stallNanos how long a chosen slot has been waiting without any command being finished
         * @param lagNanos how long the oldest slot that is known to be chosen and is not applied has waited
         * @param commandNanos the recent mean time to apply a command; 0 if unknown
         * @param slowestSlotNanos the time to apply the slowest recent slot
         * @param isHeavy whether applying takes long enough to limit throughput or latency
         * @param isCapturing whether the state machine is capturing its state for a snapshot
         */
        public record Apply(
                long executedUpTo,
                long stallNanos,
                long lagNanos,
                long commandNanos,
                long slowestSlotNanos,
                boolean isHeavy,
                boolean isCapturing) {
            public static final Apply UNKNOWN = new Apply(0, 0, 0, 0, 0, false, false);
        }

        /**
         * The measurements that all groups of the sender's process share. A host reports them only in its catalog.
         *
         * @param diskDelayNanos how long a write has recently taken, weighted by the share of time with a write
         * @param diskStallNanos the duration of the write in progress
         * @param distanceNanos the shortest recent round trip to each peer
         * @param stalledNanos for how long the link to each peer has recently stalled, if at all
         * @param unheard the peers from which no frame at all arrived during one of those stalls
         */
        public record Machine(
                long diskDelayNanos,
                long diskStallNanos,
                Map<Integer, Long> distanceNanos,
                Map<Integer, Long> stalledNanos,
                Set<Integer> unheard) {
            public static final Machine UNKNOWN = new Machine(0, 0, Map.of(), Map.of(), Set.of());
        }

        /**
         * The timestamps from which the receiver computes a round trip.
         *
         * @param sentNanos the time on the sender's clock
         * @param echoedNanos the {@code sentNanos} of the receiver's last report; 0 if there is none
         * @param heldNanos how long ago that report arrived
         */
        public record Echo(long sentNanos, long echoedNanos, long heldNanos) {
            public static final Echo NONE = new Echo(0, 0, 0);
        }
    }

    /**
     * A digest of the results that the sender's state machine returned for an interval of the log. Members compare
     * these digests to detect divergence.
     *
     * @param upTo the last slot of the interval
     * @param program a fingerprint of the application's code; digests with different fingerprints are not compared
     * @param commands the number of commands whose results are hashed; 0 if the digest does not cover results
     * @param results the checksum of these results
     * @param resultsFormat the format of that hash; 0 if it can be compared only between equal programs
     * @param marks samples of the running checksum, which are used to locate the first result that differs between two
     *     members. Each sample is the last 2 bytes of the checksum. The samples are taken at regular intervals, and
     *     there are at most {@link #MARKS_MAX}
     * @param state the digest of the state after the interval, if the application provides one
     * @param history the digest of the executed values, which ends at {@code upTo}; or {@link HistoryDigest#NONE}
     * @param wantsResponse whether the sender requests the receiver's history up to the same slot
     */
    record ReplicaDigest(
            long upTo,
            long program,
            long commands,
            long results,
            int resultsFormat,
            Bytes marks,
            OptionalLong state,
            HistoryDigest history,
            boolean wantsResponse)
            implements ControlMessage {
        /** The maximum number of checksum samples. This many samples fit even into the smallest permitted frame. */
        public static final int MARKS_MAX = 1_024;

        /** {@return a message that covers neither results nor state} */
        public static ReplicaDigest of(HistoryDigest history, boolean wantsResponse) {
            return new ReplicaDigest(
                    history.upTo(), 0, 0, 0, 0, Bytes.EMPTY, OptionalLong.empty(), history, wantsResponse);
        }

        /** {@return whether the message covers results or state, and not only the history} */
        public boolean coversReplica() {
            return commands > 0 || state.isPresent();
        }
    }

    /**
     * Asks whether the receiver has durably recorded the sender's storage id. An initial member must not vote until
     * enough peers have confirmed this, and repeats the request until then.
     */
    record PinRequest() implements ControlMessage {}

    /**
     * The positive response to {@link PinRequest}. A node sends it only after durably recording the requester's storage
     * id.
     *
     * @param storageId the requester's storage id
     */
    record PinReply(long storageId) implements ControlMessage {}

    /**
     * Measures a link. The response shows that the earlier frames of the same length class have left the link.
     *
     * @param sentNanos when the probe was sent, on its sender's clock; the response copies the value
     * @param isLong whether the probe is padded, so that it travels with the long frames
     * @param writeNanos in a response, how long the responder's current journal write has taken so far
     * @param votes in a response, the votes that the responder can get
     */
    record Probe(long sentNanos, boolean isLong, boolean isResponse, long writeNanos, Votes votes)
            implements ControlMessage {
        /** The size of a long probe's body. */
        public static final int PADDING_BYTES = 16 << 10;

        private static final Bytes PADDING = Bytes.wrap(new byte[PADDING_BYTES]);

        /**
         * The votes that a process can get, which tell its followers whether it can commit.
         *
         * @param cannotVote whether the process itself stores no further values until a fault has ended
         * @param voters the reachable processes that can vote, including this one; empty if leading proves that
         *     they suffice
         * @param stalledGroups the groups in which a host cannot vote, because its replicas hang or have stopped; in
         *     ascending order
         */
        public record Votes(boolean cannotVote, List<Integer> voters, List<Integer> stalledGroups) {
            /** The report of a healthy process. */
            public static final Votes ALL = new Votes(false, List.of(), List.of());

            /** The report of a process that cannot vote. */
            public static final Votes NONE = new Votes(true, List.of(), List.of());

            /** Copies the lists. */
            public Votes {
                voters = List.copyOf(voters);
                stalledGroups = List.copyOf(stalledGroups);
            }

            /** {@return whether the process itself can vote in a group} */
            public boolean canVoteIn(int group) {
                return !cannotVote && Collections.binarySearch(stalledGroups, group) < 0;
            }
        }

        /** Creates a probe that reports no lack of votes. */
        public Probe(long sentNanos, boolean isLong, boolean isResponse, long writeNanos) {
            this(sentNanos, isLong, isResponse, writeNanos, Votes.ALL);
        }

        Bytes body() {
            return isLong && !isResponse ? PADDING : Bytes.EMPTY;
        }
    }

    /** Reports that a large response is in transit: a promise, or otherwise the response to a catch-up request. */
    record ResponsePending(boolean isPromise) implements ControlMessage {}

    /** The node addresses known to the sender. Sent on each new connection to a peer that supports this message. */
    record Addresses(List<Contact> contacts) implements ControlMessage {
        /** Copies the list. */
        public Addresses {
            contacts = List.copyOf(contacts);
        }
    }

    /** Asks the leader for a membership change. Repeated until the change is complete or cancelled. */
    record ChangeMembers(ChangeRequest changeRequest) implements ControlMessage {}

    /** The leader's response to {@link ChangeMembers}, with the progress of the change. */
    record ChangeProgress(ChangeStatus progress) implements ControlMessage {}
}
