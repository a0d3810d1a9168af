package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.state.locks.GroupLocks;
import dev.multipaxos.runtime.state.metadata.GroupMetadata;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.stored.StoreBinding;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which cluster the applied state belongs to, and writes the cluster's id to a durable state machine's store.
 * This record, called the binding, also identifies the node's data directory. Owned by the thread that applies the log;
 * any thread may read {@link #instanceId}.
 */
public final class StateIdentity {

    /**
     * The history changes with every slot, but metadata above this size is not rewritten for its sake. A member that
     * restarts with an outdated history takes the missing part from its peers.
     */
    private static final int REWRITTEN_BYTES_MAX = 4_096;

    private volatile long instanceId = InstanceId.PENDING;
    private long storageId; // 0 until bindTo is called
    private long clusterId;
    private @Nullable StoreBinding stored;
    private final GroupMetadata metadata;
    private final GroupLocks locks;
    private final ExecutedHistory history;
    private Bytes encodedMetadata = Bytes.EMPTY; // as last written to the store, without the history

    /**
     * Creates the tracker. The tracker writes the group's metadata to the same store entry as the binding. A separate
     * entry is not possible, because earlier library versions reject a store that has unknown entries.
     */
    StateIdentity(GroupMetadata metadata, GroupLocks locks, ExecutedHistory history) {
        this.history = history;
        this.metadata = metadata;
        this.locks = locks;
    }

    /** {@return the {@link InstanceId} of the applied state} */
    public long instanceId() {
        return instanceId;
    }

    /** {@return the binding that the store holds; null if the store is new or was written by an earlier version} */
    public @Nullable StoreBinding stored() {
        return stored;
    }

    /**
     * Sets the storage id and the cluster id for the binding, which is written to the store together with the next
     * slot.
     */
    public void bindTo(long storage, long cluster) {
        storageId = storage;
        clusterId = cluster;
    }

    void sessionOpened(long token, long stampMillis) {
        if (instanceId == InstanceId.PENDING) {
            instanceId = InstanceId.of(token, stampMillis);
        }
    }

    /**
     * Records that a snapshot has replaced the state. An instance id that is already known is kept, even if the
     * snapshot comes from an earlier library version that did not record the id.
     */
    void snapshotRestored(long itsInstanceId) {
        if (!InstanceId.isKnown(instanceId)) {
            instanceId = itsInstanceId;
        }
        stored = null;
    }

    /** Reads the binding from the entries of a store that holds the given slot. */
    void storeOpened(long slot, List<Entry> entries) throws WireException {
        Bytes storedMetadata = Bytes.EMPTY;
        for (Entry entry : entries) {
            Bytes value = entry.value();
            if (value != null && entry.key().equals(ClusterFeatureLevels.KEY)) {
                stored = StoreBinding.decode(value);
                storedMetadata = StoreBinding.metadata(value);
            }
        }
        metadata.restore(Math.max(0, slot), storedMetadata);
        locks.restore(storedMetadata, List.of());
        history.restore(Math.max(0, slot), storedMetadata);
        encodedMetadata = locks.appendTo(metadata.encode(), 0);
        StoreBinding binding = stored;
        if (binding == null) {
            instanceId = entries.isEmpty() ? InstanceId.PENDING : InstanceId.UNKNOWN;
        } else if (binding.instanceId() == InstanceId.PENDING && binding.slot() != slot) {
            // The cluster's first session determines the instance id. The binding was written before any session was
            // opened. Afterwards, an earlier library version applied more slots without updating the binding. One of
            // those slots may have opened the first session, so the id is unknown.
            instanceId = InstanceId.UNKNOWN;
        } else {
            instanceId = binding.instanceId();
        }
    }

    /** Adds the entry with the binding, the feature levels and the metadata to those that are stored for a slot. */
    List<Entry> with(long slot, FeatureLevels levels, List<Entry> changed, boolean levelsChanged) {
        StoreBinding binding = stored;
        long id = instanceId;
        boolean isCurrent = binding != null && binding.instanceId() == id && id != InstanceId.PENDING;
        if (storageId == 0) {
            return changed;
        } else if (metadata.takeChanged() || locks.takeMetadataChanged() || !isCurrent || levelsChanged) {
            encodedMetadata = locks.appendTo(metadata.encode(), 0);
        } else if (encodedMetadata.length() > REWRITTEN_BYTES_MAX) {
            return changed;
        }
        binding = new StoreBinding(storageId, clusterId, id, slot);
        stored = binding;
        List<Entry> all = new ArrayList<>(changed);
        all.removeIf(entry -> entry.key().equals(ClusterFeatureLevels.KEY));
        Bytes encoded = history.digest().appendTo(encodedMetadata);
        all.add(new Entry(ClusterFeatureLevels.KEY, StoreBinding.withMetadata(binding.encode(levels), encoded)));
        return all;
    }
}
