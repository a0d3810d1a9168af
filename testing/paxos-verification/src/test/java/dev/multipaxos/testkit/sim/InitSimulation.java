package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.operator.remote.InitCall;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.testkit.sim.AutomaticCluster.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Creates a cluster of members that are not local, with the real {@link InitCall}. Requests and responses are lost,
 * requests are repeated at any later time, calls overlap, and members restart. At the end all volumes are lost.
 */
final class InitSimulation {
    private static final Duration STEP = Duration.ofMillis(100);
    private static final int TIMEOUT_STEPS = 100;

    private static final Transport.Answer IGNORED = new Transport.Answer() {
        @Override
        public void answered(Bytes frame) {}

        @Override
        public void failed(String why) {}
    };

    private final AutomaticCluster cluster;
    private final SplittableRandom random;
    private final List<AutomaticProcess> machines = new ArrayList<>();
    private final List<Runnable> sent = new ArrayList<>(); // each repeats a request

    InitSimulation(Kind kind, long seed) {
        random = new SplittableRandom(seed);
        Duration latency = Duration.ofMillis(random.nextInt(3) * 20L);
        cluster = new AutomaticCluster(kind, 1 + random.nextInt(5), latency, random.nextLong());
        cluster.network.isInProcess = false;
        cluster.note(kind + ", -Dmembership.first=" + seed + ", one-way latency " + latency.toMillis() + " ms");
    }

    void run() {
        for (int i = 0; i < cluster.list.size(); i++) {
            machines.add(cluster.start(cluster.machine(i, false)));
        }
        expectNoCluster("without init", List.of());
        failWhileOneMachineIsDown();
        approveNothingInTime();
        loseClusterOfAbsentFirstNode();

        Operator unaware = createCluster();
        cluster.startLoad(machines, false);
        Operator late = new Operator();
        cluster.await("init finds the cluster", Duration.ofMinutes(1), late.call::poll);
        cluster.check(!late.call.isNew(), "init reports an existing cluster as new");
        sent.forEach(Runnable::run);
        cluster.pass(Duration.ofSeconds(2)); // The load would notice a second cluster.

        cluster.note("all volumes are lost");
        cluster.stopLoad();
        machines.replaceAll(machine -> cluster.restart(machine, machine.config.wiped()));
        unaware.isDeaf = false;
        // A call that has approved nothing yet cannot be told from a new one.
        expectNoCluster("after the volumes were lost", unaware.call.isNew() ? List.of(unaware) : List.of());

        createCluster();
        cluster.awaitWhole(machines);
    }

    private void failWhileOneMachineIsDown() {
        int down = random.nextInt(machines.size());
        machines.get(down).kill();
        cluster.pass(Duration.ofSeconds(2)); // The others notice it.
        Operator operator = new Operator();
        for (int left = TIMEOUT_STEPS; left > 0; left--) {
            cluster.check(!operator.call.poll(), "init succeeds although a machine is down");
            cluster.pass(STEP);
        }
        machines.set(down, cluster.start(machines.get(down).config));
        expectNoCluster("after a failed init", List.of());
    }

    /** An approval arrives only after one machine has restarted. */
    private void approveNothingInTime() {
        Operator operator = new Operator();
        cluster.await(
                "init is ready to approve", Duration.ofMinutes(1), () -> operator.call.isNew() || operator.call.poll());
        operator.lossPercent = 100;
        operator.call.poll();
        restartOne();
        expectNoCluster("by an approval of earlier runs", List.of());
    }

