package dev.multipaxos.examples.springboot;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.time.Duration;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Creates the node and reports its availability to Spring. */
@Configuration
class ClusterConfiguration {

    /**
     * Starts the node when the application starts. Spring closes the node on shutdown, as it closes any bean with a
     * {@code close} method.
     */
    @Bean
    PaxosNode<Change, String> node(
            ConfigurableApplicationContext application,
            @Value("${map.node}") int node,
            @Value("${map.members}") String[] members,
            @Value("${map.directory}") Path directory) {
        return PaxosNode.builder(new ReplicatedMap(), Change.CODEC, Codec.utf8())
                .member(node, Membership.of(members))
                .storage(FileStorage.at(directory))
                .transport(NettyTransport.tcp())
                .listener(new Probes(application))
                .start();
    }

    /**
     * Delays readiness until the member has caught up. This works because Spring marks the application as ready only
     * after all application runners have finished. When a cluster starts for the first time, the wait lasts until all
     * members have started.
     */
    @Bean
    ApplicationRunner caughtUp(PaxosNode<Change, String> node) {
        return arguments -> node.read(Consistency.LINEARIZABLE, () -> true, Duration.ofDays(1))
                .join();
    }

    /**
     * Updates the probes after startup. The readiness probe, {@code /actuator/health/readiness}, is up while the member
     * knows a leader. The liveness probe, {@code /actuator/health/liveness}, goes down if the member stops itself, so
     * that the orchestrator restarts the process.
     */
    private record Probes(ConfigurableApplicationContext application) implements NodeListener {

        @Override
        public void leaderChanged(int leader) {
            tell(leader == 0 ? ReadinessState.REFUSING_TRAFFIC : ReadinessState.ACCEPTING_TRAFFIC);
        }

        @Override
        public void stopped(Throwable cause) {
            tell(ReadinessState.REFUSING_TRAFFIC);
            tell(LivenessState.BROKEN);
        }

        private void tell(AvailabilityState state) {
            if (application.isRunning()) {
                AvailabilityChangeEvent.publish(application, state);
            }
        }
    }
}
