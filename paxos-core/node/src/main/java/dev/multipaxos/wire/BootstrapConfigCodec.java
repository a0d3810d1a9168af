package dev.multipaxos.wire;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.wire.proto.HandshakeProto.BootstrapRecord;
import dev.multipaxos.wire.proto.HandshakeProto.Origin;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes the bootstrap record. Members compare the encoding byte by byte and derive the cluster id from
 * it, so equal records must have equal encodings in this and every later version. Generated classes do not guarantee
 * the order in which they write fields, and that order could change with the application's version of Protocol Buffers.
 * This class therefore writes the fields explicitly, in ascending order. Stateless and thread-safe.
 */
public final class BootstrapConfigCodec {
    private static final int VARINT = WireFormat.WIRETYPE_VARINT;
    private static final int DELIMITED = WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final Parser<Origin> ORIGIN = HeaderFields.parser(Origin.parser());

    private BootstrapConfigCodec() {}

    /**
     * Encodes a bootstrap record.
     *
     * @return the canonical encoding
     * @throws IllegalArgumentException if {@link #decode} would reject the record
     */
    public static Bytes encode(BootstrapConfig record) {
        try {
            check(record);
        } catch (WireException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            out.writeInt32(BootstrapRecord.GROUP_FIELD_NUMBER, record.group());
            out.writeInt32(BootstrapRecord.ALPHA_FIELD_NUMBER, record.alpha());
            out.writeInt32(BootstrapRecord.VALUE_BYTES_MAX_FIELD_NUMBER, record.valueBytesMax());
            out.writeInt32(BootstrapRecord.FRAME_BYTES_MAX_FIELD_NUMBER, record.frameBytesMax());
            out.writeString(BootstrapRecord.QUORUM_SYSTEM_FIELD_NUMBER, record.quorumSystem());
            out.writeInt32(BootstrapRecord.PHASE1_FIELD_NUMBER, record.phase1());
            out.writeInt32(BootstrapRecord.PHASE2_FIELD_NUMBER, record.phase2());
            for (BootstrapConfig.InitialMember member : record.members()) {
                Values.writeAddress(
                        out, BootstrapRecord.MEMBERS_FIELD_NUMBER, member.node(), member.address(), member.zone());
            }
            BootstrapConfig.Origin origin = record.origin();
            if (origin != null) {
                out.writeByteArray(BootstrapRecord.ORIGIN_FIELD_NUMBER, encode(origin));
            }
            if (!record.name().isEmpty()) {
                out.writeString(BootstrapRecord.NAME_FIELD_NUMBER, record.name());
            }
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to a byte array failed", e);
        }
        return Bytes.wrap(bytes.toByteArray());
    }

