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
        switch (message) {
            case Message.Accept accept -> write(accept, out);
            case Message.Accepted accepted -> write(accepted, out);
            case Message.Heartbeat heartbeat -> write(heartbeat, out);
            case Message.HeartbeatAck ack -> write(ack, out);
            case Message.Holds holds ->
                new OutgoingHeader(
                                PeerHead.HOLDS_FIELD_NUMBER,
                                PeerProto.Holds.newBuilder()
                                        .setUpTo(holds.upTo())
                                        .build())
                        .writeTo(out);
            case Message.PreVote preVote ->
                new OutgoingHeader(
                                PeerHead.PRE_VOTE_FIELD_NUMBER,
                                PeerProto.PreVote.newBuilder()
                                        .setBallot(Values.toProto(preVote.ballot()))
                                        .setChosenUpTo(preVote.chosenUpTo())
                                        .build())
                        .writeTo(out);
            case Message.PreVoteReply reply ->
                new OutgoingHeader(
                                PeerHead.PRE_VOTE_REPLY_FIELD_NUMBER,
                                PeerProto.PreVoteReply.newBuilder()
                                        .setBallot(Values.toProto(reply.ballot()))
                                        .setGranted(reply.granted())
                                        .setPromised(Values.toProto(reply.promised()))
                                        .setChosenUpTo(reply.chosenUpTo())
                                        .build())
                        .writeTo(out);
            case Message.Prepare prepare ->
                new OutgoingHeader(PeerHead.PREPARE_FIELD_NUMBER, toProto(prepare)).writeTo(out);
            case Message.Promise promise ->
                new OutgoingHeader(PeerHead.PROMISE_FIELD_NUMBER, toProto(promise)).writeTo(out);
            case Message.Rejected rejected ->
                new OutgoingHeader(
                                PeerHead.REJECTED_FIELD_NUMBER,
                                PeerProto.Rejected.newBuilder()
                                        .setPromised(Values.toProto(rejected.promised()))
                                        .build())
                        .writeTo(out);
            case Message.CatchUpRequest request ->
                new OutgoingHeader(
                                PeerHead.CATCH_UP_REQUEST_FIELD_NUMBER,
                                PeerProto.CatchUpRequest.newBuilder()
                                        .setFromSlot(request.fromSlot())
                                        .setToSlot(request.toSlot())
                                        .setInParts(request.inParts())
                                        .build())
                        .writeTo(out);
            case Message.CatchUpReply reply ->
                new OutgoingHeader(PeerHead.CATCH_UP_REPLY_FIELD_NUMBER, toProto(reply)).writeTo(out);
            case Message.TakeOver wanted ->
                new OutgoingHeader(
                                PeerHead.TAKE_OVER_FIELD_NUMBER,
                                PeerProto.TakeOver.newBuilder()
                                        .setBallot(Values.toProto(wanted.ballot()))
                                        .build())
                        .writeTo(out);
            case Message.QuorumRead quorumRead ->
                new OutgoingHeader(
                                PeerHead.QUORUM_READ_FIELD_NUMBER,
                                PeerProto.QuorumRead.newBuilder()
                                        .setRound(quorumRead.round())
                                        .build())
                        .writeTo(out);
            case Message.QuorumReadReply reply ->
                new OutgoingHeader(
                                PeerHead.QUORUM_READ_REPLY_FIELD_NUMBER,
                                PeerProto.QuorumReadReply.newBuilder()
                                        .setRound(reply.round())
                                        .setUpTo(reply.upTo())
                                        .build())
                        .writeTo(out);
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
