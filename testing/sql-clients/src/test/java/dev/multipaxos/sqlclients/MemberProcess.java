package dev.multipaxos.sqlclients;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Controls a process that runs {@link MemberMain}. */
final class MemberProcess extends JavaProcess {
    final int id;

    MemberProcess(Path directory, int id, List<String> addresses, List<String> options) {
        super(
                directory.resolve("member-" + id + ".log"),
                options,
                MemberMain.class,
                Stream.concat(Stream.of(directory.toString(), Integer.toString(id)), addresses.stream())
                        .toList());
        this.id = id;
    }

    /** {@return the id of the leader that this member follows} This method waits until the member has started. */
    int leader() {
        return Integer.parseInt(process().ask(""));
    }
}
