package dev.multipaxos.sql.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.service.CallOptions;
import dev.multipaxos.service.ConnectionPin;
import dev.multipaxos.sql.proto.SqlProto.Call;
import dev.multipaxos.sql.proto.SqlProto.CallResponse;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.sqlite.SqlLimits;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends a caller's requests to another process, and polls for the responses. A large request is sent in parts.
 *
 * <p>A transaction, cursor or snapshot ends with its connection, so the channel pins that connection. Requests about a
 * running query, cursor or snapshot go to its member, even after the process has moved to another leader.
 */
public final class RemoteChannel implements Endpoint.Channel {
    private static final int PART_BYTES = 256 << 10;
    private static final Response LOST =
            Response.newBuilder().setStatus(Response.Status.LOST).build();
    private static final Response UNKNOWN =
            Response.newBuilder().setStatus(Response.Status.UNKNOWN).build();

    /** The connection to the leader, which all callers of a process share. */
    public static final class Link {
        private final BiFunction<Request, CallOptions, CompletableFuture<Reply>> send;
        private volatile long server; // the id of the member that has responded last; 0 before the first response
        private final PartSize parts = new PartSize(PART_BYTES);

        /**
         * Creates a link.
         *
         * @param send delivers a request at least once. It fails with {@link IllegalArgumentException} or {@link
         *     PaxosException.NotExecuted} if the request is too large
         */
        public Link(BiFunction<Request, CallOptions, CompletableFuture<Reply>> send) {
            this.send = send;
        }

        private CompletableFuture<Reply> send(Call.Builder call, Place place) {
            Request request = Request.newBuilder().setCall(call).build();
            return send.apply(request, new CallOptions(false, place.pin));
        }
    }

    /** Where the requests of a transaction, cursor or snapshot go. */
    private static final class Place {
        final ConnectionPin pin = new ConnectionPin();
        volatile long server; // the only member that can execute the requests; 0 if they follow the leader
        long lastServer; // the member that has completed the latest request

        void stayOn(long member) {
            server = member;
            pin.setRouting(true);
        }
    }

    private final Link link;
    private final long caller;
    private final Map<Long, Place> cursors = new HashMap<>();
    private @Nullable Place snapshot;
    private Place transaction = new Place();
    private volatile Place current = transaction; // of the latest call
    private volatile long number;
    private volatile long cancelledNumber;

    public RemoteChannel(Link link, long caller) {
        this.link = link;
        this.caller = caller;
    }

    @Override
    public Response write(Write write) {
        boolean staysOnMember = staysOnMember(write);
        transaction.server = staysOnMember ? transaction.lastServer : 0;
        transaction.pin.setRouting(staysOnMember);
        boolean staysOpen = false;
        try {
            Call.Builder call = Call.newBuilder().setWrite(true).setAnyMember(staysOnMember);
            Response response = call(call, write.toByteString(), transaction);
            staysOpen = leavesOpen(write.getEnd(), response);
            return response;
        } finally {
            if (!staysOpen) {
                transaction.pin.release();
                transaction = new Place();
            }
        }
    }

    /** {@return whether a step goes to the member that ran the previous one, even if that member no longer leads} */
    public static boolean staysOnMember(Write write) {
        return write.getStep() > 0 && write.getMayUseSnapshot();
    }

    /** {@return whether the leader still has a transaction after this response to one of its steps} */
    public static boolean leavesOpen(Write.End end, Response response) {
        return response.getStatus() == Response.Status.OK
                && !response.getFailure().getRolledBack()
                && (end == Write.End.NONE || (end == Write.End.COMMIT && response.hasFailure()));
    }

    @Override
    public Response read(Read read) {
        release(read);
        if (!read.hasStatement() && read.getCursor() == 0) {
            return Response.getDefaultInstance();
        }
        Place known = !read.hasStatement()
                ? cursors.get(read.getCursor())
                : read.getSnapshot() == Read.Snapshot.CONTINUE ? snapshot : null;
        Place place = Objects.requireNonNullElseGet(known, Place::new);
        // A new snapshot begins on the leader, where a consistent read is cheapest.
        boolean anyMember = known != null || read.getConsistency().equals(Consistency.LOCAL.name());
        try {
            Response response = call(Call.newBuilder().setAnyMember(anyMember), read.toByteString(), place);
            if (response.getMore()) {
                cursors.put(read.getCursor(), place);
            } else {
                cursors.remove(read.getCursor());
            }
            if (read.getSnapshot() != Read.Snapshot.OWN) {
                Place earlier = snapshot;
                snapshot = response.getStatus() == Response.Status.OK ? place : null;
                unpinIfUnused(earlier);
            }
            return response;
        } finally {
            unpinIfUnused(place);
        }
    }

    public boolean hasCursor(long id) {
        return cursors.containsKey(id);
    }

