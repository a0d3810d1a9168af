package dev.multipaxos.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.Retention;
import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.operator.GroupInfo;
import dev.multipaxos.operator.GroupListing;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.tools.StoreDrillHost.Start;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Runs the steps of {@link StoreDrillIT} for one kind of data. Owned by one thread. */
final class StoreDrill {
    private static final Path PAXOS = Path.of(System.getProperty("drill.jar", "target/paxos.jar"));
    private static final long FAST_BYTES_PER_SECOND = Retention.defaults().transferBytesPerSecond();
    private static final int ROWS_PER_CALL = 32;
    private static final int SURVIVOR = 3;
    private static final long POLL_NANOS = 100_000_000;

    /** The positions of the writers between which the state of a new cluster must lie. */
    @SuppressWarnings("ArrayRecordComponent") // No one compares windows or changes their arrays.
    private record Window(int[] earliest, int[] latest) {}

    private final DrillTable.Kind kind;
    private final DrillSize size;
    private final Path directory;
    private final RowModel model;
    private final HostProcesses old;
    private final Map<String, String> figures = new LinkedHashMap<>();

    StoreDrill(DrillTable.Kind kind, DrillSize size, Path directory) {
        this.kind = kind;
        this.size = size;
        this.directory = directory;
        this.model = new RowModel(size.rows());
        this.old = new HostProcesses(directory, "old", 1, 2, SURVIVOR);
    }

    /** {@return the figures, by name} */
    Map<String, String> run() throws IOException {
        Path backup = directory.resolve("backup.paxos");
        Window ofBackup;
        Window ofLoss;
        try (old) {
            growAndFill();
            try (SteadyWriters writers =
                    new SteadyWriters(model, kind.connect(old.addresses()), size.writtenBytesPerSecond())) {
                ofBackup = backUp(writers, backup);
                ofLoss = loseTwoHosts(writers);
            }
        }
        compareAfter(ofLoss, "recover", old.home(SURVIVOR).toString(), "--allow-inconsistent");
        old.wipe(SURVIVOR);
        compareAfter(ofBackup, "restore", backup.toString());
        Files.delete(backup);
        return figures;
    }

    /** Grows the cluster from one host, which has already trimmed its journal, to three, and writes the rows. */
    private void growAndFill() throws IOException {
        report("one host takes the first rows");
        start(old, Start.ALONE, FAST_BYTES_PER_SECOND, 1);
        List<Path> firstSegments = segments(1);
        fill(0, size.rows() / 4);
        await(() -> firstSegments.stream().noneMatch(Files::exists));

        report("two hosts join");
        old.kill(1);
        start(old, Start.JOIN, FAST_BYTES_PER_SECOND, 1, 2, SURVIVOR);
        awaitCaughtUp(1, 2, SURVIVOR);

        report("three hosts take the other rows");
        fill(size.rows() / 4, size.rows());
        if (kind == DrillTable.Kind.RANGES) {
            awaitSplits();
        }
        awaitCaughtUp(1, 2, SURVIVOR);

        report("the hosts restart with a low transfer rate");
        old.close();
        start(old, Start.JOIN, size.slowBytesPerSecond(), 1, 2, SURVIVOR);
        awaitCaughtUp(1, 2, SURVIVOR);
    }

    private void fill(int from, int before) {
        try (DrillTable table = kind.connect(old.addresses())) {
            for (int first = from; first < before; first += ROWS_PER_CALL) {
                table.write(IntStream.range(first, first + ROWS_PER_CALL)
                        .mapToObj(key -> new DrillRow(key, 0))
                        .toList());
            }
        }
    }

    /** The fill can outrun the splits. A late split moves far more rows than the bound on the backup allows for. */
    private void awaitSplits() {
        try (Ranges ranges = Ranges.builder()
                .servers(old.addresses())
                .deadline(DrillTable.DEADLINE)
                .start()) {
            await(() -> ranges.status().stream()
                    .allMatch(range -> range.answers() && !range.transferring() && range.bytes() <= size.splitBytes()));
        }
    }