    /**
     * The approved node stops as soon as it has data. Some of the others may have followed it, and may even have formed
     * the cluster. They lose their volumes, and the first node returns.
     */
    private void loseClusterOfAbsentFirstNode() {
        int first = random.nextInt(machines.size());
        Operator operator = new Operator(List.of(cluster.list.get(first)));
        machines.forEach(machine -> cluster.network.isolate(cluster.list.get(first), machine.config.address()));
        cluster.await("the first node has data", Duration.ofMinutes(1), () -> {
            operator.call.poll();
            return machines.get(first).hasId();
        });
        cluster.pass(Duration.ofMillis(random.nextInt(10 << random.nextInt(10))));
        machines.get(first).kill();
        cluster.network.healCuts();
        cluster.note("the others lose their volumes, and the first node returns");
        AutomaticProcess stale = machines.get(first);
        machines.replaceAll(
                machine -> cluster.restart(machine, machine == stale ? stale.config : machine.config.wiped()));
        for (int step = 0; machines.size() > 2 && step < TIMEOUT_STEPS; step++) {
            operator.call.poll();
            repeatOne();
            cluster.pass(STEP);
            cluster.check(
                    machines.stream().filter(AutomaticProcess::hasId).count() <= 1,
                    "an empty majority follows the first node of an earlier init");
        }
        if (machines.size() <= 2) { // Without an empty majority, no cluster can have been lost.
            machines.replaceAll(machine -> cluster.restart(machine, machine.config.wiped()));
        }
    }

    /** {@return an operator whose call is still running, because it has heard nothing since its approval} */
    private Operator createCluster() {
        Operator unaware = new Operator();
        List<Operator> operators = new ArrayList<>();
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
            operators.add(new Operator());
        }
        int restartOneIn = 5 << random.nextInt(5);
        for (int step = 1; !operators.isEmpty(); step++) {
            cluster.check(step < 10 * TIMEOUT_STEPS, "init does not succeed");
            if (step % TIMEOUT_STEPS == 0) {
                operators.replaceAll(timedOut -> new Operator());
            }
            unaware.isDeaf = unaware.call.isNew();
            unaware.call.poll();
            if (operators.removeIf(operator -> operator.call.poll())) {
                cluster.check(
                        machines.stream().anyMatch(InitSimulation::votes), "init succeeds before the cluster exists");
            }
            repeatOne();
            if (step < 2 * TIMEOUT_STEPS && random.nextInt(restartOneIn) == 0) {
                restartOne();
            }
            cluster.pass(STEP);
        }
        return unaware;
    }

    private static boolean votes(AutomaticProcess machine) {
        return machine.hasId()
                && machine.status().membership().awaitedFounders().isEmpty();
    }

    private void expectNoCluster(String when, List<Operator> running) {
        for (int step = 0; step < TIMEOUT_STEPS; step++) {
            running.forEach(operator -> operator.call.poll());
            if (step % 10 == 0) {
                sent.forEach(Runnable::run);
            }
            cluster.pass(STEP);
            cluster.check(machines.stream().noneMatch(AutomaticProcess::hasId), "a cluster was created " + when);
        }
        cluster.check(
                machines.stream()
                        .allMatch(machine ->
                                machine.waitingReason().contains("paxos init --at " + machine.config.address())),
                "a member does not name the command " + when);
    }

    private void repeatOne() {
        if (!sent.isEmpty()) {
            sent.get(random.nextInt(sent.size())).run();
        }
    }

    private void restartOne() {
        int index = random.nextInt(machines.size());
        machines.set(index, cluster.restart(machines.get(index), machines.get(index).config));
    }

    /** One call, and its unreliable connections to one machine or to all. */
    private final class Operator extends ForwardingTransport {
        final InitCall call;
        int lossPercent = 20 * random.nextInt(3);
        boolean isDeaf;

        Operator() {
            this(random.nextBoolean() ? cluster.list : List.of(cluster.list.get(random.nextInt(cluster.list.size()))));
        }

        Operator(List<String> at) {
            super(cluster.network.new Endpoint());
            cluster.note("init at " + at);
            call = new InitCall(this, 1, at);
        }

        @Override
        public void ask(String address, Bytes hello, Bytes request, Answer answer) {
            sent.add(() -> super.ask(address, hello, request, IGNORED));
            if (random.nextInt(100) < lossPercent) {
                answer.failed(address + ": the request is delayed");
            } else if (isDeaf || random.nextInt(100) < lossPercent) {
                sent.getLast().run();
                answer.failed(address + ": the response is lost");
            } else {
                super.ask(address, hello, request, answer);
            }
        }
    }
}
