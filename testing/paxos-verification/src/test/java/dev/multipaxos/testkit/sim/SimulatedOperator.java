package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.spi.Transport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Connects a real {@link Operator} to simulated hosts. The operator blocks and reads the real clock, so it runs on its
 * own thread, and a seed does not determine when its requests arrive.
 */
final class SimulatedOperator implements Transport {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    interface Task<T> {
        T run(Operator operator) throws IOException;
    }

    private final SimulatedHosts<?> world;
    private final BlockingQueue<Runnable> requests = new LinkedBlockingQueue<>();
    private final List<Connection> connections = new ArrayList<>();

    private SimulatedOperator(SimulatedHosts<?> world) {
        this.world = world;
    }

    /** Advances the simulated time until a task has ended, and returns its outcome. */
    static <T> CompletableFuture<T> run(SimulatedHosts<?> world, Task<T> task) throws InterruptedException {
        SimulatedOperator transport = new SimulatedOperator(world);
        CompletableFuture<T> outcome = new CompletableFuture<>();
        Thread.ofPlatform().daemon().name("simulated-operator").start(() -> {
            try (Operator operator = Operator.start(transport)) {
                outcome.complete(task.run(operator.withTimeouts(TIMEOUT, TIMEOUT)));
            } catch (IOException | RuntimeException | Error e) {
                outcome.completeExceptionally(e);
            }
        });
        while (!outcome.isDone()) {
            transport.step();
        }
        List.copyOf(transport.connections).forEach(connection -> connection.close("the task has ended"));
        return outcome;
    }

    /** While the operator is idle, the simulated time runs at most a few times as fast as the operator's clock. */
    private void step() throws InterruptedException {
        for (Runnable next = requests.poll(2, TimeUnit.MILLISECONDS); next != null; next = requests.poll()) {
            next.run();
        }
        world.pass(Duration.ofMillis(5));
        List.copyOf(connections).stream()
                .filter(Connection::isBroken)
                .forEach(connection -> connection.close("the host has closed the connection"));
    }

    private final class Connection implements Link {
        private final SimulatedHost host;
        private final LinkListener listener;
        private int incarnation;
        private long id; // 0 unless the connection is open

        Connection(String address, LinkListener listener) {
            this.host = world.host(Integer.parseInt(address.replaceAll("host|:.*", "")));
            this.listener = listener;
        }

        void open(Bytes hello) {
            incarnation = host.incarnationNumber();
            id = world.network.connectClient(host, hello, listener::onFrame);
            if (id == 0) {
                listener.onClosed("it cannot be reached");
            } else {
                connections.add(this);
            }
        }

        @Override
        public void send(Bytes frame) {
            requests.add(() -> {
                if (id != 0 && !isBroken()) {
                    world.network.sendFromClient(host, id, frame);
                }
            });
        }

        boolean isBroken() {
            return !host.isUp()
                    || host.incarnationNumber() != incarnation
                    || !host.transport().hasClient(id);
        }

        void close(String why) {
            connections.remove(this);
            world.network.disconnectClient(host, incarnation, id);
            id = 0;
            listener.onClosed(why);
        }
    }

    @Override
    public Link openLink(String address, Bytes hello, LinkListener listener) {
        Connection connection = new Connection(address, listener);
        requests.add(() -> connection.open(hello));
        return connection;
    }

    @Override
    public void ask(String address, Bytes hello, Bytes request, Answer answer) {
        openLink(address, hello, new LinkListener() {
                    @Override
                    public void onFrame(Bytes frame) {
                        answer.answered(frame);
                    }

                    @Override
                    public void onClosed(String why) {
                        answer.failed(address + ": " + why);
                    }
                })
                .send(request);
    }

    @Override
    public int start(String bind, int frameBytesMax, Receiver receiver) {
        return 0;
    }

    @Override
    public void connect(int node, String address) {
        throw new UnsupportedOperationException("an operator has no peers");
    }

    @Override
    public boolean send(int node, Bytes head, Bytes body) {
        return false;
    }

    @Override
    public boolean sendBulk(int node, Bytes head, Bytes body) {
        return false;
    }

    @Override
    public boolean sendToClient(long connection, Bytes head, Bytes body) {
        return false;
    }

    @Override
    public void closeClient(long connection) {}

    @Override
    public void flush() {}

    @Override
    public void close() {}
}
