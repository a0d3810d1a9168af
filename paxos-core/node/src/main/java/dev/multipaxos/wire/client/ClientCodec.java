package dev.multipaxos.wire.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.wire.Body;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.HeaderWriter;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.RegisterCodec;
import dev.multipaxos.wire.Values;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.client.ReadTerms.Guarantee;
import dev.multipaxos.wire.peer.OutgoingHeader;
import dev.multipaxos.wire.proto.ClientProto;
import dev.multipaxos.wire.proto.ClientProto.ClientHead;
import dev.multipaxos.wire.proto.MembersProto;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Encodes and decodes frames between a client and a member. A frame is a head followed by a body. The head is a varint
 * length and a {@code ClientHead} message, which the schema defines. The body contains the application's bytes.
 * Stateless and thread-safe.
 */
public final class ClientCodec {
    private static final int VARINT = WireFormat.WIRETYPE_VARINT;
    private static final int DELIMITED = WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final int FIXED64 = WireFormat.WIRETYPE_FIXED64;

    /** The tag of the id in a request that a later version has added. */
    private static final int ID_TAG = 1 << 3 | VARINT;

    private static final Parser<ClientProto.Submit> SUBMIT = HeaderFields.parser(ClientProto.Submit.parser());
    private static final Parser<ClientProto.Query> QUERY = HeaderFields.parser(ClientProto.Query.parser());
    private static final Parser<ClientProto.QueryResult> QUERY_RESULT =
            HeaderFields.parser(ClientProto.QueryResult.parser());

    private static final Parser<MembersProto.Describe> DESCRIBE = HeaderFields.parser(MembersProto.Describe.parser());
    private static final Parser<MembersProto.Description> DESCRIPTION =
            HeaderFields.parser(MembersProto.Description.parser());
    private static final Parser<MembersProto.ChangeRequest> CHANGE_REQUEST =
            HeaderFields.parser(MembersProto.ChangeRequest.parser());
    private static final Parser<MembersProto.Progress> PROGRESS = HeaderFields.parser(MembersProto.Progress.parser());

    private ClientCodec() {}

