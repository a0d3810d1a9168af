package dev.multipaxos.wire.stored;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.HeaderFields;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.proto.CommonProto;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the data directory and the cluster that a store belongs to. The library saves its own state in the store
 * as key-value entries. This binding shares the entry that holds the {@link FeatureLevels}. Earlier versions would
 * reject a separate entry, whereas they skip extra fields in the existing entry.
 *
 * @param storageId the id of the data directory whose journal was applied to the store
 * @param cluster the id of the cluster or hosted group
 * @param instanceId the cluster's {@link InstanceId}
 * @param slot the slot at which the entry was written to the store
 */
public record StoreBinding(long storageId, long cluster, long instanceId, long slot) {

    /** The key of the entry. */
    public static final String KEY = "v";

    private static final Parser<CommonProto.StoreEntry> PARSER = HeaderFields.parser(CommonProto.StoreEntry.parser());

    /** {@return the value of an entry that holds the levels and this binding} */
    public Bytes encode(FeatureLevels levels) {
        CommonProto.StoreEntry entry = CommonProto.StoreEntry.newBuilder()
                .setBinding(CommonProto.StoreBinding.newBuilder()
                        .setStorageId(storageId)
                        .setCluster(cluster)
                        .setInstanceId(instanceId)
                        .setSlot(slot))
                .build();
        return Bytes.wrap(
                levels.toProto().toByteString().concat(entry.toByteString()).toByteArray());
    }

    /**
     * Reads the binding from the value of the entry.
     *
     * @return the binding; null if an earlier version wrote the entry
     * @throws WireException if the value is not valid
     */
    public static @Nullable StoreBinding decode(Bytes value) throws WireException {
        try {
            CommonProto.StoreEntry entry = PARSER.parseFrom(value.array(), value.offset(), value.length());
            CommonProto.StoreBinding binding = entry.getBinding();
            return entry.hasBinding()
                    ? new StoreBinding(
                            binding.getStorageId(), binding.getCluster(), binding.getInstanceId(), binding.getSlot())
                    : null;
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("the binding of a store", e);
        }
    }

    /** {@return the value of the store's entry, extended by the encoded {@link StoredMetadata}} */
    public static Bytes withMetadata(Bytes value, Bytes metadata) {
        CommonProto.StoreEntry entry = CommonProto.StoreEntry.newBuilder()
                .setMetadata(ByteString.copyFrom(metadata.toArray()))
                .build();
        return HeaderFields.concatenated(List.of(value, Bytes.wrap(entry.toByteArray())));
    }

    /** {@return the encoded {@link StoredMetadata} in the value of the store's entry; empty if there is none} */
    public static Bytes metadata(Bytes value) throws WireException {
        try {
            return Bytes.wrap(PARSER.parseFrom(value.array(), value.offset(), value.length())
                    .getMetadata()
                    .toByteArray());
        } catch (InvalidProtocolBufferException e) {
            throw HeaderFields.invalid("the metadata in a store", e);
        }
    }
}
