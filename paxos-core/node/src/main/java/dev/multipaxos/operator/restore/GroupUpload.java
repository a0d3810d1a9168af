package dev.multipaxos.operator.restore;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.RestoreGap;
import dev.multipaxos.core.Value;
import dev.multipaxos.operator.ClusterSurvey;
import dev.multipaxos.operator.GroupInfo;
import dev.multipaxos.operator.RestoredGroup;
import dev.multipaxos.operator.format.GroupNames;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.remote.ClusterProbe;
import dev.multipaxos.operator.remote.GroupLister;
import dev.multipaxos.operator.remote.PlacementClient;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.operator.restore.HostSource.Group;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.catalog.BackupEntry;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.SeedPart;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.client.ClientMessage.HostRequest;
import dev.multipaxos.wire.client.ClientMessage.Status;
import dev.multipaxos.wire.proto.ClientProto.HostRequest.HostTask;
import dev.multipaxos.wire.stored.LogPart;
import dev.multipaxos.wire.stored.SnapshotCodec;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Restores one group into a running cluster of hosts. Owned by one thread.
 *
 * <p>The group is first created with a {@linkplain GroupEntry.Seed seed}, which identifies its data. A host does not
 * open its replica of such a group until it has that data, so no call ever sees an empty or partial state. The data is
 * then sent to each of the group's hosts. If the restore is repeated, it continues with the hosts that still lack the
 * data.
 */
public final class GroupUpload implements HostSource.Destination {
    private static final int PART_BYTES_MAX = 512 << 10;

    private final ClusterProbe probe;
    private final HostSource source;
    private final Group group;
    private final HostMapping mapping;
    private final String name;
    private final GroupEntry.Seed seed;
    private final long upload = ThreadLocalRandom.current().nextLong();
    private final Map<Integer, String> targets = new TreeMap<>(); // The addresses of the hosts that receive the data.
    private final Map<Integer, String> failures = new TreeMap<>();
    private final List<Value> values = new ArrayList<>(); // The slots that have not been sent yet.
    private long valueBytes;
    private int partBytes;
    private int id;
    private long index;
    private long lastSlot;

    GroupUpload(AdminClient requests, List<String> hosts, HostSource source, Group group, HostMapping mapping) {
        this.mapping = mapping;
        this.probe = new ClusterProbe(requests, hosts);
        this.source = source;
        this.group = group;
        this.name = group.report().name();
        long cluster = BootstrapConfigCodec.clusterId(source.bootstrapConfig());
        RestoredGroup report = group.report();
        String data = List.of(cluster, group.entry().id(), report.slot(), report.time(), group.host())
                .toString();
        this.seed = new GroupEntry.Seed(report.slot() + RestoreGap.MIN, RestorePlan.hash(data) | 1);
    }

    void run() throws IOException {
        boolean existed = find() != null;
        checkLimits();
        create();
        GroupInfo created = find();
        if (created == null) {
            throw new PaxosException.Unavailable(GroupNames.quote(name) + " was removed during the restore");
        }
        id = created.id();
        for (ClusterSurvey.Entry host :
                probe.survey(created.hosts()::contains, false).members()) {
            if (created.hosts().contains(host.id())) {
                targets.put(host.id(), host.reachedAt());
            }
        }
        send(null);
        if (existed && targets.isEmpty() && failures.isEmpty()) {
            throw new PaxosException.NotExecuted(GroupNames.quote(name) + " has already been restored from this data,"
                    + " and may have changed since. Remove it first, or restore it under another name");
        }
        if (!targets.isEmpty()) {
            source.copyTo(old -> old == group.entry().id() ? this : null);
            sendSlots();
            send(new BackupEntry.End(false));
        }
        if (!failures.isEmpty()) {
            throw new PaxosException.Unavailable(GroupNames.quote(name) + " was created on hosts " + created.hosts()
                    + ", but hosts " + failures.keySet() + " did not receive its data:\n  "
                    + String.join("\n  ", failures.values())
                    + "\nThe group serves calls only if a majority of its hosts have the data. Repeat the restore, or"
                    + " remove the group");
        }
    }

    private void create() throws IOException {
        PlacementClient client = new PlacementClient(probe, moves -> {});
        GroupEntry old = group.entry();
        if (old.isPlaced()) {
            List<Integer> hosts = mapping.hostsOf(old);
            try {
                client.place(name, hosts, new CatalogCommand.CreatePlaced(old.type(), name, hosts, seed));
            } catch (PaxosException.NotExecuted e) {
                throw new PaxosException.NotExecuted(e.getMessage() + ". The group is placed on the old hosts "
                        + old.hosts() + "; --map-hosts OLD=NEW,… (Restoration.withHostMapping) gives them other ids");
            }
        } else {
            boolean isDefault = old.wanted() == GroupEntry.REPLICAS_DEFAULT;
            client.createSeeded(new CatalogCommand.Create(
                    old.type(), name, isDefault ? 1 : old.wanted(), List.of(), isDefault, seed));
        }
    }

