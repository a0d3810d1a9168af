package peerbench;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Simulates network delay between the replicas of a variant with {@code rtt=MILLIS}. The replicas address each other by
 * host name ({@link Env#host}). In the replicas' processes, these names resolve to a {@link Relay}. In the load
 * generator, they resolve directly to the replicas.
 */
final class Distance {
    private static final String RELAY = "127.0.0.2";
    private static final int PORTS = 2; // Per replica.

    private final Env env;
    private final Path replicasHosts;
    private final Path loadHosts;

    Distance(Env env) throws IOException {
        this.env = env;
        replicasHosts = hosts("hosts-replicas", RELAY);
        loadHosts = hosts("hosts-load", env.listenHost());
    }

    private Path hosts(String file, String address) throws IOException {
        List<String> lines = new ArrayList<>();
        lines.add(env.listenHost() + " localhost " + InetAddress.getLocalHost().getHostName());
        for (int id = 0; id < Env.REPLICAS; id++) {
            lines.add(address + " " + env.host(id));
        }
        return Files.write(env.dir().resolve(file), lines);
    }

    /** Returns the JVM flag that selects the hosts file. */
    String flag(boolean replica) {
        return "-Djdk.net.hosts.file=" + (replica ? replicasHosts : loadHosts);
    }

    /** Starts the relay and waits until it is listening. */
    Proc relay(Path log) throws Exception {
        List<String> arguments = new ArrayList<>(
                List.of(RELAY, env.listenHost(), Long.toString(Math.round(env.rttMillis() * 1000 / 2))));
        for (int id = 0; id < Env.REPLICAS; id++) {
            for (int k = 0; k < PORTS; k++) {
                arguments.add(Integer.toString(env.port(id, k)));
            }
        }
        Proc relay = new Proc(Proc.java(List.of("-Xmx1g"), Relay.class, arguments), log, true);
        relay.answer(20, "relay");
        return relay;
    }
}
