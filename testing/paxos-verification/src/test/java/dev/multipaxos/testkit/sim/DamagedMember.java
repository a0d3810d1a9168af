package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.Limits;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.testkit.sim.AutomaticProcess.Config;
import java.io.IOException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/** A machine that runs a {@link NumberList} on a node or a host. It records why its process has stopped. */
final class DamagedMember {
    static final String GROUP = "numbers";
    static final int SEGMENT_BYTES = 32 << 10;

    private static final Duration DEADLINE = Duration.ofSeconds(10);
    private static final Limits LIMITS = Limits.defaults().withAlpha(16).withRing(64);
    private static final Retention RETENTION =
            Retention.defaults().withSnapshotEveryBytes(192 << 10).withKeepBytes(96 << 10);
    private static final StorageKeys KEYS = new StorageKeys() {
        @Override
        public String current() {
            return "key";
        }

        @Override
        public SecretKey key(String id) {
            return new SecretKeySpec(new byte[32], "AES");
        }
    };

    /** Whether the last of the three members is a witness, and whether the state machines have stores. */
    enum Layout {
        FULL,
        WITNESS,
        STORES,
        STORES_AND_WITNESS;

        boolean hasWitness() {
            return this == WITNESS || this == STORES_AND_WITNESS;
        }

        boolean hasStores() {
            return this == STORES || this == STORES_AND_WITNESS;
        }
    }

    /** What the members of a cluster have in common. */
    record Setup(
            boolean isHost,
            Layout layout,
            boolean isEncrypted,
            int paddingBytes,
            AddressNetwork network,
            SplittableRandom random) {
        FileStorage storage(SimulatedDisk disk) {
            FileStorage plain =
                    FileStorage.on(disk, Runnable::run, random::nextLong).withSegmentBytes(SEGMENT_BYTES);
            try {
                Method withKeys = FileStorage.class.getDeclaredMethod("withKeys", StorageKeys.class);
                withKeys.setAccessible(true); // The public API has keys only for real directories.
                return isEncrypted ? ((FileStorage) withKeys.invoke(plain, KEYS)).withClearStores() : plain;
            } catch (ReflectiveOperationException e) {
                throw new LinkageError(e.getMessage(), e);
            }
        }
    }

    final DataDirectory directory = new DataDirectory();
    final String address;
    final boolean isWitness;
    private final Map<Integer, StoredNumberList.Store> stores = new HashMap<>();
    private final List<String> list;
    private final Setup setup;
    private final GroupType<? extends NumberList, String, Long> type;
    private @Nullable DiscoveredProcess<String, Long> process;
    private @Nullable FileStorage storage;
    private @Nullable Throwable failure;

    DamagedMember(String address, List<String> list, Setup setup) {
        this.address = address;
        this.list = list;
        this.setup = setup;
        this.isWitness = setup.layout().hasWitness() && list.indexOf(address) == 2;
        this.type = setup.layout().hasStores()
                ? GroupType.stored(GROUP, (name, store) -> stored(store), Codec.utf8(), Codec.int64())
                : GroupType.of(GROUP, name -> new NumberList(setup.paddingBytes()), Codec.utf8(), Codec.int64());
    }

    StoredNumberList stored(int store) {
        return new StoredNumberList(
                setup.paddingBytes(), stores.computeIfAbsent(store, none -> new StoredNumberList.Store()));
    }

    void start() {
        failure = null;
        FileStorage files = setup.storage(directory.disk);
        storage = files;
        NumberList machine =
                setup.isHost() ? null : setup.layout().hasStores() ? stored(0) : new NumberList(setup.paddingBytes());
        guarded(() -> process = new DiscoveredProcess<>(
                new Config(address, list, "", directory.disk, true),
                address,
                new DiscoveredProcess.Application<>(type, machine, LIMITS, Timing.defaults(), isWitness),
                setup.network(),
                setup.random(),
                options -> {
                    options.storage = files;
                    options.retention = RETENTION;
                }));
    }

    void stop(boolean isOrderly) {
        DiscoveredProcess<String, Long> running = process;
        process = null;
        if (running != null && isOrderly && running.hasId()) {
            running.stop();
        } else if (running != null) {
            running.kill();
        }
        directory.disk.release();
    }

    /** Does the work that is due. */
    void step(boolean isIdleDue) {
        DiscoveredProcess<String, Long> running = process;
        if (running != null) {
            guarded(() -> {
                running.step();
                if (isIdleDue && running.hasId()) {
                    running.idle();
                }
            });
        }
    }

    private void guarded(HostThreads.Work work) {
        try {
            work.run();
            HostedGroup<? extends NumberList, String, Long> replica = replica();
            failure = replica != null && replica.failure() != null
                    ? replica.failure()
                    : process == null ? null : process.refusal();
        } catch (IOException | RuntimeException | AssertionError e) {
            failure = e;
        }
        if (failure != null) {
            stop(false);
        }
    }

    /** Runs one round of the scrubber. */
    void scrub() {
        boolean hasMore = process != null;
        while (hasMore) {
            hasMore = requireNonNull(storage).scrubStep();
        }
    }

    private @Nullable HostedGroup<? extends NumberList, String, Long> replica() {
        return setup.isHost() && !isWitness && process != null && process.hasId()
                ? process.host().calls().find(type, GROUP)
                : null;
    }

    // ---- what an application and an operator see

    @Nullable
    DiscoveredProcess<String, Long> process() {
        return process;
    }

    boolean has(NodeHealth.Reason problem) {
        return process != null && process.hasId() && process.health().has(problem);
    }

    /** {@return whether the failure or the health has one of these texts, in any case} */
    boolean says(String... anyOf) {
        return Stream.of(anyOf).anyMatch(report().toLowerCase(Locale.ROOT)::contains);
    }

    /** {@return whether the running member leads the application's group} */
    boolean leads() {
        NodeStatus status = setup.isHost()
                ? requireNonNull(requireNonNull(replica()).running()).node().status()
                : requireNonNull(process).status();
        return status.isLeader();
    }

    boolean hasFailed() {
        return failure != null;
    }

    /** {@return the numbers that the state machine has executed; empty if it is not running} */
    List<Integer> numbers() {
        if (process != null && !setup.isHost()) {
            return ((NumberList) requireNonNull(process.application.machine())).numbers;
        }
        HostedGroup<? extends NumberList, String, Long> replica = replica();
        HostedGroup.Open<? extends NumberList, String, Long> open = replica == null ? null : replica.running();
        return open == null ? List.of() : open.machine().numbers;
    }

    CompletableFuture<?> createGroup() {
        return requireNonNull(process).host().calls().create(type, GROUP, 0);
    }

    CompletableFuture<Long> propose(int number) {
        DiscoveredProcess<String, Long> running = requireNonNull(process);
        String command = NumberList.command(number);
        return setup.isHost()
                ? running.host()
                        .calls()
                        .whenOpen(
                                type,
                                GROUP,
                                DEADLINE,
                                (open, left) -> open.node().propose(command, left))
                : running.node().propose(command, DEADLINE);
    }

    /** Takes a snapshot of a node, or of a host's catalog. */
    CompletableFuture<Long> snapshot() {
        DiscoveredProcess<String, Long> running = requireNonNull(process);
        return setup.isHost()
                ? running.host().catalogNode().snapshot()
                : running.node().snapshot();
    }

    /** {@return the messages of the failure, or the health} */
    String report() {
        StringBuilder text = new StringBuilder(process == null ? address + " is down" : process.toString());
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            text.append(": ").append(cause);
        }
        return text.toString();
    }
}
