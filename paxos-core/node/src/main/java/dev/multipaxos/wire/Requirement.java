package dev.multipaxos.wire;

import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_VARINT;

import com.google.protobuf.CodedInputStream;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.proto.CommonProto;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/**
 * The conditions for opening a data directory. They are checked before any other data in the directory is read. The
 * encoding extends that of {@link FeatureLevels}: Protocol Buffers fields 1 to 4 are the same in both.
 *
 * @param levels the feature levels that the reader must support
 * @param refusal why this data directory must not be used in the cluster again; empty if it may be used
 * @param differs true if the reason for the refusal is that the node's state diverged; false if the other members
 *     rejected the data directory
 * @param stores the directories of the stores that hold the state, by group type; a directory is empty if it is unknown
 */
public record Requirement(FeatureLevels levels, String refusal, boolean differs, Map<String, String> stores) {

    private static final int REFUSAL_TAG =
            CommonProto.Requirement.REFUSAL_FIELD_NUMBER << 3 | WIRETYPE_LENGTH_DELIMITED;
    private static final int DIFFERS_TAG = CommonProto.Requirement.DIFFERENT_STATE_FIELD_NUMBER << 3 | WIRETYPE_VARINT;
    private static final int STORE_TAG = CommonProto.Requirement.STORES_FIELD_NUMBER << 3 | WIRETYPE_LENGTH_DELIMITED;

    /** Drops {@link FeatureLevels#enabledLevel}, which is not stored: a reader must support a level, enabled or not. */
    public Requirement {
        levels = new FeatureLevels(levels.level(), levels.version(), levels.valueBytes(), levels.frameBytes());
    }

    /** Creates the requirement for the data directory of a node whose state has not diverged. */
    public Requirement(FeatureLevels levels, String refusal) {
        this(levels, refusal, false);
    }

    /** Creates the requirement for a data directory without stores. */
    public Requirement(FeatureLevels levels, String refusal, boolean differs) {
        this(levels, refusal, differs, Map.of());
    }

    public Requirement withLevels(FeatureLevels required) {
        return new Requirement(required, refusal, differs, stores);
    }

    /** {@return a copy with another refusal} An empty reason clears the refusal. */
    public Requirement withRefusal(String reason, boolean hasDiverged) {
        return new Requirement(levels, reason, hasDiverged, stores);
    }

    public Requirement withStores(Map<String, String> directories) {
        return new Requirement(levels, refusal, differs, Map.copyOf(directories));
    }

    /** {@return the encoding} */
    public Bytes encode() {
        CommonProto.Requirement.Builder proto = CommonProto.Requirement.newBuilder();
        new TreeMap<>(stores)
                .forEach((type, directory) ->
                        proto.addStoresBuilder().setGroupType(type).setDirectory(directory));
        return Bytes.wrap(proto.setLevel(levels.level())
                .setVersion(levels.version())
                .setValueBytesMax(levels.valueBytes())
                .setFrameBytesMax(levels.frameBytes())
                .setRefusal(refusal)
                .setDifferentState(differs)
                .build()
                .toByteArray());
    }

    /**
     * Decodes the format of {@link #encode}.
     *
     * @param bytes untrusted bytes; empty means that there is no requirement
     * @throws WireException if the bytes are invalid
     */
    public static Requirement decode(Bytes bytes) throws WireException {
        String refusal = "";
        boolean differs = false;
        Map<String, String> stores = new TreeMap<>();
        try {
            // The generated parser would create all stores before any of them could be checked.
            CodedInputStream in = CodedInputStream.newInstance(bytes.array(), bytes.offset(), bytes.length());
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (tag) {
                    case REFUSAL_TAG -> refusal = in.readStringRequireUtf8();
                    case DIFFERS_TAG -> differs = in.readBool();
                    case STORE_TAG -> {
                        CommonProto.RecordedStore store =
                                HeaderFields.readGenerated(in, CommonProto.RecordedStore.parser());
                        if (stores.put(store.getGroupType(), store.getDirectory()) != null) {
                            throw HeaderFields.bad("a storage's requirement has two stores for one group type");
                        }
                    }
                    default -> HeaderFields.skip(in, tag);
                }
            }
        } catch (IOException e) {
            throw HeaderFields.invalid("a storage's requirement", e);
        }
        return new Requirement(FeatureLevels.decode(bytes), refusal, differs, stores);
    }
}
