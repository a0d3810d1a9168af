package dev.multipaxos.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.proto.MembersProto;
import dev.multipaxos.wire.proto.PeerProto;
import dev.multipaxos.wire.proto.PeerProto.PeerHead;
import java.io.IOException;
import java.util.OptionalLong;

/**
 * Encodes and decodes {@link Edge} messages in the heads of peer frames. {@link SnapshotFields} handles the snapshot
 * transfer messages.
 */
final class EdgeFields {
    private static final Parser<PeerProto.Forward> FORWARD = Head.parser(PeerProto.Forward.parser());
    private static final Parser<PeerProto.ForwardRefused> FORWARD_REFUSED =
            Head.parser(PeerProto.ForwardRefused.parser());
    private static final Parser<PeerProto.ReadIndex> READ_INDEX = Head.parser(PeerProto.ReadIndex.parser());
    private static final Parser<PeerProto.ReadIndexReply> READ_INDEX_REPLY =
            Head.parser(PeerProto.ReadIndexReply.parser());

    private static final Parser<PeerProto.HandOver> HAND_OVER = Head.parser(PeerProto.HandOver.parser());
    private static final Parser<PeerProto.HandOverRefused> HAND_OVER_REFUSED =
            Head.parser(PeerProto.HandOverRefused.parser());
    private static final Parser<PeerProto.DiskFull> DISK_FULL = Head.parser(PeerProto.DiskFull.parser());
    private static final Parser<PeerProto.CopyDigest> COPY_DIGEST = Head.parser(PeerProto.CopyDigest.parser());
    private static final Parser<PeerProto.PinRequest> PIN_REQUEST = Head.parser(PeerProto.PinRequest.parser());
    private static final Parser<PeerProto.PinReply> PIN_REPLY = Head.parser(PeerProto.PinReply.parser());

    private static final Parser<MembersProto.Wish> WISH = Head.parser(MembersProto.Wish.parser());
    private static final Parser<MembersProto.Progress> PROGRESS = Head.parser(MembersProto.Progress.parser());

    private EdgeFields() {}

    static Said of(Edge edge) {
        if (edge instanceof Edge.Forward forward) {
            return new Said(
                    PeerHead.FORWARD_FIELD_NUMBER,
                    PeerProto.Forward.newBuilder()
                            .setId(forward.id())
                            .setBodyBytes(forward.commands().length())
                            .build());
        } else if (edge instanceof Edge.ForwardRefused refused) {
            return new Said(
                    PeerHead.FORWARD_REFUSED_FIELD_NUMBER,
                    PeerProto.ForwardRefused.newBuilder()
                            .setId(refused.id())
                            .setOverloaded(refused.overloaded())
                            .setLeader(refused.leader())
                            .build());
        } else if (edge instanceof Edge.CommandRefused refused) {
            return new Said(
                    PeerHead.FORWARD_REFUSED_FIELD_NUMBER,
                    PeerProto.ForwardRefused.newBuilder()
                            .setId(-refused.forward())
                            .setSession(refused.session())
                            .setSequence(refused.sequence())
                            .setWhy(refused.why())
                            .build());
        } else if (edge instanceof Edge.ReadIndex question) {
            return new Said(
                    PeerHead.READ_INDEX_FIELD_NUMBER,
                    PeerProto.ReadIndex.newBuilder().setId(question.id()).build());
        } else if (edge instanceof Edge.ReadIndexReply reply) {
            return new Said(
                    PeerHead.READ_INDEX_REPLY_FIELD_NUMBER,
                    PeerProto.ReadIndexReply.newBuilder()
                            .setId(reply.id())
                            .setReady(reply.ready())
                            .setSlot(reply.slot())
                            .setLeader(reply.leader())
                            .build());
        } else if (edge instanceof Edge.HandOver wanted) {
            return new Said(
                    PeerHead.HAND_OVER_FIELD_NUMBER,
                    PeerProto.HandOver.newBuilder().setTo(wanted.to()).build());
        } else if (edge instanceof Edge.HandOverRefused refused) {
            return new Said(
                    PeerHead.HAND_OVER_REFUSED_FIELD_NUMBER,
                    PeerProto.HandOverRefused.newBuilder()
                            .setTo(refused.to())
                            .setWhy(refused.why())
                            .build());
        }
        return ofStorages(edge);
    }

    private static Said ofStorages(Edge edge) {
        if (edge instanceof Edge.DiskFull full) {
            return new Said(
                    PeerHead.DISK_FULL_FIELD_NUMBER,
                    PeerProto.DiskFull.newBuilder().setWhy(full.why()).build());
        } else if (edge instanceof Edge.CopyDigest digest) {
            return new Said(
                    PeerHead.COPY_DIGEST_FIELD_NUMBER,
                    PeerProto.CopyDigest.newBuilder()
                            .setUpTo(digest.upTo())
                            .setProgram(digest.program())
                            .setCommands(digest.commands())
                            .setAnswers(digest.answers())
                            .setMarks(ByteString.copyFrom(digest.marks().toArray()))
                            .setHasState(digest.state().isPresent())
                            .setState(digest.state().orElse(0))
                            .build());
        } else if (edge instanceof Edge.PinRequest) {
            return new Said(PeerHead.PIN_REQUEST_FIELD_NUMBER, PeerProto.PinRequest.getDefaultInstance());
        } else if (edge instanceof Edge.PinReply reply) {
            return new Said(
                    PeerHead.PIN_REPLY_FIELD_NUMBER,
                    PeerProto.PinReply.newBuilder()
                            .setStorageId(reply.storageId())
                            .build());
        }
        return ofMembers(edge);
    }