    private static byte[] encode(BootstrapConfig.Origin origin) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        if (origin.bootstrapId() != 0) {
            out.writeFixed64(Origin.BOOTSTRAP_ID_FIELD_NUMBER, origin.bootstrapId());
        }
        if (origin.cluster() != 0) {
            out.writeFixed64(Origin.CLUSTER_FIELD_NUMBER, origin.cluster());
        }
        if (origin.slot() != 0) {
            out.writeInt64(Origin.SLOT_FIELD_NUMBER, origin.slot());
        }
        if (origin.node() != 0) {
            out.writeInt64(Origin.NODE_FIELD_NUMBER, origin.node());
        }
        if (origin.rescued()) {
            out.writeBool(Origin.RESCUED_FIELD_NUMBER, true);
        }
        if (origin.gap() != 0) {
            out.writeInt64(Origin.GAP_FIELD_NUMBER, origin.gap());
        }
        out.flush();
        return bytes.toByteArray();
    }

    /**
     * Decodes a bootstrap record from untrusted bytes.
     *
     * @throws WireException if the record is invalid
     */
    public static BootstrapConfig decode(Bytes bytes) throws WireException {
        try {
            CodedInputStream in = CodedInputStream.newInstance(bytes.array(), bytes.offset(), bytes.length());
            int group = 0;
            int alpha = 0;
            int valueBytesMax = 0;
            int frameBytesMax = 0;
            String quorumSystem = "";
            int phase1 = 0;
            int phase2 = 0;
            List<BootstrapConfig.InitialMember> members = new ArrayList<>();
            BootstrapConfig.Origin origin = null;
            String name = "";
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (tag) {
                    case BootstrapRecord.GROUP_FIELD_NUMBER << 3 | VARINT -> group = in.readInt32();
                    case BootstrapRecord.ALPHA_FIELD_NUMBER << 3 | VARINT -> alpha = in.readInt32();
                    case BootstrapRecord.VALUE_BYTES_MAX_FIELD_NUMBER << 3 | VARINT -> valueBytesMax = in.readInt32();
                    case BootstrapRecord.FRAME_BYTES_MAX_FIELD_NUMBER << 3 | VARINT -> frameBytesMax = in.readInt32();
                    case BootstrapRecord.QUORUM_SYSTEM_FIELD_NUMBER << 3 | DELIMITED ->
                        quorumSystem = in.readStringRequireUtf8();
                    case BootstrapRecord.PHASE1_FIELD_NUMBER << 3 | VARINT -> phase1 = in.readInt32();
                    case BootstrapRecord.PHASE2_FIELD_NUMBER << 3 | VARINT -> phase2 = in.readInt32();
                    case BootstrapRecord.MEMBERS_FIELD_NUMBER << 3 | DELIMITED -> {
                        members.add(Values.readAddress(in));
                        if (members.size() > Configuration.MEMBERS_MAX) {
                            throw HeaderFields.bad("more than " + Configuration.MEMBERS_MAX + " initial members");
                        }
                    }
                    case BootstrapRecord.ORIGIN_FIELD_NUMBER << 3 | DELIMITED -> {
                        Origin past = HeaderFields.readMessage(in, ORIGIN);
                        origin = new BootstrapConfig.Origin(
                                past.getBootstrapId(),
                                past.getCluster(),
                                HeaderFields.notNegative("the last restored slot", past.getSlot()),
                                HeaderFields.node("the source of the restored state", past.getNode()),
                                past.getRescued(),
                                HeaderFields.notNegative("the gap after the restored slots", past.getGap()));
                    }
                    case BootstrapRecord.NAME_FIELD_NUMBER << 3 | DELIMITED -> name = in.readStringRequireUtf8();
                    default -> HeaderFields.skip(in, tag);
                }
            }
            in.checkLastTagWas(0);
            BootstrapConfig record = new BootstrapConfig(
                    group, alpha, valueBytesMax, frameBytesMax, quorumSystem, phase1, phase2, members, origin, name);
            check(record);
            return record;
        } catch (IOException e) {
            throw HeaderFields.invalid("founding record", e);
        }
    }

    /**
     * Derives the id of a cluster.
     *
     * @param encoded the encoded bootstrap record
     * @return the first 8 bytes of its SHA-256, big-endian; never 0
     */
    public static long clusterId(Bytes encoded) {
        byte[] digest;
        try {
            MessageDigest sha = MessageDigest.getInstance("SHA-256");
            sha.update(encoded.array(), encoded.offset(), encoded.length());
            digest = sha.digest();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM does not support SHA-256", e);
        }
        long id = Bytes.wrap(digest).toByteBuffer().getLong();
        return id == 0 ? 1 : id;
    }

    /** {@return the id of a cluster that this version of the library bootstraps with the given record} */
    public static long clusterId(BootstrapConfig record) {
        return clusterId(encode(record));
    }

    private static void check(BootstrapConfig record) throws WireException {
        HeaderFields.group(record.group());
        positive("alpha", record.alpha());
        positive("the largest value, in bytes,", record.valueBytesMax());
        positive("the largest frame, in bytes,", record.frameBytesMax());
        if (record.quorumSystem().isEmpty()) {
            throw HeaderFields.bad("a bootstrap configuration without a quorum system");
        }
        if (record.members().isEmpty() || record.members().size() > Configuration.MEMBERS_MAX) {
            throw HeaderFields.bad("a bootstrap configuration with "
                    + record.members().size() + " members; there must be 1 to " + Configuration.MEMBERS_MAX);
        }
        inQuorum("phase 1", record.phase1(), record);
        inQuorum("phase 2", record.phase2(), record);
        boolean zones = record.quorumSystem().equals(BootstrapConfig.ZONES);
        int before = 0;
        for (BootstrapConfig.InitialMember member : record.members()) {
            if (member.node() <= before) {
                throw HeaderFields.bad("initial member " + member.node() + " after " + before
                        + "; ids must be positive, unique and ascending");
            }
            if (member.address().isEmpty()) {
                throw HeaderFields.bad("initial member " + member.node() + " has no address");
            }
            if (member.zone().isEmpty() == zones) {
                throw HeaderFields.bad("initial member " + member.node() + " has " + (zones ? "no zone" : "a zone")
                        + ", but the quorum system is `" + record.quorumSystem() + "`");
            }
            before = member.node();
        }
    }

    private static void positive(String what, int number) throws WireException {
        if (number < 1) {
            throw HeaderFields.bad(what + " is " + number + " but must be positive");
        }
    }

    private static void inQuorum(String phase, int quorum, BootstrapConfig record) throws WireException {
        if (quorum < 1 || quorum > record.voters()) {
            throw HeaderFields.bad("a quorum of " + quorum + " for " + phase + " among " + record.voters()
                    + (record.quorumSystem().equals(BootstrapConfig.ZONES) ? " zones" : " members"));
        }
    }
}
