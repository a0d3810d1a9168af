package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupType;
import dev.multipaxos.Member;
import dev.multipaxos.PaxosGroup;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A host with a group in the heap, a group with a store, a group without commands, and one that was removed. */
final class HostApplication implements Application {

    private final GroupType<History, String, String> memoryType =
            GroupType.of("memory", name -> new History.WithSessions(), Codec.utf8(), Codec.utf8());
    private final GroupType<StoredLanes, String, String> storedType;
    private final PaxosHost host;
    private final PaxosGroup<History, String, String> memory;
    private final PaxosGroup<StoredLanes, String, String> stored;

    /** A host that is no initial member joins through host 1. */
    HostApplication(Setup setup) {
        storedType = GroupType.stored(
                "stored",
                (name, store) -> new StoredLanes(setup.directory().resolve("store-" + store)),
                Codec.utf8(),
                Codec.utf8());
        PaxosHost.Builder builder = setup.isAsFounded()
                ? PaxosHost.builder().member(setup.id(), setup.founders())
                : PaxosHost.builder()
                        .join(
                                new Member(setup.id(), setup.address()),
                                Service.addresses(setup.founders()).get(0));
        host = builder.types(memoryType, storedType)
                .storage(setup.storage())
                .transport(setup.transport())
                .timing(TIMING)
                .retention(RETENTION.withSnapshotEveryBytes(32 << 10))
                .start();
        memory = host.group(memoryType, "memory");
        stored = host.group(storedType, "stored");
    }

    @Override
    public void setUp() {
        host.create(memoryType, "removed").join().propose("lost").join();
        host.create(memoryType, "memory").join();
        host.create(storedType, "stored").join();
        host.create(memoryType, "empty").join();
        host.remove("removed").join();
    }

    @Override
    public void write(int round) {
        for (int number = 1; number <= 2; number++) {
            memory.propose(Lanes.paddedCommand(Application.name(round), number)).join();
            stored.propose(Lanes.paddedCommand(Application.name(round), number)).join();
        }
    }

    @Override
    public List<String> state() {
        List<String> lines = new ArrayList<>(
                memory.read(Consistency.LINEARIZABLE, History::lines).join());
        lines.addAll(NodeApplication.lines(
                stored.read(Consistency.LINEARIZABLE, StoredLanes::text).join()));
        lines.add("empty: "
                + host.group(memoryType, "empty")
                        .read(Consistency.LINEARIZABLE, History::lines)
                        .join());
        lines.add("groups: " + host.names().stream().sorted().toList());
        return lines;
    }

    @Override
    public void snapshot() {
        memory.snapshot().join();
        stored.snapshot().join();
    }

    @Override
    public void remove(int id) {
        host.retire(id).join();
    }

    int featureLevel() {
        return host.featureLevel();
    }

    @Override
    public void backUp(Operator operator, String address, Path file) throws IOException {
        operator.backUp(List.of(address), file, BackupOptions.defaults().withConsistentGroups(true));
    }

    @Override
    public void close() {
        host.close();
    }
}
