package dev.multipaxos.wire.client;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import dev.multipaxos.wire.Body;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientMessage.AdminRequest;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.Lease;
import dev.multipaxos.wire.client.ClientMessage.Task;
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

    private OperatorFields() {}

    static OutgoingHeader of(AdminRequest request) {
        return new OutgoingHeader(
                ClientHead.ADMIN_REQUEST_FIELD_NUMBER,
                ClientProto.AdminRequest.newBuilder()
                        .setId(request.id())
                        .setTaskValue(toNumber(request.task()))
                        .setNode(request.node())
                        .setSlot(request.slot())
                        .setBytes(request.bytes())
                        .setChecksum(request.checksum())
                        .setOffset(request.offset())
                        .setMaxBytes(request.maxBytes())
                        .setReadIndex(request.task() == Task.READ_INDEX)
                        .setLease(request.lease().id())
                        .setLeaseHoldsLog(request.lease().holdsLog())
                        .setLeaseEnds(request.task() == Task.END_LEASE)
                        .build());
    }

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
                        .build());
    }

    static AdminRequest readRequest(CodedInputStream in) throws IOException {
        ClientProto.AdminRequest request = HeaderFields.readMessage(in, ADMIN_REQUEST);
        return new AdminRequest(
                request.getId(),
                task(request),
                (int) HeaderFields.notNegative("the id of the new leader", request.getNode()),
                HeaderFields.notNegative("a slot", request.getSlot()),
                HeaderFields.notNegative("the size of a snapshot", request.getBytes()),
                request.getChecksum(),
                HeaderFields.notNegative("the snapshot offset", request.getOffset()),
                (int) HeaderFields.notNegative("the maximum response size", request.getMaxBytes()),
                new Lease(request.getLease(), request.getLeaseHoldsLog()));
    }

    static AdminResponse readResponse(CodedInputStream in, Body body) throws IOException {
        ClientProto.AdminResponse response = HeaderFields.readMessage(in, ADMIN_RESPONSE);
        return new AdminResponse(
                response.getId(),
                ClientCodec.fromNumber(response.getStatusValue()),
                HeaderFields.notNegative("a slot", response.getSlot()),
                HeaderFields.notNegative("the size of a snapshot", response.getBytes()),
                response.getChecksum(),
                body.take(response.getBodyBytes()));
    }

    private static int toNumber(Task task) {
        return switch (task) {
            case STATUS, READ_INDEX, RENEW_LEASE, END_LEASE -> ClientProto.Task.TASK_STATUS_VALUE;
            case TRANSFER_LEADERSHIP -> ClientProto.Task.TASK_TRANSFER_LEADERSHIP_VALUE;
            case SNAPSHOT -> ClientProto.Task.TASK_SNAPSHOT_VALUE;
            case SNAPSHOT_PART -> ClientProto.Task.TASK_SNAPSHOT_PART_VALUE;
            case LOG -> ClientProto.Task.TASK_LOG_VALUE;
            case ROTATE_KEYS -> ClientProto.Task.TASK_ROTATE_KEYS_VALUE;
        };
    }

    /** {@return the task of a request that earlier versions treat as a request for the status} */
    private static Task flaggedTask(ClientProto.AdminRequest request) {
        if (request.getLease() != 0) {
            return request.getLeaseEnds() ? Task.END_LEASE : Task.RENEW_LEASE;
        }
        return request.getReadIndex() ? Task.READ_INDEX : Task.STATUS;
    }

    private static Task task(ClientProto.AdminRequest request) throws WireException {
        int number = request.getTaskValue();
        return switch (number) {
            case ClientProto.Task.TASK_STATUS_VALUE -> flaggedTask(request);
            case ClientProto.Task.TASK_TRANSFER_LEADERSHIP_VALUE -> Task.TRANSFER_LEADERSHIP;
            case ClientProto.Task.TASK_SNAPSHOT_VALUE -> Task.SNAPSHOT;
            case ClientProto.Task.TASK_SNAPSHOT_PART_VALUE -> Task.SNAPSHOT_PART;
            case ClientProto.Task.TASK_LOG_VALUE -> Task.LOG;
            case ClientProto.Task.TASK_ROTATE_KEYS_VALUE -> Task.ROTATE_KEYS;
            default -> throw HeaderFields.unknownKind("task", number);
        };
    }
}
