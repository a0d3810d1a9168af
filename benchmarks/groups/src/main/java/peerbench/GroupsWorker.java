package peerbench;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** One process of a cluster. It responds to each input line with one output line, as {@link Proc} expects. */
public final class GroupsWorker {
    static final String WATCHDOG = "bench-watchdog";
    private static final int COMMAND_BYTES = 128;
    private static final String OK = "ok=true";

    private final GroupsSystem system;
    private final Groups groups;
    private final AtomicLongArray acknowledged;
    private final AtomicLongArray doubtful;
    private final AtomicLong failed = new AtomicLong();
    private RunningLoad load;

    private GroupsWorker(GroupsSystem system, Groups.Place place) {
        this.system = system;
        groups = system.start(place);
        acknowledged = new AtomicLongArray(system.groups());
        doubtful = new AtomicLongArray(system.groups());
    }

    /**
     * The arguments are the system, this process's id, the ports of all processes, this process's data directory and
     * its limit on resident memory in MiB.
     */
    public static void main(String[] words) {
        try {
            watch(Long.parseLong(words[4]));
            GroupsWorker worker = new GroupsWorker(
                    GroupsSystem.parse(words[0]),
                    new Groups.Place(Integer.parseInt(words[1]), Numbers.ints(words[2]), Path.of(words[3])));
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line; (line = in.readLine()) != null; ) {
                System.out.println("@" + worker.answer(line.split(" ", -1)));
            }
            System.exit(0);
        } catch (Throwable e) {
            e.printStackTrace();
            giveUp(e.toString());
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The watchdog runs until the process ends and has no result.
    private static void watch(long memoryMiB) {
        ProcessHandle self = ProcessHandle.current();
        ProcessHandle runner = self.parent().orElseThrow();
        Runnable look = () -> {
            if (!runner.isAlive()) {
                giveUp("the runner is gone");
            } else if (Kernel.residentMiB(self.pid()) > memoryMiB) {
                giveUp("more than " + memoryMiB + " MiB resident");
            }
        };
        Executors.newSingleThreadScheduledExecutor(task -> new Thread(task, WATCHDOG))
                .scheduleWithFixedDelay(look, 1, 1, TimeUnit.SECONDS);
    }

    private static void giveUp(String why) {
        System.out.println("@error=" + why.replaceAll("\\s", "_"));
        Runtime.getRuntime().halt(1);
    }

    private String answer(String[] words) throws Exception {
        return switch (words[0]) {
            case "led" -> "groups=" + Numbers.join(all().filter(groups::leads));
            case "touch" -> "groups=" + Numbers.join(touch(Numbers.ints(words[1])));
            case "awake" -> "awake=" + groups.awake();
            case "heap" -> "bytes=" + liveHeap();
            case "stretch" ->
                (load == null ? "ops=0 n=0 p99us=0" : load.stretch().toString()) + " slots="
                        + (system.isJRaft() ? 0 : CommandCounter.slots());
            case "tally" ->
                "acknowledged=" + drain(acknowledged) + " doubtful=" + drain(doubtful) + " failed="
                        + failed.getAndSet(0);
            case "knows" -> "knows=" + host().knows(Integer.parseInt(words[1]));
            case "retire" -> "moved=" + host().retire(Integer.parseInt(words[1]));
            case "counts" -> "counts=" + Numbers.join(host().counts().stream());
            default -> {
                obey(words);
                yield OK;
            }
        };
    }

    private void obey(String[] words) throws Exception {
        switch (words[0]) {
            case "start" -> {}
            case "create" -> groups.create();
            case "reopen" -> groups.reopen();
            case "load" ->
                load = new Load(new InTurn(Numbers.ints(words[2])), COMMAND_BYTES).begin(Step.parse("w" + words[1]));
            case "stop" -> stop();
            case "close" -> groups.close();
            default -> throw new IllegalArgumentException(words[0]);
        }
    }

    private HostGroups host() {
        return (HostGroups) groups;
    }

    private Stream<Integer> all() {
        return IntStream.range(0, system.groups()).boxed();
    }

    private String drain(AtomicLongArray counts) {
        return Numbers.join(all().map(group -> counts.getAndSet(group, 0)));
    }

    private static long liveHeap() {
        System.gc();
        return ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getType() == MemoryType.HEAP)
                .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                .sum();
    }

    /**
     * Writes one command to each of the given groups, skipping the groups for which this process does not accept
     * commands. Returns the groups in which the command was chosen.
     */
    private Stream<Integer> touch(List<Integer> which) throws InterruptedException {
        Queue<Integer> chosen = new ConcurrentLinkedQueue<>();
        Semaphore room = new Semaphore(GroupsPlan.OUTSTANDING);
        for (int group : which) {
            if (!system.isJRaft() || groups.leads(group)) {
                room.acquire();
                write(group, new byte[COMMAND_BYTES], failure -> {
                    if (failure == null) {
                        chosen.add(group);
                    }
                    room.release();
                });
            }
        }
        room.acquire(GroupsPlan.OUTSTANDING);
        return chosen.stream();
    }

    private void write(int group, byte[] command, Client.Done done) {
        groups.write(group, command, failure -> {
            if (failure == null) {
                acknowledged.incrementAndGet(group);
            } else {
                if (failed.getAndIncrement() == 0) {
                    System.err.println("The first failed call of this step, to group " + group + ": " + failure);
                }
                if (groups.leavesDoubt(failure)) {
                    doubtful.incrementAndGet(group);
                }
            }
            done.done(failure);
        });
    }

    private void stop() throws InterruptedException {
        if (load != null && !load.stop()) {
            throw new IllegalStateException("some calls were never answered");
        }
        load = null;
    }

    /** Distributes commands round-robin over the given groups. */
    private final class InTurn implements Client {
        private final int[] which;
        private int next;

        InTurn(List<Integer> which) {
            this.which = which.stream().mapToInt(Integer::intValue).toArray();
        }

        @Override
        public void write(byte[] command, Done done) {
            GroupsWorker.this.write(which[next], command, done);
            next = next + 1 == which.length ? 0 : next + 1;
        }

        @Override
        public void close() {}
    }
}
