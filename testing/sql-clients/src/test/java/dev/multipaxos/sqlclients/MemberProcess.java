package dev.multipaxos.sqlclients;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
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
        try {
            process().getOutputStream().write('?');
            process().getOutputStream().flush();
            String line = process().inputReader(StandardCharsets.UTF_8).readLine();
            if (line == null) {
                throw new IOException("the output has ended");
            }
            return Integer.parseInt(line);
        } catch (IOException e) {
            throw new UncheckedIOException("a member has exited; see " + log, e);
        }
    }
}