    /** Closes the cursors and the snapshot that a request names, on each member that has one of them. */
    private void release(Read read) {
        if (read.getCloseCursorsCount() == 0 && !read.getEndSnapshot()) {
            return;
        }
        Set<Place> places = new LinkedHashSet<>();
        read.getCloseCursorsList().stream()
                .map(cursors::remove)
                .filter(Objects::nonNull)
                .forEach(places::add);
        if (read.getEndSnapshot() && snapshot != null) {
            places.add(snapshot);
            snapshot = null;
        }
        ByteString request = Read.newBuilder()
                .addAllCloseCursors(read.getCloseCursorsList())
                .setEndSnapshot(read.getEndSnapshot())
                .build()
                .toByteString();
        try {
            for (Place place : places) {
                call(Call.newBuilder().setAnyMember(true), request, place);
            }
        } finally {
            places.forEach(this::unpinIfUnused);
        }
    }

    private void unpinIfUnused(@Nullable Place place) {
        if (place != null && !place.equals(snapshot) && !cursors.containsValue(place)) {
            place.pin.release();
        }
    }

    private long serverOf(Place place) {
        return place.server != 0 ? place.server : link.server;
    }

    /** Sends a request, and waits for its response. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // One thread at a time makes calls.
    private Response call(Call.Builder call, ByteString request, Place place) {
        if (request.size() > SqlLimits.REQUEST_BYTES) {
            return new SqlFailure(
                            Failure.Kind.TOO_LARGE,
                            "the statements and their arguments have " + request.size() + " bytes, but one request may"
                                    + " have at most " + SqlLimits.REQUEST_BYTES + ": use smaller values or batches")
                    .rolledBack()
                    .toResponse();
        }
        current = place;
        call.setCaller(caller).setNumber(++number).setServer(serverOf(place)).setRequestBytes(request.size());
        ByteString response = ByteString.EMPTY;
        int sent = 0;
        RetryTimer timer = RetryTimer.current();
        while (true) {
            int to = Math.min(request.size(), sent + link.parts.bytes());
            long startNanos = System.nanoTime();
            call.setRequestOffset(sent).setData(request.substring(sent, to)).setResponseOffset(response.size());
            boolean mayExecute = call.getWrite() && call.getServer() != 0 && to == request.size();
            CallResponse part;
            try {
                part = timer.await(link.send(call, place), this::cancel).getCall();
            } catch (IllegalArgumentException | PaxosException.NotExecuted e) {
                if (to - sent < 2) {
                    throw e;
                }
                link.parts.limitTo((to - sent) / 2);
                continue;
            } catch (PaxosException e) {
                throw failed(e, mayExecute, sent == request.size());
            }
            if (place.server != part.getServer()) { // The request has followed the leader.
                link.server = part.getServer();
            }
            if (part.getStatus() == CallResponse.Status.PENDING) {
                if (to < request.size()) {
                    link.parts.onTransferred(to - sent, System.nanoTime() - startNanos);
                }
                sent = to;
                if (cancelledNumber == number) {
                    cancel(); // The first request may have arrived before the call, or at another member.
                }
                timer.onProgress(part.getStalledMillis());
                if (!call.getWrite() && sent == request.size() && part.getStalledMillis() == 0) {
                    place.stayOn(part.getServer()); // The query is running there.
                }
            } else if (part.getStatus() == CallResponse.Status.DONE) {
                sent = request.size();
                response = response.concat(part.getData());
                if (response.size() >= part.getResponseBytes()) {
                    place.lastServer = part.getServer();
                    if (!call.getWrite()) {
                        place.stayOn(part.getServer());
                    }
                    return decoded(response);
                }
                timer.onProgress(0);
            } else if (call.getServer() == 0) {
                call.setServer(part.getServer());
            } else {
                return mayExecute ? UNKNOWN : LOST;
            }
        }
    }

    private static PaxosException failed(PaxosException e, boolean mayExecute, boolean wasReceived) {
        if (!mayExecute || e.mayHaveBeenApplied() || (e instanceof PaxosException.QueryFailed && !wasReceived)) {
            return e;
        }
        return e instanceof PaxosException.NodeStopped
                ? new PaxosException.NodeStopped(String.valueOf(e.getMessage()), e.getCause(), true)
                : new PaxosException.OutcomeUnknown(
                        "the leader has not responded to the transaction: " + e.getMessage());
    }

    private static Response decoded(ByteString response) {
        try {
            return Response.parseFrom(response);
        } catch (InvalidProtocolBufferException e) {
            throw new PaxosException.OutcomeUnknown("the member's response is malformed: " + e.getMessage());
        }
    }

    @Override
    public void cancel() {
        cancelledNumber = number;
        Place place = current;
        Call.Builder cancel =
                Call.newBuilder().setCaller(caller).setNumber(number).setServer(serverOf(place));
        CompletableFuture<?> unused = link.send(cancel.setCancel(true).setAnyMember(true), place);
    }
}
