package dev.multipaxos.testkit.sim;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Quorums;
import dev.multipaxos.core.Record;
import dev.multipaxos.core.Value;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.ForwardingStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.wire.stored.RecordCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Deliberate bugs that resemble bugs found in similar systems. Each bug is injected between two components of a node.
 */
enum PlantedBug implements Plant {
    ANSWER_BEFORE_SYNC("the journal reports records as durable before their fsync", AnswerBeforeSync::new),
    PROMISE_NOT_WRITTEN(
            "a promise is kept in memory only", () -> new NotWritten(new Record.Promised(new Ballot(1, 1)))),
    PREFIX_NOT_WRITTEN(
            "a node reports slots as stored although its journal does not record that they are chosen",
            () -> new NotWritten(new Record.ChosenUpTo(1))),
    LYING_FORCE("the disk ignores fsync calls", LyingForce::new),
    DIRECTORY_NOT_SYNCED("the directory is never synced, so new file names are not durable", DirectoryNotSynced::new),
    OLD_COPY_RESTORED("a node starts from a stale copy of its disk", OldCopyRestored::new),
    VOTES_FORGOTTEN(
            "a restart loses the votes after the last recorded chosen prefix", () -> new Forgotten(vote(), true)),
    PROMISE_FORGOTTEN(
            "a restart loses the promises", () -> new Forgotten(new Record.Promised(new Ballot(1, 1)), false)),
    VALUE_CHANGED("an acceptor votes for a value other than the proposed one", ValueChanged::new),
    QUORUMS_THAT_MISS("one node treats its own vote as a phase-2 quorum", QuorumsThatMiss::new),
    WATERMARK_OF_ANOTHER_BALLOT(
            "a heartbeat's commit index covers all slots that any leader has proposed, even those that are not chosen",
            WatermarkOfAnotherBallot::new),
    PROMISE_WITHOUT_VOTES("a promise omits the acceptor's votes", PromiseWithoutVotes::new);

    private final String breaks;

    @SuppressWarnings("ImmutableEnumChecker") // The supplier is stateless.
    private final Supplier<FaultHook> sabotage;

    PlantedBug(String breaks, Supplier<FaultHook> sabotage) {
        this.breaks = breaks;
        this.sabotage = sabotage;
    }

    @Override
    public String breaks() {
        return breaks;
    }

    @Override
    public LongFunction<@Nullable String> plant(long events) {
        return seed -> SeedRun.found(new Simulation(seed, SimulationConfig.DEFAULT, faultHook()), events);
    }

    /** {@return a new instance of the bug, for one run} */
    FaultHook faultHook() {
        return sabotage.get();
    }

    private static Record vote() {
        return new Record.Accepted(1, new Ballot(1, 1), Value.NO_OP);
    }

    private static final class AnswerBeforeSync implements FaultHook {
        @Override
        public Driver.Journal journal(int node, Driver.Journal journal, LongConsumer durable) {
            return new Driver.Journal() {
                @Override
                public void append(Record record, Ballot promised) {
                    journal.append(record, promised);
                }

                @Override
                public void sync(long ticket) {
                    journal.sync(ticket);
                    durable.accept(ticket);
                }
            };
        }
    }

    /** Skips records of one kind, but counts them as written. */
    private record NotWritten(Record like) implements FaultHook {
        @Override
        public DurableStorage storage(int node, DurableStorage storage) {
            return new ForwardingStorage(storage) {
                @Override
                public void append(
                        int group,
                        int kind,
                        long slotFrom,
                        long slotTo,
                        long promisedRound,
                        int promisedNode,
                        Bytes head,
                        Bytes body)
                        throws StorageException {
                    if (kind != RecordCodec.kind(like)) {
                        super.append(group, kind, slotFrom, slotTo, promisedRound, promisedNode, head, body);
                    }
                }
            };
        }
    }

    private static final class LyingForce implements FaultHook {
        @Override
        public Disk disk(int node, Disk disk) {
            return new PassingDisk(disk) {
                @Override
                public DiskFile create(String name) throws IOException {
                    return new Unforced(super.create(name));
                }

                @Override
                public DiskFile open(String name, boolean writable) throws IOException {
                    return new Unforced(super.open(name, writable));
                }
            };
        }
    }

