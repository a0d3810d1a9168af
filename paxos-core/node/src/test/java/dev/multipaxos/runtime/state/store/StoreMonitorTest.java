package dev.multipaxos.runtime.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeHealth.Problem;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatusBuilder;
import dev.multipaxos.StoreFactory;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.StoreStatus;
import dev.multipaxos.spi.DurableStorage;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** In these tests, each directory below the root is a volume. */
class StoreMonitorTest {
    private static final long GIB = 1L << 30;
    private static final DurableStorage DEFAULTS = (DurableStorage) Proxy.newProxyInstance(
            DurableStorage.class.getClassLoader(),
            new Class<?>[] {DurableStorage.class},
            InvocationHandler::invokeDefault);

    private record Machine(@Nullable Path storeDirectory) implements StoreReporter {}

    private record Factory(@Nullable Path storeDirectory) implements StoreFactory<String> {
        @Override
        public String make(String group, int store) {
            return group;
        }

        @Override
        public Set<Integer> attach(long storageId) {
            return Set.of();
        }

        @Override
        public void delete(int store) {}
    }

    private final Map<String, Volume> volumes = new HashMap<>();
    private final Queue<Runnable> background = new ArrayDeque<>();
    private long nowNanos;
    private final StoreMonitor monitor = new StoreMonitor(DEFAULTS, background::add, () -> nowNanos, directory -> {
        Volume volume = volumes.get(directory.getName(0).toString());
        if (volume == null) {
            throw new IOException("no such volume");
        }
        return volume;
    });

    private static Path path(String name) {
        return Path.of("/" + name).toAbsolutePath();
    }

    private void setVolume(String name, long totalBytes, long usableBytes) {
        volumes.put(name, new Volume(name, totalBytes, usableBytes));
    }

    private NodeStatus status(StoreReporter... reporters) {
        NodeStatusBuilder status = NodeStatus.builder().leader(1);
        monitor.addTo(status, List.of(List.of(reporters)));
        return status.build();
    }

    private NodeStatus measured(StoreReporter... reporters) {
        nowNanos += 1_000_000_000;
        status(reporters);
        background.remove().run();
        return status(reporters);
    }

    @Test
    void a_low_volume_is_a_warning_that_names_the_directory_and_ends_when_space_is_freed() {
        Machine machine = new Machine(path("a/store"));
        setVolume("a", 100 * GIB, GIB);

        NodeStatus low = measured(machine);

        assertThat(low.health().isReady()).isTrue();
        assertThat(low.health().problems()).extracting(Problem::reason).containsExactly(Reason.STORE_DISK_LOW);
        assertThat(low.health().toString()).contains(path("a/store").toString(), GIB + " bytes", "withSpaceWatermarks");
        setVolume("a", 100 * GIB, 50 * GIB);
        assertThat(measured(machine).health().problems()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"100, 20", "10240, 1024", "102400, 5120", "10240000, 8192"})
    void the_threshold_depends_on_the_size_of_the_volume(long totalMib, long warnMib) {
        Machine machine = new Machine(path("a"));
        setVolume("a", totalMib << 20, warnMib << 20);
        assertThat(measured(machine).health().has(Reason.STORE_DISK_LOW)).isFalse();
        setVolume("a", totalMib << 20, (warnMib << 20) - 1);
        assertThat(measured(machine).health().has(Reason.STORE_DISK_LOW)).isTrue();
    }

    @Test
    void the_stores_of_many_groups_have_one_entry_per_volume() {
        setVolume("a", 100 * GIB, 50 * GIB);
        setVolume("b", 100 * GIB, 0);

        NodeStatus status = measured(new Machine(path("a/x/1")), new Machine(path("b/2")), new Machine(path("a/x/3")));

        assertThat(status.storage().stores())
                .extracting(StoreStatus::directory)
                .containsExactly(path("a/x").toString(), path("b/2").toString());
        assertThat(status.health().problems())
                .singleElement()
                .asString()
                .contains(path("b/2").toString());
    }

    @Test
    void the_directory_of_a_factory_stands_for_its_stores_and_an_unknown_store_is_still_listed() {
        assertThat(status(new Factory(path("a")), new Machine(path("b")))
                        .storage()
                        .stores())
                .extracting(StoreStatus::directory)
                .containsExactly(path("a").toString());
        assertThat(status(new Factory(null)).storage().stores())
                .singleElement()
                .hasToString("the state machine's store is not encrypted by the library");
    }

    @Test
    void a_measurement_that_hangs_or_fails_keeps_the_last_result() {
        Machine machine = new Machine(path("a"));
        setVolume("a", 100 * GIB, 0);
        measured(machine);
        volumes.clear();
        assertThat(measured(machine).health().has(Reason.STORE_DISK_LOW)).isTrue();

        for (int i = 0; i < 3; i++) {
            nowNanos += 1_000_000_000;
            assertThat(status(machine).health().has(Reason.STORE_DISK_LOW)).isTrue();
        }
        assertThat(background).hasSize(1);
    }

    @Test
    void a_reporter_that_throws_does_not_break_the_status() {
        StoreReporter broken = new StoreReporter() {
            @Override
            public Path storeDirectory() {
                throw new IllegalStateException("not open");
            }
        };
        assertThat(status(broken).storage().stores()).isEmpty();
    }

    @Test
    void a_directory_that_does_not_exist_yet_is_on_the_volume_of_its_parent(@TempDir Path directory)
            throws IOException {
        Volume volume = Volume.of(directory.resolve("not/yet"));

        assertThat(volume.id()).isEqualTo(Volume.of(directory).id());
        assertThat(volume.totalBytes()).isPositive().isGreaterThanOrEqualTo(volume.usableBytes());
        assertThat(Files.exists(directory.resolve("not"))).isFalse();
    }
}
