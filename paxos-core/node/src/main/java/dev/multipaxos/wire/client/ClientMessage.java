package dev.multipaxos.wire.client;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Register;
import dev.multipaxos.wire.ChangeRequest;
import dev.multipaxos.wire.ChangeStatus;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.Digest;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.ServiceId;
import dev.multipaxos.wire.proto.ClientProto;
import dev.multipaxos.wire.proto.ClientProto.AdminRequest.Task;
import dev.multipaxos.wire.proto.ClientProto.HostRequest.HostTask;
import dev.multipaxos.wire.stored.LogPart;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A message between a remote client and the member that serves it. These messages never reach the consensus protocol.
 */
public sealed interface ClientMessage {

    /**
     * Submits all commands that the client has queued since its last flush. The leader proposes them. Any other member
     * responds with {@link NotLeader}, in which case none of the commands entered a slot.
     *
     * @param id the request id, which increases with each frame
     * @param commands the commands, in the layout of {@link Commands}
     * @param timeoutMillis the longest time that any of the application's commands has left until its deadline; 0 if
     *     the frame has no such command
     * @param sheds whether the client is refusing further commands, because they would wait too long
     * @param isPriority whether the commands use the leader's reserve and pass its queue, like the renewal of a session
     */
    record Submit(long id, Bytes commands, int timeoutMillis, boolean sheds, boolean isPriority)
            implements ClientMessage {
        public Submit(long id, Bytes commands, int timeoutMillis, boolean sheds) {
            this(id, commands, timeoutMillis, sheds, false);
        }

        /** Creates a request whose deadline is unknown. */
        public Submit(long id, Bytes commands) {
            this(id, commands, 0, false);
        }
    }

    /**
     * A read request.
     *
     * @param id the request id, chosen by the client
     * @param terms the freshness requirements
     * @param known 0 for an ordinary read, or the {@link Digest} of the result that the client already has. If a digest
     *     is given, the member responds when the result changes. After a few seconds without a change, the member
     *     responds with {@link Status#UNKNOWN}
     * @param query the application's bytes, for {@code StateMachine.query}
     * @param service the receiver; for any other than the state machine, {@code query} is that service's request
     */
    record Query(long id, ReadTerms terms, long known, Bytes query, ServiceId service) implements ClientMessage {
        /** Creates a query from the fields of its frame. */
        public Query(long id, ReadTerms terms, long known, Bytes query, boolean isFeed) {
            this(id, terms, known, query, isFeed ? ServiceId.ofFeedField(query) : ServiceId.STATE_MACHINE);
        }

        /** {@return whether the request travels in the field {@code feed}} */
        public boolean isFeed() {
            return !service.equals(ServiceId.STATE_MACHINE);
        }

        /** Creates a query for the state machine. */
        public Query(long id, ReadTerms terms, long known, Bytes query) {
            this(id, terms, known, query, false);
        }

        /** Creates an ordinary read that specifies only a consistency guarantee. */
        public Query(long id, ReadTerms.Guarantee guarantee, Bytes query) {
            this(id, new ReadTerms(guarantee), 0, query);
        }
    }

    /** The outcome of a command or query. */
    enum Status {
        /** The request was executed, and the payload is the result. */
        OK,
        /** The request was definitely not executed, because the member's queues are full. */
        OVERLOADED,
        /**
         * The command was definitely not executed, because its sequence number is too far ahead of the lowest pending
         * sequence number of its session.
         */
        OUTSIDE_WINDOW,
        /**
         * The session is unknown or has expired. If the command was submitted before, it may have been executed then.
         */
        SESSION_EXPIRED,
        /** The command was executed earlier, and the client has already acknowledged its result. */
        ALREADY_ACKNOWLEDGED,
        /**
         * The outcome is unknown, because the member stopped waiting. The command may be retried in the same session.
         */
        UNKNOWN,
        /**
         * For a query, either the query failed or the state machine does not support queries. For a command, the
         * command was executed, but its result cannot be encoded or is too large for a frame. The payload is the
         * reason, as text.
         */
        QUERY_FAILED,
        /** The group has stopped on this member. The client should try another member. */
        STOPPED,
        /**
         * The command was definitely not executed, because the cluster cannot accept it. The payload is the reason, as
         * text.
         */
        REFUSED
    }