    private @Nullable GroupInfo find() throws IOException {
        return GroupLister.current(probe).groups().stream()
                .filter(one -> one.name().equals(name))
                .findFirst()
                .orElse(null);
    }

    /**
     * Chooses a size for the parts of the upload, such that a part fits into one network frame. Also checks that the
     * hosts' limit on the size of a value is not lower than the old cluster's limit. Hosts with a lower limit might be
     * unable to send a restored slot to each other.
     */
    private void checkLimits() throws IOException {
        String address = probe.sources(host -> false).get(0).reachedAt();
        BootstrapConfig hosts =
                BootstrapConfigCodec.decode(Waits.await(probe.identify(address)).bootstrapRecord());
        partBytes = Math.min(PART_BYTES_MAX, hosts.frameBytesMax() / 4);
        if (hosts.valueBytesMax() < source.bootstrapConfig().valueBytesMax()) {
            throw new PaxosException.NotExecuted("the hosts were bootstrapped with Limits.valueBytes "
                    + hosts.valueBytesMax() + ", but the old cluster allowed "
                    + source.bootstrapConfig().valueBytesMax() + ". Restore the group into a new cluster");
        }
    }

    @Override
    public void beginSnapshot(InputStream in) throws IOException {
        Bytes first = Bytes.wrap(in.readNBytes(partBytes));
        lastSlot = SnapshotCodec.readHeader(BackupScan.stream(first)).slot();
        send(new BackupEntry.Chunk(id, first, true, false));
        sendChunks(in);
    }

    @Override
    public void continueSnapshot(Bytes bytes) throws IOException {
        sendChunks(BackupScan.stream(bytes));
    }

    private void sendChunks(InputStream in) throws IOException {
        for (byte[] part = in.readNBytes(partBytes); part.length > 0; part = in.readNBytes(partBytes)) {
            send(new BackupEntry.Chunk(id, Bytes.wrap(part), false, false));
        }
    }

    @Override
    public void commitSnapshot() throws IOException {
        send(new BackupEntry.Chunk(id, Bytes.EMPTY, false, true));
    }

    @Override
    public boolean chosen(Record.Chosen slot) throws IOException {
        if (RestoreGap.follows(lastSlot, slot.slot())
                && slot.slot() <= group.report().slot()) {
            long bytes = slot.value().bytes() + 64L;
            if (valueBytes + bytes > partBytes || slot.slot() > lastSlot + 1) {
                sendSlots();
            }
            values.add(slot.value());
            valueBytes += bytes;
            lastSlot = slot.slot();
        }
        return lastSlot < group.report().slot();
    }

    private void sendSlots() throws IOException {
        if (!values.isEmpty()) {
            send(new BackupEntry.Slots(id, LogPart.encode(lastSlot - values.size() + 1, values)));
            values.clear();
            valueBytes = 0;
        }
    }

    /** Sends a part to all remaining hosts. A host that fails, or that needs no data, receives no further parts. */
    private void send(@Nullable BackupEntry entry) throws IOException {
        Bytes part = new SeedPart(seed.digest(), upload, index++, entry).encode();
        long deadline = System.nanoTime() + probe.requests().timeout().toNanos();
        Map<Integer, CompletableFuture<AdminResponse>> responses = new TreeMap<>();
        targets.forEach((host, address) -> responses.put(host, send(address, part)));
        for (Map.Entry<Integer, CompletableFuture<AdminResponse>> sent : responses.entrySet()) {
            int host = sent.getKey();
            String address = Objects.requireNonNull(targets.get(host));
            try {
                AdminResponse response = Waits.await(sent.getValue());
                while (response.status() == Status.OVERLOADED && System.nanoTime() - deadline < 0) {
                    Waits.pause(AdminClient.RETRY_MILLIS);
                    response = Waits.await(send(address, part));
                }
                if (response.status() == Status.ALREADY_ACKNOWLEDGED) {
                    targets.remove(host);
                } else if (response.status() != Status.OK) {
                    throw AdminClient.refusal(address, response);
                }
            } catch (PaxosException.Unavailable e) {
                targets.remove(host);
                failures.put(host, String.valueOf(e.getMessage()));
            }
        }
    }

    private CompletableFuture<AdminResponse> send(String address, Bytes part) {
        return probe.requests()
                .sendToHost(address, request -> new HostRequest(request, HostTask.SEED, name, 0, id, part), 0);
    }
}