    private Window backUp(SteadyWriters writers, Path file) throws IOException {
        // The hosts have just restarted, so the first calls run on cold caches and code.
        Duration unused = writers.takeLongestWait(size.writesBeforeBackup());
        Duration usualWait = writers.takeLongestWait(size.writesBeforeBackup());
        report("paxos backup runs under writes");
        int groupsBefore = countGroups();
        int[] before = writers.acknowledged();
        List<List<Path>> journals = new ArrayList<>();
        for (int id : old.ids()) {
            journals.add(segments(id));
        }
        long begun = System.nanoTime();
        paxos("backup", "--at", String.join(",", old.addresses()), "--to", file.toString(), "--timeout", "120");
        Duration took = Duration.ofNanos(System.nanoTime() - begun);
        int[] after = writers.sent();
        long writtenOver = journals.stream()
                .filter(files -> files.stream().noneMatch(Files::exists))
                .count();
        int splits = countGroups() - groupsBefore;
        Duration longestWait = writers.takeLongestWait(1);

        long dataBytes = size.bytes() + (long) IntStream.of(before).sum() * DrillRow.BYTES;
        long writtenBytes = SteadyWriters.bytesBetween(before, after);
        // A timely split sends at most half of a range through the log of the new range.
        long logBytes = writtenBytes + splits * size.splitBytes() / 2;
        long backupBytes = Files.size(file);
        figure("rows before the backup", "%,d MiB", dataBytes >> 20);
        figure("written during the backup", "%,d MiB", writtenBytes >> 20);
        figure("moved by splits meanwhile", "%,d MiB", (logBytes - writtenBytes) >> 20);
        figure("size of the backup", "%,d MiB", backupBytes >> 20);
        figure("(backup - log) / rows", "%.2f", (double) (backupBytes - logBytes) / dataBytes);
        figure("duration of the backup", "%d s", took.toSeconds());
        figure("journals written over", "%d of 3", writtenOver);
        figure("longest call before the backup", "%,d ms", usualWait.toMillis());
        figure("longest call during the backup", "%,d ms", longestWait.toMillis());
        assertThat(backupBytes).as("the size of the backup").isLessThanOrEqualTo(dataBytes * 13 / 10 + logBytes);
        // The transfer rate sets this lower bound, so a slow machine cannot violate it.
        assertThat(took).as("the duration of the backup").isGreaterThan(size.outlasted());
        // A host whose stores flushed too slowly for the first rows compacts its journal less often for a while.
        assertThat(writtenOver)
                .as("the hosts whose journal was written over during the backup")
                .isPositive();
        return new Window(before, after);
    }

    /**
     * Kills all hosts while writes are in flight. Host 1 dies first, so that every later write needs the survivor's
     * vote. The survivor then has each acknowledged write on its disk, and the recovery may lose none of them.
     */
    private Window loseTwoHosts(SteadyWriters writers) throws IOException {
        report("two hosts are lost, and the survivor is killed");
        awaitCaughtUp(1, 2, SURVIVOR);
        old.kill(1);
        awaitCaughtUp(2, SURVIVOR);
        writers.awaitProgress();
        old.close();
        writers.close();
        old.wipe(1);
        old.wipe(2);
        return new Window(writers.acknowledged(), writers.sent());
    }

