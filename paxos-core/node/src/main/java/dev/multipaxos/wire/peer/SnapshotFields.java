package dev.multipaxos.wire.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Body;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage.SnapshotId;
import dev.multipaxos.wire.proto.PeerProto;
import dev.multipaxos.wire.proto.PeerProto.PeerHead;
import java.io.IOException;

/** Encodes and decodes the snapshot transfer messages in the headers of frames between members. */
final class SnapshotFields {
    private static final Parser<PeerProto.SnapshotOffer> OFFER = HeaderFields.parser(PeerProto.SnapshotOffer.parser());
    private static final Parser<PeerProto.SnapshotRequest> REQUEST =
            HeaderFields.parser(PeerProto.SnapshotRequest.parser());
    private static final Parser<PeerProto.SnapshotChunk> CHUNK = HeaderFields.parser(PeerProto.SnapshotChunk.parser());
    private static final Parser<PeerProto.SnapshotGone> GONE = HeaderFields.parser(PeerProto.SnapshotGone.parser());
    private static final Parser<PeerProto.SnapshotWanted> WANTED =
            HeaderFields.parser(PeerProto.SnapshotWanted.parser());

    private SnapshotFields() {}

    static OutgoingHeader of(ControlMessage.SnapshotMessage message) {
        return switch (message) {
            case ControlMessage.SnapshotOffer offer ->
                new OutgoingHeader(
                        PeerHead.SNAPSHOT_OFFER_FIELD_NUMBER,
                        PeerProto.SnapshotOffer.newBuilder()
                                .setId(toProto(offer.id()))
                                .build());
            case ControlMessage.SnapshotRequest request ->
                new OutgoingHeader(
                        PeerHead.SNAPSHOT_REQUEST_FIELD_NUMBER,
                        PeerProto.SnapshotRequest.newBuilder()
                                .setId(toProto(request.id()))
                                .setOffset(request.offset())
                                .setMaxBytes(request.maxBytes())
                                .build());
            case ControlMessage.SnapshotChunk chunk ->
                new OutgoingHeader(
                        PeerHead.SNAPSHOT_CHUNK_FIELD_NUMBER,
                        PeerProto.SnapshotChunk.newBuilder()
                                .setId(toProto(chunk.id()))
                                .setOffset(chunk.offset())
                                .setBodyBytes(chunk.bytes().length())
                                .build());
            case ControlMessage.SnapshotGone gone ->
                new OutgoingHeader(
                        PeerHead.SNAPSHOT_GONE_FIELD_NUMBER,
                        PeerProto.SnapshotGone.newBuilder()
                                .setId(toProto(gone.id()))
                                .build());
            case ControlMessage.SnapshotWanted wanted ->
                new OutgoingHeader(
                        PeerHead.SNAPSHOT_WANTED_FIELD_NUMBER,
                        PeerProto.SnapshotWanted.newBuilder()
                                .setFromSlot(wanted.fromSlot())
                                .build());
        };
    }

    static ControlMessage read(int kind, CodedInputStream in, Body body) throws IOException {
        switch (kind) {
            case PeerHead.SNAPSHOT_OFFER_FIELD_NUMBER -> {
                return new ControlMessage.SnapshotOffer(
                        id(HeaderFields.readMessage(in, OFFER).getId()));
            }
            case PeerHead.SNAPSHOT_REQUEST_FIELD_NUMBER -> {
                PeerProto.SnapshotRequest request = HeaderFields.readMessage(in, REQUEST);
                SnapshotId id = id(request.getId());
                int maxBytes =
                        (int) HeaderFields.notNegative("the requested snapshot chunk size", request.getMaxBytes());
                return new ControlMessage.SnapshotRequest(id, offset(id, request.getOffset(), 0), maxBytes);
            }
            case PeerHead.SNAPSHOT_CHUNK_FIELD_NUMBER -> {
                PeerProto.SnapshotChunk chunk = HeaderFields.readMessage(in, CHUNK);
                SnapshotId id = id(chunk.getId());
                Bytes part = body.take(chunk.getBodyBytes());
                return new ControlMessage.SnapshotChunk(id, offset(id, chunk.getOffset(), part.length()), part);
            }
            case PeerHead.SNAPSHOT_GONE_FIELD_NUMBER -> {
                return new ControlMessage.SnapshotGone(
                        id(HeaderFields.readMessage(in, GONE).getId()));
            }
            case PeerHead.SNAPSHOT_WANTED_FIELD_NUMBER -> {
                return new ControlMessage.SnapshotWanted(
                        HeaderFields.slot(HeaderFields.readMessage(in, WANTED).getFromSlot()));
            }
            default -> throw HeaderFields.unknownKind("message", kind);
        }
    }

    private static PeerProto.SnapshotId toProto(SnapshotId id) {
        return PeerProto.SnapshotId.newBuilder()
                .setSlot(id.slot())
                .setBytes(id.bytes())
                .setChecksum(id.checksum())
                .build();
    }

    private static SnapshotId id(PeerProto.SnapshotId id) throws WireException {
        return new SnapshotId(
                HeaderFields.slot(id.getSlot()),
                HeaderFields.notNegative("the size of a snapshot", id.getBytes()),
                id.getChecksum());
    }

    private static long offset(SnapshotId id, long offset, int length) throws WireException {
        if (offset < 0 || offset > id.bytes() - length) {
            throw HeaderFields.bad(length + " bytes at " + offset + " of a snapshot of " + id.bytes());
        }
        return offset;
    }
}
