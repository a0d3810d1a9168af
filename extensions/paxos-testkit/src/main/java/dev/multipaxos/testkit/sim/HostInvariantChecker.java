package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.replication.snapshot.HostedSnapshots;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.catalog.HostHeartbeat;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Passes the records and frames of simulated hosts to the {@link GroupChecker} of their group, and checks the rules
 * that concern several groups. The catalog is checked like any other group.
 */
final class HostInvariantChecker {

    /** The name of the catalog in the trace. */
    static final String CATALOG = "(catalog)";

    static final int TIMER = -1;
    static final int SESSION_ENDED = -2;

    /** A replica on a host, which owns some of the records in the host's journal. */
    record Part(GroupChecker group, int member) {}

    /** Holds the content of one decoded frame. */
    static final class Content implements PeerFrames {
        @Nullable
        Object decoded;

        @Override
        public void onMessage(Envelope envelope, Message message) {
            decoded = message;
        }

        @Override
        public void onControlMessage(Envelope envelope, ControlMessage controlMessage) {
            decoded = controlMessage;
        }
    }

    private final SimulatedCluster<?> cluster;
    private final Map<Integer, GroupChecker> groups = new TreeMap<>();
    private final Map<String, GroupChecker> newest = new HashMap<>(); // by name
    private final Map<Long, Part> parts = new HashMap<>(); // by host and placement number
    private final Map<Integer, Map<Long, Long>> largeOffers = new HashMap<>(); // the last time, by group and slot
    private final GroupChecker catalog;
    private long groupFrames;
    private long prepares;

    HostInvariantChecker(SimulatedCluster<?> cluster) {
        this.cluster = cluster;
        this.catalog = new GroupChecker(BootstrapConfig.CATALOG, CATALOG, cluster::found);
    }

    /** Reports a violation without throwing it, because a host would treat an exception as the failure of one group. */
    @SuppressWarnings("AnnotateFormatMethod") // The FormatMethod annotation is not on the class path.
    void check(boolean holds, String format, Object... arguments) {
        if (!holds) {
            cluster.found(new AssertionError(String.format(Locale.ROOT, format, arguments)));
        }
    }

    GroupChecker group(int id) {
        return requireNonNull(groups.get(id), "no host has opened the group");
    }

    /** {@return every group that a host has ever opened} */
    List<GroupChecker> groups() {
        return List.copyOf(groups.values());
    }

    List<GroupChecker.Line> history(int group) {
        return group(group).history();
    }

    /** {@return the number of sent frames, excluding host heartbeats and frames of the catalog} */
    long groupFrames() {
        return groupFrames;
    }

    /** {@return the number of prepare messages that groups other than the catalog have sent} */
    long prepares() {
        return prepares;
    }

    /** {@return the number of slots that all groups except the catalog have chosen} */
    long choices() {
        return groups.values().stream().mapToLong(GroupChecker::chosenUpTo).sum();
    }

    /** {@return how many different large snapshots the members of a group have offered since the given time} */
    long largeSnapshotsOffered(int group, long sinceMicros) {
        return largeOffers.getOrDefault(group, Map.of()).values().stream()
                .filter(micros -> micros >= sinceMicros)
                .count();
    }

    // ---- the lives of groups

    /** {@return the checker of a group that a host is opening} An earlier group of the same name must have ended. */
    GroupChecker opens(GroupEntry entry) {
        GroupChecker group =
                groups.computeIfAbsent(entry.id(), id -> new GroupChecker(id, entry.name(), cluster::found));
        check(
                group.name.equals(entry.name()),
                "group ids: id %d is reused for a second group, %s",
                group.id,
                entry.name());
        GroupChecker other = newest.getOrDefault(group.name, group);
        if (other.id != group.id) {
            cluster.observer().hit(Situation.GROUP_CREATED_AGAIN);
            (other.id < group.id ? other : group).isRemoved();
        }
        newest.put(group.name, other.id < group.id ? group : other);
        return group;
    }

    /** Records that the removal of a group has been acknowledged. */
    void removed(int id) {
        if (groups.containsKey(id)) {
            group(id).isRemoved();
        }
    }

    void opened(GroupEntry entry, GroupRuntime<?, ?> node) {
        GroupChecker group = opens(entry);
        Replica replica = node.replica();
        group.opened(replica, node.identity().bootstrapConfig());
        for (Placement own : entry.placements()) {
            if (own.member() == replica.self()
                    && parts.put(key(own.host(), own.number()), new Part(group, own.member())) == null
                    && own.moves() > 0) {
                cluster.observer().hit(Situation.GROUP_MOVED);
            }
        }
    }

    void openedCatalog(GroupRuntime<?, ?> node) {
        catalog.opened(node.replica(), node.identity().bootstrapConfig());
    }

    /**
     * {@return the owner of the records that have this group number in a host's journal} The result is null if the host
     * has not opened that replica.
     */
    @Nullable
    Part part(int host, int number) {
        return number == BootstrapConfig.CATALOG ? new Part(catalog, host) : parts.get(key(host, number));
    }

    /**
     * {@return a unique key for a placement} The key includes the host, because the initial placements of a group all
     * have the same number.
     */
    static long key(int host, int number) {
        return (long) host << 32 | number;
    }

    // ---- frames

    /** Checks a frame that a host sends, and describes it for the network. */
    SimulatedNetwork.Parcel sent(SimulatedHost host, Bytes frame, boolean isBulk) {
        try {
            if (HostHeartbeat.isIn(frame)) {
                return new SimulatedNetwork.Parcel(frame, null, "", isBulk);
            }
            Content content = new Content();
            PeerCodec.decode(frame, content);
            return sent(host, PeerCodec.address(frame), content.decoded, frame, isBulk);
        } catch (WireException e) {
            cluster.found(new AssertionError("codec: a frame of " + host + " cannot be decoded: " + e, e));
            return new SimulatedNetwork.Parcel(frame, null, "", isBulk);
        }
    }

    private SimulatedNetwork.Parcel sent(
            SimulatedHost host, Envelope envelope, @Nullable Object content, Bytes frame, boolean isBulk) {
        Message message = content instanceof Message decoded ? decoded : null;
        boolean isOfCatalog = envelope.group() == BootstrapConfig.CATALOG;
        GroupChecker group = isOfCatalog ? catalog : groups.get(envelope.group());
        groupFrames += isOfCatalog ? 0 : 1;
        prepares += !isOfCatalog && message instanceof Message.Prepare ? 1 : 0;
        if (content instanceof ControlMessage.SnapshotOffer offer
                && offer.id().bytes() > HostedSnapshots.SMALL_BYTES_MAX) {
            largeOffers
                    .computeIfAbsent(envelope.group(), id -> new HashMap<>())
                    .put(offer.id().slot(), cluster.now());
        }
        if (group != null && group.sent(envelope.from(), host.incarnationNumber(), message)) {
            cluster.elected();
        }
        return new SimulatedNetwork.Parcel(frame, content, group == null ? "" : group.name, isBulk);
    }
}
