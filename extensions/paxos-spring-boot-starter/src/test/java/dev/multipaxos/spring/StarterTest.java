package dev.multipaxos.spring;

import static dev.multipaxos.spring.Applications.WAIT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.GroupType;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.codecs.Json;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.locks.FencedLock;
import dev.multipaxos.locks.LockStateMachine;
import dev.multipaxos.locks.Locks;
import dev.multipaxos.micrometer.PaxosMetrics;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.transport.netty.PaxosClient;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

class StarterTest {
    record Service(PaxosNode<Long, Long> node) {}

    private static ApplicationContextRunner unidentified(Path directory) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        PaxosAutoConfiguration.class, ApplicationAvailabilityAutoConfiguration.class))
                .withPropertyValues("multipaxos.timing.callDeadline=2m", "multipaxos.directory=" + directory);
    }

    private static ApplicationContextRunner application(Path directory) {
        return unidentified(directory)
                .withPropertyValues(
                        "multipaxos.id=${ordinal:1}",
                        "multipaxos.members[0]=1=" + Ports.freeAddresses(1).get(0));
    }

    private static ApplicationContextRunner machine(Path directory, List<String> addresses, int index) {
        return unidentified(directory.resolve("machine-" + index))
                .withPropertyValues(
                        "multipaxos.cluster=orders",
                        "multipaxos.addresses=" + String.join(",", addresses),
                        "multipaxos.address=" + addresses.get(index));
    }

    @Test
    @Tag("slow")
    void aWaitingNodeIsLiveAndBecomesReadyWithItsId(@TempDir Path directory) {
        List<String> addresses = Ports.freeAddresses(2);
        machine(directory, addresses, 0).withBean(Counter.class).run(context -> {
            PaxosNode<?, ?> node = context.getBean(PaxosNode.class);
            var registry = new SimpleMeterRegistry();
            context.getBean(PaxosMetrics.class).bindTo(registry);
            AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
            AvailabilityChangeEvent.publish(context, LivenessState.CORRECT);
            ApplicationAvailability probes = context.getBean(ApplicationAvailability.class);
            assertThat(node.status().health().has(NodeHealth.Reason.JOINING)).isTrue();
            assertThat(probes.getLivenessState()).isEqualTo(LivenessState.CORRECT);
            assertThat(probes.getReadinessState()).isEqualTo(ReadinessState.REFUSING_TRAFFIC);
            assertMemberTag(registry, 0);

            machine(directory, addresses, 1).withBean(Counter.class).run(second -> {
                assertThat(second).hasNotFailed();
                WAIT.until(() -> probes.getReadinessState() == ReadinessState.ACCEPTING_TRAFFIC);
                int id = node.assignedId().join();
                assertThat(id).isPositive();
                WAIT.untilAsserted(() -> assertMemberTag(registry, id));
            });
        });
    }

    private static void assertMemberTag(SimpleMeterRegistry registry, int id) {
        assertThat(registry.getMeters())
                .extracting(meter -> meter.getId().getTag("member"))
                .containsOnly(Integer.toString(id));
    }

    @Test
    void aStateMachineGivesANodeThatTheProbesFollow(@TempDir Path directory) {
        application(directory).withBean(Counter.class).withBean(Service.class).run(context -> {
            assertThat(context).hasSingleBean(PaxosMetrics.class).doesNotHaveBean(DataSource.class);
            PaxosNode<Long, Long> node = context.getBean(Service.class).node();
            assertThat(node.propose(2L).join()).isEqualTo(2);
            AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
            AvailabilityChangeEvent.publish(context, LivenessState.CORRECT);
            ApplicationAvailability probes = context.getBean(ApplicationAvailability.class);
            WAIT.until(() -> probes.getReadinessState() == ReadinessState.ACCEPTING_TRAFFIC);
            node.close();
            WAIT.until(() -> probes.getReadinessState() == ReadinessState.REFUSING_TRAFFIC);
            WAIT.until(() -> probes.getLivenessState() == LivenessState.BROKEN);
        });
    }

    @Test
    void aGroupTypeGivesAHost(@TempDir Path directory) {
        var type = GroupType.of("counter", name -> new Counter(), Codec.int64(), Codec.int64());
        application(directory).withBean(GroupType.class, () -> type).run(context -> {
            assertThat(context).hasSingleBean(PaxosMetrics.class).doesNotHaveBean(PaxosNode.class);
            assertThat(context.getBean(PaxosHost.class).types()).contains(type);
        });
    }

    @Test
    @Tag("slow")
    void theSqlModuleGivesADataSource(@TempDir Path directory) {
        machine(directory, Ports.freeAddresses(1), 0).run(context -> {
            assertThat(context).hasSingleBean(PaxosMetrics.class);
            try (var connection = context.getBean(DataSource.class).getConnection();
                    var statement = connection.createStatement();
                    var rows = statement.executeQuery("SELECT 1")) {
                assertThat(rows.next()).isTrue();
            }
        });
    }

    /** Writes to the database while Spring creates the beans, as Flyway does. */
    static final class Migration {
        Migration(DataSource database) throws SQLException {
            try (var connection = database.getConnection();
                    var statement = connection.createStatement()) {
                statement.execute("CREATE TABLE IF NOT EXISTS starts (n INTEGER)");
                statement.execute("INSERT INTO starts VALUES (1)");
            }
        }
    }

    @Test
    void aBeanWritesToTheDatabaseDuringEachStartWithPortZero(@TempDir Path directory) {
        var application = Applications.oneMember()
                .withPropertyValues("multipaxos.directory=" + directory)
                .withBean(Migration.class);
        application.run(context -> assertThat(context).hasNotFailed());
        application.run(context -> assertThat(
                        context.getBean(SqlDatabase.class).query(Consistency.LINEARIZABLE, "SELECT n FROM starts"))
                .hasSize(2));
    }

    @Test
    void aLockStateMachineServesRemoteClientsAndReadsTheJsonOfEarlierVersions(@TempDir Path directory) {
        var application = application(directory).withBean(LockStateMachine.class, LockStateMachine::new);
        long[] token = new long[1];
        application
                .withUserConfiguration(JsonBytes.class)
                .withPropertyValues("multipaxos.response-format=1") // Earlier versions stored no checksums.
                .run(context -> token[0] = acquire(Applications.node(context), "before"));
        application.run(context -> {
            try (var client = PaxosClient.builder(LockStateMachine.CODEC, LockStateMachine.CODEC)
                    .servers("127.0.0.1:" + Applications.node(context).status().port())
                    .deadline(Duration.ofMinutes(2))
                    .start()) {
                assertThat(acquire(client, "after")).isGreaterThan(token[0]);
            }
        });
    }

    static class JsonBytes {
        @Bean
        Codec<byte[]> codec() {
            return Json.codec(byte[].class);
        }
    }

    private static long acquire(GroupHandle<byte[], byte[]> group, String name) throws InterruptedException {
        try (Locks locks = Locks.builder(group).startupDelay(Duration.ZERO).start();
                FencedLock lock = locks.acquire(name)) {
            return lock.token();
        }
    }

    @Test
    void aMisspelledKeyFailsTheStart(@TempDir Path directory) {
        application(directory)
                .withPropertyValues("multipaxos.bnd=x")
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("multipaxos.bind"));
    }
}
