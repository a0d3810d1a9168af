package peerbench;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.ignite.Ignite;
import org.apache.ignite.IgniteCache;
import org.apache.ignite.Ignition;
import org.apache.ignite.cache.CacheAtomicityMode;
import org.apache.ignite.cache.CacheWriteSynchronizationMode;
import org.apache.ignite.cache.affinity.rendezvous.RendezvousAffinityFunction;
import org.apache.ignite.cluster.ClusterState;
import org.apache.ignite.configuration.CacheConfiguration;
import org.apache.ignite.logger.NullLogger;
import org.apache.ignite.transactions.Transaction;
import org.apache.ignite.transactions.TransactionConcurrency;
import org.apache.ignite.transactions.TransactionIsolation;
import org.apache.ignite.transactions.TransactionOptimisticException;

/**
 * Runs three Apache Ignite servers. Each server stores all accounts and fsyncs its log. All clients share one client
 * node, which contacts the owner of a key directly. A thin client would add a hop through another server.
 */
final class IgniteBank implements Bank {
    private static final int NODES = 3;
    // Each partition is a file that Ignite fsyncs at a checkpoint. The default is 1,024 partitions.
    private static final int PARTITIONS = 64;

    /** May be changed only while no transfer is running. */
    volatile TransactionConcurrency concurrency = TransactionConcurrency.OPTIMISTIC;

    private final Path folder;
    private final List<Proc> nodes = new ArrayList<>();
    private Ignite client;
    private IgniteCache<Integer, Long> cache;
    private int accounts;

    IgniteBank(Path folder) {
        this.folder = folder;
    }

    @Override
    public void open(int accounts, long balance, int clients) throws Exception {
        this.accounts = accounts;
        List<String> servers = new ArrayList<>();
        while (servers.size() < NODES) {
            servers.add("127.0.0.1:" + Server.freePort());
        }
        List<String> flags = new ArrayList<>(List.of(Maps.HEAP));
        flags.add("@ignite.options");
        for (int index = 0; index < NODES; index++) {
            List<String> words = new ArrayList<>(List.of(folder.toString(), Integer.toString(index)));
            words.addAll(servers);
            nodes.add(Server.java(folder, flags, IgniteNode.class, words));
        }
        for (Proc node : nodes) {
            node.answer(120, "start, see " + Server.log(folder));
        }
        client = Ignition.start(IgniteNode.configuration(folder.resolve("client"), Server.freePort(), servers)
                .setClientMode(true)
                .setGridLogger(new NullLogger()));
        client.cluster().state(ClusterState.ACTIVE);
        cache = client.createCache(new CacheConfiguration<Integer, Long>(IgniteNode.CACHE)
                .setAtomicityMode(CacheAtomicityMode.TRANSACTIONAL)
                .setBackups(NODES - 1)
                .setWriteSynchronizationMode(CacheWriteSynchronizationMode.FULL_SYNC)
                .setAffinity(new RendezvousAffinityFunction(false, PARTITIONS)));
        Map<Integer, Long> all = new TreeMap<>();
        for (int account = 0; account < accounts; account++) {
            all.put(account, balance);
        }
        cache.putAll(all);
    }

    @Override
    public Outcome transfer(int number, int from, int to, long amount) {
        for (int conflicts = 0; ; conflicts++) {
            try (Transaction transaction =
                    client.transactions().txStart(concurrency, TransactionIsolation.SERIALIZABLE)) {
                // Lock the accounts in ascending order to avoid deadlocks.
                Map<Integer, Long> both = new TreeMap<>(cache.getAll(new TreeSet<>(List.of(from, to))));
                boolean pays = both.get(from) >= amount;
                if (pays) {
                    both.merge(from, -amount, Long::sum);
                    both.merge(to, amount, Long::sum);
                    cache.putAll(both);
                }
                transaction.commit();
                return new Outcome(pays, conflicts);
            } catch (TransactionOptimisticException e) {
                // The transfer conflicted with another one, so retry it.
            }
        }
    }

    @Override
    public List<long[]> balances() throws Exception {
        List<long[]> balances = new ArrayList<>();
        for (Proc node : nodes) {
            String all = node.ask(Integer.toString(accounts), 60).get("balances");
            balances.add(
                    Arrays.stream(all.split(",")).mapToLong(Long::parseLong).toArray());
        }
        return balances;
    }

    @Override
    public String version() {
        return client.version().toString().split("#", -1)[0];
    }

    @Override
    public void close() throws InterruptedException {
        if (client != null) {
            client.close();
        }
        for (Proc node : nodes) {
            node.kill();
        }
    }
}
