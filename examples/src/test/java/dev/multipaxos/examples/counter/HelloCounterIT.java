package dev.multipaxos.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HelloCounterIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    @BeforeEach
    void assumeFreePorts() {
        IntStream.rangeClosed(7001, 7003)
                .forEach(port ->
                        assumeThat(isFree(port)).as("port %d is free", port).isTrue());
    }

    @Test
    void three_processes_count_to_three_and_continue_from_there_after_a_restart(@TempDir Path directory) {
        assertThat(run(directory)).containsExactlyInAnyOrder(1L, 2L, 3L);
        assertThat(run(directory)).containsExactlyInAnyOrder(4L, 5L, 6L);
    }

    @Test
    void the_count_continues_from_directories_that_members_with_fixed_ids_wrote(@TempDir Path directory) {
        Membership members = Membership.of("1=127.0.0.1:7001", "2=127.0.0.1:7002", "3=127.0.0.1:7003");
        try (var first = startWithFixedId(1, members, directory);
                var second = startWithFixedId(2, members, directory);
                var third = startWithFixedId(3, members, directory)) {
            List.of(first, second, third)
                    .forEach(node -> node.propose(1L, TIMEOUT).join());
        }

        assertThat(run(directory)).containsExactlyInAnyOrder(4L, 5L, 6L);
    }

    private static PaxosNode<Long, Long> startWithFixedId(int id, Membership members, Path directory) {
        return PaxosNode.builder(new HelloCounter(), Codec.int64(), Codec.int64())
                .member(id, members)
                .storage(FileStorage.at(directory.resolve("data").resolve("node-" + id)))
                .transport(NettyTransport.tcp())
                .start();
    }

    private static List<Long> run(Path directory) {
        List<ChildProcess> nodes = IntStream.rangeClosed(1, 3)
                .mapToObj(id -> Launcher.java(HelloCounter.class)
                        .options(Launcher.SHORT_RUN)
                        .options("-Xmx128m", "--enable-native-access=ALL-UNNAMED")
                        .arguments(Integer.toString(id))
                        .directory(directory)
                        .timeout(TIMEOUT)
                        .start())
                .toList();
        try {
            List<Long> results = nodes.stream().map(HelloCounterIT::added).toList();
            nodes.forEach(ChildProcess::assertAlive);
            nodes.forEach(node ->
                    assertThat(node.output()).as("the warnings of the JVM").doesNotContain("WARNING:"));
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
