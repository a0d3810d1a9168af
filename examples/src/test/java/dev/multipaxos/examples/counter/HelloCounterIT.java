package dev.multipaxos.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Launcher;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HelloCounterIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @Test
    void three_processes_count_to_three_and_continue_from_there_after_a_restart(@TempDir Path directory) {
        IntStream.rangeClosed(7001, 7003)
                .forEach(port ->
                        assumeThat(isFree(port)).as("port %d is free", port).isTrue());
        assertThat(run(directory)).containsExactlyInAnyOrder(1L, 2L, 3L);
        assertThat(run(directory)).containsExactlyInAnyOrder(4L, 5L, 6L);
    }

    private static List<Long> run(Path directory) {
        List<ChildProcess> nodes = IntStream.rangeClosed(1, 3)
                .mapToObj(id -> Launcher.java(HelloCounter.class)
                        .options(Launcher.SHORT_RUN)
                        .options("-Xmx128m")
                        .arguments(Integer.toString(id))
                        .directory(directory)
                        .timeout(TIMEOUT)
                        .start())
                .toList();
        try {
            List<Long> results = nodes.stream().map(HelloCounterIT::added).toList();
            nodes.forEach(ChildProcess::assertAlive);
            return results;
        } finally {
            nodes.forEach(node -> System.err.print(node.output()));
            nodes.forEach(ChildProcess::close);
        }
    }

    private static long added(ChildProcess node) {
        MatchResult result = node.awaitOutput("added one: (\\d+), read back: (\\d+)");
        long added = Long.parseLong(result.group(1));
        assertThat(Long.parseLong(result.group(2))).as("read back").isGreaterThanOrEqualTo(added);
        return added;
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException e) {
            return false;
        }
    }
}
