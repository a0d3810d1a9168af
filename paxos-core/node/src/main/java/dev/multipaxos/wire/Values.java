package dev.multipaxos.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.proto.CommonProto;
import dev.multipaxos.wire.proto.CommonProto.MemberAddress;
import dev.multipaxos.wire.proto.CommonProto.ValueHead;
import dev.multipaxos.wire.proto.CommonProto.ValueKind;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes ballots, values and addresses, which occur in messages, journal records and handshakes. Some
 * methods read and write the bytes directly, and others convert to and from the generated Protocol Buffers classes.
 */
public final class Values {
    private static final int BALLOT_ROUND = CommonProto.Ballot.ROUND_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int BALLOT_NODE = CommonProto.Ballot.NODE_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int VALUE_KIND = ValueHead.KIND_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int VALUE_BODY_BYTES = ValueHead.BODY_BYTES_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int VALUE_STAMP = ValueHead.STAMP_MILLIS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int ADDRESS_NODE = MemberAddress.NODE_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int ADDRESS_TEXT =
            MemberAddress.ADDRESS_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final int ADDRESS_ZONE = MemberAddress.ZONE_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    private Values() {}

    // Ballots. The zero ballot is omitted, like any zero value.

    public static void writeBallot(HeaderWriter out, int field, Ballot ballot) {
        if (ballot.round() != 0) {
            int start = out.begin(field);
            out.int64(CommonProto.Ballot.ROUND_FIELD_NUMBER, ballot.round());
            out.int64(CommonProto.Ballot.NODE_FIELD_NUMBER, ballot.node());
            out.end(start);
        }
    }

