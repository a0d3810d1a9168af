package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Member;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.Table;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Backs up ranges (groups that each store a span of keys) while transactions write to several of them. The test uses
 * real threads, files and sockets.
 */
class RangesBackupTest {
    private static final int ACCOUNTS = 4;

    @TempDir
    private Path directory;

    private final List<RangeServer> servers = new ArrayList<>();

    @AfterEach
    void stopServers() {
        servers.forEach(RangeServer::close);
        servers.clear();
    }

    private Ranges start(NewHosts hosts) {
        for (Member member : hosts.membership().members()) {
            servers.add(RangeServer.on(PaxosHost.builder()
                            .member(member.id(), hosts.membership())
                            .storage(hosts.storage(member.id()))
                            .transport(NettyTransport.tcp()))
                    .start());
        }
        return Ranges.builder()
                .servers(hosts.addresses().toArray(String[]::new))
                .deadline(Cluster.LONG)
                .start();
    }

    /** Each transaction increments all accounts, which are in different ranges, so the accounts are always equal. */
    @Test
    @Tag("slow")
    void a_restored_backup_has_whole_transactions() throws Exception {
        Path file = directory.resolve("ranges.paxos");
        NewHosts old = new NewHosts(directory.resolve("old"), 1, 2, 3);
        AtomicLong commits = new AtomicLong();
        long before;
        try (Ranges ranges = start(old);
                Operator operator = Operator.start(NettyTransport.tcp())) {
            Table<Long, Long> accounts = ranges.table("accounts", Codec.int64(), Codec.int64());
            LongStream.range(1, ACCOUNTS).forEach(key -> ranges.split(accounts, key));
            AtomicBoolean stops = new AtomicBoolean();
            FutureTask<Boolean> load = new FutureTask<>(() -> {
                while (!stops.get()) {
                    commits.set(ranges.transact(tx -> {
                        long next = tx.get(accounts, 0L).orElse(0L) + 1;
                        LongStream.range(0, ACCOUNTS).forEach(key -> tx.put(accounts, key, next));
                        return next;
                    }));
                }
                return true;
            });
            new Thread(load).start();
            try {
                Cluster.await(() -> commits.get() > 2);
                before = commits.get();
                operator.backUp(old.addresses(), file, BackupOptions.defaults());
            } finally {
                stops.set(true);
                load.get();
            }
        }
        stopServers();

        NewHosts fresh = new NewHosts(directory.resolve("new"), 5);
        try (Restoration restoration = Restoration.ofBackup(file)) {
            restoration.restore(5, fresh.membership(), "test", fresh.storage(5));
        }
        try (Ranges ranges = start(fresh)) {
            Table<Long, Long> accounts = ranges.table("accounts", Codec.int64(), Codec.int64());
            List<Long> values = ranges.transact(tx -> LongStream.range(0, ACCOUNTS)
                    .mapToObj(key -> tx.get(accounts, key).orElse(0L))
                    .toList());
            assertThat(values).containsOnly(values.get(0));
            assertThat(values.get(0)).isBetween(before, commits.get());
        }
    }
}
