package dev.multipaxos.wire.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Body;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.HistoryDigest;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.RegisterCodec;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.MembersProto;
import dev.multipaxos.wire.proto.PeerProto;
import dev.multipaxos.wire.proto.PeerProto.PeerHead;
import java.io.IOException;
import java.util.OptionalLong;

/**
 * Encodes and decodes {@link ControlMessage} messages in the headers of frames between members. {@link SnapshotFields}
 * handles the snapshot transfer messages.
 */
final class ControlMessageFields {

    private ControlMessageFields() {}

    static OutgoingHeader of(ControlMessage controlMessage) {
        return switch (controlMessage) {
            case ControlMessage.Forward forward ->
                new OutgoingHeader(
                        PeerHead.FORWARD_FIELD_NUMBER,
                        PeerProto.Forward.newBuilder()
                                .setId(forward.id())
                                .setBodyBytes(forward.commands().length())
                                .setTimeoutMillis(forward.timeoutMillis())
                                .setSheds(forward.sheds())
                                .setPriority(forward.isPriority())
                                .build());
            case ControlMessage.ForwardReceipt receipt ->
                new OutgoingHeader(
                        PeerHead.FORWARD_RECEIPT_FIELD_NUMBER,
                        PeerProto.ForwardReceipt.newBuilder()
                                .setId(receipt.id())
                                .setFirstRefused(receipt.firstRefused())
                                .setLastRefused(receipt.lastRefused())
                                .build());
            case ControlMessage.Fitness report -> FitnessFields.of(report);
            case ControlMessage.Probe probe -> LinkFields.of(probe);
            case ControlMessage.PinRequest _ ->
                new OutgoingHeader(PeerHead.PIN_REQUEST_FIELD_NUMBER, PeerProto.PinRequest.getDefaultInstance());
            case ControlMessage.PinReply reply ->
                new OutgoingHeader(
                        PeerHead.PIN_REPLY_FIELD_NUMBER,
                        PeerProto.PinReply.newBuilder()
                                .setStorageId(reply.storageId())
                                .build());
            case ControlMessage.Addresses addresses -> {
                MembersProto.Contacts.Builder known = MembersProto.Contacts.newBuilder();
                for (Contact contact : addresses.contacts()) {
                    known.addContacts(RegisterCodec.toProto(contact));
                }
                yield new OutgoingHeader(PeerHead.CONTACTS_FIELD_NUMBER, known.build());
            }
            case ControlMessage.ForwardRefused refused ->
                new OutgoingHeader(
                        PeerHead.FORWARD_REFUSED_FIELD_NUMBER,
                        PeerProto.ForwardRefused.newBuilder()
                                .setId(refused.id())
                                .setOverloaded(refused.overloaded())
                                .setLeader(refused.leader())
                                .build());
            case ControlMessage.CommandRefused refused ->
                new OutgoingHeader(
                        PeerHead.FORWARD_REFUSED_FIELD_NUMBER,
                        PeerProto.ForwardRefused.newBuilder()
                                .setId(-refused.forward())
                                .setSession(refused.session())
                                .setSequence(refused.sequence())
                                .setWhy(refused.why())
                                .build());
            case ControlMessage.ReadIndex readIndex ->
                new OutgoingHeader(
                        PeerHead.READ_INDEX_FIELD_NUMBER,
                        PeerProto.ReadIndex.newBuilder().setId(readIndex.id()).build());
            case ControlMessage.ReadIndexReply reply ->
                new OutgoingHeader(
                        PeerHead.READ_INDEX_REPLY_FIELD_NUMBER,
                        PeerProto.ReadIndexReply.newBuilder()
                                .setId(reply.id())
                                .setReady(reply.ready())
                                .setSlot(reply.slot())
                                .setLeader(reply.leader())
                                .build());
            case ControlMessage.TransferLeadership wanted ->
                new OutgoingHeader(
                        PeerHead.TRANSFER_LEADERSHIP_FIELD_NUMBER,
                        PeerProto.TransferLeadership.newBuilder()
                                .setTo(wanted.to())
                                .build());
            case ControlMessage.TransferLeadershipRefused refused ->
                new OutgoingHeader(
                        PeerHead.TRANSFER_LEADERSHIP_REFUSED_FIELD_NUMBER,
                        PeerProto.TransferLeadershipRefused.newBuilder()
                                .setTo(refused.to())
                                .setWhy(refused.why())
                                .build());
            case ControlMessage.ServiceRequest request -> ServiceFields.of(request);
            case ControlMessage.ServiceResponse response -> ServiceFields.of(response);
            case ControlMessage.ResponsePending pending -> LinkFields.of(pending);
            case ControlMessage.DiskFull full ->
                new OutgoingHeader(
                        PeerHead.DISK_FULL_FIELD_NUMBER,
                        PeerProto.DiskFull.newBuilder()
                                .setWhy(full.why())
                                .setUsableBytes(full.usableBytes())
                                .setLow(full.isLow())
                                .build());
            case ControlMessage.ReplicaDigest digest ->
                new OutgoingHeader(
                        PeerHead.REPLICA_DIGEST_FIELD_NUMBER,
                        PeerProto.ReplicaDigest.newBuilder()
                                .setUpTo(digest.upTo())
                                .setProgram(digest.program())
                                .setCommands(digest.commands())
                                .setResults(digest.results())
                                .setResultsFormat(digest.resultsFormat())
                                .setMarks(ByteString.copyFrom(digest.marks().toArray()))
                                .setHasState(digest.state().isPresent())
                                .setState(digest.state().orElse(0))
                                .setHistoryFrom(digest.history().from())
                                .setHistory(digest.history().hash())
                                .setWantsResponse(digest.wantsResponse())
                                .build());
            case ControlMessage.ChangeMembers change ->
                new OutgoingHeader(PeerHead.CHANGE_REQUEST_FIELD_NUMBER, RegisterCodec.toProto(change.changeRequest()));
            case ControlMessage.ChangeProgress change ->
                new OutgoingHeader(PeerHead.PROGRESS_FIELD_NUMBER, RegisterCodec.toProto(change.progress()));
            case ControlMessage.SnapshotMessage transfer -> SnapshotFields.of(transfer);
        };
    }

