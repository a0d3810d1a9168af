package dev.multipaxos.verification.explore;

import static dev.multipaxos.verification.explore.SafetyViolation.check;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.core.Value;
import org.jspecify.annotations.Nullable;

/**
 * The invariants of a single node ({@code docs/internals/protocol.md} §2). The cluster-wide invariants are in {@link
 * Explorer}.
 */
final class Safety {

    private Safety() {}

    /** Checks that a promise or vote is on the sender's disk before the message that reports it is sent. */
    static void checkDurable(int node, Message message, Durable disk) {
        if (message instanceof Message.Prepare prepare) {
            checkPromised(node, message, prepare.ballot(), disk);
        } else if (message instanceof Message.Promise promise) {
            checkPromised(node, message, promise.ballot(), disk);
            checkReportsEveryVote(node, promise, disk);
        } else if (message instanceof Message.Accepted accepted) {
            SlotRanges slots = accepted.slots();
            slots.forEachWithin(disk.base() + 1, Long.MAX_VALUE - 1, slot -> {
                Entry vote = entry(disk, slot);
                check(
                        vote != null && (vote.chosen() || !vote.ballot().isBelow(accepted.ballot())),
                        () -> notDurable(node, message, disk));
            });
        }
    }

    private static void checkPromised(int node, Message message, Ballot ballot, Durable disk) {
        check(!disk.promised().isBelow(ballot), () -> notDurable(node, message, disk));
    }

    private static void checkReportsEveryVote(int node, Message.Promise promise, Durable disk) {
        for (Entry reported : promise.entries()) {
            Entry vote = entry(disk, reported.slot());
            check(
                    reported.slot() <= disk.base()
                            || reported.ballot().equals(Ballot.ZERO)
                            || (vote != null && (vote.chosen() || !vote.ballot().isBelow(reported.ballot()))),
                    () -> notDurable(node, promise, disk));
        }
        for (Entry vote : disk.entries()) {
            boolean requested = vote.slot() >= Math.max(promise.coveredFrom(), promise.chosenUpTo() + 1)
                    && vote.slot() <= promise.coveredTo()
                    && !vote.ballot().equals(Ballot.ZERO)
                    && vote.ballot().isBelow(promise.ballot()); // a vote at the same ballot follows the promise
            check(
                    !requested || promise.entries().stream().anyMatch(reported -> reported.slot() == vote.slot()),
                    () -> "a promise reports every vote: node " + node + " sends " + promise + ", but its disk holds "
                            + disk);
        }
    }

    private static @Nullable Entry entry(Durable disk, long slot) {
        for (Entry entry : disk.entries()) {
            if (entry.slot() == slot) {
                return entry;
            }
        }
        return null;
    }

    private static String notDurable(int node, Message message, Durable disk) {
        return "durable before sent: node " + node + " sends " + message + ", but its disk holds " + disk;
    }

    /** Checks that the promised ballot and the chosen prefix on disk never decrease, even across restarts. */
    static void checkMonotonic(NodeState before, NodeState after) {
        Durable was = before.disk().durable();
        Durable is = after.disk().durable();
        check(
                !is.promised().isBelow(was.promised()) && is.chosenUpTo() >= was.chosenUpTo(),
                () -> "promises never decrease: the disk of node " + before.node() + " changed from " + was + " to "
                        + is);
    }

    /** Checks validity: a value must be a no-op, a membership change, or a client's proposal for this same slot. */
    static void checkValid(int node, long slot, @Nullable Value value) {
        check(
                value == null || !(value instanceof Value.Batch) || slotOf(value) == slot,
                () -> "validity: node " + node + " has " + value + " in slot " + slot);
    }

    /** Returns the slot encoded in a value. See {@link Steps}. */
    private static long slotOf(Value value) {
        String text = value instanceof Value.Batch batch ? batch.commands().toUtf8() : "";
        return text.matches("[0-9.]+/[0-9]+") ? Long.parseLong(text.substring(text.indexOf('/') + 1)) : -1;
    }
}
