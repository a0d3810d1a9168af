package peerbench;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static peerbench.MarkdownTable.format;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.BooleanSupplier;

/**
 * The load generator's side of the {@link Fleet} measurement. The worker's main thread calls its methods, a timer
 * thread starts the periodic writes, and the clients' threads record the results. The clients live until the process
 * exits. All processes of a Linux machine share the origin of {@link System#nanoTime}.
 */
final class FleetLoad {
    private static final long CONNECT_GAP_NANOS = 2_000_000;
    private static final double DRAIN_SECONDS = 20; // This is twice the deadline of a call.
    private static final double OPEN_IDLE_SECONDS = 40;
    private static final double RECOVERED_SHARE = 0.99;

    private record Call(int client, long startNanos, long endNanos, boolean succeeded) {}

    private final Peer peer;
    private final Env env;
    private final List<Client> clients = new ArrayList<>();
    private final Queue<Call> calls = new ConcurrentLinkedQueue<>();
    private final AtomicInteger outstanding = new AtomicInteger();
    private final ScheduledThreadPoolExecutor timer =
            new ScheduledThreadPoolExecutor(1, task -> new Thread(task, "load"));
    private AtomicLongArray lastServedNanos; // For each client, the start of its latest successful write, or 0.
    private IdleConnections idle;
    private volatile String lastFailure = "none";

    FleetLoad(Peer peer, Env env) {
        this.peer = peer;
        this.env = env;
    }

    /** Executes a command of the form {@code fleet NAME ARGUMENT...}. */
    String obey(String[] words) throws Exception {
        return switch (words[1]) {
            case "connect" -> connect(Integer.parseInt(words[2]));
            case "begin" -> begin(Long.parseLong(words[2]));
            case "served" -> "served=" + servedSince(1);
            case "await" -> {
                long killedNanos = Long.parseLong(words[2]);
                await(() -> servedSince(killedNanos) >= recoveredCount(), Double.parseDouble(words[3]));
                yield "awaited=true";
            }
            case "end" -> end(Long.parseLong(words[2]));
            case "idle" -> {
                int id = Integer.parseInt(words[2]);
                InetSocketAddress server = new InetSocketAddress(env.host(id), env.port(id, 0));
                idle = new IdleConnections(peer.handshake());
                yield "tried=" + idle.open(server, Integer.parseInt(words[3]), OPEN_IDLE_SECONDS);
            }
            case "open" -> "open=" + idle.countOpen();
            default -> throw new IllegalArgumentException(words[1]);
        };
    }

    /** Starts the clients, lets each one write once, and waits for the results. */
    private String connect(int count) throws Exception {
        lastServedNanos = new AtomicLongArray(count);
        long began = System.nanoTime();
        for (int index = 0; index < count; index++) {
            clients.add(peer.fleetClient(env, index));
            NANOSECONDS.sleep(CONNECT_GAP_NANOS);
        }
        double startSeconds = LinkLoad.secondsSince(began);
        began = System.nanoTime();
        for (int index = 0; index < count; index++) {
            NANOSECONDS.sleep(began + index * CONNECT_GAP_NANOS - System.nanoTime());
            write(index);
        }
        await(() -> outstanding.get() == 0, DRAIN_SECONDS);
        return format("startseconds=%.1f served=%d failure=%s", startSeconds, servedSince(1), lastFailure);
    }

    /** Each client gets a random phase within its own part of the interval, so that chance creates no long pause. */
    @SuppressWarnings("FutureReturnValueIgnored") // A write records its own failure.
    private String begin(long intervalNanos) {
        for (int index = 0; index < clients.size(); index++) {
            int client = index;
            double phase = (index + ThreadLocalRandom.current().nextDouble()) / clients.size();
            timer.scheduleAtFixedRate(() -> write(client), (long) (phase * intervalNanos), intervalNanos, NANOSECONDS);
        }
        return "begun=true";
    }

