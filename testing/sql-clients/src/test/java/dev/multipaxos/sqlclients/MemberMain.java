package dev.multipaxos.sqlclients;

import dev.multipaxos.Membership;
import dev.multipaxos.Timing;
import dev.multipaxos.sql.SqlDatabase;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Runs a member. For each byte of its input, the process prints the leader's id. It closes the member and exits when
 * the input ends, or on SIGTERM.
 */
public final class MemberMain {
    /** The system property that selects the default election timeout. */
    static final String DEFAULT_TIMING = "member.defaultTiming";

    private MemberMain() {}

    /** The arguments are the data directory, the member's id, and the addresses of all members. */
    public static void main(String[] arguments) throws IOException {
        List<String> addresses = List.of(arguments).subList(2, arguments.length);
        try (SqlDatabase database = start(Path.of(arguments[0]), Integer.parseInt(arguments[1]), addresses)) {
            Runtime.getRuntime().addShutdownHook(new Thread(database::close));
            while (System.in.read() >= 0) {
                System.out.println(database.node().status().leader());
            }
        }
    }

    static SqlDatabase start(Path directory, int id, List<String> addresses) {
        Membership members = Membership.of(IntStream.range(0, addresses.size())
                .mapToObj(i -> (i + 1) + "=" + addresses.get(i))
                .toArray(String[]::new));
        // The long timeout outlasts the stalls of a busy machine. An election can make a transaction fail with a
        // conflict, and the tests allow conflicts only during the failovers that they cause themselves. Most of those
        // failovers do not wait for the timeout, because the closed port of a killed leader starts the election.
        Timing timing = Boolean.getBoolean(DEFAULT_TIMING)
                ? Timing.defaults()
                : Timing.defaults().withElectionTimeout(Duration.ofSeconds(4));
        return SqlDatabase.builder(directory.resolve("member-" + id))
                .member(id, members)
                .node(node -> node.timing(timing))
                .start();
    }
}