    static ControlMessage read(int kind, CodedInputStream in, Body body) throws IOException {
        switch (kind) {
            case PeerHead.FORWARD_FIELD_NUMBER -> {
                PeerProto.Forward forward = HeaderFields.readGenerated(in, PeerProto.Forward.parser());
                return new ControlMessage.Forward(
                        forward.getId(),
                        body.take(forward.getBodyBytes()),
                        (int) HeaderFields.notNegative("a timeout", forward.getTimeoutMillis()),
                        forward.getSheds(),
                        forward.getPriority());
            }
            case PeerHead.FORWARD_RECEIPT_FIELD_NUMBER -> {
                PeerProto.ForwardReceipt receipt = HeaderFields.readGenerated(in, PeerProto.ForwardReceipt.parser());
                return new ControlMessage.ForwardReceipt(
                        receipt.getId(),
                        HeaderFields.notNegative("a sequence", receipt.getFirstRefused()),
                        HeaderFields.notNegative("a sequence", receipt.getLastRefused()));
            }
            case PeerHead.FORWARD_REFUSED_FIELD_NUMBER -> {
                PeerProto.ForwardRefused refused = HeaderFields.readGenerated(in, PeerProto.ForwardRefused.parser());
                if (refused.getSequence() != 0) {
                    return new ControlMessage.CommandRefused(
                            -refused.getId(),
                            refused.getSession(),
                            HeaderFields.notNegative("a sequence", refused.getSequence()),
                            PeerText.oneLine(refused.getWhy()));
                }
                return new ControlMessage.ForwardRefused(
                        refused.getId(), refused.getOverloaded(), leader(refused.getLeader()));
            }
            case PeerHead.READ_INDEX_FIELD_NUMBER -> {
                return new ControlMessage.ReadIndex(HeaderFields.readGenerated(in, PeerProto.ReadIndex.parser())
                        .getId());
            }
            case PeerHead.READ_INDEX_REPLY_FIELD_NUMBER -> {
                PeerProto.ReadIndexReply reply = HeaderFields.readGenerated(in, PeerProto.ReadIndexReply.parser());
                return new ControlMessage.ReadIndexReply(
                        reply.getId(),
                        reply.getReady(),
                        HeaderFields.notNegative("the slot to read after", reply.getSlot()),
                        leader(reply.getLeader()));
            }
            case PeerHead.TRANSFER_LEADERSHIP_FIELD_NUMBER -> {
                return new ControlMessage.TransferLeadership(
                        leader(HeaderFields.readGenerated(in, PeerProto.TransferLeadership.parser())
                                .getTo()));
            }
            case PeerHead.TRANSFER_LEADERSHIP_REFUSED_FIELD_NUMBER -> {
                PeerProto.TransferLeadershipRefused refused =
                        HeaderFields.readGenerated(in, PeerProto.TransferLeadershipRefused.parser());
                return new ControlMessage.TransferLeadershipRefused(
                        leader(refused.getTo()), PeerText.oneLine(refused.getWhy()));
            }
            case PeerHead.DISK_FULL_FIELD_NUMBER -> {
                PeerProto.DiskFull full = HeaderFields.readGenerated(in, PeerProto.DiskFull.parser());
                return new ControlMessage.DiskFull(
                        PeerText.oneLine(full.getWhy()),
                        HeaderFields.notNegative("the free space", full.getUsableBytes()),
                        full.getLow());
            }
            case PeerHead.REPLICA_DIGEST_FIELD_NUMBER -> {
                return digest(HeaderFields.readGenerated(in, PeerProto.ReplicaDigest.parser()));
            }
            case PeerHead.PIN_REQUEST_FIELD_NUMBER -> {
                HeaderFields.readGenerated(in, PeerProto.PinRequest.parser());
                return new ControlMessage.PinRequest();
            }
            case PeerHead.PIN_REPLY_FIELD_NUMBER -> {
                return new ControlMessage.PinReply(HeaderFields.readGenerated(in, PeerProto.PinReply.parser())
                        .getStorageId());
            }
            case PeerHead.CONTACTS_FIELD_NUMBER -> {
                int outer = HeaderFields.enterMessage(in);
                ControlMessage.Addresses addresses = new ControlMessage.Addresses(RegisterCodec.readContacts(in));
                HeaderFields.endMessage(in, outer);
                return addresses;
            }
            case PeerHead.CHANGE_REQUEST_FIELD_NUMBER -> {
                return new ControlMessage.ChangeMembers(RegisterCodec.changeRequest(
                        HeaderFields.readGenerated(in, MembersProto.ChangeRequest.parser())));
            }
            case PeerHead.PROGRESS_FIELD_NUMBER -> {
                return new ControlMessage.ChangeProgress(
                        RegisterCodec.progress(HeaderFields.readGenerated(in, MembersProto.Progress.parser())));
            }
            case PeerHead.FITNESS_FIELD_NUMBER -> {
                return FitnessFields.read(in);
            }
            case PeerHead.PROBE_FIELD_NUMBER -> {
                return LinkFields.readProbe(in, body);
            }
            case PeerHead.RESPONSE_PENDING_FIELD_NUMBER -> {
                return LinkFields.readResponsePending(in);
            }
            case PeerHead.SERVICE_REQUEST_FIELD_NUMBER -> {
                return ServiceFields.readRequest(in, body);
            }
            case PeerHead.SERVICE_RESPONSE_FIELD_NUMBER -> {
                return ServiceFields.readResponse(in, body);
            }
            default -> {
                return SnapshotFields.read(kind, in, body);
            }
        }
    }

    private static ControlMessage.ReplicaDigest digest(PeerProto.ReplicaDigest proto) throws WireException {
        int marksBytes = proto.getMarks().size();
        if (marksBytes % Short.BYTES != 0 || marksBytes > ControlMessage.ReplicaDigest.MARKS_MAX * Short.BYTES) {
            throw HeaderFields.bad("a digest with " + marksBytes + " bytes of marks");
        }
        return new ControlMessage.ReplicaDigest(
                HeaderFields.slot(proto.getUpTo()),
                proto.getProgram(),
                HeaderFields.notNegative("the number of commands", proto.getCommands()),
                proto.getResults(),
                proto.getResultsFormat(),
                Bytes.wrap(proto.getMarks().toByteArray()),
                proto.getHasState() ? OptionalLong.of(proto.getState()) : OptionalLong.empty(),
                proto.getHistoryFrom() == 0
                        ? HistoryDigest.NONE
                        : new HistoryDigest(
                                HeaderFields.slot(proto.getHistoryFrom()), proto.getUpTo(), proto.getHistory()),
                proto.getWantsResponse());
    }

    private static int leader(int node) throws WireException {
        return (int) HeaderFields.notNegative("the leader's id", node);
    }
}