    private void write(int client) {
        long startNanos = System.nanoTime();
        outstanding.incrementAndGet();
        Client.Done done = error -> {
            calls.add(new Call(client, startNanos, System.nanoTime(), error == null));
            if (error == null) {
                lastServedNanos.accumulateAndGet(client, startNanos, Math::max);
            } else {
                lastFailure = error.toString().replaceAll("\\s+", "_");
            }
            outstanding.decrementAndGet();
        };
        try {
            clients.get(client).write(new byte[env.payload()], done);
        } catch (Exception e) {
            done.done(e);
        }
    }

    /** Returns the number of clients with a successful write that started at the given time or later. */
    private int servedSince(long nanos) {
        int served = 0;
        for (int client = 0; client < clients.size(); client++) {
            served += lastServedNanos.get(client) >= nanos ? 1 : 0;
        }
        return served;
    }

    private int recoveredCount() {
        return (int) Math.ceil(RECOVERED_SHARE * clients.size());
    }

    private static void await(BooleanSupplier condition, double limitSeconds) throws InterruptedException {
        long began = System.nanoTime();
        while (!condition.getAsBoolean() && LinkLoad.secondsSince(began) < limitSeconds) {
            Thread.sleep(10);
        }
    }

    /** Stops the writes, waits for their results, and summarizes the failover. */
    private String end(long killedNanos) throws InterruptedException {
        timer.shutdown();
        long stoppedNanos = System.nanoTime();
        await(() -> outstanding.get() == 0, DRAIN_SECONDS);
        int unfinished = outstanding.get();
        List<Call> all = List.copyOf(calls);
        long failed = all.stream().filter(call -> !call.succeeded()).count();
        long failedBefore = all.stream()
                .filter(call -> !call.succeeded() && call.endNanos() < killedNanos)
                .count();
        return format(
                "pausems=%.0f %s failed=%d failedbefore=%d calls=%d failure=%s",
                pauseMillis(all, killedNanos, stoppedNanos),
                recovery(all, killedNanos),
                failed - failedBefore + unfinished,
                failedBefore,
                all.size() + unfinished,
                lastFailure);
    }

    /** Returns the longest time without a successful write that begins between the kill and the end of the load. */
    private static double pauseMillis(List<Call> all, long killedNanos, long stoppedNanos) {
        long[] successes = all.stream()
                .filter(call -> call.succeeded() && call.endNanos() > killedNanos)
                .mapToLong(Call::endNanos)
                .sorted()
                .toArray();
        long previous = killedNanos;
        long longest = 0;
        for (int i = 0; i < successes.length && previous < stoppedNanos; i++) {
            longest = Math.max(longest, successes[i] - previous);
            previous = successes[i];
        }
        return Math.max(longest, stoppedNanos - previous) / 1e6;
    }

    /** Returns the time until 99 % of the clients had a result: since the kill, and since their own next write. */
    private String recovery(List<Call> all, long killedNanos) {
        double[] askedMillis = new double[clients.size()];
        Arrays.fill(askedMillis, Double.POSITIVE_INFINITY);
        double[] servedMillis = askedMillis.clone();
        for (Call call : all) {
            int client = call.client();
            if (call.startNanos() >= killedNanos) {
                askedMillis[client] = Math.min(askedMillis[client], (call.startNanos() - killedNanos) / 1e6);
                if (call.succeeded()) {
                    servedMillis[client] = Math.min(servedMillis[client], (call.endNanos() - killedNanos) / 1e6);
                }
            }
        }
        double[] waitedMillis = new double[clients.size()];
        Arrays.setAll(waitedMillis, client -> servedMillis[client] - askedMillis[client]);
        Arrays.sort(servedMillis);
        Arrays.sort(waitedMillis);
        int rank = recoveredCount() - 1;
        return format("recoveredms=%.0f waitedms=%.0f", servedMillis[rank], waitedMillis[rank]);
    }
}
