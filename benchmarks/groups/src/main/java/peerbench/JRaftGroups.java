package peerbench;

import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.ApplyTaskMode;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import com.alipay.sofa.jraft.storage.impl.RocksDBLogStorage;
import com.alipay.sofa.jraft.util.StorageOptionsFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/** Runs the groups on SOFAJRaft, with one RPC server and one set of timers. Each group has its own RocksDB log. */
final class JRaftGroups implements Groups {
    private static final int OPENING_THREADS = 8;

    private final Place place;
    private final int electionMillis;
    private final RpcServer server;
    private final Node[] nodes;

    JRaftGroups(Place place, int count, int electionMillis) {
        this.place = place;
        this.electionMillis = electionMillis;
        nodes = new Node[count];
        if (count > 1) {
            // By default, RocksDB preallocates about 70 MB of disk space per group.
            StorageOptionsFactory.registerRocksDBOptions(
                    RocksDBLogStorage.class,
                    StorageOptionsFactory.getDefaultRocksDBOptions().setAllowFAllocate(false));
            // By default, RocksDB also uses megabytes of memory per group for Bloom filters.
            StorageOptionsFactory.registerRocksDBColumnFamilyOptions(
                    RocksDBLogStorage.class,
                    StorageOptionsFactory.getDefaultRocksDBColumnFamilyOptions().setMemtablePrefixBloomSizeRatio(0));
        }
        server = new BoltRpcServer(new com.alipay.remoting.rpc.RpcServer(Place.LOOPBACK, place.port(place.id()), true));
        RaftRpcServerFactory.addRaftRequestProcessors(server);
        server.init(null);
    }

    @Override
    public void create() throws Exception {
        List<Callable<Node>> tasks = IntStream.range(0, nodes.length)
                .<Callable<Node>>mapToObj(group -> () -> open(group))
                .toList();
        ExecutorService threads = Executors.newFixedThreadPool(OPENING_THREADS);
        List<Future<Node>> opened = threads.invokeAll(tasks);
        threads.shutdown();
        for (int group = 0; group < nodes.length; group++) {
            nodes[group] = opened.get(group).get();
        }
    }

    @Override
    public void reopen() throws Exception {
        create();
    }

    private Node open(int group) throws IOException {
        Path folder = Files.createDirectories(place.folder().resolve("g" + group));
        NodeOptions options = new NodeOptions();
        options.setFsm(new Counter());
        options.setLogUri(folder.resolve("log").toString());
        options.setRaftMetaUri(folder.resolve("meta").toString());
        options.setInitialConf(new Configuration(List.of(peer(1), peer(2), peer(3))));
        options.setElectionTimeoutMs(electionMillis);
        options.setSharedTimerPool(true);
        options.setSharedElectionTimer(true);
        options.setSharedVoteTimer(true);
        options.setSharedStepDownTimer(true);
        options.setSharedSnapshotTimer(true);
        options.setApplyTaskMode(ApplyTaskMode.Blocking);
        options.getRaftOptions().setSync(true);
        options.getRaftOptions().setSyncMeta(true);
        options.getRaftOptions().setOpenStatistics(false);
        if (group > 0 && nodes.length >= 16) {
            // Only the first group ever gets the benchmark's whole load, so the other groups need neither large ring
            // buffers nor many threads.
            options.getRaftOptions().setDisruptorBufferSize(1_024);
            options.setRpcProcessorThreadPoolSize(3);
        }
        return new RaftGroupService("g" + group, peer(place.id()), options, server, true).start(false);
    }

    private PeerId peer(int id) {
        return new PeerId(Place.LOOPBACK, place.port(id));
    }

    @Override
    public boolean leads(int group) {
        return nodes[group].isLeader(false);
    }

    @Override
    public void write(int group, byte[] command, Client.Done done) {
        nodes[group].apply(new Task(
                ByteBuffer.wrap(command),
                status -> done.done(status.isOk() ? null : new IllegalStateException(status.toString()))));
    }

    @Override
    public void close() throws InterruptedException {
        for (Node node : nodes) {
            node.shutdown();
        }
        for (Node node : nodes) {
            node.join();
        }
        server.shutdown();
    }

    private static final class Counter extends StateMachineAdapter {
        @SuppressWarnings("UnusedVariable") // Counting is the state machine's work.
        private long count;

        @Override
        public void onApply(Iterator commands) {
            for (; commands.hasNext(); commands.next()) {
                count++;
                if (commands.done() != null) {
                    commands.done().run(Status.OK());
                }
            }
        }
    }
}
