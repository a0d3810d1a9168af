package dev.multipaxos.wire.peer;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.wire.HeaderWriter;
import dev.multipaxos.wire.Values;
import dev.multipaxos.wire.proto.PeerProto;
import dev.multipaxos.wire.proto.PeerProto.PeerHead;

/**
 * Encodes a {@link Message} in the header of a frame between members. The four messages of normal operation are encoded
 * by hand, without builders or copies. All other messages are encoded with the generated classes.
 */
final class MessageWriter {

    private MessageWriter() {}

    static void write(Message message, HeaderWriter out) {
        if (message instanceof Message.Accept accept) {
            write(accept, out);
        } else if (message instanceof Message.Accepted accepted) {
            write(accepted, out);
        } else if (message instanceof Message.Heartbeat heartbeat) {
            write(heartbeat, out);
        } else if (message instanceof Message.HeartbeatAck ack) {
            write(ack, out);
        } else {
            rare(message).writeTo(out);
        }
    }

    private static void write(Message.Accept accept, HeaderWriter out) {
        int start = out.begin(PeerHead.ACCEPT_FIELD_NUMBER);
        Values.writeBallot(out, PeerProto.Accept.BALLOT_FIELD_NUMBER, accept.ballot());
        out.int64(PeerProto.Accept.CHOSEN_UP_TO_FIELD_NUMBER, accept.chosenUpTo());
        out.int64(PeerProto.Accept.SLOT_FIELD_NUMBER, accept.slot());
        Values.writeValue(out, PeerProto.Accept.VALUE_FIELD_NUMBER, accept.value());
        out.end(start);
    }

    private static void write(Message.Accepted accepted, HeaderWriter out) {
        int start = out.begin(PeerHead.ACCEPTED_FIELD_NUMBER);
        Values.writeBallot(out, PeerProto.Accepted.BALLOT_FIELD_NUMBER, accepted.ballot());
        out.int64(PeerProto.Accepted.CHOSEN_UP_TO_FIELD_NUMBER, accepted.chosenUpTo());
        SlotRanges slots = accepted.slots();
        if (!slots.isEmpty()) {
            int bounds = out.begin(PeerProto.Accepted.SLOTS_FIELD_NUMBER);
            for (int i = 0; i < slots.count(); i++) {
                out.packed(slots.first(i));
                out.packed(slots.last(i));
            }
            out.end(bounds);
        }
        out.end(start);
    }

    private static void write(Message.Heartbeat heartbeat, HeaderWriter out) {
        int start = out.begin(PeerHead.HEARTBEAT_FIELD_NUMBER);
        Values.writeBallot(out, PeerProto.Heartbeat.BALLOT_FIELD_NUMBER, heartbeat.ballot());
        out.int64(PeerProto.Heartbeat.CHOSEN_UP_TO_FIELD_NUMBER, heartbeat.chosenUpTo());
        out.int64(PeerProto.Heartbeat.CLEARED_UP_TO_FIELD_NUMBER, heartbeat.clearedUpTo());
        out.int64(PeerProto.Heartbeat.READ_ROUND_FIELD_NUMBER, heartbeat.readRound());
        out.int64(PeerProto.Heartbeat.LEASE_NANOS_FIELD_NUMBER, heartbeat.leaseNanos());
        out.int64(PeerProto.Heartbeat.LEASE_ASKED_NANOS_FIELD_NUMBER, heartbeat.leaseAskedNanos());
        out.end(start);
    }

    private static void write(Message.HeartbeatAck ack, HeaderWriter out) {
        int start = out.begin(PeerHead.HEARTBEAT_ACK_FIELD_NUMBER);
        Values.writeBallot(out, PeerProto.HeartbeatAck.BALLOT_FIELD_NUMBER, ack.ballot());
        out.int64(PeerProto.HeartbeatAck.CHOSEN_UP_TO_FIELD_NUMBER, ack.chosenUpTo());
        out.int64(PeerProto.HeartbeatAck.READ_ROUND_FIELD_NUMBER, ack.readRound());
        out.int64(PeerProto.HeartbeatAck.LEASE_NANOS_FIELD_NUMBER, ack.leaseNanos());
        out.int64(PeerProto.HeartbeatAck.LEASE_ASKED_NANOS_FIELD_NUMBER, ack.leaseAskedNanos());
        out.end(start);
    }