    /**
     * The outcome of one command.
     *
     * @param session the command's session
     * @param sequence the command's sequence number
     * @param status the outcome
     * @param payload the state machine's result; for a command that opened a session, the session id as 8 big-endian
     *     bytes
     */
    record Result(long session, long sequence, Status status, Bytes payload) {}

    /**
     * The outcomes of all commands that have completed since the member's last flush.
     *
     * @param results one result per command
     * @param slot a slot number, or 0 if the member does not report a slot. Any replica that has applied this slot has
     *     also applied all these commands
     */
    record Results(List<Result> results, long slot) implements ClientMessage {
        /** Makes an immutable copy of the list. */
        public Results {
            results = List.copyOf(results);
        }

        /** Creates the response for commands that were not executed. */
        public Results(List<Result> results) {
            this(results, 0);
        }
    }

    /**
     * The outcome of a query.
     *
     * @param id the request id
     * @param status the outcome
     * @param payload the result
     * @param slot the last applied slot when the query ran; 0 if the query has no result or the member does not report
     *     the slot
     */
    record QueryResult(long id, Status status, Bytes payload, long slot, ErrorCode code) implements ClientMessage {
        /** Part of the protocol. Earlier versions send another text, to every query that they have started. */
        private static final Bytes CAUSED_STOP = Bytes.utf8("the query has stopped the member");

        /** Creates the response for a query that has not failed. */
        public QueryResult(long id, Status status, Bytes payload, long slot) {
            this(id, status, payload, slot, ErrorCode.NONE);
        }

        /** Creates the response for a query that has no result. */
        public QueryResult(long id, Status status, Bytes payload) {
            this(id, status, payload, 0);
        }

        /**
         * {@return a notice that a query is still running} The notice carries the query's id with a minus sign.
         */
        public static QueryResult stillRunning(long query) {
            return new QueryResult(-query, Status.UNKNOWN, Bytes.EMPTY);
        }

        /** {@return the response that names a query as the cause of its member's stop} */
        public static QueryResult causedStop(long query) {
            return new QueryResult(query, Status.STOPPED, CAUSED_STOP);
        }

        public boolean hasCausedStop() {
            return status == Status.STOPPED && payload.equals(CAUSED_STOP);
        }

        /** {@return the id of the query that this response or notice refers to} */
        public long query() {
            return Math.abs(id);
        }
    }

    /**
     * Requests a member's identity and its view of the membership. A node needs this information to join the cluster.
     * Any member can respond. While a client stays connected, the member also sends an update whenever the members or
     * their addresses change. Such an update has the request id 0.
     *
     * @param id the request id, chosen by the sender
     */
    record Describe(long id) implements ClientMessage {}

    /**
     * Asks a node whether it belongs to a cluster. The response is a {@link Discovered}. A node that runs an earlier
     * version responds with a {@link Description} instead.
     *
     * @param wantsId whether the sender asks for a node id. The responder then proposes a command that assigns one
     * @param address the sender's advertised address; empty if the sender does not report it
     * @param approvedRuns the runs with which the sender is about to create the cluster; empty at any other time
     */
    record Discover(boolean wantsId, String address, List<Long> approvedRuns) implements ClientMessage {}

    /**
     * The response to {@link Discover}.
     *
     * @param response the state of the responder
     */
    record Discovered(DiscoveryResponse response) implements ClientMessage {}

    /**
     * Asks a node to bootstrap its cluster. A node with an empty directory responds with an {@link InitState}. Any
     * other node, and one that runs an earlier version, responds as it does to {@link Discover}.
     *
     * @param runs the {@link InitState#runs} that the sender approves; empty to ask only for the state
     */
    record Init(List<Long> runs) implements ClientMessage {}

