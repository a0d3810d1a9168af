package dev.multipaxos.wire.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.Body;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.Values;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.PeerProto;
import dev.multipaxos.wire.proto.PeerProto.PeerHead;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Decodes a {@link Message} from the header of a frame between members, and rejects field values that a correct member
 * never sends. The messages of normal operation are decoded by hand for speed. Messages with lists are also decoded by
 * hand, so that each element is validated before the next is allocated. All other messages are decoded with the
 * generated classes.
 */
final class MessageReader {
    /**
     * The maximum number of slot ranges in a message. The number is limited because a set of ranges is built one range
     * at a time, which takes quadratic time. The worst case is a member that votes in every second slot of its ring.
     * The limit covers that case for a ring of the default size.
     */
    static final int RANGES_MAX = 1024;

    private static final int VARINT = WireFormat.WIRETYPE_VARINT;
    private static final int DELIMITED = WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private static final Parser<PeerProto.Holds> HOLDS = HeaderFields.parser(PeerProto.Holds.parser());

    private MessageReader() {}

    static Message read(int kind, CodedInputStream in, Body body) throws IOException {
        switch (kind) {
            case PeerHead.ACCEPT_FIELD_NUMBER -> {
                return accept(in, body);
            }
            case PeerHead.ACCEPTED_FIELD_NUMBER -> {
                return accepted(in);
            }
            case PeerHead.HEARTBEAT_FIELD_NUMBER, PeerHead.HEARTBEAT_ACK_FIELD_NUMBER -> {
                return readHeartbeat(kind, in);
            }
            case PeerHead.PROMISE_FIELD_NUMBER -> {
                return promise(in, body);
            }
            case PeerHead.CATCH_UP_REPLY_FIELD_NUMBER -> {
                return catchUpReply(in, body);
            }
            case PeerHead.PRE_VOTE_FIELD_NUMBER -> {
                PeerProto.PreVote preVote = HeaderFields.readGenerated(in, PeerProto.PreVote.parser());
                return new Message.PreVote(
                        Values.used(Values.fromProto(preVote.getBallot())), prefix(preVote.getChosenUpTo()));
            }
            case PeerHead.PRE_VOTE_REPLY_FIELD_NUMBER -> {
                PeerProto.PreVoteReply reply = HeaderFields.readGenerated(in, PeerProto.PreVoteReply.parser());
                return new Message.PreVoteReply(
                        Values.used(Values.fromProto(reply.getBallot())),
                        reply.getGranted(),
                        Values.fromProto(reply.getPromised()),
                        prefix(reply.getChosenUpTo()));
            }
            case PeerHead.PREPARE_FIELD_NUMBER -> {
                PeerProto.Prepare prepare = HeaderFields.readGenerated(in, PeerProto.Prepare.parser());
                long fromSlot = HeaderFields.slot(prepare.getFromSlot());
                long resumeAt = prepare.getResumeAt() == 0 ? fromSlot : HeaderFields.slot(prepare.getResumeAt());
                if (resumeAt < fromSlot) {
                    throw HeaderFields.bad("a prepare request for the slots from " + fromSlot
                            + " resumes at the earlier slot " + resumeAt);
                }
                return new Message.Prepare(
                        Values.used(Values.fromProto(prepare.getBallot())),
                        fromSlot,
                        resumeAt,
                        Values.fromProto(prepare.getReleases()));
            }
            case PeerHead.REJECTED_FIELD_NUMBER -> {
                PeerProto.Rejected rejected = HeaderFields.readGenerated(in, PeerProto.Rejected.parser());
                return new Message.Rejected(Values.used(Values.fromProto(rejected.getPromised())));
            }
            case PeerHead.HOLDS_FIELD_NUMBER -> {
                return new Message.Holds(
                        prefix(HeaderFields.readMessage(in, HOLDS).getUpTo()));
            }
            case PeerHead.CATCH_UP_REQUEST_FIELD_NUMBER -> {
                PeerProto.CatchUpRequest request = HeaderFields.readGenerated(in, PeerProto.CatchUpRequest.parser());
                checkRange(request.getFromSlot(), request.getToSlot());
                return new Message.CatchUpRequest(request.getFromSlot(), request.getToSlot(), request.getInParts());
            }
            case PeerHead.TAKE_OVER_FIELD_NUMBER -> {
                PeerProto.TakeOver wanted = HeaderFields.readGenerated(in, PeerProto.TakeOver.parser());
                return new Message.TakeOver(Values.used(Values.fromProto(wanted.getBallot())));
            }
            case PeerHead.QUORUM_READ_FIELD_NUMBER -> {
                return new Message.QuorumRead(HeaderFields.readGenerated(in, PeerProto.QuorumRead.parser())
                        .getRound());
            }
            case PeerHead.QUORUM_READ_REPLY_FIELD_NUMBER -> {
                PeerProto.QuorumReadReply reply = HeaderFields.readGenerated(in, PeerProto.QuorumReadReply.parser());
                return new Message.QuorumReadReply(reply.getRound(), prefix(reply.getUpTo()));
            }
            default -> throw HeaderFields.unknownKind("message", kind);
        }
    }

