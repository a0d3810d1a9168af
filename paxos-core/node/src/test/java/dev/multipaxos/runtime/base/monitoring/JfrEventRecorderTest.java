package dev.multipaxos.runtime.base.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JfrEventRecorderTest {

    private static final List<String> EVENTS = List.of(
            "multipaxos.Force",
            "multipaxos.Apply",
            "multipaxos.Snapshot",
            "multipaxos.LeaderChange",
            "multipaxos.Stall");

    private static final Value ONE =
            new Value.Batch(7, Commands.encode(List.of(new Command(Command.Kind.APPLY, 1, 1, 1, Bytes.utf8("x")))));

    private final Meters meters = new Meters(3, TimeSource.SYSTEM);

    private void work() {
        var force = meters.sync();
        meters.applied(meters.apply(), 5, ONE);
        meters.wrote(meters.snapshot(), 6, 100);
        meters.leaderChanged(2, 9);
        meters.stalled(1_000);
        meters.synced(force);
    }

    private List<String> recorded(Path file, Duration threshold) throws IOException {
        try (Recording recording = new Recording()) {
            EVENTS.forEach(event -> recording.enable(event).withThreshold(threshold));
            recording.start();
            work();
            recording.stop();
            recording.dump(file);
        }
        return RecordingFile.readAllEvents(file).stream()
                .filter(event -> EVENTS.contains(event.getEventType().getName()))
                .map(JfrEventRecorderTest::text)
                .toList();
    }

    private static Instant start(Path file, String name) throws IOException {
        return RecordingFile.readAllEvents(file).stream()
                .filter(event -> event.getEventType().getName().equals(name))
                .findFirst()
                .orElseThrow()
                .getStartTime();
    }

    private static String text(RecordedEvent event) {
        StringBuilder text = new StringBuilder(event.getEventType().getName());
        for (String field : List.of("node", "slot", "commands", "bytes", "leader", "round", "stoodStill")) {
            if (event.hasField(field)) {
                text.append(' ').append(field).append('=').append(event.<Object>getValue(field));
            }
        }
        return text.toString();
    }

    @Test
    void a_recording_has_the_events_of_a_node(@TempDir Path directory) throws IOException {
        work(); // No recording is running yet.
        assertThat(recorded(directory.resolve("all.jfr"), Duration.ZERO))
                .containsExactlyInAnyOrder(
                        "multipaxos.Force node=3",
                        "multipaxos.Apply node=3 slot=5 commands=1",
                        "multipaxos.Snapshot node=3 slot=6 bytes=100",
                        "multipaxos.LeaderChange node=3 leader=2 round=9",
                        "multipaxos.Stall node=3 stoodStill=1000");
        assertThat(start(directory.resolve("all.jfr"), "multipaxos.Force"))
                .as("the event starts when the fsync starts, so that a slow fsync exceeds the threshold")
                .isBeforeOrEqualTo(start(directory.resolve("all.jfr"), "multipaxos.Stall"));
        assertThat(meters.sync()).as("the recording has stopped").isNull();
    }

    @Test
    void events_shorter_than_the_threshold_are_not_recorded(@TempDir Path directory) throws IOException {
        assertThat(recorded(directory.resolve("slow.jfr"), Duration.ofHours(1)))
                .noneMatch(event -> event.startsWith("multipaxos.Force") || event.startsWith("multipaxos.Apply"));
    }
}