    /**
     * The response of a node with an empty directory to {@link Init}.
     *
     * @param runs the {@link DiscoveryResponse.Empty#run} of each listed node that is empty, if a bootstrap needs
     *     nothing but an approval; otherwise empty
     * @param clusterExists whether the responder has found a member that votes
     * @param reason why the responder waits
     */
    record InitState(List<Long> runs, boolean clusterExists, String reason) implements ClientMessage {}

    /**
     * The response to {@link Describe}.
     *
     * @param id the request id
     * @param bootstrapRecord the cluster's encoded bootstrap configuration
     * @param node the id of the responding node
     * @param register the membership state as of the last slot that the member has applied
     * @param contacts the addresses of the nodes
     * @param leader the leader known to the member, or 0
     * @param instanceId the member's {@link InstanceId}
     * @param stale whether the membership may be out of date, because the node knows no leader or is still catching up
     */
    record Description(
            long id,
            Bytes bootstrapRecord,
            int node,
            Register register,
            List<Contact> contacts,
            int leader,
            long instanceId,
            boolean stale)
            implements ClientMessage {
        /** Makes an immutable copy of the list. */
        public Description {
            contacts = List.copyOf(contacts);
        }

        /** {@return the slot of the last membership change known to the member, or 0 for the initial membership} */
        public long version() {
            return register.version();
        }

        /** {@return the id of the first membership change known to the member, or 0 if there is none} */
        public long firstChange() {
            return register.firstChange();
        }

        /** {@return the members' ids, ascending} */
        public Set<Integer> members() {
            return register.members().nodes();
        }

        /** {@return whether the node was a member and has been removed} */
        public boolean isRemoved(int node) {
            return register.isRemoved(node);
        }

        /** {@return the members' addresses by id} Members whose address is unknown are omitted. */
        public Map<Integer, String> addresses() {
            Map<Integer, String> addresses = new TreeMap<>();
            for (Contact contact : contacts) {
                if (register.members().contains(contact.node())) {
                    addresses.put(contact.node(), contact.address());
                }
            }
            return addresses;
        }

        /** {@return whether the last change has taken effect and the members that it removed are no longer needed} */
        public boolean isSettled() {
            return register.isSettled();
        }

        /**
         * Checks whether a specific membership change is complete.
         *
         * @param change the id of the change
         * @return whether the change has taken effect and the members that it removed are no longer needed
         */
        public boolean isSettled(long change) {
            long slot = register.slotOf(change);
            return slot != 0 && (slot != register.version() || register.isSettled());
        }
    }

    /**
     * Requests a membership change. The leader responds with {@link ChangeProgress}. Any other member responds with a
     * {@link NotLeader} whose id is 0.
     */
    record ChangeMembers(ChangeRequest changeRequest) implements ClientMessage {}

    /**
     * The response to {@link ChangeMembers}.
     *
     * @param progress the progress of the change
     */
    record ChangeProgress(ChangeStatus progress) implements ClientMessage {}

    /**
     * Reports that the member is not the leader, so no part of the request was executed. A member also sends this
     * message without a request when the leader changes.
     *
     * @param id the id of the rejected {@link Submit} or {@link Query}; 0 if the message is only a notification
     * @param leader the leader known to the member, or 0
     * @param members every member's address, as {@code host:port}, by node id
     * @param diskFull a human-readable description of the full disks, or empty. It is set if this member could not
     *     accept commands even as the leader, because of full disks, and knows of no other member that could accept
     *     them
     */
    record NotLeader(long id, int leader, Map<Integer, String> members, String diskFull) implements ClientMessage {
        /**
         * Makes an immutable, sorted copy of the map. {@code Map.copyOf} is not used, because its iteration order would
         * differ between processes.
         */
        public NotLeader {
            members = Collections.unmodifiableMap(new TreeMap<>(members));
        }

