package peerbench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.ignite.Ignite;
import org.apache.ignite.IgniteCache;
import org.apache.ignite.Ignition;
import org.apache.ignite.configuration.DataStorageConfiguration;
import org.apache.ignite.configuration.IgniteConfiguration;
import org.apache.ignite.configuration.WALMode;
import org.apache.ignite.spi.communication.tcp.TcpCommunicationSpi;
import org.apache.ignite.spi.discovery.tcp.TcpDiscoverySpi;
import org.apache.ignite.spi.discovery.tcp.ipfinder.vm.TcpDiscoveryVmIpFinder;

/**
 * An Ignite server process, which exits when its standard input is closed. The arguments are a directory, the server's
 * index and the addresses of all servers. Each input line is a number of accounts, and the response lists the balances
 * of that many accounts, as stored in this node's local replica.
 */
final class IgniteNode {
    static final String CACHE = "accounts";

    private IgniteNode() {}

    public static void main(String[] words) throws IOException {
        List<String> servers = Arrays.asList(words).subList(2, words.length);
        String own = servers.get(Integer.parseInt(words[1]));
        DataStorageConfiguration storage = new DataStorageConfiguration().setWalMode(WALMode.FSYNC);
        storage.getDefaultDataRegionConfiguration().setPersistenceEnabled(true).setMaxSize(512L << 20);
        IgniteConfiguration configuration = configuration(
                        Path.of(words[0], "node" + words[1]), Integer.parseInt(own.split(":", -1)[1]), servers)
                .setDataStorageConfiguration(storage);
        try (BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            Ignite ignite = Ignition.start(configuration);
            System.out.println("@started=true");
            for (String line; (line = input.readLine()) != null; ) {
                IgniteCache<Integer, Long> cache = ignite.cache(CACHE);
                System.out.println(IntStream.range(0, Integer.parseInt(line))
                        .mapToObj(account -> String.valueOf(cache.localPeek(account)))
                        .collect(Collectors.joining(",", "@balances=", "")));
            }
        } finally {
            Ignition.stopAll(true);
        }
    }

    /**
     * Returns the configuration that the servers and the client share. They listen on and connect to 127.0.0.1 only.
     */
    static IgniteConfiguration configuration(Path folder, int discoveryPort, List<String> servers) throws IOException {
        return new IgniteConfiguration()
                .setWorkDirectory(folder.toString())
                .setLocalHost("127.0.0.1")
                .setDiscoverySpi(new TcpDiscoverySpi()
                        .setLocalPort(discoveryPort)
                        .setLocalPortRange(0)
                        .setJoinTimeout(60_000)
                        .setIpFinder(new TcpDiscoveryVmIpFinder().setAddresses(servers)))
                .setCommunicationSpi(new TcpCommunicationSpi().setLocalPort(Server.freePort()))
                .setConnectorConfiguration(null)
                .setClientConnectorConfiguration(null)
                .setMetricsLogFrequency(0);
    }
}
