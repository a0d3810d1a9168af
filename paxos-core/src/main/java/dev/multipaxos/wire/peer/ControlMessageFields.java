package dev.multipaxos.wire.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Body;
import dev.multipaxos.wire.HeaderFields;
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
    private static final Parser<PeerProto.Forward> FORWARD = HeaderFields.parser(PeerProto.Forward.parser());
    private static final Parser<PeerProto.ForwardReceipt> FORWARD_RECEIPT =
            HeaderFields.parser(PeerProto.ForwardReceipt.parser());
    private static final Parser<PeerProto.ForwardRefused> FORWARD_REFUSED =
            HeaderFields.parser(PeerProto.ForwardRefused.parser());
    private static final Parser<PeerProto.ReadIndex> READ_INDEX = HeaderFields.parser(PeerProto.ReadIndex.parser());
    private static final Parser<PeerProto.ReadIndexReply> READ_INDEX_REPLY =
            HeaderFields.parser(PeerProto.ReadIndexReply.parser());

    private static final Parser<PeerProto.TransferLeadership> TRANSFER_LEADERSHIP =
            HeaderFields.parser(PeerProto.TransferLeadership.parser());
    private static final Parser<PeerProto.TransferLeadershipRefused> TRANSFER_LEADERSHIP_REFUSED =
            HeaderFields.parser(PeerProto.TransferLeadershipRefused.parser());
    private static final Parser<PeerProto.DiskFull> DISK_FULL = HeaderFields.parser(PeerProto.DiskFull.parser());
    private static final Parser<PeerProto.ReplicaDigest> REPLICA_DIGEST =
            HeaderFields.parser(PeerProto.ReplicaDigest.parser());
    private static final Parser<PeerProto.PinRequest> PIN_REQUEST = HeaderFields.parser(PeerProto.PinRequest.parser());
    private static final Parser<PeerProto.PinReply> PIN_REPLY = HeaderFields.parser(PeerProto.PinReply.parser());

    private static final Parser<MembersProto.ChangeRequest> CHANGE_REQUEST =
            HeaderFields.parser(MembersProto.ChangeRequest.parser());
    private static final Parser<MembersProto.Progress> PROGRESS = HeaderFields.parser(MembersProto.Progress.parser());

    private ControlMessageFields() {}

    static OutgoingHeader of(ControlMessage controlMessage) {
        if (controlMessage instanceof ControlMessage.Forward forward) {
            return new OutgoingHeader(
                    PeerHead.FORWARD_FIELD_NUMBER,
                    PeerProto.Forward.newBuilder()
                            .setId(forward.id())
                            .setBodyBytes(forward.commands().length())
                            .setTimeoutMillis(forward.timeoutMillis())
                            .setSheds(forward.sheds())
                            .setPriority(forward.isPriority())
                            .build());
        } else if (controlMessage instanceof ControlMessage.ForwardReceipt receipt) {
            return new OutgoingHeader(
                    PeerHead.FORWARD_RECEIPT_FIELD_NUMBER,
                    PeerProto.ForwardReceipt.newBuilder()
                            .setId(receipt.id())
                            .setFirstRefused(receipt.firstRefused())
                            .setLastRefused(receipt.lastRefused())
                            .build());
        } else if (controlMessage instanceof ControlMessage.ForwardRefused refused) {
            return new OutgoingHeader(
                    PeerHead.FORWARD_REFUSED_FIELD_NUMBER,
                    PeerProto.ForwardRefused.newBuilder()
                            .setId(refused.id())
                            .setOverloaded(refused.overloaded())
                            .setLeader(refused.leader())
                            .build());
        } else if (controlMessage instanceof ControlMessage.CommandRefused refused) {
            return new OutgoingHeader(
                    PeerHead.FORWARD_REFUSED_FIELD_NUMBER,
                    PeerProto.ForwardRefused.newBuilder()
                            .setId(-refused.forward())
                            .setSession(refused.session())
                            .setSequence(refused.sequence())
                            .setWhy(refused.why())
                            .build());
        } else if (controlMessage instanceof ControlMessage.ReadIndex readIndex) {
            return new OutgoingHeader(
                    PeerHead.READ_INDEX_FIELD_NUMBER,
                    PeerProto.ReadIndex.newBuilder().setId(readIndex.id()).build());
        } else if (controlMessage instanceof ControlMessage.ReadIndexReply reply) {
            return new OutgoingHeader(
                    PeerHead.READ_INDEX_REPLY_FIELD_NUMBER,
                    PeerProto.ReadIndexReply.newBuilder()
                            .setId(reply.id())
                            .setReady(reply.ready())
                            .setSlot(reply.slot())
                            .setLeader(reply.leader())
                            .build());
        } else if (controlMessage instanceof ControlMessage.TransferLeadership wanted) {
            return new OutgoingHeader(
                    PeerHead.TRANSFER_LEADERSHIP_FIELD_NUMBER,
                    PeerProto.TransferLeadership.newBuilder().setTo(wanted.to()).build());
        } else if (controlMessage instanceof ControlMessage.TransferLeadershipRefused refused) {
            return new OutgoingHeader(
                    PeerHead.TRANSFER_LEADERSHIP_REFUSED_FIELD_NUMBER,
                    PeerProto.TransferLeadershipRefused.newBuilder()
                            .setTo(refused.to())
                            .setWhy(refused.why())
                            .build());
        } else if (controlMessage instanceof ControlMessage.ServiceRequest request) {
            return ServiceFields.of(request);
        } else if (controlMessage instanceof ControlMessage.ServiceResponse response) {
            return ServiceFields.of(response);
        } else if (controlMessage instanceof ControlMessage.Fitness report) {
            return FitnessFields.of(report);
        } else if (controlMessage instanceof ControlMessage.Probe probe) {
            return LinkFields.of(probe);
        } else if (controlMessage instanceof ControlMessage.ResponsePending pending) {
            return LinkFields.of(pending);
        }
        return ofStorages(controlMessage);
    }

    private static OutgoingHeader ofStorages(ControlMessage controlMessage) {
        if (controlMessage instanceof ControlMessage.DiskFull full) {
            return new OutgoingHeader(
                    PeerHead.DISK_FULL_FIELD_NUMBER,
                    PeerProto.DiskFull.newBuilder()
                            .setWhy(full.why())
                            .setUsableBytes(full.usableBytes())
                            .setLow(full.isLow())
                            .build());
        } else if (controlMessage instanceof ControlMessage.ReplicaDigest digest) {
            return new OutgoingHeader(
                    PeerHead.REPLICA_DIGEST_FIELD_NUMBER,
                    PeerProto.ReplicaDigest.newBuilder()
                            .setUpTo(digest.upTo())
                            .setProgram(digest.program())
                            .setCommands(digest.commands())
                            .setResults(digest.results())
                            .setMarks(ByteString.copyFrom(digest.marks().toArray()))
                            .setHasState(digest.state().isPresent())
                            .setState(digest.state().orElse(0))
                            .build());
        } else if (controlMessage instanceof ControlMessage.PinRequest) {
            return new OutgoingHeader(PeerHead.PIN_REQUEST_FIELD_NUMBER, PeerProto.PinRequest.getDefaultInstance());
        } else if (controlMessage instanceof ControlMessage.PinReply reply) {
            return new OutgoingHeader(
                    PeerHead.PIN_REPLY_FIELD_NUMBER,
                    PeerProto.PinReply.newBuilder()
                            .setStorageId(reply.storageId())
                            .build());
        }
        return ofMembers(controlMessage);
    }

    private static OutgoingHeader ofMembers(ControlMessage controlMessage) {
        if (controlMessage instanceof ControlMessage.Addresses addresses) {
            MembersProto.Contacts.Builder known = MembersProto.Contacts.newBuilder();
            addresses.contacts().forEach(contact -> known.addContacts(RegisterCodec.toProto(contact)));
            return new OutgoingHeader(PeerHead.CONTACTS_FIELD_NUMBER, known.build());
        } else if (controlMessage instanceof ControlMessage.ChangeMembers change) {
            return new OutgoingHeader(
                    PeerHead.CHANGE_REQUEST_FIELD_NUMBER, RegisterCodec.toProto(change.changeRequest()));
        } else if (controlMessage instanceof ControlMessage.ChangeProgress change) {
            return new OutgoingHeader(PeerHead.PROGRESS_FIELD_NUMBER, RegisterCodec.toProto(change.progress()));
        }
        return SnapshotFields.of(controlMessage);
    }

    static ControlMessage read(int kind, CodedInputStream in, Body body) throws IOException {
        switch (kind) {
            case PeerHead.FORWARD_FIELD_NUMBER -> {
                PeerProto.Forward forward = HeaderFields.readMessage(in, FORWARD);
                return new ControlMessage.Forward(
                        forward.getId(),
                        body.take(forward.getBodyBytes()),
                        (int) HeaderFields.notNegative("a timeout", forward.getTimeoutMillis()),
                        forward.getSheds(),
                        forward.getPriority());
            }
            case PeerHead.FORWARD_RECEIPT_FIELD_NUMBER -> {
                PeerProto.ForwardReceipt receipt = HeaderFields.readMessage(in, FORWARD_RECEIPT);
                return new ControlMessage.ForwardReceipt(
                        receipt.getId(),
                        HeaderFields.notNegative("a sequence", receipt.getFirstRefused()),
                        HeaderFields.notNegative("a sequence", receipt.getLastRefused()));
            }
            case PeerHead.FORWARD_REFUSED_FIELD_NUMBER -> {
                PeerProto.ForwardRefused refused = HeaderFields.readMessage(in, FORWARD_REFUSED);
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
                return new ControlMessage.ReadIndex(
                        HeaderFields.readMessage(in, READ_INDEX).getId());
            }
            case PeerHead.READ_INDEX_REPLY_FIELD_NUMBER -> {
                PeerProto.ReadIndexReply reply = HeaderFields.readMessage(in, READ_INDEX_REPLY);
                return new ControlMessage.ReadIndexReply(
                        reply.getId(),
                        reply.getReady(),
                        HeaderFields.notNegative("the slot to read after", reply.getSlot()),
                        leader(reply.getLeader()));
            }
            case PeerHead.TRANSFER_LEADERSHIP_FIELD_NUMBER -> {
                return new ControlMessage.TransferLeadership(
                        leader(HeaderFields.readMessage(in, TRANSFER_LEADERSHIP).getTo()));
            }
            case PeerHead.TRANSFER_LEADERSHIP_REFUSED_FIELD_NUMBER -> {
                PeerProto.TransferLeadershipRefused refused = HeaderFields.readMessage(in, TRANSFER_LEADERSHIP_REFUSED);
                return new ControlMessage.TransferLeadershipRefused(
                        leader(refused.getTo()), PeerText.oneLine(refused.getWhy()));
            }
            case PeerHead.DISK_FULL_FIELD_NUMBER -> {
                PeerProto.DiskFull full = HeaderFields.readMessage(in, DISK_FULL);
                return new ControlMessage.DiskFull(
                        PeerText.oneLine(full.getWhy()),
                        HeaderFields.notNegative("the free space", full.getUsableBytes()),
                        full.getLow());
            }
            case PeerHead.REPLICA_DIGEST_FIELD_NUMBER -> {
                return digest(HeaderFields.readMessage(in, REPLICA_DIGEST));
            }
            case PeerHead.PIN_REQUEST_FIELD_NUMBER -> {
                HeaderFields.readMessage(in, PIN_REQUEST);
                return new ControlMessage.PinRequest();
            }
            case PeerHead.PIN_REPLY_FIELD_NUMBER -> {
                return new ControlMessage.PinReply(
                        HeaderFields.readMessage(in, PIN_REPLY).getStorageId());
            }
            case PeerHead.CONTACTS_FIELD_NUMBER -> {
                int outer = HeaderFields.enterMessage(in);
                ControlMessage.Addresses addresses = new ControlMessage.Addresses(RegisterCodec.readContacts(in));
                HeaderFields.endMessage(in, outer);
                return addresses;
            }
            case PeerHead.CHANGE_REQUEST_FIELD_NUMBER -> {
                return new ControlMessage.ChangeMembers(
                        RegisterCodec.changeRequest(HeaderFields.readMessage(in, CHANGE_REQUEST)));
            }
            case PeerHead.PROGRESS_FIELD_NUMBER -> {
                return new ControlMessage.ChangeProgress(
                        RegisterCodec.progress(HeaderFields.readMessage(in, PROGRESS)));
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
                Bytes.wrap(proto.getMarks().toByteArray()),
                proto.getHasState() ? OptionalLong.of(proto.getState()) : OptionalLong.empty());
    }

    private static int leader(int node) throws WireException {
        return (int) HeaderFields.notNegative("the leader's id", node);
    }
}