    /** Creates three new hosts with a command, and compares all their rows with the model. */
    private void compareAfter(Window window, String... command) throws IOException {
        String name = command[0];
        HostProcesses hosts = new HostProcesses(directory, name, 4, 5, 6);
        report("paxos " + name + " creates three hosts");
        long begun = System.nanoTime();
        for (int id : hosts.ids()) {
            paxos(hosts.creating(id, command));
        }
        figure(name + ", for each host", "%d s", TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begun) / 3);
        try (hosts) {
            start(hosts, Start.RESTORED, FAST_BYTES_PER_SECOND, 4, 5, 6);
            try (DrillTable table = kind.connect(hosts.addresses())) {
                int limit = model.keyLimit(window.latest());
                List<DrillRow> rows = new ArrayList<>(table.read(limit, Integer.MAX_VALUE));
                for (int first = 0; first < limit; first += ROWS_PER_CALL) {
                    rows.addAll(table.read(first, Math.min(limit, first + ROWS_PER_CALL)));
                }
                model.assertBetween(rows, window.earliest(), window.latest());
                if (kind == DrillTable.Kind.RANGES) {
                    model.assertAtomic(rows);
                }
                figure("correct rows after " + name, "%,d", rows.size());

                List<DrillRow> next = List.of(new DrillRow(limit, 0));
                table.write(next);
                assertThat(table.read(limit, limit + 1)).isEqualTo(next);
            }
        }
        for (int id : hosts.ids()) {
            hosts.wipe(id);
        }
    }

    private void start(HostProcesses hosts, Start start, long transferBytesPerSecond, int... ids) throws IOException {
        for (int id : ids) {
            hosts.start(
                    id,
                    size.jvmOptions(),
                    StoreDrillHost.class,
                    hosts.members(),
                    kind.name(),
                    start.name(),
                    Long.toString(transferBytesPerSecond));
        }
        hosts.awaitStarted();
    }

    /** Runs the packaged command, and asserts that it succeeds. */
    private void paxos(String... arguments) throws IOException {
        Path log = Files.createTempFile(directory, "paxos-" + arguments[0] + "-", ".log");
        Launcher command = Launcher.jar(PAXOS)
                .options(size.jvmOptions())
                .arguments(arguments)
                .timeout(size.patience());
        try (ChildProcess paxos = HostProcesses.launch(command, log)) {
            assertThat(paxos.awaitExit())
                    .as("paxos %s: %s", arguments[0], paxos.output())
                    .isZero();
        }
    }

    /**
     * Waits until every group has three replicas and a leader among the given hosts, and then until each of these hosts
     * has every slot that one of them knew to be chosen.
     */
    private void awaitCaughtUp(int... ids) throws IOException {
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            Map<String, Long> chosen = new HashMap<>();
            awaitReplicas(operator, ids, replica -> {
                chosen.merge(replica.name(), replica.chosenUpTo(), Math::max);
                return replica.replicas() == 3
                        && !replica.moving()
                        && IntStream.of(ids).anyMatch(id -> id == replica.leader());
            });
            awaitReplicas(operator, ids, replica -> replica.chosenUpTo() >= chosen.getOrDefault(replica.name(), 0L));
        }
    }

    private void awaitReplicas(Operator operator, int[] ids, Predicate<GroupStatus> condition) {
        await(() -> IntStream.of(ids).allMatch(id -> {
            List<GroupInfo> groups = operator.listGroups(old.address(id))
                    .thenApply(GroupListing::groups)
                    .exceptionally(notYetServing -> List.of())
                    .join();
            return !groups.isEmpty()
                    && groups.stream().allMatch(group -> group.replica() != null && condition.test(group.replica()));
        }));
    }

    /** Polls seldom, so that the polling does not load the hosts. */
    private void await(BooleanSupplier condition) {
        Cluster.await(size.patience(), () -> {
            LockSupport.parkNanos(POLL_NANOS);
            return condition.getAsBoolean();
        });
    }

    private int countGroups() throws IOException {
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            return operator.listGroups(List.of(old.addresses())).groups().size();
        }
    }

    /** {@return the files of a host's journal} */
    private List<Path> segments(int id) throws IOException {
        List<Path> segments = Directories.list(old.home(id)).stream()
                .filter(file -> file.toString().endsWith(".log"))
                .toList();
        assertThat(segments).isNotEmpty();
        return segments;
    }

    private void figure(String name, String format, Number value) {
        figures.put(name, String.format(Locale.ROOT, format, value));
        report(name + ": " + figures.get(name));
    }

    private void report(String line) {
        System.out.printf(
                "drill: %tT %s: %s%n",
                LocalTime.now(ZoneOffset.UTC), kind.name().toLowerCase(Locale.ROOT), line);
    }
}
