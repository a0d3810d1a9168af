package dev.multipaxos.wire.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import dev.multipaxos.wire.Body;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.peer.ControlMessage.Probe;
import dev.multipaxos.wire.peer.ControlMessage.ResponsePending;
import dev.multipaxos.wire.proto.PeerProto;
import dev.multipaxos.wire.proto.PeerProto.PeerHead;
import java.io.IOException;

/** Encodes and decodes the messages of flow control in the headers of frames between members. */
final class LinkFields {
    private static final Parser<PeerProto.Probe> PROBE = HeaderFields.parser(PeerProto.Probe.parser());

    private LinkFields() {}

    static OutgoingHeader of(Probe probe) {
        return new OutgoingHeader(
                PeerHead.PROBE_FIELD_NUMBER,
                PeerProto.Probe.newBuilder()
                        .setSentNanos(probe.sentNanos())
                        .setIsLong(probe.isLong())
                        .setIsResponse(probe.isResponse())
                        .setWriteNanos(probe.writeNanos())
                        .setCannotVote(probe.votes().cannotVote())
                        .addAllVoters(probe.votes().voters())
                        .addAllStalledGroups(probe.votes().stalledGroups())
                        .build());
    }

    static OutgoingHeader of(ResponsePending pending) {
        return new OutgoingHeader(
                PeerHead.RESPONSE_PENDING_FIELD_NUMBER,
                PeerProto.ResponsePending.newBuilder()
                        .setIsPromise(pending.isPromise())
                        .build());
    }

    static Probe readProbe(CodedInputStream in, Body body) throws IOException {
        PeerProto.Probe proto = HeaderFields.readMessage(in, PROBE);
        Probe probe = new Probe(
                proto.getSentNanos(),
                proto.getIsLong(),
                proto.getIsResponse(),
                HeaderFields.notNegative("the duration of a write", proto.getWriteNanos()),
                new Probe.Votes(proto.getCannotVote(), proto.getVotersList(), proto.getStalledGroupsList()));
        body.take(probe.body().length());
        return probe;
    }

    static ResponsePending readResponsePending(CodedInputStream in) throws IOException {
        return new ResponsePending(HeaderFields.readGenerated(in, PeerProto.ResponsePending.parser())
                .getIsPromise());
    }
}