    private static final class DirectoryNotSynced implements FaultHook {
        @Override
        public Disk disk(int node, Disk disk) {
            return new PassingDisk(disk) {
                @Override
                public void syncDirectory() {
                    // The empty body is the planted bug.
                }
            };
        }
    }

    /** Copies a node's disk at the node's second start, and restores the copy at its fourth start. */
    private static final class OldCopyRestored implements FaultHook {
        private final Map<Integer, Integer> starts = new HashMap<>();
        private final Map<Integer, SimulatedDisk> copies = new HashMap<>();

        @Override
        public void starts(int node, SimulatedDisk disk) {
            int count = starts.merge(node, 1, Integer::sum);
            SimulatedDisk copy = copies.get(node);
            if (count == 2) {
                copies.put(node, disk.copy());
            } else if (count == 4 && copy != null) {
                disk.become(copy);
            }
        }
    }

    /**
     * Drops journal records of one kind during replay. It drops either all such records, or only those that follow the
     * last {@code ChosenUpTo} record.
     */
    private record Forgotten(Record like, boolean onlyAfterPrefix) implements FaultHook {

        private record Found(int group, int kind, long slotFrom, long slotTo, Bytes bytes) {}

        @Override
        public DurableStorage storage(int node, DurableStorage storage) {
            return new ForwardingStorage(storage) {
                @Override
                public void replay(RecordVisitor visitor) throws StorageException {
                    List<Found> found = new ArrayList<>();
                    super.replay((group, kind, slotFrom, slotTo, bytes) ->
                            found.add(new Found(group, kind, slotFrom, slotTo, bytes)));
                    int last = 0;
                    for (int i = 0; i < found.size(); i++) {
                        last = found.get(i).kind() == RecordCodec.kind(new Record.ChosenUpTo(1)) ? i : last;
                    }
                    for (int i = 0; i < found.size(); i++) {
                        Found record = found.get(i);
                        if ((onlyAfterPrefix && i < last) || record.kind() != RecordCodec.kind(like)) {
                            visit(visitor, record);
                        }
                    }
                }
            };
        }

        private static void visit(DurableStorage.RecordVisitor visitor, Found record) {
            try {
                visitor.record(record.group(), record.kind(), record.slotFrom(), record.slotTo(), record.bytes());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static final class ValueChanged implements FaultHook {
        @Override
        public Message arrives(int from, int to, Message message) {
            return message instanceof Message.Accept accept && from != to && accept.slot() % 16 == 0
                    ? new Message.Accept(accept.ballot(), accept.slot(), Value.NO_OP, accept.chosenUpTo())
                    : message;
        }
    }

    private static final class QuorumsThatMiss implements FaultHook {
        @Override
        public Configuration configuration(int node, Configuration configuration) {
            if (node != 1) {
                return configuration;
            }
            int size = configuration.size();
            int[] members = new int[size];
            for (int i = 0; i < size; i++) {
                members[i] = configuration.member(i);
            }
            return new Configuration(new Quorums(size, size, 1), members);
        }
    }

    /**
     * Raises {@code chosenUpTo} (the commit index) in every heartbeat to the highest slot that any leader has proposed.
     */
    private static final class WatermarkOfAnotherBallot implements FaultHook {
        private long highest;

        @Override
        public Message arrives(int from, int to, Message message) {
            if (message instanceof Message.Accept accept) {
                highest = Math.max(highest, accept.slot());
            }
            return message instanceof Message.Heartbeat beat
                    ? new Message.Heartbeat(beat.ballot(), Math.max(highest, beat.chosenUpTo()), 0, beat.readRound())
                    : message;
        }
    }

    private static final class PromiseWithoutVotes implements FaultHook {
        @Override
        public Message arrives(int from, int to, Message message) {
            return message instanceof Message.Promise promise
                    ? new Message.Promise(
                            promise.ballot(),
                            promise.fromSlot(),
                            promise.coveredFrom(),
                            promise.coveredTo(),
                            List.of(),
                            promise.chosenUpTo(),
                            promise.clearedUpTo())
                    : message;
        }
    }
}
