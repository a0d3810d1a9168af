package dev.multipaxos.sqlclients;

import static org.awaitility.Awaitility.await;

import dev.multipaxos.fixtures.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/** The three member processes of a cluster. */
final class MemberProcesses {
    private final List<String> addresses = Ports.freeAddresses(3);
    private final Path directory;
    private final List<MemberProcess> members;

    /** Starts the members, with options for their JVMs. */
    MemberProcesses(Path directory, String... options) {
        this.directory = directory;
        this.members = IntStream.rangeClosed(1, 3)
                .mapToObj(id -> new MemberProcess(directory, id, addresses, List.of(options)))
                .toList();
    }

    String url() {
        return "jdbc:multipaxos://" + String.join(",", addresses);
    }

    List<MemberProcess> all() {
        return members;
    }

    List<MemberProcess> allBut(MemberProcess excluded) {
        return members.stream().filter(member -> !member.equals(excluded)).toList();
    }

    /** Waits until all members run and follow one leader, and returns it. */
    MemberProcess awaitLeader() {
        List<Integer> leaders = await("one leader in " + directory)
                .atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .until(
                        () -> members.stream()
                                .map(MemberProcess::leader)
                                .distinct()
                                .toList(),
                        ids -> ids.size() == 1 && ids.get(0) > 0);
        return members.get(leaders.get(0) - 1);
    }
}