    public static Ballot readBallot(CodedInputStream in) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        long round = 0;
        int node = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case BALLOT_ROUND -> round = in.readInt64();
                case BALLOT_NODE -> node = in.readInt32();
                default -> HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        return ballot(round, node);
    }

    public static CommonProto.Ballot toProto(Ballot ballot) {
        return CommonProto.Ballot.newBuilder()
                .setRound(ballot.round())
                .setNode(ballot.node())
                .build();
    }

    public static Ballot fromProto(CommonProto.Ballot ballot) throws WireException {
        return ballot(ballot.getRound(), ballot.getNode());
    }

    private static Ballot ballot(long round, int node) throws WireException {
        if (round < 0 || node < 0 || (round == 0) != (node == 0)) {
            throw HeaderFields.bad("invalid ballot: round " + round + ", node " + node);
        }
        return round == 0 ? Ballot.ZERO : new Ballot(round, node);
    }

    /** Checks that a ballot is not the zero ballot, which no node uses, and returns it. */
    public static Ballot used(Ballot ballot) throws WireException {
        if (ballot.round() == 0) {
            throw HeaderFields.bad("the ballot is missing");
        }
        return ballot;
    }

    // Values.

    /**
     * Returns the part of a value that goes into the body of a frame or record. For a batch, this part is the commands,
     * which are not copied. For a no-op, it is empty.
     */
    public static Bytes body(Value value) {
        if (value instanceof Value.Batch batch) {
            return batch.commands();
        } else if (value instanceof Value.Reconfigure change) {
            return RegisterCodec.encode(change);
        }
        return value instanceof Value.Settled end ? RegisterCodec.encode(end) : Bytes.EMPTY;
    }

    private static int kind(Value value) {
        if (value instanceof Value.Batch) {
            return ValueKind.VALUE_KIND_BATCH_VALUE;
        } else if (value instanceof Value.Reconfigure) {
            return ValueKind.VALUE_KIND_RECONFIGURE_VALUE;
        }
        return value instanceof Value.Settled ? ValueKind.VALUE_KIND_SETTLED_VALUE : ValueKind.VALUE_KIND_NO_OP_VALUE;
    }

    private static long stampMillis(Value value) {
        return value instanceof Value.Batch batch ? batch.stampMillis() : 0;
    }

    public static void writeValue(HeaderWriter out, int field, Value value) {
        int start = out.begin(field);
        out.int64(ValueHead.KIND_FIELD_NUMBER, kind(value));
        out.int64(ValueHead.BODY_BYTES_FIELD_NUMBER, body(value).length());
        out.int64(ValueHead.STAMP_MILLIS_FIELD_NUMBER, stampMillis(value));
        out.end(start);
    }

    /**
     * Reads the header of a value from {@code in}, and takes the value's content from {@code body}.
     *
     * @param in positioned after the tag
     */
    public static Value readValue(CodedInputStream in, Body body) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        int kind = 0;
        int bodyBytes = 0;
        long stampMillis = 0;
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case VALUE_KIND -> kind = in.readEnum();
                case VALUE_BODY_BYTES -> bodyBytes = in.readInt32();
                case VALUE_STAMP -> stampMillis = in.readInt64();
                default -> HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        switch (kind) {
            case ValueKind.VALUE_KIND_NO_OP_VALUE -> {
                if (bodyBytes != 0) {
                    throw HeaderFields.bad("a no-op with " + bodyBytes + " bytes");
                }
                return Value.NO_OP;
            }
            case ValueKind.VALUE_KIND_BATCH_VALUE -> {
                return new Value.Batch(stampMillis, body.take(bodyBytes));
            }
            case ValueKind.VALUE_KIND_RECONFIGURE_VALUE -> {
                return MembersReader.reconfigure(body.take(bodyBytes));
            }
            case ValueKind.VALUE_KIND_SETTLED_VALUE -> {
                return RegisterCodec.settled(body.take(bodyBytes));
            }
            default -> throw HeaderFields.unknownKind("value", kind);
        }
    }

    /** Checks that a slot has a value, and returns the value. */
    public static Value present(long slot, @Nullable Value value) throws WireException {
        if (value == null) {
            throw HeaderFields.bad("slot " + slot + " comes without a value");
        }
        return value;
    }

    public static ValueHead toProto(Value value) {
        return ValueHead.newBuilder()
                .setKindValue(kind(value))
                .setBodyBytes(body(value).length())
                .setStampMillis(stampMillis(value))
                .build();
    }

    // Addresses.

    public static MemberAddress toProto(int node, String address) {
        return MemberAddress.newBuilder().setNode(node).setAddress(address).build();
    }

    static void writeAddress(CodedOutputStream out, int field, int node, String address, String zone)
            throws IOException {
        int size = CodedOutputStream.computeInt32Size(MemberAddress.NODE_FIELD_NUMBER, node)
                + CodedOutputStream.computeStringSize(MemberAddress.ADDRESS_FIELD_NUMBER, address)
                + (zone.isEmpty() ? 0 : CodedOutputStream.computeStringSize(MemberAddress.ZONE_FIELD_NUMBER, zone));
        out.writeTag(field, WireFormat.WIRETYPE_LENGTH_DELIMITED);
        out.writeUInt32NoTag(size);
        out.writeInt32(MemberAddress.NODE_FIELD_NUMBER, node);
        out.writeString(MemberAddress.ADDRESS_FIELD_NUMBER, address);
        if (!zone.isEmpty()) { // Without a zone, the encoding stays byte-identical to earlier versions.
            out.writeString(MemberAddress.ZONE_FIELD_NUMBER, zone);
        }
    }

    public static BootstrapConfig.InitialMember readAddress(CodedInputStream in) throws IOException {
        int outer = HeaderFields.enterMessage(in);
        int node = 0;
        String address = "";
        String zone = "";
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (tag) {
                case ADDRESS_NODE -> node = in.readInt32();
                case ADDRESS_TEXT -> address = in.readStringRequireUtf8();
                case ADDRESS_ZONE -> zone = in.readStringRequireUtf8();
                default -> HeaderFields.skip(in, tag);
            }
        }
        HeaderFields.endMessage(in, outer);
        if (address.isEmpty()) {
            throw HeaderFields.bad("node " + node + " has no address");
        }
        return new BootstrapConfig.InitialMember(HeaderFields.node("a member", node), address, zone);
    }
}