    private static OutgoingHeader rare(Message message) {
        if (message instanceof Message.Holds holds) {
            return new OutgoingHeader(
                    PeerHead.HOLDS_FIELD_NUMBER,
                    PeerProto.Holds.newBuilder().setUpTo(holds.upTo()).build());
        } else if (message instanceof Message.PreVote preVote) {
            return new OutgoingHeader(
                    PeerHead.PRE_VOTE_FIELD_NUMBER,
                    PeerProto.PreVote.newBuilder()
                            .setBallot(Values.toProto(preVote.ballot()))
                            .setChosenUpTo(preVote.chosenUpTo())
                            .build());
        } else if (message instanceof Message.PreVoteReply reply) {
            return new OutgoingHeader(
                    PeerHead.PRE_VOTE_REPLY_FIELD_NUMBER,
                    PeerProto.PreVoteReply.newBuilder()
                            .setBallot(Values.toProto(reply.ballot()))
                            .setGranted(reply.granted())
                            .setPromised(Values.toProto(reply.promised()))
                            .setChosenUpTo(reply.chosenUpTo())
                            .build());
        } else if (message instanceof Message.Prepare prepare) {
            return new OutgoingHeader(PeerHead.PREPARE_FIELD_NUMBER, toProto(prepare));
        } else if (message instanceof Message.Promise promise) {
            return new OutgoingHeader(PeerHead.PROMISE_FIELD_NUMBER, toProto(promise));
        } else if (message instanceof Message.Rejected rejected) {
            return new OutgoingHeader(
                    PeerHead.REJECTED_FIELD_NUMBER,
                    PeerProto.Rejected.newBuilder()
                            .setPromised(Values.toProto(rejected.promised()))
                            .build());
        } else if (message instanceof Message.CatchUpRequest request) {
            return new OutgoingHeader(
                    PeerHead.CATCH_UP_REQUEST_FIELD_NUMBER,
                    PeerProto.CatchUpRequest.newBuilder()
                            .setFromSlot(request.fromSlot())
                            .setToSlot(request.toSlot())
                            .setInParts(request.inParts())
                            .build());
        } else if (message instanceof Message.CatchUpReply reply) {
            return new OutgoingHeader(PeerHead.CATCH_UP_REPLY_FIELD_NUMBER, toProto(reply));
        } else if (message instanceof Message.TakeOver wanted) {
            return new OutgoingHeader(
                    PeerHead.TAKE_OVER_FIELD_NUMBER,
                    PeerProto.TakeOver.newBuilder()
                            .setBallot(Values.toProto(wanted.ballot()))
                            .build());
        } else if (message instanceof Message.QuorumRead quorumRead) {
            return new OutgoingHeader(
                    PeerHead.QUORUM_READ_FIELD_NUMBER,
                    PeerProto.QuorumRead.newBuilder()
                            .setRound(quorumRead.round())
                            .build());
        } else if (message instanceof Message.QuorumReadReply reply) {
            return new OutgoingHeader(
                    PeerHead.QUORUM_READ_REPLY_FIELD_NUMBER,
                    PeerProto.QuorumReadReply.newBuilder()
                            .setRound(reply.round())
                            .setUpTo(reply.upTo())
                            .build());
        }
        throw new IllegalStateException("no encoding for " + message.getClass());
    }

    private static PeerProto.Prepare toProto(Message.Prepare prepare) {
        PeerProto.Prepare.Builder proto = PeerProto.Prepare.newBuilder()
                .setBallot(Values.toProto(prepare.ballot()))
                .setFromSlot(prepare.fromSlot())
                .setResumeAt(prepare.isResumed() ? prepare.resumeAt() : 0);
        if (!prepare.releases().equals(Ballot.ZERO)) {
            proto.setReleases(Values.toProto(prepare.releases()));
        }
        return proto.build();
    }

    private static PeerProto.Promise toProto(Message.Promise promise) {
        PeerProto.Promise.Builder proto = PeerProto.Promise.newBuilder()
                .setBallot(Values.toProto(promise.ballot()))
                .setChosenUpTo(promise.chosenUpTo())
                .setClearedUpTo(promise.clearedUpTo())
                .setFromSlot(promise.fromSlot())
                .setCoveredFrom(promise.coveredFrom())
                .setCoveredTo(promise.coveredTo());
        for (Message.Entry entry : promise.entries()) {
            proto.addEntries(PeerProto.Entry.newBuilder()
                    .setSlot(entry.slot())
                    .setBallot(Values.toProto(entry.ballot()))
                    .setValue(Values.toProto(entry.value()))
                    .setChosen(entry.chosen()));
        }
        for (Message.Unknown lost : promise.unknown()) {
            proto.addUnknown(PeerProto.Unknown.newBuilder()
                    .setFirst(lost.first())
                    .setLast(lost.last())
                    .setUpTo(Values.toProto(lost.upTo())));
        }
        proto.setMore(promise.more());
        return proto.build();
    }

    private static PeerProto.CatchUpReply toProto(Message.CatchUpReply reply) {
        PeerProto.CatchUpReply.Builder proto = PeerProto.CatchUpReply.newBuilder()
                .setFromSlot(reply.fromSlot())
                .setChosenUpTo(reply.chosenUpTo())
                .setMore(reply.more());
        reply.values().forEach(value -> proto.addValues(Values.toProto(value)));
        return proto.build();
    }
}