    private static Said ofMembers(Edge edge) {
        if (edge instanceof Edge.Addresses addresses) {
            MembersProto.Contacts.Builder known = MembersProto.Contacts.newBuilder();
            addresses.contacts().forEach(contact -> known.addContacts(RegisterCodec.toProto(contact)));
            return new Said(PeerHead.CONTACTS_FIELD_NUMBER, known.build());
        } else if (edge instanceof Edge.ChangeMembers change) {
            return new Said(PeerHead.WISH_FIELD_NUMBER, RegisterCodec.toProto(change.wish()));
        } else if (edge instanceof Edge.ChangeProgress change) {
            return new Said(PeerHead.PROGRESS_FIELD_NUMBER, RegisterCodec.toProto(change.progress()));
        }
        return SnapshotFields.of(edge);
    }

    static Edge read(int kind, CodedInputStream in, Body body) throws IOException {
        switch (kind) {
            case PeerHead.FORWARD_FIELD_NUMBER -> {
                PeerProto.Forward forward = Head.readMessage(in, FORWARD);
                return new Edge.Forward(forward.getId(), body.take(forward.getBodyBytes()));
            }
            case PeerHead.FORWARD_REFUSED_FIELD_NUMBER -> {
                PeerProto.ForwardRefused refused = Head.readMessage(in, FORWARD_REFUSED);
                if (refused.getSequence() != 0) {
                    return new Edge.CommandRefused(
                            -refused.getId(),
                            refused.getSession(),
                            Head.notNegative("a sequence", refused.getSequence()),
                            PeerText.oneLine(refused.getWhy()));
                }
                return new Edge.ForwardRefused(refused.getId(), refused.getOverloaded(), leader(refused.getLeader()));
            }
            case PeerHead.READ_INDEX_FIELD_NUMBER -> {
                return new Edge.ReadIndex(Head.readMessage(in, READ_INDEX).getId());
            }
            case PeerHead.READ_INDEX_REPLY_FIELD_NUMBER -> {
                PeerProto.ReadIndexReply reply = Head.readMessage(in, READ_INDEX_REPLY);
                return new Edge.ReadIndexReply(
                        reply.getId(),
                        reply.getReady(),
                        Head.notNegative("the slot to read after", reply.getSlot()),
                        leader(reply.getLeader()));
            }
            case PeerHead.HAND_OVER_FIELD_NUMBER -> {
                return new Edge.HandOver(leader(Head.readMessage(in, HAND_OVER).getTo()));
            }
            case PeerHead.HAND_OVER_REFUSED_FIELD_NUMBER -> {
                PeerProto.HandOverRefused refused = Head.readMessage(in, HAND_OVER_REFUSED);
                return new Edge.HandOverRefused(leader(refused.getTo()), PeerText.oneLine(refused.getWhy()));
            }
            case PeerHead.DISK_FULL_FIELD_NUMBER -> {
                return new Edge.DiskFull(
                        PeerText.oneLine(Head.readMessage(in, DISK_FULL).getWhy()));
            }
            case PeerHead.COPY_DIGEST_FIELD_NUMBER -> {
                return digest(Head.readMessage(in, COPY_DIGEST));
            }
            case PeerHead.PIN_REQUEST_FIELD_NUMBER -> {
                Head.readMessage(in, PIN_REQUEST);
                return new Edge.PinRequest();
            }
            case PeerHead.PIN_REPLY_FIELD_NUMBER -> {
                return new Edge.PinReply(Head.readMessage(in, PIN_REPLY).getStorageId());
            }
            case PeerHead.CONTACTS_FIELD_NUMBER -> {
                int outer = Head.enterMessage(in);
                Edge.Addresses addresses = new Edge.Addresses(RegisterCodec.readContacts(in));
                Head.endMessage(in, outer);
                return addresses;
            }
            case PeerHead.WISH_FIELD_NUMBER -> {
                return new Edge.ChangeMembers(RegisterCodec.wish(Head.readMessage(in, WISH)));
            }
            case PeerHead.PROGRESS_FIELD_NUMBER -> {
                return new Edge.ChangeProgress(RegisterCodec.progress(Head.readMessage(in, PROGRESS)));
            }
            default -> {
                return SnapshotFields.read(kind, in, body);
            }
        }
    }

    private static Edge.CopyDigest digest(PeerProto.CopyDigest proto) throws WireException {
        int marksBytes = proto.getMarks().size();
        if (marksBytes % Short.BYTES != 0 || marksBytes > Edge.CopyDigest.MARKS_MAX * Short.BYTES) {
            throw Head.bad("a digest with " + marksBytes + " bytes of marks");
        }
        return new Edge.CopyDigest(
                Head.slot(proto.getUpTo()),
                proto.getProgram(),
                Head.notNegative("the number of commands", proto.getCommands()),
                proto.getAnswers(),
                Bytes.wrap(proto.getMarks().toByteArray()),
                proto.getHasState() ? OptionalLong.of(proto.getState()) : OptionalLong.empty());
    }

    private static int leader(int node) throws WireException {
        return (int) Head.notNegative("the leader's id", node);
    }
}
