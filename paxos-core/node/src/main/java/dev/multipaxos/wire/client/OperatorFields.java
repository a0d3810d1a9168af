package dev.multipaxos.wire.client;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import dev.multipaxos.wire.Body;
import dev.multipaxos.wire.ErrorCode;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.HostRequest;
import dev.multipaxos.wire.peer.OutgoingHeader;
import dev.multipaxos.wire.proto.ClientProto;
import dev.multipaxos.wire.proto.ClientProto.ClientHead;
import java.io.IOException;

/** Encodes and decodes the headers of the messages between an operator and a member. */
final class OperatorFields {
    private static final Parser<ClientProto.AdminRequest> ADMIN_REQUEST =
            HeaderFields.parser(ClientProto.AdminRequest.parser());
    private static final Parser<ClientProto.AdminResponse> ADMIN_RESPONSE =
            HeaderFields.parser(ClientProto.AdminResponse.parser());
    private static final Parser<ClientProto.HostRequest> HOST_REQUEST =
            HeaderFields.parser(ClientProto.HostRequest.parser());

    private OperatorFields() {}

    static OutgoingHeader of(AdminResponse response) {
        return new OutgoingHeader(
                ClientHead.ADMIN_RESPONSE_FIELD_NUMBER,
                ClientProto.AdminResponse.newBuilder()
                        .setId(response.id())
                        .setStatusValue(ClientCodec.toNumber(response.status()))
                        .setBodyBytes(response.body().length())
                        .setSlot(response.slot())
                        .setBytes(response.bytes())
                        .setChecksum(response.checksum())
                        .setErrorCodeValue(response.code().number())
                        .build());
    }

    static AdminRequest readRequest(CodedInputStream in) throws IOException {
        ClientProto.AdminRequest request = HeaderFields.readMessage(in, ADMIN_REQUEST);
        checkTask(request.getTaskValue());
        HeaderFields.notNegative("the id of the new leader", request.getNode());
        HeaderFields.notNegative("a slot", request.getSlot());
        HeaderFields.notNegative("the size of a snapshot", request.getBytes());
        HeaderFields.notNegative("the snapshot offset", request.getOffset());
        HeaderFields.notNegative("the maximum response size", request.getMaxBytes());
        return new AdminRequest(request);
    }

    static HostRequest readHostRequest(CodedInputStream in, Body body) throws IOException {
        ClientProto.HostRequest request = HeaderFields.readMessage(in, HOST_REQUEST);
        checkTask(request.getTaskValue());
        HeaderFields.notNegative("a host", request.getHost());
        HeaderFields.notNegative("the argument of a request", request.getNumber());
        return new HostRequest(request, body.take(request.getBodyBytes()));
    }

    /** Accepts any number that a later version could give to a task. */
    private static void checkTask(int number) throws WireException {
        if (number < 1) {
            throw HeaderFields.unknownKind("task", number);
        }
    }

    static AdminResponse readResponse(CodedInputStream in, Body body) throws IOException {
        ClientProto.AdminResponse response = HeaderFields.readMessage(in, ADMIN_RESPONSE);
        return new AdminResponse(
                response.getId(),
                ClientCodec.fromNumber(response.getStatusValue()),
                HeaderFields.notNegative("a slot", response.getSlot()),
                HeaderFields.notNegative("the size of a snapshot", response.getBytes()),
                response.getChecksum(),
                body.take(response.getBodyBytes()),
                ErrorCode.fromNumber(response.getErrorCodeValue()));
    }
}
