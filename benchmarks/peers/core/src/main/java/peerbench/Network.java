package peerbench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The emulated network of a variant with {@code links=true}. Each replica, the load generator and a load balancer is a
 * node with its own network namespace. The program {@code delay-line.c} carries the packets between the nodes.
 */
final class Network implements AutoCloseable {
    static final int CLIENT = Env.REPLICAS;
    static final int BALANCER = CLIENT + 1;
    private static final int NODES = BALANCER + 1;

    enum State {
        UP,
        /** The link drops every packet. */
        DOWN,
        /** The link drops the packets of one connection, which is the next one that sends a full segment. */
        SILENT
    }

    private final Path log;
    private final Proc line;

    Network(Path log) throws Exception {
        this.log = log;
        line = new Proc(List.of(program("delay-line"), Integer.toString(NODES)), log, true);
        line.answer(20, "start the delay line (see " + log + ")");
    }

    /** Returns the path of a file that {@code run.sh links} has compiled. */
    static String program(String name) {
        return Path.of(System.getProperty("base"), "target", name).toString();
    }

    static String host(int node) {
        return "10.0.0." + (node + 1);
    }

    /** Returns a command line that runs the given command in a node's namespace. */
    List<String> inside(int node, List<String> command) {
        List<String> entered =
                new ArrayList<>(List.of("nsenter", "--net=/proc/" + line.process.pid() + "/fd/" + (100 + node)));
        entered.addAll(command);
        return entered;
    }

    /** Starts one of the benchmark's own programs on a node, and waits for its first response. */
    Proc start(int node, Class<?> main, String... arguments) throws Exception {
        Proc started = new Proc(inside(node, Proc.java(List.of(), main, List.of(arguments))), log, true);
        started.answer(20, "start " + main.getSimpleName());
        return started;
    }

    /** Sets the round trip between two nodes and the rate of each direction. A rate of 0 is unlimited. */
    void shape(int one, int other, double rttMillis, double megabits) throws Exception {
        String values = " " + Math.round(rttMillis * 500) + " " + Math.round(megabits * 1e6);
        line.ask("link " + one + " " + other + values, 10);
        line.ask("link " + other + " " + one + values, 10);
    }

    /** Shapes all links between replicas. The other links become as fast as the machine allows. */
    void shape(double rttMillis, double megabits) throws Exception {
        for (int one = 0; one < NODES; one++) {
            for (int other = 0; other < one; other++) {
                shape(one, other, one < CLIENT ? rttMillis : 0, one < CLIENT ? megabits : 0);
            }
        }
    }

    /** Sets the state of one direction of a link. */
    void set(int from, int to, State state) throws Exception {
        line.ask("state " + from + " " + to + " " + state.name().toLowerCase(Locale.ROOT), 10);
    }

    void cut(int one, int other) throws Exception {
        set(one, other, State.DOWN);
        set(other, one, State.DOWN);
    }

    /** Cuts all links of a replica. */
    void isolate(int replica) throws Exception {
        for (int other = 0; other < NODES; other++) {
            cut(replica, other);
        }
    }

    /** Sets every link to {@link State#UP}. */
    void heal() throws Exception {
        for (int from = 0; from < NODES; from++) {
            for (int to = 0; to < NODES; to++) {
                set(from, to, State.UP);
            }
        }
    }

    /** Aborts the TCP connections between two nodes, which discards the data in their sockets. */
    void abortConnections(int one, int other) throws Exception {
        for (int[] ends : new int[][] {{one, other}, {other, one}}) {
            Proc ss = new Proc(inside(ends[0], List.of("ss", "-tK", "dst", host(ends[1]))), log, false);
            if (ss.process.waitFor() != 0) {
                throw new IOException("ss -K could not abort the connections; see " + log);
            }
        }
    }

    /** Returns the bytes that the replicas have sent to one replica so far, including IP and TCP headers. */
    long bytesTo(int replica) throws Exception {
        long bytes = 0;
        for (int from = 0; from < Env.REPLICAS; from++) {
            bytes += Long.parseLong(line.ask("sent " + from + " " + replica, 10).get("bytes"));
        }
        return bytes;
    }

    /** Returns the bytes that the replicas have sent to each other so far. */
    long bytes() throws Exception {
        long bytes = 0;
        for (int replica = 0; replica < Env.REPLICAS; replica++) {
            bytes += bytesTo(replica);
        }
        return bytes;
    }

    @Override
    public void close() throws InterruptedException {
        line.kill();
    }
}
