package dev.multipaxos.compatibility;

import dev.multipaxos.Membership;
import dev.multipaxos.compatibility.Application.Setup;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Writes the data that {@link StoredDataTest} opens, with the library on its class path. Each cluster takes a snapshot,
 * writes more, and is killed. {@code src/test/resources/stored/README.md} says how to run this program.
 */
final class StoredDataRecorder {

    static final int ROUNDS = 12;
    static final int ROUNDS_IN_SNAPSHOT = 9;
    private static final String WITH_BACKUP = "+backup";

    private StoredDataRecorder() {}

    /**
     * Records clusters.
     *
     * @param arguments an empty directory, the first of some free ports, and the clusters, such as {@code node-3} or
     *     {@code sql-1+backup}. A single member uses TCP, and three members use a {@link LocalNetwork}
     */
    public static void main(String[] arguments) throws IOException {
        // After a failure, the members' threads would keep the process alive.
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            thread.getThreadGroup().uncaughtException(thread, failure);
            Runtime.getRuntime().halt(1);
        });
        int port = Integer.parseInt(arguments[1]);
        for (String cluster : List.of(arguments).subList(2, arguments.length)) {
            Path directory = Path.of(arguments[0], cluster.replace(WITH_BACKUP, ""));
            record(Files.createDirectories(directory), "127.0.0.1:" + port++, cluster.endsWith(WITH_BACKUP));
        }
        Runtime.getRuntime().halt(0);
    }

    private static void record(Path directory, String address, boolean hasBackup) throws IOException {
        String name = directory.getFileName().toString();
        boolean isAlone = name.endsWith("-1");
        List<String> addresses = isAlone ? List.of(address) : List.of("local:1", "local:2", "local:3");
        String[] founders = IntStream.range(0, addresses.size())
                .mapToObj(index -> (index + 1) + "=" + addresses.get(index))
                .toArray(String[]::new);
        LocalNetwork network = new LocalNetwork(1);
        List<Application> members = new ArrayList<>();
        for (int id = 1; id <= addresses.size(); id++) {
            members.add(ApplicationKind.of(name)
                    .start(new Setup(
                            id,
                            Membership.of(founders),
                            addresses.get(id - 1),
                            directory.resolve("member-" + id),
                            isAlone ? NettyTransport.tcp() : network.transport(id))));
        }

        Application first = members.get(0);
        first.setUp();
        first.holdLock(1);
        for (int round = 1; round <= ROUNDS; round++) {
            members.get(round % members.size()).write(round);
            if (round == ROUNDS_IN_SNAPSHOT) {
                // Member 2 restarts from its journal alone, unless it takes a snapshot by itself.
                first.state();
                first.snapshot();
                members.get(members.size() - 1).snapshot();
                first.holdLock(2);
            }
        }

        List<String> state = first.state();
        members.forEach(member -> Service.checkEqual("the state of a member", member.state(), state));
        Files.write(directory.resolve("state.txt"), state);
        Files.write(directory.resolve("members.txt"), List.of(founders));
        if (hasBackup) {
            try (Operator operator = Operator.start(NettyTransport.tcp())) {
                first.backUp(operator, address, directory.resolve("backup"));
            }
        }
        System.out.println("recorded " + name);
    }
}
