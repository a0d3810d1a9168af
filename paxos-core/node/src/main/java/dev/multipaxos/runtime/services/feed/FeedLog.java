package dev.multipaxos.runtime.services.feed;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.SlotState;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.runtime.replication.journal.LogReader;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.runtime.state.metadata.GroupMetadata;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.FeedResponse;
import dev.multipaxos.wire.peer.LogPage;
import dev.multipaxos.wire.peer.LogRequest;
import dev.multipaxos.wire.stored.StoredMetadata;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Reads executed commands from this member's own log: from memory if possible, and otherwise from the journal. The
 * change feed returns these commands to its consumers in pages. Called on the event loop.
 *
 * @param pageBytes the size at which a page ends; a page always has room for one command
 */
public record FeedLog(
        Replica replica,
        Applier apply,
        JournalWriter journal,
        LogReader reader,
        GroupMetadata metadata,
        int pageBytes) {
    private static final FeedResponse MISSING = FeedResponse.failed(FeedResponse.Outcome.TRUNCATED, "");
    private static final FeedResponse LATER = FeedResponse.failed(FeedResponse.Outcome.UNAVAILABLE, "");

    /** Reads a page. The receiver is called on the event loop or on the thread that reads the journal. */
    void read(long from, int index, Consumer<FeedResponse> receiver) {
        long executed = Math.min(apply.finishedUpTo(), replica.chosenUpTo());
        // A witness cannot tell which commands were executed: it computes no results, so its session table can differ
        // from that of the other members.
        if (apply.isWitness()) {
            receiver.accept(MISSING);
        } else if (from > executed) {
            receiver.accept(LATER);
        } else {
            long to = Math.min(executed, from + LogPage.SLOTS_MAX - 1);
            List<Value> values = inMemory(from, to);
            // A slot that the journal does not yet record as chosen is not missing.
            FeedResponse absent = from > journal.durablyChosenUpTo() ? LATER : MISSING;
            Consumer<LogPage> fromJournal = found -> {
                List<Value> chosen = found.chosenFrom(from);
                receiver.accept(chosen.isEmpty() ? absent : page(from, index, chosen));
            };
            if (!values.isEmpty()) {
                receiver.accept(page(from, index, values));
            } else if (!reader.inspect(journal, new LogRequest(from, to, pageBytes), fromJournal)) {
                receiver.accept(LATER);
            }
        }
    }

    /**
     * Reads what the journal holds, for a member that copies the retained log. A witness can serve this too. The
     * receiver is called on the thread that reads the journal.
     *
     * @return false if the request was dropped
     */
    boolean inspect(LogRequest request, Consumer<LogPage> receiver) {
        // A node that has promised nothing may be an initial member with a wiped disk, which has forgotten its votes.
        boolean hasPromised = !replica.promised().equals(Ballot.ZERO);
        long from = request.fromSlot();
        return reader.inspect(
                journal,
                new LogRequest(from, request.toSlot(), Math.min(pageBytes, request.pageBytes())),
                page -> receiver.accept(hasPromised ? page : LogPage.ofChosen(from, page.chosenFrom(from))));
    }

    private List<Value> inMemory(long from, long to) {
        List<Value> values = new ArrayList<>();
        for (long slot = from; slot <= to; slot++) {
            Value value = replica.slotState(slot) == SlotState.CHOSEN ? replica.value(slot) : null;
            if (value == null) {
                break;
            }
            values.add(value);
        }
        return values;
    }

    private FeedResponse page(long from, int fromIndex, List<Value> values) {
        List<StoredMetadata.Skipped> known = metadata.skippedBetween(from, from + values.size() - 1);
        if (known == null) {
            return MISSING;
        }
        ArrayDeque<StoredMetadata.Skipped> skipped = new ArrayDeque<>(known);
        List<FeedResponse.Executed> commands = new ArrayList<>();
        long bytes = 0;
        for (int i = 0; i < values.size(); i++) {
            long slot = from + i;
            CommandReader command = commands(slot, values.get(i));
            for (int index = 0; command.next(); index++) {
                if (!takeSkipped(skipped, slot, index)
                        && (i > 0 || index >= fromIndex)
                        && command.kind() == Command.Kind.APPLY
                        && command.session() != MetadataUpdate.SESSION) {
                    bytes += command.bytes();
                    if (bytes > pageBytes && !commands.isEmpty()) {
                        return FeedResponse.page(commands, slot, index);
                    }
                    commands.add(new FeedResponse.Executed(slot, index, command.payload(), metadata.isExact(slot)));
                }
            }
        }
        return FeedResponse.page(commands, from + values.size(), 0);
    }

    /**
     * {@return whether a command is in the log but was not executed, such as a retry} Must be called for every command,
     * in log order.
     */
    private static boolean takeSkipped(ArrayDeque<StoredMetadata.Skipped> skipped, long slot, int index) {
        StoredMetadata.Skipped next = skipped.peek();
        if (next == null || next.slot() != slot || next.first() > index) {
            return false;
        } else if (next.last() == index) {
            skipped.remove();
        }
        return true;
    }

    private static CommandReader commands(long slot, Value value) {
        try {
            return new CommandReader(value instanceof Value.Batch batch ? batch.commands() : Bytes.EMPTY);
        } catch (WireException e) {
            throw new IllegalStateException("slot " + slot + " was executed, but its commands cannot be read", e);
        }
    }
}
