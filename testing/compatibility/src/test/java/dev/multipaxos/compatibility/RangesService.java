package dev.multipaxos.compatibility;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupType;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.Table;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/**
 * A sorted map in two ranges. Each transaction increments the counter of a lane (a sequence of writes; see {@link
 * Lanes}) in the first range. In the second range, the transaction adds a key that records this write. Ranges have no
 * local reads, so each server uses its own client to read the state that it reports.
 */
class RangesService implements Service {

    @Override
    public Server start(int id, Membership founders, Path directory) {
        RangeServer server = RangeServer.on(PaxosHost.builder()
                        .member(id, founders)
                        .storage(Service.storage(directory))
                        .transport(NettyTransport.tcp())
                        .timing(TIMING)
                        .retention(RETENTION))
                .start();
        return new RangesMember(server, server.host().address());
    }

    @Override
    public Client connect(String[] servers) {
        return new RangesClient(servers);
    }

    /** A range server with the client that reads its state. */
    static class RangesMember implements Server {
        private final RangeServer rangeServer;
        private final PaxosHost host;
        private final RangesClient client;

        RangesMember(RangeServer rangeServer, String address) {
            this.rangeServer = rangeServer;
            host = rangeServer.host();
            client = new RangesClient(address);
        }

        @Override
        public void setUp() {
            client.ranges.split(client.table, RangesClient.STEP);
        }

        @Override
        public String state() {
            return client.state();
        }

        @Override
        public int leader() {
            return host.status().catalogLeader();
        }

        @Override
        public void snapshot() {
            for (GroupStatus group : host.groups()) {
                for (GroupType<?, ?, ?> type : host.types()) {
                    if (type.name().equals(group.type())) {
                        host.group(type, group.name()).snapshot().join();
                    }
                }
            }
        }

        @Override
        public void close() {
            client.close();
            rangeServer.close();
        }
    }

    private static final class RangesClient implements Client {
        private static final String LAST = "last/";
        private static final String STEP = "step/";

        private final Ranges ranges;
        private final Table<String, Long> table;
        private final Table<String, String> padding; // Its values fill the journal, so that the host trims it.

        RangesClient(String... servers) {
            ranges = Ranges.builder().servers(servers).deadline(DEADLINE).start();
            table = ranges.table("lanes", Codec.utf8(), Codec.int64());
            padding = ranges.table("padding", Codec.utf8(), Codec.utf8());
        }

        @Override
        public void write(String lane, long number) {
            ranges.transact(transaction -> {
                transaction.put(
                        table, LAST + lane, transaction.get(table, LAST + lane).orElse(0L) + 1);
                transaction.put(table, STEP + lane + "/" + number, number);
                transaction.put(padding, lane, Lanes.paddedCommand(lane, number));
                return number;
            });
        }

        @Override
        public long read(String lane) {
            return table.get(LAST + lane).orElse(0L);
        }

        String state() {
            return ranges.view(view -> {
                Map<String, Long> last = new TreeMap<>();
                Map<String, Long> steps = new TreeMap<>();
                view.scan(table).forEach(entry -> {
                    String lane = entry.key().split("/", -1)[1];
                    if (entry.key().startsWith(LAST)) {
                        last.put(lane, entry.value());
                    } else {
                        steps.merge(lane, 1L, Long::sum);
                    }
                });
                return Service.state(last, steps);
            });
        }

        @Override
        public void close() {
            ranges.close();
        }
    }
}
