package dev.multipaxos.wire.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import dev.multipaxos.wire.Body;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.ServiceId;
import dev.multipaxos.wire.peer.ControlMessage.ServiceRequest;
import dev.multipaxos.wire.peer.ControlMessage.ServiceResponse;
import dev.multipaxos.wire.proto.PeerProto;
import dev.multipaxos.wire.proto.PeerProto.PeerHead;
import dev.multipaxos.wire.proto.PeerProto.ServiceStatus;
import java.io.IOException;

/** Encodes and decodes {@link ServiceRequest} and {@link ServiceResponse} in the headers of frames between members. */
final class ServiceFields {
    private static final Parser<PeerProto.ServiceRequest> REQUEST =
            HeaderFields.parser(PeerProto.ServiceRequest.parser());
    private static final Parser<PeerProto.ServiceResponse> RESPONSE =
            HeaderFields.parser(PeerProto.ServiceResponse.parser());

    private ServiceFields() {}

    static OutgoingHeader of(ServiceRequest request) {
        return new OutgoingHeader(
                PeerHead.SERVICE_REQUEST_FIELD_NUMBER,
                PeerProto.ServiceRequest.newBuilder()
                        .setId(request.id())
                        .setFeed(request.service().equals(ServiceId.FEED))
                        .setBodyBytes(request.payload().length())
                        .build());
    }

    static OutgoingHeader of(ServiceResponse response) {
        ServiceStatus status = switch (response.status()) {
            case OK -> ServiceStatus.SERVICE_STATUS_OK;
            case FAILED -> ServiceStatus.SERVICE_STATUS_FAILED;
            case REDIRECTED -> ServiceStatus.SERVICE_STATUS_REDIRECTED;
            case OVERLOADED -> ServiceStatus.SERVICE_STATUS_OVERLOADED;
        };
        return new OutgoingHeader(
                PeerHead.SERVICE_RESPONSE_FIELD_NUMBER,
                PeerProto.ServiceResponse.newBuilder()
                        .setId(response.id())
                        .setFeed(response.service().equals(ServiceId.FEED))
                        .setBodyBytes(response.payload().length())
                        .setStatus(status)
                        .build());
    }

    private static ServiceId service(boolean isFeed) {
        return isFeed ? ServiceId.FEED : ServiceId.STATE_MACHINE;
    }

    static ServiceRequest readRequest(CodedInputStream in, Body body) throws IOException {
        PeerProto.ServiceRequest request = HeaderFields.readMessage(in, REQUEST);
        return new ServiceRequest(request.getId(), body.take(request.getBodyBytes()), service(request.getFeed()));
    }

    static ServiceResponse readResponse(CodedInputStream in, Body body) throws IOException {
        PeerProto.ServiceResponse response = HeaderFields.readMessage(in, RESPONSE);
        ServiceResponse.Status status = switch (response.getStatus()) {
            case SERVICE_STATUS_OK -> ServiceResponse.Status.OK;
            case SERVICE_STATUS_FAILED -> ServiceResponse.Status.FAILED;
            case SERVICE_STATUS_REDIRECTED -> ServiceResponse.Status.REDIRECTED;
            case SERVICE_STATUS_OVERLOADED -> ServiceResponse.Status.OVERLOADED;
            default ->
                throw HeaderFields.bad("a service response with the unknown status " + response.getStatusValue());
        };
        return new ServiceResponse(
                response.getId(), status, body.take(response.getBodyBytes()), service(response.getFeed()));
    }
}