    /** Encodes the length-prefixed head of a message's frame. */
    public static Bytes head(ClientMessage message) {
        return switch (message) {
            case ClientMessage.Results results -> head(results);
            case ClientMessage.Submit submit ->
                head(new OutgoingHeader(
                        ClientHead.SUBMIT_FIELD_NUMBER,
                        ClientProto.Submit.newBuilder()
                                .setId(submit.id())
                                .setBodyBytes(submit.commands().length())
                                .setTimeoutMillis(submit.timeoutMillis())
                                .setSheds(submit.sheds())
                                .setPriority(submit.isPriority())
                                .build()));
            case ClientMessage.Query query ->
                head(new OutgoingHeader(
                        ClientHead.QUERY_FIELD_NUMBER,
                        (query.isFeed()
                                        ? ClientProto.Query.newBuilder().setFeed(wrapped(query.query()))
                                        : ClientProto.Query.newBuilder()
                                                .setBodyBytes(query.query().length()))
                                .setId(query.id())
                                .setLinearizable(query.terms().guarantee() != Guarantee.LOCAL)
                                .setLease(query.terms().guarantee() == Guarantee.LEASE)
                                .setQuorum(query.terms().guarantee() == Guarantee.QUORUM)
                                .setAfterSlot(query.terms().afterSlot())
                                .setAgeNanos(query.terms().ageNanos())
                                .setKnown(query.known())
                                .build()));
            case ClientMessage.QueryResult result ->
                head(new OutgoingHeader(
                        ClientHead.QUERY_RESULT_FIELD_NUMBER,
                        ClientProto.QueryResult.newBuilder()
                                .setId(result.id())
                                .setBodyBytes(result.payload().length())
                                .setStatusValue(toNumber(result.status()))
                                .setSlot(result.slot())
                                .setErrorCodeValue(result.code().number())
                                .build()));
            case ClientMessage.NotLeader refusal ->
                head(new OutgoingHeader(ClientHead.NOT_LEADER_FIELD_NUMBER, toProto(refusal)));
            case ClientMessage.AdminRequest adminRequest ->
                head(new OutgoingHeader(ClientHead.ADMIN_REQUEST_FIELD_NUMBER, adminRequest.fields()));
            case ClientMessage.AdminResponse response -> head(OperatorFields.of(response));
            case ClientMessage.Routed routed ->
                head(RoutingFields.routed(routed.group(), routed.frame().length()));
            case ClientMessage.Locate locate -> head(RoutingFields.of(locate));
            case ClientMessage.Located response -> head(RoutingFields.of(response));
            case ClientMessage.Named named -> head(RoutingFields.of(named));
            case ClientMessage.Unrouted unrouted -> head(RoutingFields.of(unrouted));
            case ClientMessage.HostRequest request ->
                head(new OutgoingHeader(ClientHead.HOST_REQUEST_FIELD_NUMBER, request.fields()));
            case ClientMessage.Discover request -> head(DiscoveryFields.of(request));
            case ClientMessage.Init request -> head(DiscoveryFields.of(request));
            case ClientMessage.InitState state -> head(DiscoveryFields.of(state));
            case ClientMessage.Discovered discovered -> head(DiscoveryFields.of(discovered.response()));
            case ClientMessage.Describe describe ->
                head(new OutgoingHeader(
                        ClientHead.DESCRIBE_FIELD_NUMBER,
                        MembersProto.Describe.newBuilder().setId(describe.id()).build()));
            case ClientMessage.Description response -> {
                MembersProto.Description.Builder proto = MembersProto.Description.newBuilder()
                        .setId(response.id())
                        .setBootstrapRecord(wrapped(response.bootstrapRecord()))
                        .setNode(response.node())
                        .setLeader(response.leader())
                        .setInstanceId(response.instanceId())
                        .setStale(response.stale())
                        .setRegister(wrapped(RegisterCodec.encode(response.register())));
                response.contacts().forEach(contact -> proto.addContacts(RegisterCodec.toProto(contact)));
                yield head(new OutgoingHeader(ClientHead.DESCRIPTION_FIELD_NUMBER, proto.build()));
            }
            case ClientMessage.ChangeMembers change ->
                head(new OutgoingHeader(
                        ClientHead.CHANGE_REQUEST_FIELD_NUMBER, RegisterCodec.toProto(change.changeRequest())));
            case ClientMessage.ChangeProgress change ->
                head(new OutgoingHeader(ClientHead.PROGRESS_FIELD_NUMBER, RegisterCodec.toProto(change.progress())));
        };
    }

    /** Encodes an instance of a generated Protocol Buffers class as a length-prefixed head. */
    static Bytes head(OutgoingHeader content) {
        HeaderWriter out = new HeaderWriter();
        content.writeTo(out);
        return out.finish();
    }

    /**
     * Wraps a frame in a {@link ClientMessage.Routed} without copying its body.
     *
     * @param group the group that sends or receives the frame
     * @param head the head of the inner frame
     * @param body the body of the inner frame
     * @return the bytes to send before that body
     */
    public static Bytes routedHead(int group, Bytes head, Bytes body) {
        return HeaderFields.concatenated(
                List.of(head(RoutingFields.routed(group, head.length() + body.length())), head));
    }

    /** {@return the complete frame of a message} The body is copied. */
    public static Bytes frame(ClientMessage message) {
        return HeaderFields.concatenated(List.of(head(message), body(message)));
    }

    /**
     * Returns the body of a message's frame.
     *
     * @return the message's commands, query, result or other data, which are not copied. For {@link
     *     ClientMessage.Results}, the body is the concatenated payloads, which are copied if there are several. The
     *     result is empty if the message has no body
     */
    public static Bytes body(ClientMessage message) {
        return switch (message) {
            case ClientMessage.Submit submit -> submit.commands();
            case ClientMessage.Query query -> query.isFeed() ? Bytes.EMPTY : query.query();
            case ClientMessage.Results results ->
                HeaderFields.concatenated(results.results().stream()
                        .map(ClientMessage.Result::payload)
                        .toList());
            case ClientMessage.QueryResult result -> result.payload();
            case ClientMessage.AdminResponse response -> response.body();
            case ClientMessage.Routed routed -> routed.frame();
            case ClientMessage.HostRequest request -> request.body();
            case ClientMessage.Named named -> named.frame();
            default -> Bytes.EMPTY;
        };
    }