    private static Message accept(CodedInputStream in, Body body) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        Ballot ballot = Ballot.ZERO;
        long chosenUpTo = 0;
        long slot = 0;
        Value value = null;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case PeerProto.Accept.BALLOT_FIELD_NUMBER << 3 | DELIMITED -> ballot = Values.readBallot(in);
                case PeerProto.Accept.CHOSEN_UP_TO_FIELD_NUMBER << 3 | VARINT -> chosenUpTo = in.readInt64();
                case PeerProto.Accept.SLOT_FIELD_NUMBER << 3 | VARINT -> slot = in.readInt64();
                case PeerProto.Accept.VALUE_FIELD_NUMBER << 3 | DELIMITED -> value = Values.readValue(in, body);
                default -> HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        return new Message.Accept(
                Values.used(ballot), HeaderFields.slot(slot), Values.present(slot, value), prefix(chosenUpTo));
    }

    private static Message accepted(CodedInputStream in) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        Ballot ballot = Ballot.ZERO;
        long chosenUpTo = 0;
        SlotRanges slots = SlotRanges.EMPTY;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case PeerProto.Accepted.BALLOT_FIELD_NUMBER << 3 | DELIMITED -> ballot = Values.readBallot(in);
                case PeerProto.Accepted.CHOSEN_UP_TO_FIELD_NUMBER << 3 | VARINT -> chosenUpTo = in.readInt64();
                case PeerProto.Accepted.SLOTS_FIELD_NUMBER << 3 | DELIMITED -> slots = ranges(in);
                default -> HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        return new Message.Accepted(slots.isEmpty() ? ballot : Values.used(ballot), slots, prefix(chosenUpTo));
    }

    private static SlotRanges ranges(CodedInputStream in) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        SlotRanges slots = SlotRanges.EMPTY;
        while (in.getBytesUntilLimit() > 0) {
            long first = in.readInt64();
            long last = in.readInt64();
            checkRange(first, last);
            if (slots.isEmpty()) {
                slots = SlotRanges.of(first, last);
            } else {
                long before = slots.last(slots.count() - 1);
                if (before == Long.MAX_VALUE || first <= before + 1) {
                    throw HeaderFields.bad(
                            "range " + first + ".." + last + " does not come after " + before + " with a gap");
                }
                if (slots.count() == RANGES_MAX) {
                    throw HeaderFields.bad("more than " + RANGES_MAX + " ranges of slots");
                }
                slots = slots.with(first, last);
            }
        }
        in.popLimit(outer);
        return slots;
    }

    /** Reads a heartbeat or its acknowledgement, which use the same field numbers. */
    private static Message readHeartbeat(int kind, CodedInputStream in) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        Ballot ballot = Ballot.ZERO;
        long chosenUpTo = 0;
        long clearedUpTo = 0;
        long readRound = 0;
        long leaseNanos = 0;
        long leaseAskedNanos = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case PeerProto.Heartbeat.BALLOT_FIELD_NUMBER << 3 | DELIMITED -> ballot = Values.readBallot(in);
                case PeerProto.Heartbeat.CHOSEN_UP_TO_FIELD_NUMBER << 3 | VARINT -> chosenUpTo = in.readInt64();
                case PeerProto.Heartbeat.CLEARED_UP_TO_FIELD_NUMBER << 3 | VARINT -> clearedUpTo = in.readInt64();
                case PeerProto.Heartbeat.READ_ROUND_FIELD_NUMBER << 3 | VARINT -> readRound = in.readInt64();
                case PeerProto.Heartbeat.LEASE_NANOS_FIELD_NUMBER << 3 | VARINT -> leaseNanos = in.readInt64();
                case PeerProto.Heartbeat.LEASE_ASKED_NANOS_FIELD_NUMBER << 3 | VARINT ->
                    leaseAskedNanos = in.readInt64();
                default -> HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        Values.used(ballot);
        prefix(chosenUpTo);
        prefix(clearedUpTo);
        HeaderFields.notNegative("the read round", readRound);
        HeaderFields.notNegative("the length of the lease", leaseNanos);
        HeaderFields.notNegative("the time of the lease", leaseAskedNanos);
        return kind == PeerHead.HEARTBEAT_FIELD_NUMBER
                ? new Message.Heartbeat(ballot, chosenUpTo, clearedUpTo, readRound, leaseNanos, leaseAskedNanos)
                : new Message.HeartbeatAck(ballot, chosenUpTo, readRound, leaseNanos, leaseAskedNanos);
    }

    private static Message promise(CodedInputStream in, Body body) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        Ballot ballot = Ballot.ZERO;
        long chosenUpTo = 0;
        long clearedUpTo = 0;
        long fromSlot = 0;
        long coveredFrom = 0;
        long coveredTo = 0;
        List<Message.Entry> entries = new ArrayList<>();
        List<Message.Unknown> unknown = new ArrayList<>();
        boolean more = false;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case PeerProto.Promise.BALLOT_FIELD_NUMBER << 3 | DELIMITED -> ballot = Values.readBallot(in);
                case PeerProto.Promise.CHOSEN_UP_TO_FIELD_NUMBER << 3 | VARINT -> chosenUpTo = in.readInt64();
                case PeerProto.Promise.CLEARED_UP_TO_FIELD_NUMBER << 3 | VARINT -> clearedUpTo = in.readInt64();
                case PeerProto.Promise.FROM_SLOT_FIELD_NUMBER << 3 | VARINT -> fromSlot = in.readInt64();
                case PeerProto.Promise.COVERED_FROM_FIELD_NUMBER << 3 | VARINT -> coveredFrom = in.readInt64();
                case PeerProto.Promise.COVERED_TO_FIELD_NUMBER << 3 | VARINT -> coveredTo = in.readInt64();
                case PeerProto.Promise.ENTRIES_FIELD_NUMBER << 3 | DELIMITED -> {
                    Message.Entry entry = entry(in, body);
                    long before = entries.isEmpty()
                            ? 0
                            : entries.get(entries.size() - 1).slot();
                    if (entry.slot() <= before) {
                        throw HeaderFields.bad("entry of slot " + entry.slot() + " after " + before);
                    }
                    entries.add(entry);
                }
                case PeerProto.Promise.UNKNOWN_FIELD_NUMBER << 3 | DELIMITED -> {
                    Message.Unknown lost = unknown(in);
                    long before = unknown.isEmpty()
                            ? 0
                            : unknown.get(unknown.size() - 1).last();
                    if (lost.first() <= before) {
                        throw HeaderFields.bad("unknown slots from " + lost.first() + " on, after " + before);
                    }
                    if (unknown.size() == Message.Promise.UNKNOWN_MAX) {
                        throw HeaderFields.bad("more than " + Message.Promise.UNKNOWN_MAX + " ranges of unknown slots");
                    }
                    unknown.add(lost);
                }
                case PeerProto.Promise.MORE_FIELD_NUMBER << 3 | VARINT -> more = in.readBool();
                default -> HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        checkRange(coveredFrom, coveredTo);
        if (!entries.isEmpty()) {
            long first = entries.get(0).slot();
            long last = entries.get(entries.size() - 1).slot();
            if (first < coveredFrom || last > coveredTo) {
                throw HeaderFields.bad(
                        "entries " + first + ".." + last + " in a chunk of " + coveredFrom + ".." + coveredTo);
            }
        }
        for (Message.Unknown lost : unknown) {
            if (lost.first() <= coveredTo && lost.last() >= coveredFrom) {
                throw HeaderFields.bad("slots " + lost.first() + ".." + lost.last() + " are unknown, in a chunk of "
                        + coveredFrom + ".." + coveredTo);
            }
        }
        return new Message.Promise(
                Values.used(ballot),
                HeaderFields.slot(fromSlot),
                coveredFrom,
                coveredTo,
                entries,
                prefix(chosenUpTo),
                prefix(clearedUpTo),
                unknown,
                more);
    }

    private static Message.Unknown unknown(CodedInputStream in) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        long first = 0;
        long last = 0;
        Ballot upTo = Ballot.ZERO;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case PeerProto.Unknown.FIRST_FIELD_NUMBER << 3 | VARINT -> first = in.readInt64();
                case PeerProto.Unknown.LAST_FIELD_NUMBER << 3 | VARINT -> last = in.readInt64();
                case PeerProto.Unknown.UP_TO_FIELD_NUMBER << 3 | DELIMITED -> upTo = Values.readBallot(in);
                default -> HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        checkRange(first, last);
        if (last == Long.MAX_VALUE) {
            throw HeaderFields.bad("unknown slots without an end");
        }
        return new Message.Unknown(first, last, upTo);
    }

    private static Message.Entry entry(CodedInputStream in, Body body) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        long slot = 0;
        Ballot ballot = Ballot.ZERO;
        Value value = null;
        boolean chosen = false;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case PeerProto.Entry.SLOT_FIELD_NUMBER << 3 | VARINT -> slot = in.readInt64();
                case PeerProto.Entry.BALLOT_FIELD_NUMBER << 3 | DELIMITED -> ballot = Values.readBallot(in);
                case PeerProto.Entry.VALUE_FIELD_NUMBER << 3 | DELIMITED -> value = Values.readValue(in, body);
                case PeerProto.Entry.CHOSEN_FIELD_NUMBER << 3 | VARINT -> chosen = in.readBool();
                default -> HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        return new Message.Entry(
                HeaderFields.slot(slot), chosen ? ballot : Values.used(ballot), Values.present(slot, value), chosen);
    }

    private static Message catchUpReply(CodedInputStream in, Body body) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        long fromSlot = 0;
        long chosenUpTo = 0;
        boolean more = false;
        List<Value> values = new ArrayList<>();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case PeerProto.CatchUpReply.FROM_SLOT_FIELD_NUMBER << 3 | VARINT -> fromSlot = in.readInt64();
                case PeerProto.CatchUpReply.CHOSEN_UP_TO_FIELD_NUMBER << 3 | VARINT -> chosenUpTo = in.readInt64();
                case PeerProto.CatchUpReply.VALUES_FIELD_NUMBER << 3 | DELIMITED ->
                    values.add(Values.readValue(in, body));
                case PeerProto.CatchUpReply.MORE_FIELD_NUMBER << 3 | VARINT -> more = in.readBool();
                default -> HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        if (HeaderFields.slot(fromSlot) > Long.MAX_VALUE - values.size()) {
            throw HeaderFields.bad(values.size() + " values from slot " + fromSlot + " on");
        }
        return new Message.CatchUpReply(fromSlot, values, prefix(chosenUpTo), more);
    }

    private static void checkRange(long first, long last) throws WireException {
        if (first < 1 || first > last) {
            throw HeaderFields.bad("invalid range of slots: " + first + ".." + last);
        }
    }

    private static long prefix(long upTo) throws WireException {
        return HeaderFields.notNegative("the end of a prefix", upTo);
    }
}