        /** Creates a response that reports no full disk. */
        public NotLeader(long id, int leader, Map<Integer, String> members) {
            this(id, leader, members, "");
        }
    }

    /**
     * The lease under which a member keeps what a backup has yet to copy.
     *
     * @param id chosen by the backup; 0 for no lease
     * @param holdsLog whether the member keeps the log after a snapshot too
     */
    record Lease(long id, boolean holdsLog) {
        public static final Lease NONE = new Lease(0, false);
    }

    /**
     * An admin request. The member responds with {@link AdminResponse}.
     *
     * @param fields the task and its arguments, which {@code client.proto} describes
     */
    record AdminRequest(ClientProto.AdminRequest fields) implements ClientMessage {

        public AdminRequest(ClientProto.AdminRequest.Builder fields) {
            this(fields.build());
        }

        /** Creates a request that needs only a node and a slot. */
        public AdminRequest(Task task, int node, long slot) {
            this(builder(task).setNode(node).setSlot(slot));
        }

        public static ClientProto.AdminRequest.Builder builder(Task task) {
            return ClientProto.AdminRequest.newBuilder().setId(1).setTask(task);
        }

        public long id() {
            return fields.getId();
        }

        /** {@return the task; {@code UNRECOGNIZED} if a later version has added it} */
        public Task task() {
            return fields.getTask();
        }

        public Lease lease() {
            return new Lease(fields.getLease(), fields.getLeaseHoldsLog());
        }

        /** {@return whether the request only renews or ends a lease} */
        public boolean isForLease() {
            return task() == Task.STATUS && fields.getLease() != 0;
        }

        /** {@return whether the request asks for the status, and not for a read index or a lease} */
        public boolean isForStatus() {
            return task() == Task.STATUS && !isForLease() && !fields.getReadIndex();
        }

        public AdminRequest withId(long id) {
            return new AdminRequest(fields.toBuilder().setId(id));
        }

        public AdminRequest withLease(Lease lease) {
            return new AdminRequest(fields.toBuilder().setLease(lease.id()).setLeaseHoldsLog(lease.holdsLog()));
        }
    }

    /**
     * The response to {@link AdminRequest}.
     *
     * @param id the request id
     * @param status the outcome. {@code UNKNOWN} means that the operation is still running and the request should be
     *     repeated. {@code OVERLOADED} means that the member is busy. {@code OUTSIDE_WINDOW} means that the log starts
     *     after the requested slot. {@code REFUSED} means that the request was not executed
     * @param slot for {@code TRANSFER_LEADERSHIP}, the id of the new leader; for {@code SNAPSHOT}, the snapshot's last
     *     slot; for {@code LOG}, the last slot whose chosen value the member can provide
     * @param bytes for {@code SNAPSHOT}, the snapshot's size
     * @param checksum for {@code SNAPSHOT}, the snapshot's checksum
     * @param body a status, a part of a snapshot, or a {@link LogPart}; on failure, a human-readable reason
     */
    record AdminResponse(long id, Status status, long slot, long bytes, int checksum, Bytes body, ErrorCode code)
            implements ClientMessage {

        /** Creates a response that is not a refusal. */
        public AdminResponse(long id, Status status, long slot, long bytes, int checksum, Bytes body) {
            this(id, status, slot, bytes, checksum, body, ErrorCode.NONE);
        }

        /** Creates a response that explains why the operation failed or has not finished. */
        public AdminResponse(long id, Status status, String why) {
            this(id, status, 0, 0, 0, Bytes.utf8(why));
        }

        public static AdminResponse refused(long id, ErrorCode code, String why) {
            return new AdminResponse(id, Status.REFUSED, 0, 0, 0, Bytes.utf8(why), code);
        }

        /** {@return the response to a request that a later version has added} */
        public static AdminResponse unsupported(long id, String request) {
            return refused(
                    id,
                    ErrorCode.UNSUPPORTED,
                    "its library version does not support " + request + ". Upgrade it first");
        }
    }

