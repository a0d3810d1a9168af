package dev.multipaxos.verification.explore;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.Message.Promise;
import dev.multipaxos.core.Quorums;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Deliberate bugs that are injected between the components of a node. Each constant specifies the check that must
 * detect the bug.
 */
enum PlantedBug {
    /**
     * A journal record is reported as durable as soon as it is appended. The report goes to the driver, which holds
     * back messages until their records are durable.
     */
    ANSWER_BEFORE_DURABLE("durable before sent", 2, new ModelFault() {
        @Override
        public boolean respondsBeforeDurable() {
            return true;
        }
    }),
    /** A promise omits the acceptor's votes. */
    PROMISE_WITHOUT_VOTES("agreement", 16, promises(promise -> with(promise, List.of()))),
    /** If the promises report two votes for one slot, the candidate selects the vote with the lower ballot. */
    LOWEST_BALLOT_WINS(
            "agreement",
            22,
            promises(promise -> with(
                    promise,
                    promise.entries().stream().map(PlantedBug::upsideDown).toList()))),
    /** One node treats its own vote as a quorum. */
    QUORUM_OF_ONE("chosen before executed", 10, new ModelFault() {
        @Override
        public Configuration configuration(int node, Configuration configuration) {
            return node == 1 ? new Configuration(new Quorums(3, 3, 1), 1, 2, 3) : configuration;
        }
    }),
    /** A restarted node forgets its promise, and uses the highest ballot among its votes as the promised ballot. */
    PROMISE_FORGOTTEN(
            "promises never decrease",
            6,
            starts(disk -> new Durable(
                    disk.entries().stream().map(Entry::ballot).reduce(Ballot.ZERO, Ballot::max),
                    disk.base(),
                    disk.chosenUpTo(),
                    disk.entries()))),
    /** A restarted node forgets its votes. */
    VOTES_FORGOTTEN("agreement", 18, starts(disk -> new Durable(disk.promised(), disk.base(), disk.base(), List.of()))),
    /** A leader's {@code chosenUpTo} (its commit index) covers a slot that no quorum has voted for. */
    WATERMARK_TOO_HIGH("chosen before executed", 10, new ModelFault() {
        @Override
        public Message arrives(int from, int to, Message message) {
            return message instanceof Message.Accept accept
                    ? new Message.Accept(accept.ballot(), accept.slot(), accept.value(), accept.slot())
                    : message;
        }
    });

    private final String check;
    private final int stepsMax;

    @SuppressWarnings("ImmutableEnumChecker") // stateless
    private final ModelFault modelFault;

    PlantedBug(String check, int stepsMax, ModelFault modelFault) {
        this.check = check;
        this.stepsMax = stepsMax;
        this.modelFault = modelFault;
    }

    String check() {
        return check;
    }

    /** {@return the maximum number of steps that the explorer may need to reveal the bug} */
    int stepsMax() {
        return stepsMax;
    }

    ModelFault plant() {
        return modelFault;
    }

    Bounds bounds() {
        boolean slowDisk = this == ANSWER_BEFORE_DURABLE || this == WATERMARK_TOO_HIGH;
        int crashes = this == PROMISE_FORGOTTEN || this == VOTES_FORGOTTEN ? 1 : 0;
        int ballots = this == LOWEST_BALLOT_WINS ? 3 : 2;
        return new Bounds(3, 2, ballots, 1, 1, crashes, slowDisk, true);
    }

    private static ModelFault promises(UnaryOperator<Promise> change) {
        return new ModelFault() {
            @Override
            public Message arrives(int from, int to, Message message) {
                return message instanceof Promise promise ? change.apply(promise) : message;
            }
        };
    }

    private static ModelFault starts(UnaryOperator<Durable> change) {
        return new ModelFault() {
            @Override
            public Disk starts(Disk disk) {
                return new Disk(change.apply(disk.durable()), disk.executed(), disk.unsynced());
            }
        };
    }

    private static Promise with(Promise promise, List<Entry> entries) {
        return new Promise(
                promise.ballot(),
                promise.fromSlot(),
                promise.coveredFrom(),
                promise.coveredTo(),
                entries,
                promise.chosenUpTo(),
                promise.clearedUpTo());
    }

    private static Entry upsideDown(Entry entry) {
        Ballot ballot = entry.ballot();
        return ballot.equals(Ballot.ZERO)
                ? entry
                : new Entry(
                        entry.slot(),
                        new Ballot(100 - ballot.round(), 100 - ballot.node()),
                        entry.value(),
                        entry.chosen());
    }
}
