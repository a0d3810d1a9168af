package dev.multipaxos.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Launcher;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class FlightRecorderTest {

    /** The minimal modules that a node needs. The guide's page on dependencies builds a runtime image from them. */
    private static final String MODULES = "java.base,java.logging,jdk.unsupported,java.naming,java.xml";

    @Test
    @Tag("slow")
    void a_recording_contains_the_events_of_a_node(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("node.jfr");
        try (Recording recording = new Recording()) {
            List.of("Force", "Apply", "Snapshot", "LeaderChange")
                    .forEach(event -> recording.enable("multipaxos." + event).withThreshold(Duration.ZERO));
            recording.start();
            try (Cluster cluster = new Cluster(1).startAll()) {
                cluster.node(1).propose(1L).join();
                cluster.node(1).snapshot().join();
            }
            recording.stop();
            recording.dump(file);
        }
        Set<String> events = RecordingFile.readAllEvents(file).stream()
                .map(event -> event.getEventType().getName())
                .collect(Collectors.toSet());
        assertThat(events)
                .contains("multipaxos.Force", "multipaxos.Apply", "multipaxos.Snapshot", "multipaxos.LeaderChange");
    }

    @Test
    @Tag("slow")
    void a_node_runs_on_a_jvm_without_the_flight_recorder() {
        String output = Launcher.java(Plain.class)
                .options("--limit-modules", MODULES)
                .run()
                .assertCode(0);
        assertThat(output).contains("the sum is 1, the recorder is not there");
    }

    /** The child process. */
    static final class Plain {
        private Plain() {}

        public static void main(String[] args) {
            boolean isThere = ModuleLayer.boot().findModule("jdk.jfr").isPresent();
            try (Cluster cluster = new Cluster(1).startAll()) {
                System.out.println("the sum is " + cluster.node(1).propose(1L).join() + ", the recorder is "
                        + (isThere ? "there" : "not there"));
            }
        }
    }
}
