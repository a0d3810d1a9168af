package dev.multipaxos.compatibility;

import dev.multipaxos.Membership;
import dev.multipaxos.compatibility.Application.Setup;
import dev.multipaxos.testkit.LocalNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Records a lone node that halts while it executes its last command, which is then the end of its journal. */
final class HaltingMember {

    static final String LAST_COMMAND = "unanswered";

    private static final class HaltingHistory extends History {
        @Override
        public String apply(Context at, String command) {
            if (command.equals(LAST_COMMAND)) {
                Runtime.getRuntime().halt(0);
            }
            return super.apply(at, command);
        }
    }

    private HaltingMember() {}

    /** Writes to the directory that the argument names. Its {@code state.txt} lacks the last command. */
    public static void main(String[] arguments) throws IOException {
        Path directory = Files.createDirectories(Path.of(arguments[0]));
        Files.write(directory.resolve("members.txt"), List.of("1=local:1"));
        History history = new HaltingHistory();
        Setup setup = new Setup(
                1,
                Membership.of("1=local:1"),
                "local:1",
                directory.resolve("member-1"),
                new LocalNetwork(1).transport(1));
        try (NodeApplication member = new NodeApplication(history, history::lines, setup)) {
            for (int round = 1; round <= StoredDataRecorder.ROUNDS; round++) {
                member.write(round);
                if (round == StoredDataRecorder.ROUNDS_IN_SNAPSHOT) {
                    member.snapshot();
                }
            }
            Files.write(directory.resolve("state.txt"), member.state());
            member.node.propose(LAST_COMMAND).join();
        }
    }
}
