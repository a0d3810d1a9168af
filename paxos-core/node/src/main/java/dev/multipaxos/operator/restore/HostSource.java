package dev.multipaxos.operator.restore;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.RestoredGroup;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The source from which a host cluster is restored. It provides the list of groups, and each group's history up to some
 * slot.
 */
public interface HostSource extends Closeable {

    /**
     * A group of the old cluster.
     *
     * @param host the host whose votes are treated as chosen; 0 if all restored slots are known to be chosen
     */
    record Group(GroupEntry entry, RestoredGroup report, int host) {}

    /** Receives one group's snapshot, if it has one, and then its log. It ignores the slots that it does not need. */
    interface Destination extends RestoreSource.Visitor {
        /** Receives the start of the snapshot, which includes the header and the configurations. */
        void beginSnapshot(InputStream in) throws IOException;

        void continueSnapshot(Bytes bytes) throws IOException;

        void commitSnapshot() throws IOException;
    }

    /** Provides the destinations of the groups. */
    interface Destinations {
        /** {@return the destination for the group with this id in the old cluster; null if the group is not needed} */
        @Nullable
        Destination of(int group);
    }

    /** {@return the bootstrap configuration of the old cluster's catalog} */
    BootstrapConfig bootstrapConfig();

    /** {@return the catalog's slot, log time, feature levels and membership} */
    SnapshotPart.Header catalog();

    /** {@return the highest number that the old cluster is known to have given to a group or a placement} */
    int lastNumber();

    /** {@return the hosts that have announced themselves to the old catalog} */
    Collection<HostEntry> hosts();

    /** {@return the groups, in ascending order of id} */
    List<Group> groups();

    /** {@return whether some slots may count as chosen only because a surviving host voted for them} */
    boolean isRescued();

    /** {@return whether all groups are restored to the same moment} */
    boolean isConsistent();

    /** {@return a description of missing data that does not belong to a specific group, or an empty string} */
    String missing();

    List<String> warnings();

    /** Writes the history of each group up to the slot in its report. */
    void copyTo(Destinations destinations) throws IOException;
}
