package dev.multipaxos.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.core.Value;
import dev.multipaxos.core.Voter;
import dev.multipaxos.wire.proto.MembersProto;
import dev.multipaxos.wire.proto.MembersProto.Voters;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the membership data that {@link RegisterCodec} encodes. Untrusted input could exhaust the heap, because an
 * empty list element takes only a few bytes of input but is decoded into a whole object. Lists are therefore read one
 * element at a time, and the count is checked before the next element is allocated.
 */
final class MembersReader {

    static final int VOTES = 1;
    static final String MAJORITY = "majority";
    static final String FLEXIBLE = "flexible";

    private static final int VARINT = WireFormat.WIRETYPE_VARINT;
    private static final int FIXED64 = WireFormat.WIRETYPE_FIXED64;
    private static final int DELIMITED = WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private static final Parser<MembersProto.Voter> VOTER = HeaderFields.parser(MembersProto.Voter.parser());
    private static final Parser<MembersProto.Change> CHANGE = HeaderFields.parser(MembersProto.Change.parser());

    private long[] named = new long[8]; // The bounds of the node id ranges read so far.
    private int namedCount;

    private MembersReader() {}

    static Value.Reconfigure reconfigure(Bytes body) throws WireException {
        try {
            CodedInputStream in = CodedInputStream.newInstance(body.array(), body.offset(), body.length());
            long change = 0;
            long base = 0;
            Configuration members = null;
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (tag) {
                    case MembersProto.Reconfigure.CHANGE_FIELD_NUMBER << 3 | FIXED64 -> change = in.readFixed64();
                    case MembersProto.Reconfigure.BASE_FIELD_NUMBER << 3 | VARINT -> base = in.readInt64();
                    case MembersProto.Reconfigure.MEMBERS_FIELD_NUMBER << 3 | DELIMITED -> members = configuration(in);
                    default -> HeaderFields.skip(in, tag);
                }
            }
            return new Value.Reconfigure(
                    change,
                    HeaderFields.notNegative("the base version of a membership change", base),
                    present(members));
        } catch (IOException e) {
            throw HeaderFields.invalid("membership change", e);
        }
    }

    static Register register(Bytes bytes) throws WireException {
        try {
            return new MembersReader()
                    .register(CodedInputStream.newInstance(bytes.array(), bytes.offset(), bytes.length()));
        } catch (IOException e) {
            throw HeaderFields.invalid("list of members", e);
        }
    }

    private Register register(CodedInputStream in) throws IOException {
        long version = 0;
        Configuration former = null;
        Configuration members = null;
        List<Register.Change> changes = new ArrayList<>();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case MembersProto.Register.VERSION_FIELD_NUMBER << 3 | VARINT -> version = in.readInt64();
                case MembersProto.Register.FORMER_FIELD_NUMBER << 3 | DELIMITED -> former = configuration(in);
                case MembersProto.Register.MEMBERS_FIELD_NUMBER << 3 | DELIMITED -> members = configuration(in);
                case MembersProto.Register.NAMED_FIELD_NUMBER << 3 | VARINT -> addNamed(in.readInt32());
                case MembersProto.Register.NAMED_FIELD_NUMBER << 3 | DELIMITED -> {
                    int outer = HeaderFields.enterMessage(in);
                    while (in.getBytesUntilLimit() > 0) {
                        addNamed(in.readInt32());
                    }
                    in.popLimit(outer);
                }
                case MembersProto.Register.CHANGES_FIELD_NUMBER << 3 | DELIMITED -> {
                    if (changes.size() == Register.CHANGES_MAX) {
                        throw HeaderFields.bad("more changes than the " + Register.CHANGES_MAX + " that are retained");
                    }
                    MembersProto.Change change = HeaderFields.readMessage(in, CHANGE);
                    changes.add(new Register.Change(change.getId(), HeaderFields.slot(change.getSlot())));
                }
                default -> HeaderFields.skip(in, tag);
            }
        }
        return new Register(
                HeaderFields.notNegative("the membership version", version),
                former,
                present(members),
                named(),
                changes);
    }

    private void addNamed(int node) throws WireException {
        boolean begins = namedCount % 2 == 0;
        long before = namedCount == 0 ? -1 : named[namedCount - 1];
        if (node < 1 || (begins ? node <= before + 1 : node < before)) {
            throw HeaderFields.bad("node " + node + " is out of order in the ranges of ids, after " + before);
        }
        if (namedCount == named.length) {
            named = Arrays.copyOf(named, 2 * namedCount);
        }
        named[namedCount++] = node;
    }

    private SlotRanges named() throws WireException {
        if (namedCount % 2 != 0) {
            throw HeaderFields.bad("a range of node ids without an end");
        }
        return SlotRanges.ofBounds(Arrays.copyOf(named, namedCount));
    }

    private static Configuration present(@Nullable Configuration members) throws WireException {
        if (members == null) {
            throw HeaderFields.bad("the member list is empty");
        }
        return members;
    }

    private static Configuration configuration(CodedInputStream in) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        List<MembersProto.Voter> voters = new ArrayList<>();
        String system = "";
        int phase1 = 0;
        int phase2 = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case Voters.VOTERS_FIELD_NUMBER << 3 | DELIMITED -> {
                    if (voters.size() == Configuration.MEMBERS_MAX) {
                        throw HeaderFields.bad("more than " + Configuration.MEMBERS_MAX + " members");
                    }
                    voters.add(HeaderFields.readMessage(in, VOTER));
                }
                case Voters.QUORUM_SYSTEM_FIELD_NUMBER << 3 | DELIMITED -> system = in.readStringRequireUtf8();
                case Voters.PHASE1_FIELD_NUMBER << 3 | VARINT -> phase1 = in.readInt32();
                case Voters.PHASE2_FIELD_NUMBER << 3 | VARINT -> phase2 = in.readInt32();
                default -> HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        return configuration(voters, system, phase1, phase2);
    }

    private static Configuration configuration(List<MembersProto.Voter> read, String system, int phase1, int phase2)
            throws WireException {
        boolean zones = system.equals(BootstrapConfig.ZONES);
        if (!zones && !system.equals(MAJORITY) && !system.equals(FLEXIBLE)) {
            throw HeaderFields.bad(
                    "the quorum system `" + system + "` is unknown; a newer version may have written it");
        }
        List<Voter> voters = new ArrayList<>();
        for (MembersProto.Voter voter : read) {
            if (voter.getRole() != VOTES) {
                throw HeaderFields.bad("node " + voter.getNode() + " has role " + voter.getRole()
                        + ", which this version does not know; a newer version may have written it");
            }
            if (voter.getZone().isEmpty() == zones) {
                throw HeaderFields.bad("node " + voter.getNode() + " has " + (zones ? "no zone" : "a zone")
                        + ", but the quorum system is `" + system + "`");
            }
            voters.add(new Voter(HeaderFields.node("a member", voter.getNode()), voter.getStorage(), voter.getZone()));
        }
        long counted = zones ? voters.stream().map(Voter::zone).distinct().count() : voters.size();
        try {
            return new Configuration(new Quorums((int) counted, phase1, phase2), voters);
        } catch (IllegalArgumentException e) {
            throw HeaderFields.bad("no members: " + e.getMessage());
        }
    }
}
