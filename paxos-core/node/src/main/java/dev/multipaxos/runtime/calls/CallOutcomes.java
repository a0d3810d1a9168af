package dev.multipaxos.runtime.calls;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.state.execution.CompletionSink;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.client.ClientMessage.Status;

/**
 * Delivers the result of a command. If the local application proposed the command, the result goes to the application.
 * Otherwise it goes to a client.
 *
 * @param proposals the application's calls
 * @param clients the clients' commands
 */
public record CallOutcomes(ProposalOutcomes proposals, ClientOutcomes clients) implements CompletionSink {

    @Override
    public void executes(long slot) {
        proposals.executes(slot);
        clients.executes(slot);
    }

    @Override
    public void ended(CommandReader command, Status status, Bytes result) {
        if (command.kind() == Command.Kind.SKIP) {
            return; // The leader has reported the refusal.
        }
        if (!proposals.ended(command, status, result)) {
            clients.ended(command, status, result);
        }
        clients.flushIfHurried();
    }

    @Override
    public void skipped() {
        proposals.skipped();
    }

    @Override
    public void flush() {
        clients.flush();
    }

    @Override
    public void hurry() {
        clients.hurry();
    }

    @Override
    public long respondedUpTo() {
        return Math.max(proposals.respondedUpTo(), clients.respondedUpTo());
    }
}
