package dev.multipaxos.runtime.host;

import dev.multipaxos.GroupType;
import dev.multipaxos.HostListener;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.runtime.loop.Joining;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.Transport;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a host was told, checked.
 *
 * @param host its id; 0 if it joins with any
 * @param membership the founding hosts; none if it joins
 * @param joining how it comes to hosts that run; null if it is started as a founder
 * @param bind where it listens
 * @param storage its memory
 * @param transport its connections
 * @param timing its times
 * @param limits its bounds, for all groups together
 * @param retention what it keeps of the past
 * @param version which version of the application it is
 * @param types the types of groups that it knows
 * @param groupsMax how many groups it takes
 * @param listener who is told
 * @param loader by which the application's code finds its classes; null for that of whoever starts the host
 */
public record HostSettings(
        int host,
        Membership membership,
        @Nullable Joining joining,
        String bind,
        DurableStorage storage,
        Transport transport,
        Timing timing,
        Limits limits,
        Retention retention,
        int version,
        List<GroupType<?, ?, ?>> types,
        int groupsMax,
        HostListener listener,
        @Nullable ClassLoader loader) {

    /** {@return what each node keeps: the host says when it takes a snapshot, and proves that one can be restored} */
    Retention nodeRetention() {
        return retention.withSnapshotEveryBytes(0).withUnprovedBytes(0);
    }
}