    /**
     * Decodes a frame. Commands, queries and results are slices of the frame, not copies. Commands are not checked
     * against the layout of {@link Commands}.
     *
     * @param frame an untrusted head and body
     * @throws UnknownMessageException if the frame is well formed, but its message is of an unknown kind
     * @throws WireException if the frame is invalid
     */
    public static ClientMessage decode(Bytes frame) throws WireException {
        try {
            CodedInputStream in = CodedInputStream.newInstance(frame.array(), frame.offset(), frame.length());
            Body body = Body.afterHeader(frame, in);
            ClientMessage message = null;
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                int kind = HeaderFields.kind(tag);
                if (kind == 0) {
                    HeaderFields.skip(in, tag);
                } else if (message == null) {
                    message = read(kind, in, body);
                } else {
                    throw HeaderFields.bad("a frame with two messages");
                }
            }
            in.checkLastTagWas(0);
            body.end();
            if (message == null) {
                throw HeaderFields.bad("a frame without a message");
            }
            return message;
        } catch (IOException e) {
            throw HeaderFields.invalid("frame between client and member", e);
        }
    }

    private static Bytes head(ClientMessage.Results results) {
        ResultsWriter writer = new ResultsWriter();
        for (ClientMessage.Result result : results.results()) {
            writer.add(result.session(), result.sequence(), result.status(), result.payload());
        }
        writer.slot(results.slot());
        return writer.head();
    }

    private static ByteString wrapped(Bytes bytes) {
        return UnsafeByteOperations.unsafeWrap(bytes.array(), bytes.offset(), bytes.length());
    }

    private static MessageLite toProto(ClientMessage.NotLeader refusal) {
        ClientProto.NotLeader.Builder proto = ClientProto.NotLeader.newBuilder()
                .setId(refusal.id())
                .setLeader(refusal.leader())
                .setDiskFull(refusal.diskFull());
        refusal.members().forEach((node, address) -> proto.addMembers(Values.toProto(node, address)));
        return proto.build();
    }

    private static ClientMessage read(int kind, CodedInputStream in, Body body) throws IOException {
        switch (kind) {
            case ClientHead.SUBMIT_FIELD_NUMBER -> {
                ClientProto.Submit submit = HeaderFields.readMessage(in, SUBMIT);
                return new ClientMessage.Submit(
                        submit.getId(),
                        body.take(submit.getBodyBytes()),
                        (int) HeaderFields.notNegative("the timeout", submit.getTimeoutMillis()),
                        submit.getSheds(),
                        submit.getPriority());
            }
            case ClientHead.QUERY_FIELD_NUMBER -> {
                ClientProto.Query query = HeaderFields.readMessage(in, QUERY);
                return new ClientMessage.Query(
                        query.getId(),
                        new ReadTerms(
                                guarantee(query),
                                HeaderFields.notNegative("the minimum slot of a query", query.getAfterSlot()),
                                HeaderFields.notNegative("the maximum staleness", query.getAgeNanos())),
                        query.getKnown(),
                        query.hasFeed() ? Bytes.wrap(query.getFeed().toByteArray()) : body.take(query.getBodyBytes()),
                        query.hasFeed());
            }
            case ClientHead.RESULTS_FIELD_NUMBER -> {
                return results(in, body);
            }
            case ClientHead.QUERY_RESULT_FIELD_NUMBER -> {
                ClientProto.QueryResult result = HeaderFields.readMessage(in, QUERY_RESULT);
                return new ClientMessage.QueryResult(
                        result.getId(),
                        fromNumber(result.getStatusValue()),
                        body.take(result.getBodyBytes()),
                        HeaderFields.notNegative("the slot of a response", result.getSlot()),
                        ErrorCode.fromNumber(result.getErrorCodeValue()));
            }
            case ClientHead.NOT_LEADER_FIELD_NUMBER -> {
                return notLeader(in);
            }
            case ClientHead.ROUTED_FIELD_NUMBER -> {
                return RoutingFields.readRouted(in, body);
            }
            case ClientHead.LOCATE_FIELD_NUMBER -> {
                return RoutingFields.readLocate(in);
            }
            case ClientHead.LOCATED_FIELD_NUMBER -> {
                return RoutingFields.readLocated(in);
            }
            case ClientHead.NAMED_FIELD_NUMBER -> {
                return RoutingFields.readNamed(in, body);
            }
            case ClientHead.UNROUTED_FIELD_NUMBER -> {
                return RoutingFields.readUnrouted(in);
            }
            case ClientHead.HOST_REQUEST_FIELD_NUMBER -> {
                return OperatorFields.readHostRequest(in, body);
            }
            case ClientHead.ADMIN_REQUEST_FIELD_NUMBER -> {
                return OperatorFields.readRequest(in);
            }
            case ClientHead.ADMIN_RESPONSE_FIELD_NUMBER -> {
                return OperatorFields.readResponse(in, body);
            }
            default -> {
                return readOfMembers(kind, in);
            }
        }
    }

    private static Guarantee guarantee(ClientProto.Query query) {
        if (!query.getLinearizable()) {
            return Guarantee.LOCAL;
        } else if (query.getQuorum()) {
            return Guarantee.QUORUM;
        }
        return query.getLease() ? Guarantee.LEASE : Guarantee.LINEARIZABLE;
    }

    private static ClientMessage readOfMembers(int kind, CodedInputStream in) throws IOException {
        switch (kind) {
            case ClientHead.DESCRIBE_FIELD_NUMBER -> {
                MembersProto.Describe request = HeaderFields.readMessage(in, DESCRIBE);
                return request.hasDiscover()
                        ? DiscoveryFields.request(request.getDiscover())
                        : new ClientMessage.Describe(request.getId());
            }
            case ClientHead.DISCOVERED_FIELD_NUMBER -> {
                return DiscoveryFields.readResponse(in);
            }
            case ClientHead.DESCRIPTION_FIELD_NUMBER -> {
                MembersProto.Description response = HeaderFields.readMessage(in, DESCRIPTION);
                return new ClientMessage.Description(
                        response.getId(),
                        Bytes.wrap(response.getBootstrapRecord().toByteArray()),
                        HeaderFields.node("the responding member", response.getNode()),
                        RegisterCodec.decode(Bytes.wrap(response.getRegister().toByteArray())),
                        RegisterCodec.contacts(response.getContactsList()),
                        (int) HeaderFields.notNegative("the leader's id", response.getLeader()),
                        response.getInstanceId(),
                        response.getStale());
            }
            case ClientHead.CHANGE_REQUEST_FIELD_NUMBER -> {
                return new ClientMessage.ChangeMembers(
                        RegisterCodec.changeRequest(HeaderFields.readMessage(in, CHANGE_REQUEST)));
            }
            case ClientHead.PROGRESS_FIELD_NUMBER -> {
                return new ClientMessage.ChangeProgress(RegisterCodec.progress(HeaderFields.readMessage(in, PROGRESS)));
            }
            default -> throw new UnknownMessageException(kind, readUnknownId(in));
        }
    }

    /** Checks the rest of a head whose message is of an unknown kind. {@return the id in the message, or 0} */
    private static long readUnknownId(CodedInputStream in) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        long id = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag == ID_TAG) {
                id = in.readInt64();
            } else {
                HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (HeaderFields.kind(tag) != 0) {
                throw HeaderFields.bad("a frame with two messages");
            }
            HeaderFields.skip(in, tag);
        }
        return id;
    }

    // Results and addresses are decoded by hand, so that each is validated before the next is allocated.

    private static ClientMessage results(CodedInputStream in, Body body) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        List<ClientMessage.Result> results = new ArrayList<>();
        long slot = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            if (tag == (ClientProto.Results.RESULTS_FIELD_NUMBER << 3 | DELIMITED)) {
                results.add(result(in, body));
            } else if (tag == (ClientProto.Results.SLOT_FIELD_NUMBER << 3 | VARINT)) {
                slot = HeaderFields.notNegative("the slot of a response", in.readInt64());
            } else {
                HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        return new ClientMessage.Results(results, slot);
    }

    private static ClientMessage.Result result(CodedInputStream in, Body body) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        long session = 0;
        long sequence = 0;
        int status = 0;
        int bodyBytes = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case ClientProto.Result.SESSION_FIELD_NUMBER << 3 | FIXED64 -> session = in.readFixed64();
                case ClientProto.Result.SEQUENCE_FIELD_NUMBER << 3 | VARINT -> sequence = in.readInt64();
                case ClientProto.Result.STATUS_FIELD_NUMBER << 3 | VARINT -> status = in.readEnum();
                case ClientProto.Result.BODY_BYTES_FIELD_NUMBER << 3 | VARINT -> bodyBytes = in.readInt32();
                default -> HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        return new ClientMessage.Result(
                session, HeaderFields.notNegative("a sequence", sequence), fromNumber(status), body.take(bodyBytes));
    }

    private static ClientMessage notLeader(CodedInputStream in) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        long id = 0;
        int leader = 0;
        Map<Integer, String> members = new HashMap<>();
        String diskFull = "";
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case ClientProto.NotLeader.ID_FIELD_NUMBER << 3 | VARINT -> id = in.readInt64();
                case ClientProto.NotLeader.LEADER_FIELD_NUMBER << 3 | VARINT -> leader = in.readInt32();
                case ClientProto.NotLeader.MEMBERS_FIELD_NUMBER << 3 | DELIMITED -> {
                    BootstrapConfig.InitialMember member = Values.readAddress(in);
                    members.put(member.node(), member.address());
                    if (members.size() > Configuration.MEMBERS_MAX) {
                        throw HeaderFields.bad("more than " + Configuration.MEMBERS_MAX + " members");
                    }
                }
                case ClientProto.NotLeader.DISK_FULL_FIELD_NUMBER << 3 | DELIMITED ->
                    diskFull = PeerText.oneLine(in.readStringRequireUtf8());
                default -> HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        return new ClientMessage.NotLeader(
                id, (int) HeaderFields.notNegative("the leader's id", leader), members, diskFull);
    }

    static int toNumber(Status status) {
        return switch (status) {
            case OK -> ClientProto.Status.STATUS_OK_VALUE;
            case OVERLOADED -> ClientProto.Status.STATUS_OVERLOADED_VALUE;
            case OUTSIDE_WINDOW -> ClientProto.Status.STATUS_OUTSIDE_WINDOW_VALUE;
            case SESSION_EXPIRED -> ClientProto.Status.STATUS_SESSION_EXPIRED_VALUE;
            case ALREADY_ACKNOWLEDGED -> ClientProto.Status.STATUS_ALREADY_ACKNOWLEDGED_VALUE;
            case UNKNOWN -> ClientProto.Status.STATUS_UNKNOWN_VALUE;
            case QUERY_FAILED -> ClientProto.Status.STATUS_QUERY_FAILED_VALUE;
            case STOPPED -> ClientProto.Status.STATUS_STOPPED_VALUE;
            case REFUSED -> ClientProto.Status.STATUS_REFUSED_VALUE;
        };
    }

    static Status fromNumber(int number) throws WireException {
        return switch (number) {
            case ClientProto.Status.STATUS_OK_VALUE -> Status.OK;
            case ClientProto.Status.STATUS_OVERLOADED_VALUE -> Status.OVERLOADED;
            case ClientProto.Status.STATUS_OUTSIDE_WINDOW_VALUE -> Status.OUTSIDE_WINDOW;
            case ClientProto.Status.STATUS_SESSION_EXPIRED_VALUE -> Status.SESSION_EXPIRED;
            case ClientProto.Status.STATUS_ALREADY_ACKNOWLEDGED_VALUE -> Status.ALREADY_ACKNOWLEDGED;
            case ClientProto.Status.STATUS_UNKNOWN_VALUE -> Status.UNKNOWN;
            case ClientProto.Status.STATUS_QUERY_FAILED_VALUE -> Status.QUERY_FAILED;
            case ClientProto.Status.STATUS_STOPPED_VALUE -> Status.STOPPED;
            case ClientProto.Status.STATUS_REFUSED_VALUE -> Status.REFUSED;
            default -> throw HeaderFields.unknownKind("status", number);
        };
    }
}