    /**
     * Wraps a frame that is sent to or from one of the groups of a host.
     *
     * @param group the group id, which is never reused by a later group with the same name
     * @param frame the inner frame, with a head and a body like any frame between a client and a member. An empty frame
     *     makes the group forget the client
     */
    record Routed(int group, Bytes frame) implements ClientMessage {}

    /**
     * Asks a host for the location of a group. The host responds with {@link Located}.
     *
     * @param id the request id, chosen by the sender
     * @param name the group's name
     */
    record Locate(long id, String name) implements ClientMessage {}

    /** The state of a group on one host. */
    enum Presence {
        /** The group does not run on the host, or has not started yet. */
        ABSENT,
        /** The group is running on the host. */
        RUNS,
        /** A failure has stopped the group on the host. */
        STOPPED
    }

    /**
     * The response to {@link Locate}. If the response says that the group does not exist, that information is up to
     * date. Any other response may be out of date.
     *
     * @param id the request id
     * @param group the group id; 0 if, at some moment after the request arrived, no group had that name
     * @param hosts the hosts of the group; if the group is being moved, the hosts that it will have after the move
     * @param presence the state of the group on the responding host
     * @param leader the host that leads the group; 0 if the responding host does not know
     * @param observesSessionEnd whether the group runs on the responding host and its state machine is notified when a
     *     session ends
     * @param denial why the authorizer has denied the lookup; empty if it has not. The response to a denied lookup has
     *     the group id 0, whether or not the group exists
     */
    record Located(
            long id,
            int group,
            List<Integer> hosts,
            Presence presence,
            int leader,
            boolean observesSessionEnd,
            String denial)
            implements ClientMessage {
        /** Makes an immutable copy of the list. */
        public Located {
            hosts = List.copyOf(hosts);
        }

        /** Creates the response to a lookup that is permitted. */
        public Located(
                long id, int group, List<Integer> hosts, Presence presence, int leader, boolean observesSessionEnd) {
            this(id, group, hosts, presence, leader, observesSessionEnd, "");
        }
    }

    /**
     * Wraps an operator's request to one of a host's groups. The response is either the usual response to the request,
     * which may be wrapped in {@link Routed}, or {@link Unrouted}.
     *
     * @param group the group's name
     * @param cluster the cluster id of the group, which a later group with the same name does not share; 0 to accept
     *     any group with this name
     * @param frame a {@link Describe} or {@link AdminRequest} frame
     */
    record Named(String group, long cluster, Bytes frame) implements ClientMessage {}

    /**
     * Reports that a host did not pass a {@link Named} request to the group.
     *
     * @param id the request id
     * @param unknown whether the host's copy of the catalog has no group with the name
     * @param reason a human-readable explanation
     * @param addresses the addresses of the hosts that may be able to respond
     */
    record Unrouted(long id, boolean unknown, String reason, List<String> addresses) implements ClientMessage {
        /** Makes an immutable copy of the list. */
        public Unrouted {
            addresses = List.copyOf(addresses);
        }
    }

    /**
     * An admin request to a host as a whole. The host responds with {@link AdminResponse}.
     *
     * @param fields the task and its arguments, which {@code client.proto} describes
     * @param body further data, or empty
     */
    record HostRequest(ClientProto.HostRequest fields, Bytes body) implements ClientMessage {

        public HostRequest(ClientProto.HostRequest.Builder fields, Bytes body) {
            this(fields.setBodyBytes(body.length()).build(), body);
        }

        public HostRequest(long id, HostTask task, String group, int host, int number, Bytes body) {
            this(builder(id, task).setGroup(group).setHost(host).setNumber(number), body);
        }

        public HostRequest(long id, HostTask task, String group, int host, int number) {
            this(id, task, group, host, number, Bytes.EMPTY);
        }

        public static ClientProto.HostRequest.Builder builder(long id, HostTask task) {
            return ClientProto.HostRequest.newBuilder().setId(id).setTask(task);
        }

        public long id() {
            return fields.getId();
        }
    }
}
