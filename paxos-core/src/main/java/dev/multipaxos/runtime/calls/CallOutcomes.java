package dev.multipaxos.runtime.calls;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.execution.CompletionSink;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.util.function.IntConsumer;

/**
 * Delivers the result of a command. If the local application proposed the command, the result goes to the application.
 * Otherwise it goes to a client.
 *
 * @param proposals the application's calls
 * @param clients the clients' commands
 * @param resultSizes receives the size of the result of each of the application's commands, whoever proposed it
 */
public record CallOutcomes(ProposalOutcomes proposals, ClientOutcomes clients, IntConsumer resultSizes)
        implements CompletionSink {

    /** Creates a sink that measures no results. */
    public CallOutcomes(ProposalOutcomes proposals, ClientOutcomes clients) {
        this(proposals, clients, bytes -> {});
    }

    @Override
    public void executes(long slot) {
        proposals.executes(slot);
        clients.executes(slot);
    }

    @Override
    public void ended(CommandReader command, Status status, Bytes result) {
        Command.Kind kind = command.kind();
        if (kind == Command.Kind.SKIP) {
            return; // The leader has reported the refusal.
        } else if (kind == Command.Kind.APPLY && command.session() != MetadataUpdate.SESSION) {
            resultSizes.accept(result.length());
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
