package dev.multipaxos.runtime.calls;

import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.WireException;
import java.util.List;

/** Creates a reader that is positioned at a given command. */
final class CommandAt {

    private CommandAt() {}

    static CommandReader of(Command command) {
        try {
            CommandReader reader = new CommandReader(Commands.encode(List.of(command)));
            reader.next();
            return reader;
        } catch (WireException e) {
            throw new IllegalArgumentException(e);
        }
    }
}
